//! Founding and joining a group, and changing its voters.

use super::handle::Inner;
use super::invitation::repeated;
use super::people::{People, signer};
use super::preparation::{blocking, has_joined};
use super::supervisor::{Phase, Running, until_running};
use super::{Card, GroupKind, Invitation, Peer, PeerError};
use crate::setup::{self, NewCluster};
use crate::testing::Lie;
use outvote_node::status::ChangeStatus;
use outvote_node::{MembershipChangeRequest, NodeHandle};
use outvote_sdk::{StateMachine, member_list};
use outvote_types::{Digest, Mode, PublicKey, Quorum, QuorumError, ReplicaId};
use std::collections::BTreeSet;
use std::sync::{Arc, PoisonError};

/// A change of the voters that waits for approvals.
///
/// A person who both leaves and joins has lost a disk, and returns with a new replica.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Proposal {
    /// Identifies the proposal on every peer.
    pub id: Digest,
    /// The people who lose their vote.
    pub leave: Vec<PublicKey>,
    /// The people who get a vote.
    pub join: Vec<PublicKey>,
    /// The group's new fault tolerance mode, if the proposal changes it.
    pub mode: Option<Mode>,
}

impl Proposal {
    pub(super) fn describe(&self, name: impl Fn(&PublicKey) -> String) -> String {
        let leaving = self.leave.iter().filter(|who| !self.join.contains(who));
        let mut parts: Vec<_> = leaving.map(|who| format!("{} loses a vote", name(who))).collect();
        parts.extend(self.join.iter().map(|who| {
            let again = if self.leave.contains(who) { " again" } else { "" };
            format!("{} gets a vote{again}", name(who))
        }));
        parts.extend(self.mode.map(|mode| format!("the mode becomes {}", mode.name())));
        format!("proposed: {}", parts.join(", "))
    }
}

impl<M: StateMachine> Peer<M> {
    /// Founds a group whose voters are the owners of the cards, and joins it. Include your own card
    /// if you want a vote. Everybody else passes the result to [`join`](Self::join).
    ///
    /// The group tolerates a liar if it has at least four voters, or as soon as it gets a fourth.
    /// Its only members are the voters, until one of them [adds](Self::add) a friend.
    ///
    /// # Errors
    /// Fails if there is no card or two of one person, or if this peer already has a group.
    pub async fn found(&self, cards: &[Card]) -> Result<Invitation, PeerError> {
        self.found_as(GroupKind::for_voters(cards.len()), cards).await
    }

    /// Like [`found`](Self::found), for a group of another kind.
    ///
    /// # Errors
    /// Fails like `found`.
    pub async fn found_as(&self, kind: GroupKind, cards: &[Card]) -> Result<Invitation, PeerError> {
        if let Err(QuorumError::TooFew(count)) = Quorum::of(kind.mode(), cards.len()) {
            return Err(PeerError::TooFewCards(count));
        }
        let identities: Vec<_> = cards.iter().map(|card| card.0.clone()).collect();
        let mut cluster = NewCluster::new(&identities).mode(kind.mode());
        cluster.is_demo = kind == GroupKind::Demo;
        cluster.starts_closed = member_list::is_supported::<M>();
        let invitation: Invitation = cluster.found_with(&self.inner.initial_state)?.parse()?;
        self.join_as(kind, &invitation, invitation.voters()).await?;
        Ok(invitation)
    }

    /// Joins a group, with a vote if its founder had this peer's card. Later starts need only
    /// [`open`](Self::open), but repeating this call is harmless.
    ///
    /// `voters` are the friends whom you trust with a vote. Take them from your own contacts,
    /// because a dishonest founder could give itself several votes under other keys. If you vote in
    /// a new group, all of them must vote too, so that the founder cannot split them into two
    /// groups.
    ///
    /// # Errors
    /// Fails if the group has other voters, if it tolerates no liar although you expect at least
    /// four voters, or if this peer has another group.
    pub async fn join(
        &self,
        invitation: &Invitation,
        voters: impl IntoIterator<Item = PublicKey>,
    ) -> Result<(), PeerError> {
        let mut expected: BTreeSet<_> = voters.into_iter().collect();
        expected.extend(invitation.voters().into_iter().find(|voter| *voter == self.key()));
        let kind = match invitation.file.committee.mode {
            Mode::Byzantine => GroupKind::Byzantine,
            Mode::Federated => GroupKind::for_voters(expected.len()),
        };
        self.join_as(kind, invitation, expected).await
    }

    /// Like [`join`](Self::join), for a group of another kind.
    ///
    /// # Errors
    /// Fails like `join`.
    pub async fn join_as(
        &self,
        kind: GroupKind,
        invitation: &Invitation,
        voters: impl IntoIterator<Item = PublicKey>,
    ) -> Result<(), PeerError> {
        let voters: Vec<_> = voters.into_iter().collect();
        let inner = Arc::clone(&self.inner);
        let invitation = invitation.clone();
        blocking(move || inner.install(kind, &invitation, &voters)).await?;
        until_running(self.inner.state.clone()).await.map(drop)
    }

    /// Returns an invitation with the current voters, for a friend who joins later.
    ///
    /// # Errors
    /// Fails if this peer has no group.
    pub async fn invitation(&self) -> Result<Invitation, PeerError> {
        let dir = self.inner.dir.clone();
        blocking(move || setup::invitation(&dir)?.ok_or(PeerError::NotJoined)).await
    }

    /// Returns the keys of the current voters, as far as this peer knows them. The list is empty
    /// unless the peer has a group and is running.
    #[must_use]
    pub fn voters(&self) -> Vec<PublicKey> {
        let of = |running: Running| self.inner.people.voters(running.node.committee());
        self.running().map(of).unwrap_or_default()
    }

    /// Proposes that the people in `leave` lose their vote, and that the owners of the cards in
    /// `join` get one. A new card of a current voter replaces that voter's lost replica.
    ///
    /// The other voters get an [`Event::Proposal`](super::Event::Proposal). The change takes effect
    /// once a quorum has approved it, and the new voters, who must have joined, have copied the
    /// state. A change that brings a fourth voter also makes the group tolerate a liar.
    ///
    /// # Errors
    /// Fails if this peer has no vote, if a card lacks its owner's signature, if too few voters
    /// would remain, or if too many would change.
    pub fn propose(&self, leave: &[PublicKey], join: &[Card]) -> Result<(), PeerError> {
        self.propose_change(None, leave, join)
    }

    /// Like [`propose`](Self::propose), but the group then has this mode. Use it to shrink a group
    /// below four voters, to keep a growing one crash-tolerant, or to change only the mode.
    ///
    /// # Errors
    /// Fails like `propose`.
    pub fn propose_as(&self, mode: Mode, leave: &[PublicKey], join: &[Card]) -> Result<(), PeerError> {
        self.propose_change(Some(mode), leave, join)
    }

    fn propose_change(
        &self,
        mode: Option<Mode>,
        leave: &[PublicKey],
        join: &[Card],
    ) -> Result<(), PeerError> {
        let node = self.replica()?;
        let voters = self.inner.people.voters(node.committee());
        let joining: Vec<_> = join.iter().map(Card::key).collect();
        if let Some(stranger) = leave.iter().find(|key| !voters.contains(key)) {
            return Err(PeerError::NotAVoter(*stranger));
        }
        if let Some(unsigned) = join.iter().find(|card| !card.is_signed()) {
            return Err(PeerError::UnknownVoter(unsigned.key()));
        }
        if let Some(twice) = repeated(&joining) {
            return Err(PeerError::TwoVotes(twice));
        }
        let places = (0..).map(ReplicaId).zip(&voters);
        let leaving = places.filter(|(_, voter)| leave.contains(voter) || joining.contains(voter));
        let leave: Vec<_> = leaving.map(|(id, _)| id).collect();
        let before = GroupKind::for_voters(voters.len());
        let after = GroupKind::for_voters(voters.len() - leave.len() + join.len());
        let request = MembershipChangeRequest {
            mode: mode.or((before != after && after == GroupKind::Byzantine).then_some(Mode::Byzantine)),
            leave,
            come: join.iter().map(|card| card.0.learner()).collect(),
        };
        Ok(node.propose_change(request).map(drop)?)
    }

    /// Approves a proposal. Ask the user first, because new voters share the control of the group.
    ///
    /// # Errors
    /// Fails if the proposal has expired or taken effect, or if this peer has no vote.
    pub fn approve(&self, proposal: &Proposal) -> Result<(), PeerError> {
        Ok(self.replica()?.approve_change(proposal.id)?)
    }

    /// Makes this voter tell `lie` until it stops, or follow the protocol again after `None`. The
    /// other peers get an [`Event::Liar`](super::Event::Liar) once it has signed a contradiction,
    /// as [`Lie::Equivocate`] does. Most other lies leave no proof, and are only outvoted. A voter
    /// whose lie was proven gets an [`Event::VoteLost`](super::Event::VoteLost).
    ///
    /// # Errors
    /// Fails unless the group is a [`GroupKind::Demo`] and the program has the feature `demo`.
    pub async fn lie(&self, lie: Option<Lie>) -> Result<(), PeerError> {
        let Running { node, client } = self.running()?;
        let place = node.place().ok_or(PeerError::NotAVoter(self.key()))?;
        Ok(client.set_behaviour(place, lie.map_or("honest", Lie::name)).await?)
    }
}

impl Inner {
    fn install(
        &self,
        kind: GroupKind,
        invitation: &Invitation,
        voters: &[PublicKey],
    ) -> Result<(), PeerError> {
        let _joining = self.joining.lock().unwrap_or_else(PoisonError::into_inner);
        if *self.phase.borrow() == Phase::Stopped {
            return Err(PeerError::Stopped);
        }
        if !has_joined(&self.dir) {
            invitation.check(kind, &self.card, voters)?;
            setup::install(&self.dir, invitation)?;
        } else if self.dir.load_committee()?.committee.cluster_id() != invitation.file.committee.cluster_id()
        {
            return Err(PeerError::OtherGroup);
        }
        self.phase.send_modify(|phase| {
            if *phase == Phase::Unjoined {
                *phase = Phase::Running;
            }
        });
        Ok(())
    }
}

/// Returns the open proposals that this peer may approve and has not. It leaves out those that
/// would give a person two votes, or a vote in the name of a person who has not signed for it.
pub(super) fn proposals(node: &NodeHandle, people: &People) -> Vec<Proposal> {
    let file = node.committee();
    let committee = &file.committee;
    let Some(me) = node.place() else { return Vec::new() };
    let voters = people.voters(file);
    let describe = |change: &ChangeStatus| {
        let leave: Vec<_> =
            change.leave.iter().map(|id| voters.get(usize::from(*id)).copied()).collect::<Option<_>>()?;
        let join: Vec<_> = change.come.iter().map(signer).collect::<Option<_>>()?;
        let next: Vec<_> =
            voters.iter().filter(|voter| !leave.contains(voter)).chain(&join).copied().collect();
        let mode = Some(change.mode).filter(|mode| *mode != committee.mode);
        repeated(&next).is_none().then_some(Proposal { id: change.id, leave, join, mode })
    };
    let changes = node.changes();
    // The changes of a later committee would name other people by the same numbers.
    if node.committee().committee != *committee {
        return Vec::new();
    }
    changes.iter().filter(|change| !change.approved_by.contains(&me.0)).filter_map(describe).collect()
}
