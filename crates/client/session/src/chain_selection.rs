//! Chooses the cluster's real chain of committees among those that servers present (H30, H31).
//!
//! A replaced committee can still sign, if its members have kept their keys. A valid chain is
//! therefore not necessarily the real one, and its length proves nothing.

use outvote_crypto::{CommitteeChain, Verify, authorises_successor};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Committee, Digest, Epoch, Handovers, MigrationCertificate};

/// The start of the hint that carries an anchor in a link to a cluster.
const HINT_PREFIX: &str = "c=";

/// The committee from which a client starts to trust: the one that was current when its link or
/// token was made. No earlier committee has a say.
#[derive(Clone, Copy, Debug, PartialEq, Eq, borsh::BorshSerialize, borsh::BorshDeserialize)]
#[non_exhaustive]
pub struct Anchor {
    /// The committee's epoch.
    pub epoch: Epoch,
    /// The committee's configuration digest, which covers its whole history (H11).
    pub digest: Digest,
}

impl Anchor {
    /// Returns the anchor that names `committee`.
    #[must_use]
    pub fn of(committee: &Committee) -> Self {
        Self { epoch: committee.epoch(), digest: committee.config_digest() }
    }

    /// Returns the anchor of a client that knows only the cluster ID, which is the digest of the
    /// first committee.
    #[must_use]
    pub const fn first(cluster: Digest) -> Self {
        Self { epoch: Epoch(0), digest: cluster }
    }

    /// Returns the anchor that a link or token carries. In the first epoch there is none, because
    /// the cluster ID already names the committee.
    #[must_use]
    pub fn to_carry(committee: &Committee) -> Option<Self> {
        (committee.epoch() != Epoch(0)).then(|| Self::of(committee))
    }

    /// Returns the hint for a link to a cluster, `c=EPOCH:DIGEST`.
    #[must_use]
    pub fn to_hint(self) -> String {
        format!("{HINT_PREFIX}{}:{}", self.epoch.0, self.digest.to_hex())
    }

    /// Returns the anchor among a link's hints, if there is one.
    #[must_use]
    pub fn from_hints(hints: &[String]) -> Option<Self> {
        hints.iter().find_map(|hint| {
            let (epoch, digest) = hint.strip_prefix(HINT_PREFIX)?.split_once(':')?;
            Some(Self { epoch: Epoch(epoch.parse().ok()?), digest: Digest::from_hex(digest)? })
        })
    }
}

/// One server's account of its cluster's history, with every signature verified.
#[derive(Clone, Debug)]
pub struct Chain {
    lineage: CommitteeChain,
    handovers: Handovers,
    /// The committees, oldest first. Each has authorised the next, by a handover or a final block.
    committees: Vec<(Anchor, Committee)>,
}

impl Chain {
    /// Joins a cluster's committees with the `listed` handovers that led to it, newest first.
    /// Handovers that are not proven are dropped.
    #[must_use]
    pub fn new<V: Verify + ?Sized>(
        verifier: &V,
        lineage: CommitteeChain,
        listed: &[MigrationCertificate],
    ) -> Self {
        let successors =
            std::iter::once(lineage.first()).chain(listed.iter().map(|one| &one.record.committee));
        let linked = listed.iter().zip(successors).take_while(|(one, successor)| precedes(one, successor));
        let handovers = Handovers::truncated(linked.clone().map(|(one, _)| one.clone()).collect());
        let signed = linked.take_while(|(one, successor)| authorises_successor(verifier, one, successor));
        let mut committees: Vec<_> = signed.map(|(one, _)| one.record.committee.clone()).collect();
        committees.reverse();
        committees.extend(lineage.committees().into_iter().map(|(_, committee)| committee));
        let committees = committees.into_iter().map(|one| (Anchor::of(&one), one)).collect();
        Self { lineage, handovers, committees }
    }

    /// Returns the committees of the cluster in which the chain ends.
    #[must_use]
    pub const fn lineage(&self) -> &CommitteeChain {
        &self.lineage
    }

    /// Returns the handovers that led to that cluster, newest first.
    #[must_use]
    pub const fn handovers(&self) -> &Handovers {
        &self.handovers
    }

    /// Returns true if the chain claims to pass through this cluster. That proves nothing (H12).
    #[must_use]
    pub fn mentions(&self, cluster: Digest) -> bool {
        let earlier = self.handovers.iter().map(|handover| &handover.record.committee);
        earlier.chain([self.lineage.first()]).any(|committee| committee.cluster_id() == cluster)
    }

    /// Returns the chain's committees, oldest first.
    pub fn anchors(&self) -> impl Iterator<Item = Anchor> + '_ {
        self.committees.iter().map(|(anchor, _)| *anchor)
    }

    /// Returns the committee that `anchor` names, and the one after it unless the chain ends there.
    fn step_from(&self, anchor: Anchor) -> Option<(&Committee, Option<Anchor>)> {
        let index = self.anchors().position(|own| own == anchor)?;
        Some((&self.committees[index].1, self.anchors().nth(index + 1)))
    }
}

/// Returns true if `next` proves that `entry` comes before it. The salt of a cluster's first
/// committee is the digest of the handover before it. A later committee names the first one, which
/// an entry without signatures supplies. That entry authorises nothing.
fn precedes(entry: &MigrationCertificate, next: &Committee) -> bool {
    let record = &entry.record;
    if next.epoch() == Epoch(0) {
        return record.digest().0 == next.genesis_salt;
    }
    record.approvals.is_empty()
        && record.checkpoint.votes.is_empty()
        && record.committee.config_digest() == next.cluster_id()
}

/// A chain, and how the client came to ask the server that presented it.
#[derive(Clone, Copy, Debug)]
pub struct Candidate<'a> {
    /// The server's chain.
    pub chain: &'a Chain,
    /// True if the link, the token or the user named the server's address. Other servers are not
    /// counted, because a liar can list any number of addresses.
    pub is_named: bool,
}

/// The reason why no chain was selected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SelectionError {
    /// No chain contains the anchor.
    #[error("no replica that responded can prove that it continues the committee of epoch {0}")]
    NotProven(Epoch),
    /// A committee has authorised two successors, and the responses do not show which is real.
    #[error(
        "the committee of epoch {0} has signed two different successors, so some of its former members \
         are lying, and too few replicas responded to tell which successor is real"
    )]
    Conflict(Epoch),
    /// Named servers report a move by a later committee, but no longer have the proofs before it.
    #[error(
        "replicas report that the committee of epoch {0} was replaced before the cluster moved, so this \
         link is too old to verify. Ask for a new one"
    )]
    Outdated(Epoch),
}

/// Follows the candidates from `anchor`, one committee at a time, and returns the chain that ends
/// with the cluster's current committee.
///
/// # Errors
/// See [`SelectionError`].
pub fn select<'a>(anchor: Anchor, candidates: &[Candidate<'a>]) -> Result<&'a Chain, SelectionError> {
    if injected_bugs::is_on(Bug::MostHandoversWin) {
        let longest = candidates.iter().map(|one| one.chain).max_by_key(|chain| chain.handovers.len());
        return longest.ok_or(SelectionError::NotProven(anchor.epoch));
    }
    if is_outdated(anchor, candidates) {
        return Err(SelectionError::Outdated(anchor.epoch));
    }
    // H30: the walk starts at the anchor, so a chain that leaves the real one earlier is never met.
    let mut current = anchor;
    while let Some(next) = successor_of(current, candidates)? {
        current = next;
    }
    let chains = candidates.iter().map(|one| one.chain).filter(|chain| chain.step_from(current).is_some());
    // These chains all end with the same committee, but a liar could omit handovers.
    let fullest = chains.max_by_key(|chain| (chain.committees.len(), chain.handovers.len()));
    fullest.ok_or(SelectionError::NotProven(anchor.epoch))
}

/// H31: returns true if enough named servers claim that a committee after `anchor` has handed over.
/// A cluster keeps only the last committee of its predecessor, so honest servers cannot prove this,
/// and the anchor's former members would be the only ones to present a chain from it.
fn is_outdated(anchor: Anchor, candidates: &[Candidate<'_>]) -> bool {
    let Some((committee, _)) = candidates.iter().find_map(|one| one.chain.step_from(anchor)) else {
        return false;
    };
    let is_later = |handover: &MigrationCertificate| {
        let last = &handover.record.committee;
        last.cluster_id() == committee.cluster_id() && last.epoch() > anchor.epoch
    };
    let mut proofs = 0_usize;
    let mut claims = 0_usize;
    for candidate in candidates.iter().filter(|one| one.is_named) {
        if candidate.chain.step_from(anchor).is_some() {
            proofs += 1;
        } else if candidate.chain.handovers.iter().any(is_later) {
            claims += 1;
        }
    }
    // Any liar can make the claim, so a tie counts only if one member could forge the other chain.
    let is_one_enough = committee.quorum().is_ok_and(|sizes| sizes.quorum() == 1);
    claims > proofs || (claims > 0 && claims == proofs && is_one_enough)
}

/// H31: returns the successor of the committee `current`, or `None` if no candidate proves one.
fn successor_of(current: Anchor, candidates: &[Candidate<'_>]) -> Result<Option<Anchor>, SelectionError> {
    // Each successor, with the number of named servers that present it.
    let mut successors = Vec::<(Anchor, usize)>::new();
    let mut quorum = usize::MAX;
    for candidate in candidates {
        let Some((committee, Some(next))) = candidate.chain.step_from(current) else { continue };
        quorum = committee.quorum().map_or(usize::MAX, |sizes| sizes.quorum());
        match successors.iter_mut().find(|(known, _)| *known == next) {
            Some((_, votes)) => *votes += usize::from(candidate.is_named),
            None => successors.push((next, usize::from(candidate.is_named))),
        }
    }
    // If all named servers lie, they need not have revealed any other server, so refusing them
    // would protect nobody. Otherwise, the forgers must be too few even if they all were named.
    let named = candidates.iter().filter(|candidate| candidate.is_named).count();
    let is_backed = |votes: usize| 2 * votes > named && (votes == named || votes > quorum);
    let backed = successors.iter().find(|(_, votes)| is_backed(*votes)).map(|(next, _)| *next);
    // A committee that has ended its epoch cannot hand over. A handover leads to epoch 0.
    if successors.iter().any(|(next, _)| next.epoch != Epoch(0)) {
        successors.retain(|(next, _)| next.epoch != Epoch(0));
    }
    match (backed, successors.as_slice()) {
        (Some(backed), allowed) if allowed.iter().any(|(next, _)| *next == backed) => Ok(Some(backed)),
        (None, []) => Ok(None),
        (None, [(only, _)]) => Ok(Some(*only)),
        _ => Err(SelectionError::Conflict(current.epoch)),
    }
}
