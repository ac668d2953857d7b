//! The replicated list of the keys that may read and write in a `Peer`'s group. All constants and
//! texts here are replicated, and must never change.
//!
//! A cluster without a list admits every key, unless its genesis salt says that it starts with an
//! empty one. Only a request by the link key of a replica in the committee changes the list.
//!
//! A lying replica must not lock anybody out who has not given it that power. A cluster therefore
//! gets its first list only once `f + 1` replicas have asked for one, which a server's never do.
//! Each change also names the replica's owner, who is then a member for as long as that replica
//! votes.
//!
//! Release 0.2 rejects a change as malformed, and a lying replica can put one into its blocks. A
//! cluster that started without a list must give the same result, until it has switched to a rules
//! version that only programs with lists support (E17).

use crate::rules;
use crate::state_machine::StateMachine;
use outvote_application::{Answer, Context, StateReader, StateWriter};
use outvote_types::limits::MAX_REPLICAS;
use outvote_types::{BoundedVec, Committee, PublicKey, decode, encode};

/// The whole query for the list, and the start of a change. No variant, length, option or boolean
/// starts with these bytes.
pub const MARK: &[u8] = b"\xff\xff\xff\xff\xffoutvote-members/1";
/// The code of the rejection for a key that is not in the list.
pub const NOT_A_MEMBER: &str = "not-a-member";
/// The most members of a group. Each command and query reads the whole list.
pub const MEMBERS_MAX: usize = 1024;

/// The result of a change. It is tagged as a response, which subscriptions and feeds skip.
const CHANGED: &[u8] = b"\x01outvote-members/1";
/// No table's name contains the byte 0xff.
const STATE_KEY: &[u8] = b"\xffoutvote/members";

/// The keys that may read and write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MemberList {
    /// The cluster has never had a list, and admits every key.
    Unset,
    /// A voter has decided to admit every key.
    Open,
    /// The members, in ascending order.
    Only(Vec<PublicKey>),
}

/// A change of the list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    /// Adds the keys, unless the list is `Open`.
    Add = 0,
    /// Removes the keys from an existing list.
    Remove = 1,
    /// Replaces the list with the keys.
    Replace = 2,
    /// Makes the list `Open`, or withdraws this replica's request for a first list.
    Open = 3,
}

impl Change {
    /// Returns the operation with which the replica of the voter `owner` makes this change.
    #[must_use]
    pub fn encode(self, owner: PublicKey, keys: &[PublicKey]) -> Vec<u8> {
        self.encode_with(owner, keys, None)
    }

    /// Like `encode`, with the cluster's `first` committee. After the first epoch, only that shows
    /// that a cluster whose list has never changed has started closed.
    #[must_use]
    pub fn encode_with(self, owner: PublicKey, keys: &[PublicKey], first: Option<&Committee>) -> Vec<u8> {
        [MARK, &encode(&(self as u8, owner, keys, first))].concat()
    }
}

/// The value in the state.
struct Stored {
    list: MemberList,
    /// The link key and the owner of each replica in the committee that has made a change.
    owners: Vec<(PublicKey, PublicKey)>,
}

impl Stored {
    fn read(state: &StateReader<'_>) -> Self {
        // An ordered query of a cluster without a list must cost as much as it always has.
        let bytes = if state.is_ordered() { state.get_uncounted(STATE_KEY) } else { state.get(STATE_KEY) };
        let committee = state.members().map(|members| &members.committee);
        let closed = MemberList::Only(Vec::new());
        let Some(bytes) = bytes else {
            let list =
                if committee.is_some_and(Committee::starts_closed) { closed } else { MemberList::Unset };
            return Self { list, owners: Vec::new() };
        };
        let (list, mut owners): (Vec<u8>, Vec<(PublicKey, PublicKey)>) = decode(&bytes).unwrap_or_default();
        owners.retain(|(link_key, _)| committee.is_some_and(|committee| has_link_key(committee, link_key)));
        Self { list: MemberList::decode(&list).unwrap_or(closed), owners }
    }
}

impl MemberList {
    /// Decodes the response to [`MARK`].
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        match decode::<(u8, BoundedVec<PublicKey, { MEMBERS_MAX + MAX_REPLICAS }>)>(bytes).ok()? {
            (0, _) => Some(Self::Unset),
            (1, _) => Some(Self::Open),
            (2, keys) => Some(Self::Only(keys.to_vec())),
            _ => None,
        }
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        encode::<(u8, &[PublicKey])>(&match self {
            Self::Unset => (0, &[]),
            Self::Open => (1, &[]),
            Self::Only(keys) => (2, keys),
        })
    }

    fn only(mut keys: Vec<PublicKey>) -> Self {
        keys.sort();
        keys.dedup();
        Self::Only(keys)
    }

    /// Returns the list in this state, including the voters whose replicas have named them.
    #[must_use]
    pub fn of(state: &StateReader<'_>) -> Self {
        match Stored::read(state) {
            Stored { list: Self::Only(keys), owners } => {
                Self::only(keys.into_iter().chain(owners.into_iter().map(|(_, owner)| owner)).collect())
            }
            open => open.list,
        }
    }

    /// Returns true if this key may read and write. `None` stands for an anonymous caller.
    #[must_use]
    pub fn admits(&self, key: Option<&PublicKey>) -> bool {
        match self {
            Self::Unset | Self::Open => true,
            Self::Only(keys) => key.is_some_and(|key| keys.binary_search(key).is_ok()),
        }
    }
}

/// Returns true if `M` can have a list. A state machine that shows its commands to everybody, or
/// whose clients query anonymously, cannot.
#[must_use]
pub const fn is_supported<M: StateMachine>() -> bool {
    M::PRIVATE && M::IDENTIFIES_CALLERS
}

pub(crate) fn admits<M: StateMachine>(key: Option<&PublicKey>, state: &StateReader<'_>) -> bool {
    !is_supported::<M>() || MemberList::of(state).admits(key)
}

pub(crate) fn rejection() -> Answer {
    Answer::refused(NOT_A_MEMBER, "this key is not a member of the group; ask a voter to add it")
}

/// Executes `operation` if it is a voter's change of the list.
pub(crate) fn try_change<M: StateMachine>(
    context: &Context,
    operation: &[u8],
    state: &mut StateWriter<'_>,
) -> Option<Answer> {
    let body = operation.strip_prefix(MARK).filter(|_| is_supported::<M>())?;
    let committee = &state.reader().members()?.committee.clone();
    has_link_key(committee, &context.author).then_some(())?;
    let (kind, owner, keys, first): (u8, PublicKey, BoundedVec<PublicKey, MEMBERS_MAX>, Option<Committee>) =
        decode(body).ok()?;
    let changes = [Change::Add, Change::Remove, Change::Replace, Change::Open];
    let change = changes.into_iter().find(|change| *change as u8 == kind)?;
    let Stored { list, mut owners } = Stored::read(&state.reader());
    let has_started_closed =
        first.is_some_and(|first| first.starts_closed() && first.cluster_id() == committee.cluster_id());
    let has_switched = M::MEMBERS_SINCE.is_some_and(|since| rules::active(&state.reader()) >= since);
    if list == MemberList::Unset && !has_started_closed && !has_switched {
        return None;
    }
    owners.retain(|(link_key, _)| *link_key != context.author);
    if (change, &list) != (Change::Open, &MemberList::Unset) {
        owners.push((context.author, owner));
    }
    let is_wanted = owners.len() >= committee.quorum().ok()?.weak();
    let mut list = match (change, list) {
        (Change::Remove, MemberList::Unset | MemberList::Open) => {
            return Some(Answer::refused(
                "open-group",
                "the group admits every key; restrict it to a list first",
            ));
        }
        (Change::Add | Change::Replace, MemberList::Unset) if is_wanted => MemberList::only(keys.to_vec()),
        (_, MemberList::Unset) => MemberList::Unset,
        (Change::Open, _) | (Change::Add, MemberList::Open) => MemberList::Open,
        (Change::Replace, _) => MemberList::only(keys.to_vec()),
        (Change::Add, MemberList::Only(earlier)) => MemberList::only([earlier, keys.to_vec()].concat()),
        (Change::Remove, MemberList::Only(earlier)) => {
            MemberList::Only(earlier.into_iter().filter(|key| !keys.contains(key)).collect())
        }
    };
    if let MemberList::Only(keys) = &mut list {
        if keys.len() > MEMBERS_MAX {
            return Some(Answer::refused("too-many-members", "a group has at most 1,024 members"));
        }
        // The voter stays a member if she gives up her vote. A full list must not keep her out now.
        if let Err(at) = keys.binary_search(&owner)
            && keys.len() < MEMBERS_MAX
        {
            keys.insert(at, owner);
        }
    }
    state.put(STATE_KEY, &encode(&(list.encode(), owners)));
    Some(Answer::done(CHANGED.to_vec()))
}

fn has_link_key(committee: &Committee, key: &PublicKey) -> bool {
    committee.members.iter().any(|member| member.link_key == *key)
}
