//! The value that tells an application whether it can write.

use outvote_types::PublicKey;
use serde::Serialize;
use std::fmt;

/// The number of hexadecimal digits with which [`Health`] displays a key.
const SHORT_KEY_DIGITS: usize = 8;

/// Whether a cluster executes new commands, and who must act if it does not.
///
/// `who` holds the members' link keys, which stay the same across membership changes, or the
/// people's keys in the events of a [`Peer`](crate::Peer). `needed` of these members must act. If
/// there are several obstacles, this names the first one to remove.
///
/// The value comes from the replicas' own reports, which are not proven. Show it to people, but
/// base no decision about data on it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "state", rename_all = "kebab-case")]
#[non_exhaustive]
#[allow(missing_docs, reason = "the type's documentation describes the fields of all variants")]
pub enum Health {
    /// A quorum can vote. The other members may be offline or outdated.
    Writable,
    /// Too many members are offline, or cannot be reached from here.
    NeedsOnline { who: Vec<PublicKey>, needed: usize },
    /// No quorum runs the same application logic, or the same release of Outvote. If `who` is
    /// empty, this program differs from the members': its release is older, or it cannot read their
    /// data.
    NeedsUpdate { who: Vec<PublicKey>, needed: usize },
    /// These members were updated before they had executed the last blocks of the previous program.
    /// They must run that program once more.
    NeedsPreviousProgram { who: Vec<PublicKey>, needed: usize },
    /// These members have lost their persisted voting state, and must restore their latest data.
    NeedsRestore { who: Vec<PublicKey>, needed: usize },
    /// These members' clocks are too far from the others'.
    NeedsCorrectClock { who: Vec<PublicKey>, needed: usize },
    /// These members' disks are nearly full.
    NeedsDiskSpace { who: Vec<PublicKey>, needed: usize },
    /// These members are still copying data. This ends without help.
    CatchingUp { who: Vec<PublicKey>, needed: usize },
    /// These members have a hung disk, an application that does not return, or a damaged state.
    Stuck { who: Vec<PublicKey>, needed: usize },
    /// This [`Peer`](crate::Peer) has not founded or joined a group yet.
    NotJoined,
    /// This [`Peer`](crate::Peer) is not among its group's members. It reads nothing, and its
    /// commands wait, until a voter [adds](crate::Peer::add) it.
    NotAMember,
    /// The members report no obstacle, but they do not confirm this program's commands, or too few
    /// of them give it matching responses. A liar may be withholding a vote that is needed.
    NoResponse,
}

impl Health {
    /// Returns the link keys of the members for which writes wait.
    #[must_use]
    pub fn who(&self) -> &[PublicKey] {
        self.obstacle().map_or(&[], |(who, ..)| who)
    }

    pub(crate) fn who_mut(&mut self) -> &mut [PublicKey] {
        match self {
            Self::Writable | Self::NotJoined | Self::NotAMember | Self::NoResponse => &mut [],
            Self::NeedsOnline { who, .. }
            | Self::NeedsUpdate { who, .. }
            | Self::NeedsPreviousProgram { who, .. }
            | Self::NeedsRestore { who, .. }
            | Self::NeedsCorrectClock { who, .. }
            | Self::NeedsDiskSpace { who, .. }
            | Self::CatchingUp { who, .. }
            | Self::Stuck { who, .. } => who,
        }
    }

    /// Returns a sentence for a banner, in which `name` stands for each link key. An example is
    /// "writes are paused until 1 of Cy, Dee can be reached".
    #[must_use]
    pub fn describe(&self, name: impl Fn(&PublicKey) -> String) -> String {
        let Some((who, needed, [singular, plural])) = self.obstacle() else {
            return String::from(match self {
                Self::NotJoined => "waiting for an invitation to a group",
                Self::NotAMember => "you are not a member of this group",
                Self::NoResponse => "the group does not respond",
                _ => "writable",
            });
        };
        if who.is_empty() {
            return "this program must be updated".into();
        }
        let names = who.iter().map(name).collect::<Vec<_>>().join(", ");
        let some = if needed < who.len() { format!("{needed} of ") } else { String::new() };
        let remedy = if needed == 1 { singular } else { plural };
        format!("writes are paused until {some}{names} {remedy}")
    }

    /// Returns `who`, `needed`, and the remedy for one member and for several.
    fn obstacle(&self) -> Option<(&[PublicKey], usize, [&'static str; 2])> {
        let (who, needed, remedy) = match self {
            Self::Writable | Self::NotJoined | Self::NotAMember | Self::NoResponse => return None,
            Self::NeedsOnline { who, needed } => (who, needed, ["can be reached"; 2]),
            Self::NeedsUpdate { who, needed } => (who, needed, ["has updated", "have updated"]),
            Self::NeedsPreviousProgram { who, needed } => {
                (who, needed, ["has run the previous program again", "have run the previous program again"])
            }
            Self::NeedsRestore { who, needed } => (who, needed, ["has been restored", "have been restored"]),
            Self::NeedsCorrectClock { who, needed } => {
                (who, needed, ["has a correct clock", "have correct clocks"])
            }
            Self::NeedsDiskSpace { who, needed } => (who, needed, ["has disk space", "have disk space"]),
            Self::CatchingUp { who, needed } => (who, needed, ["has caught up", "have caught up"]),
            Self::Stuck { who, needed } => (who, needed, ["is no longer stuck", "are no longer stuck"]),
        };
        Some((who, *needed, remedy))
    }
}

impl fmt::Display for Health {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.describe(short_name))
    }
}

/// Returns the name of a key whose owner is unknown.
pub(crate) fn short_name(key: &PublicKey) -> String {
    key.to_hex().chars().take(SHORT_KEY_DIGITS).collect()
}
