//! Whether enough replicas vote, as far as a report tells.

use crate::address::is_here;
use outvote_node::clocks::costs_the_vote;
use serde_json::Value;

/// The replicas of a report, by what is known of their votes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Votes {
    /// All of them.
    pub(crate) n: u64,
    /// So many decide.
    pub(crate) needed: u64,
    /// They answer, and vote.
    pub(crate) there: u64,
    /// They answer, and have lost their votes for good.
    pub(crate) lost: u64,
    /// They answer, and their clocks keep them from voting.
    pub(crate) mistimed: u64,
    /// They do not answer, and no other replica reaches them either: they are on this machine, or
    /// in another cluster.
    pub(crate) away: u64,
    /// They do not answer here, and others reach them.
    pub(crate) hidden: u64,
    /// They do not answer here, nor anybody who does: they may all the same reach each other.
    pub(crate) unseen: u64,
}

/// Whether anything is agreed on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum VoteSupply {
    /// Enough replicas vote.
    Enough,
    /// Too few do.
    TooFew,
    /// Those that this machine does not reach may agree without it.
    Unknown,
}

impl Votes {
    pub(crate) fn count(report: &Value) -> Self {
        let number = |name: &str| report[name].as_u64().unwrap_or(0);
        let mut votes = Self { n: number("n"), needed: number("quorum"), ..Self::default() };
        for replica in report["replicas"].as_array().into_iter().flatten() {
            *votes.place(replica) += 1;
        }
        votes
    }

    fn place(&mut self, replica: &Value) -> &mut u64 {
        let text = |name: &str| replica[name].as_str().unwrap_or_default();
        if replica["reachable"] == true {
            let is_mistimed = replica["clock_wrong"] == true
                && replica["clock_ahead_us"].as_i64().is_some_and(costs_the_vote);
            return match (replica["observer"] == true, is_mistimed) {
                (true, _) => &mut self.lost,
                (_, true) => &mut self.mistimed,
                _ => &mut self.there,
            };
        }
        let is_reached = replica["reached_by"].as_array().is_some_and(|by| !by.is_empty());
        match (is_here(text("address")) || !text("other_cluster").is_empty(), is_reached) {
            (true, _) => &mut self.away,
            (_, true) => &mut self.hidden,
            _ => &mut self.unseen,
        }
    }

    pub(crate) fn supply(&self) -> VoteSupply {
        if self.there + self.hidden >= self.needed {
            VoteSupply::Enough
        } else if self.unseen + self.hidden >= self.needed {
            VoteSupply::Unknown
        } else {
            VoteSupply::TooFew
        }
    }

    /// Those that do not answer, for whatever reason.
    pub(crate) fn silent(&self) -> u64 {
        self.away + self.hidden + self.unseen
    }

    /// How many may be missing while the others decide.
    pub(crate) fn spare(&self) -> u64 {
        self.n.saturating_sub(self.needed)
    }

    /// What the replicas that are counted as voting do.
    pub(crate) fn condition(&self) -> &'static str {
        match (self.lost > 0, self.mistimed > 0) {
            (false, false) => "answer",
            (true, false) => "answer and may vote",
            (false, true) => "answer and have the right time",
            (true, true) => "answer, may vote and have the right time",
        }
    }

    /// Why nothing is agreed on, or why that cannot be told from here.
    pub(crate) fn shortage(&self) -> Option<String> {
        let Self { n, needed, there, .. } = *self;
        match self.supply() {
            VoteSupply::Enough => None,
            VoteSupply::TooFew if self.lost + self.mistimed == 0 => {
                Some(format!("{} replicas are away, and at most {} may be", self.silent(), self.spare()))
            }
            VoteSupply::TooFew => {
                Some(format!("only {there} of {n} replicas {}, and {needed} are needed", self.condition()))
            }
            VoteSupply::Unknown => Some(format!(
                "this machine reaches {} of {n} replicas, so it cannot tell whether the others agree without it",
                n.saturating_sub(self.silent())
            )),
        }
    }
}
