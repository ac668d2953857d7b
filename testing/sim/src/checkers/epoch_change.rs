//! Checks that only approved membership changes are ordered, and that after such a change honest
//! replicas vote only for the empty block that starts a view (H5, H8).

use super::CheckResult;
use outvote_types::{Digest, Header, Message, ReplicaId, SignedChange, View};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(super) struct EpochChangeChecker {
    /// The membership changes that a quorum of operators has approved.
    approved: BTreeSet<Digest>,
    /// The view of each block that an honest replica has prepared and that contains a change or
    /// descends from one.
    closed: BTreeMap<Digest, View>,
}

impl EpochChangeChecker {
    pub(super) fn on_approved(&mut self, change: Digest) {
        self.approved.insert(change);
    }

    pub(super) fn on_message(&mut self, from: ReplicaId, message: &Message) -> CheckResult {
        let (header, vote) = match message {
            Message::Propose(propose) => (&propose.header.body, &propose.prepare.body),
            Message::Prepare(prepare) => (&prepare.header.body, &prepare.vote.body),
            _ => return Ok(()),
        };
        let below = self.closed.get(&header.parent).copied();
        if vote.replica != from || (below.is_none() && header.control.is_none()) {
            return Ok(());
        }
        self.closed.insert(vote.id, header.view);
        let is_empty = header.batches.is_empty() && header.control.is_none();
        match below {
            Some(view) if view == header.view || !is_empty => {
                Err(("above-change", format!("{from} prepares {:?} above a change", header.rank())))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn on_commit(&self, replica: ReplicaId, header: &Header) -> CheckResult {
        let is_approved =
            || SignedChange::of(header).is_some_and(|it| self.approved.contains(&it.change.id()));
        if header.control.is_some() && !is_approved() {
            return Err(("validity", format!("{replica} commits a change that no quorum has approved")));
        }
        Ok(())
    }
}
