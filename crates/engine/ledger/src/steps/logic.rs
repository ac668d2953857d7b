//! Lets a replica wait for its cluster to switch to the program's logic (E24 to E26, E28).

use super::Ledger;
use crate::execution::declarations_in;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::logic::{Declaration, LogicName, LogicReport, Made};
use outvote_types::{Block, FromLedger, PublicKey, ReplicaId, Sequence};
use std::collections::BTreeMap;

/// E26: the number of a peer's changes of program after which a waiting replica fetches the state
/// at once. After further ones, it waits for its own next declaration.
const CHANGES_FOLLOWED: u8 = 8;

/// A replica's position with respect to its cluster's logic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogicPosition {
    /// The program's logic.
    pub own: LogicName,
    /// True if the state names the active logic, or will do so before the first command.
    pub is_agreed: bool,
    /// The active logic in this replica's state.
    pub active: Option<LogicName>,
    /// True if that state shows that fewer members than a quorum have the active logic, or if the
    /// cluster has yet to adopt one.
    pub is_paused: bool,
    /// The last executed block, if later ones were skipped.
    pub skips_after: Option<Sequence>,
}

/// The ledger's volatile state for a change of logic.
#[derive(Default)]
pub(super) struct LogicSwitch {
    may_skip: bool,
    /// Whether a block has been skipped since consensus last restarted from the state.
    has_skipped: bool,
    reported: LogicReport,
    /// Each member's latest declaration that the state does not record, because it was in a skipped
    /// block.
    announced: BTreeMap<PublicKey, Announcement>,
    /// An own declaration that was made before this block is a replay.
    next_own: Sequence,
    /// How often each peer has declared another logic in a skipped block.
    changes: BTreeMap<PublicKey, u8>,
}

struct Announcement {
    name: LogicName,
    made_after: Sequence,
}

impl LogicSwitch {
    /// Starts over, because a new consensus instance knows nothing yet.
    pub(super) fn on_started(&mut self) {
        *self = Self { may_skip: self.may_skip, ..Self::default() };
    }

    /// Consensus delivers the blocks again after a state transfer.
    pub(super) fn on_transfer_ended(&mut self) {
        self.has_skipped = false;
        self.forget_announcements();
    }

    pub(super) fn forget_announcements(&mut self) {
        self.announced.clear();
    }

    pub(super) const fn orders_only_declarations(&self) -> bool {
        self.reported.orders_only_declarations
    }
}

impl<T> Ledger<T> {
    /// E26: makes the ledger skip the blocks of another logic, instead of failing. Only a running
    /// replica may do so, because it then fetches their outcome from its peers.
    pub const fn skip_blocks_of_other_logic(&mut self) {
        self.logic.may_skip = true;
    }

    /// Returns true if only a state transfer can advance the state.
    #[must_use]
    pub const fn has_skipped_blocks(&self) -> bool {
        self.logic.has_skipped
    }

    /// Describes the program's logic and the cluster's, unless neither has a name.
    #[must_use]
    pub fn logic_position(&self) -> Option<LogicPosition> {
        let own = self.executor.logic.own;
        let record = self.executor.logic.record.as_ref();
        (record.is_some() || own != LogicName::UNNAMED).then(|| LogicPosition {
            own,
            is_agreed: record.is_some(),
            active: record.and_then(|record| record.active),
            is_paused: self.is_paused(),
            skips_after: self.logic.has_skipped.then(|| self.executor.executed()),
        })
    }

    /// Returns the other members that are not known to have this program's logic.
    #[must_use]
    pub fn members_with_other_logic(&self) -> Vec<ReplicaId> {
        let own = self.executor.logic.own;
        let members =
            self.executor.next_committee().into_iter().flat_map(|committee| committee.members.iter());
        let others =
            members.zip(0..).filter(|(member, _)| self.known_name(&member.consensus_key) != Some(own));
        others.map(|(_, id)| ReplicaId(id)).filter(|id| *id != self.config.me).collect()
    }

    fn is_paused(&self) -> bool {
        let agreed = self.executor.logic.record.as_ref().zip(self.executor.next_committee());
        agreed.is_some_and(|(record, committee)| record.is_paused(committee))
            || (self.executor.is_adopting_logic() && !injected_bugs::is_on(Bug::OrdersBeforeAdoption))
    }

    /// E26: skips `block` if this program cannot execute it, and returns true if it did.
    pub(super) fn try_skip(&mut self, block: &Block) -> bool {
        let sequence = block.header.body.sequence;
        let is_next = sequence == self.executor.executed().next();
        self.logic.has_skipped |= self.logic.may_skip && is_next && !self.executor.can_execute(block);
        if self.logic.has_skipped {
            let wants_state = self.is_worth_a_transfer(block);
            self.note_declarations(block);
            self.send_to_consensus(FromLedger::Skipped { sequence, wants_state });
        }
        self.logic.has_skipped
    }

    /// Tells consensus if its instructions have changed.
    pub(super) fn report_logic(&mut self) {
        let Some(position) = self.logic_position() else { return };
        let declaration = Declaration {
            name: position.own,
            needs_state: self.logic.has_skipped,
            is_adoption: !position.is_agreed,
        };
        let report = LogicReport {
            is_named: true,
            orders_only_declarations: position.is_paused || self.executor.lacks_logic(),
            declaration: self.must_declare().then_some(declaration),
        };
        if std::mem::replace(&mut self.logic.reported, report) != report {
            self.send_to_consensus(FromLedger::Logic(report));
        }
    }

    fn must_declare(&self) -> bool {
        let Some(committee) = self.executor.next_committee() else { return false };
        let Some(me) = committee.member(self.config.me) else { return false };
        let own = self.executor.logic.own;
        // A membership change can complete a quorum, but only a declaration causes the switch.
        self.executor.logic.declared().is_none_or(|record| {
            self.logic.has_skipped
                || record.name_of(&me.consensus_key) != Some(own)
                || record.due(committee).is_some()
        })
    }

    /// E26: returns true if `block` has this replica's latest declaration, or shows that a peer has
    /// changed its program. B3: neither replays nor a liar may cause state transfers without end.
    fn is_worth_a_transfer(&mut self, block: &Block) -> bool {
        let Some(committee) = self.executor.next_committee() else { return false };
        let own_key = committee.member(self.config.me).map(|me| me.consensus_key);
        let mut is_worth_it = false;
        for (request, declaration, made) in declarations_in(block, committee) {
            let key = request.body.session;
            if Some(key) == own_key {
                is_worth_it |= made.after >= self.logic.next_own;
                self.logic.next_own = self.logic.next_own.max(made.after.next());
            } else if self.known_name(&key) != Some(declaration.name) {
                let changes = self.logic.changes.entry(key).or_default();
                *changes = changes.saturating_add(1);
                is_worth_it |= *changes <= CHANGES_FOLLOWED;
            }
        }
        is_worth_it
    }

    /// Returns the logic that a member has last declared.
    fn known_name(&self, key: &PublicKey) -> Option<LogicName> {
        let announced = self.logic.announced.get(key).map(|announcement| announcement.name);
        announced.or_else(|| self.executor.logic.declared()?.name_of(key))
    }

    /// Notes the members' declarations in a skipped block.
    fn note_declarations(&mut self, block: &Block) {
        let Some(committee) = self.executor.next_committee() else { return };
        for (request, declaration, Made { after: made_after, .. }) in declarations_in(block, committee) {
            // Anybody can replay an older declaration.
            let known = self.logic.announced.get(&request.body.session);
            if known.is_none_or(|known| known.made_after <= made_after) {
                let announcement = Announcement { name: declaration.name, made_after };
                self.logic.announced.insert(request.body.session, announcement);
            }
        }
    }

    /// Returns the block that queued queries may ask for. Without the active logic that is none,
    /// because every query asks for at least block 1 then.
    pub(super) fn answerable(&self) -> Sequence {
        if self.executor.lacks_logic() { Sequence(0) } else { self.executor.executed() }
    }
}
