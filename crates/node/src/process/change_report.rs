//! What the report says of changes of the members.

use serde::Serialize;

/// A change that is proposed and has not happened yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct ChangeReport {
    /// Its identity, hexadecimal.
    pub id: String,
    /// The mode after it.
    pub mode: &'static str,
    /// The members that leave.
    pub leave: Vec<u16>,
    /// Who comes.
    pub come: Vec<NewcomerReport>,
    /// The members whose operators have said yes.
    pub approved_by: Vec<u16>,
    /// How many have to.
    pub needed: usize,
    /// When it lapses, microseconds since 1970.
    pub expires_us: u64,
    /// How far the slowest newcomer has copied; 100 once all have consented.
    pub copied_percent: u8,
    /// Why the change waits although a quorum has approved it. Empty until a quorum has approved.
    pub waits_for: String,
    /// The same reason as a code: the code of a [`NewcomerReport::obstacle`], `too-few-members`,
    /// `previous-change`, `forbidden`, `next-members-not-ready` or `ordering`.
    pub obstacle: &'static str,
    /// What an operator can do about that reason. Empty if no action is needed.
    pub remedy: &'static str,
}

/// A machine that a change brings.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct NewcomerReport {
    /// The key that it will vote with, hexadecimal.
    pub consensus_key: String,
    /// The key of its links, hexadecimal.
    pub link_key: String,
    /// Twelve signs that stand for both, for its owner to read out.
    pub code: String,
    /// Where replicas and clients will connect.
    pub address: String,
    /// Where its page is.
    pub http: String,
    /// Whose machine it is.
    pub name: String,
    /// Whether it has the state, and has said so.
    pub consented: bool,
    /// Whether the reporter has reached the machine at `address`.
    pub reached: bool,
    /// Why the machine cannot join yet. Empty if it is ready.
    pub waits_for: String,
    /// The same reason as a code: `connecting`, `unreachable`, `wrong-machine`,
    /// `lost-voting-state`, `needs-snapshot`, `different-state`, `too-slow`,
    /// `cannot-reach-members`, `few-members-reach-it`, `copying` or `catching-up`.
    pub obstacle: &'static str,
    /// What an operator can do about that reason. Empty if no action is needed.
    pub remedy: &'static str,
}

/// An epoch of which two borders are proven: more keys lie than can be outvoted.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct ForkReport {
    /// Which.
    pub epoch: u64,
    /// The members of that epoch that signed both.
    pub signed_both: Vec<u16>,
}
