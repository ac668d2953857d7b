//! Rollback detection (D18). If a message signed with this replica's key is unknown to both its
//! disk and the running process, the disk must be an old copy.

use crate::durable::statement::{self, Statement};
use crate::record::{Record, VotingState};
use crate::replica::Replica;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Message, Phase, Rank, View};

/// The lowest and highest position at which this process has signed one kind of message.
#[derive(Clone, Copy, Debug)]
struct Span<T>(Option<(T, T)>);

impl<T: Copy + Ord> Span<T> {
    fn add(&mut self, at: T) {
        self.0 = Some(self.0.map_or((at, at), |(first, last)| (first.min(at), last.max(at))));
    }

    fn covers(&self, at: T) -> bool {
        self.0.is_some_and(|(first, last)| first <= at && at <= last)
    }
}

/// Bounds on the messages that this key may have signed, derived from the voting state found at
/// startup and from the running process's own messages.
#[derive(Debug)]
pub(crate) struct OwnStatements {
    /// The voting state at startup, which bounds what earlier processes signed. Later records are
    /// not used: a restored replica that has caught up has a current voting state, but still does
    /// not know its earlier votes.
    found: VotingState,
    /// N10: the ranks of PREPARE votes increase, even across views.
    prepares: Span<Rank>,
    /// N12: the ranks of COMMIT votes increase too, except for late votes, which rank above the
    /// first.
    commits: Span<Rank>,
    /// V15: the ranks of VIEWCHANGE heads never decrease within a view.
    heads: Span<(View, Rank)>,
    openings: Span<View>,
    /// Whether the log records that this key must never vote again.
    pub(crate) retired: bool,
    /// Whether another process deliberately signs with the same key, as in the simulator.
    pub(crate) shared: bool,
}

impl OwnStatements {
    pub(crate) const fn since(found: VotingState, retired: bool) -> Self {
        Self {
            found,
            prepares: Span(None),
            commits: Span(None),
            heads: Span(None),
            openings: Span(None),
            retired,
            shared: false,
        }
    }

    /// D13: records that no COMMIT or VIEWCHANGE head above `rank` was sent before this startup.
    pub(crate) const fn locked_at(&mut self, rank: Rank) {
        self.found.high_rank = rank;
    }

    /// Records a message that this process has just signed. Own messages are looped back before any
    /// peer can receive them.
    pub(crate) fn add(&mut self, message: &Message) {
        match message {
            Message::Propose(propose) => self.prepares.add(propose.prepare.body.rank()),
            Message::Prepare(prepare) => self.prepares.add(prepare.vote.body.rank()),
            // N18: a COMMIT that repeats one from before the restart must not widen the range.
            Message::Commit(vote) if vote.body.rank() <= self.found.high_rank => {}
            Message::Commit(vote) => self.commits.add(vote.body.rank()),
            Message::ViewChange(change) => self.heads.add((change.head.body.view, change.head.body.rank)),
            Message::NewView(new_view) => self.openings.add(new_view.signed.body.view),
            // D18: other messages are not binding, or may be sent before a write completes.
            _ => {}
        }
    }

    /// Returns true if this process has signed a COMMIT below `rank`. Voting below the first COMMIT
    /// would widen the recorded range, which could hide votes that an old disk copy has forgotten
    /// (D18).
    pub(crate) fn has_committed_below(&self, rank: Rank) -> bool {
        self.commits.0.is_some_and(|(first, _)| first < rank)
    }

    /// Returns true if the records account for this statement. False positives are possible, but
    /// false negatives are not.
    fn admit(&self, statement: &Statement<'_>) -> bool {
        match statement {
            Statement::Vote(vote, _) if vote.phase == Phase::Commit => {
                // D1: a COMMIT is sent only after a lock of at least that rank is durable.
                vote.rank() <= self.found.high_rank || self.commits.covers(vote.rank())
            }
            Statement::Vote(vote, _) => self.admit_prepare(vote.rank()),
            Statement::Header(header) => self.admit_prepare(header.rank()),
            // D2: a view's messages are sent only after the view and the lock are durable.
            Statement::Head(head) => {
                let view = head.body.view;
                let rank = head.body.rank;
                (view <= self.found.view && rank <= self.found.high_rank) || self.heads.covers((view, rank))
            }
            Statement::Opening(body) => body.view <= self.found.view || self.openings.covers(body.view),
        }
    }

    /// D3: a PREPARE is sent only under a durable lease for its view.
    fn admit_prepare(&self, rank: Rank) -> bool {
        let found = &self.found;
        rank.view < found.view
            || (rank.view == found.view && rank.sequence <= found.lease)
            || self.prepares.covers(rank)
    }
}

impl Replica {
    /// Returns true if the message contains a statement signed with this replica's key that neither
    /// the disk nor this process accounts for.
    pub(crate) fn reveals_rollback(&self, message: &Message) -> bool {
        let me = self.config.me;
        let mut found = false;
        statement::of_message(message, &mut |statement| {
            found |= statement.signer() == me
                && (!self.own_statements.admit(&statement) || self.contradicts_own(&statement));
        });
        found
    }

    /// Returns true if the statement contradicts the vote that this replica has recorded for the
    /// slot.
    fn contradicts_own(&self, statement: &Statement<'_>) -> bool {
        let Statement::Vote(vote, _) = statement else { return false };
        let own = self.slots.get(vote.rank()).and_then(|slot| slot.votes(vote.phase).get(&self.config.me));
        own.is_some_and(|(id, _)| *id != vote.id)
    }

    /// Makes this replica an observer if a peer's message reveals a vote that it has forgotten.
    /// SUSPECT, STATUS and REPLY prove nothing, because they may be sent before a write completes.
    pub(crate) fn notice_own_signatures(&mut self, message: &Message) {
        let is_asked =
            self.may_vote() && !self.own_statements.shared && !injected_bugs::is_on(Bug::RollbackUnnoticed);
        if is_asked && self.reveals_rollback(message) {
            // D18: treat an old copy like a lost disk.
            self.retire("D18 a peer has a message signed by this key that the disk has no record of");
        }
    }

    /// D17, D18: stops voting with this key permanently, including after restarts.
    pub(crate) fn retire(&mut self, reason: &'static str) {
        if self.may_vote() {
            self.own_statements.retired = true;
            // D24: also write a voting state record, because it is stored twice and its loss is
            // detected.
            self.disk.promise = self.disk.promise.retired();
            self.persist(alloc::vec![Record::Retired, Record::Promise(self.disk.promise)]);
        }
        self.become_observer(reason);
    }
}
