//! The list of the people who may read and write: changing it, and following it.

use super::preparation::blocking;
use super::supervisor::{Running, State};
use super::{Peer, PeerError};
use outvote_client::{Client, ClientError, ExecuteError, Rejected, WatchError};
use outvote_crypto::{KeyFile, KeyRole};
use outvote_node::{NodeDir, NodeError, NodeHandle};
use outvote_sdk::StateMachine;
use outvote_sdk::member_list::{self, Change, MemberList};
use outvote_types::{Answer, Committee, Epoch, PublicKey};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::sleep;

/// The pause after the voters have failed to respond.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// The voters' latest response about the members.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Members {
    #[default]
    Unknown,
    /// The group has a list, and this peer is not on it.
    Hidden,
    Known(MemberList),
}

impl Members {
    fn of(response: &Answer) -> Self {
        match response {
            Answer::Done(bytes) => MemberList::decode(bytes).map_or(Self::Unknown, Self::Known),
            Answer::Refused { code, .. } if code == member_list::NOT_A_MEMBER => Self::Hidden,
            Answer::Refused { .. } => Self::Unknown,
        }
    }

    pub(super) const fn includes_me(&self) -> bool {
        matches!(self, Self::Known(_))
    }
}

impl<M: StateMachine> Peer<M> {
    /// Lets a friend read and write, including the earlier rows. She also needs an
    /// [`invitation`](Self::invitation). Voters are members without this call.
    ///
    /// The call waits until a quorum has confirmed the change. Unlike a command, the change is not
    /// stored on this device, so repeat an interrupted call, which is harmless.
    ///
    /// # Errors
    /// Fails if this peer has no vote or has stopped, or if the group has 1,024 members.
    pub async fn add(&self, friend: PublicKey) -> Result<(), PeerError> {
        let mut state = self.inner.state.clone();
        self.replica()?;
        let known = state.wait_for(|state| state.members != Members::Unknown || state.end.is_some());
        // A first member would close a group from an earlier release to all others.
        if known.await.is_ok_and(|state| state.members == Members::Known(MemberList::Unset))
            && !self.replica().is_ok_and(|node| was_founded_closed(&node))
        {
            return Ok(());
        }
        self.change_members(Change::Add, &[friend]).await
    }

    /// Takes a friend off the list of members. From the moment that this returns, her commands are
    /// rejected, and her streams deliver nothing new. She keeps the rows that she has read.
    ///
    /// # Errors
    /// Fails like [`add`](Self::add), if the group is open to all, or if the friend has a vote. A
    /// voter has the whole state, so first [`propose`](Self::propose) to take her vote.
    pub async fn remove(&self, friend: PublicKey) -> Result<(), PeerError> {
        if self.voters().contains(&friend) {
            return Err(PeerError::HasVote(friend));
        }
        self.change_members(Change::Remove, &[friend]).await
    }

    /// Lets every key read and write that your transport and your state machine accept.
    ///
    /// # Errors
    /// Fails like [`add`](Self::add).
    pub async fn open_to_all(&self) -> Result<(), PeerError> {
        self.change_members(Change::Open, &[]).await
    }

    /// Makes these friends and the voters the only members. Use it to close an open group.
    ///
    /// A group that has never had a list, such as one from before release 0.3, closes once more
    /// voters have called this than may lie. It then has the friends of the last of those calls.
    /// Such a group must first switch to the rules version [`StateMachine::MEMBERS_SINCE`].
    ///
    /// # Errors
    /// Fails like [`add`](Self::add), or if the state machine is not
    /// [private](StateMachine::PRIVATE).
    pub async fn restrict_to(&self, friends: &[PublicKey]) -> Result<(), PeerError> {
        self.change_members(Change::Replace, &[friends, &self.voters()].concat()).await
    }

    async fn change_members(&self, change: Change, keys: &[PublicKey]) -> Result<(), PeerError> {
        let running = self.running()?;
        running.node.place().ok_or(PeerError::NotAVoter(self.key()))?;
        if !member_list::is_supported::<M>() {
            let is_open = matches!(change, Change::Add | Change::Open);
            return if is_open { Ok(()) } else { Err(PeerError::NotPrivate) };
        }
        let first = closed_first_committee(&running.node);
        let mut state = self.inner.state.clone();
        let is_unset = state.borrow().members == Members::Known(MemberList::Unset);
        if is_unset && first.is_none() && M::MEMBERS_SINCE.is_none() {
            let reason = "the group was founded without a list. Raise `RULES`, and set `MEMBERS_SINCE`";
            return if change == Change::Open { Ok(()) } else { Err(PeerError::Members(reason.into())) };
        }
        let operation = change.encode_with(self.key(), keys, first.as_ref());
        tokio::select! {
            result = execute(&running.client, &self.inner.dir, operation) => result,
            () = async { drop(state.wait_for(|state| state.end.is_some()).await) } => Err(PeerError::Stopped),
        }
    }
}

/// Executes a change in the name of this peer's replica, however long that takes.
async fn execute(client: &Client, dir: &NodeDir, change: Vec<u8>) -> Result<(), PeerError> {
    let path = dir.link_key();
    let key = blocking(move || Ok(KeyFile::load(&path, KeyRole::Link).map_err(NodeError::from)?)).await?;
    let key = Arc::new(key);
    let session = loop {
        match client.open(key.clone(), None).await {
            Err(ClientError::NotReady) => {}
            opened => break opened?,
        }
    };
    let mut result = session.execute(change).await;
    while let Err(ExecuteError::TimedOut(pending)) = result {
        result = pending.resume().await;
    }
    match result.map(|executed| executed.answer) {
        Ok(Answer::Done(_)) => Ok(()),
        Ok(Answer::Refused { message: reason, .. })
        | Err(ExecuteError::Rejected(Rejected { reason, .. })) => Err(PeerError::Members(reason)),
        Err(ExecuteError::Client(error)) => Err(error.into()),
        Err(other) => Err(PeerError::Members(other.to_string())),
    }
}

/// The state shows this only during the first epoch, which may end before the list has a member.
fn was_founded_closed(node: &NodeHandle) -> bool {
    closed_first_committee(node).is_some()
}

fn closed_first_committee(node: &NodeHandle) -> Option<Committee> {
    node.lineage().committees().into_iter().map(|(_, committee)| committee).find(Committee::starts_closed)
}

/// Keeps `State::members` up to date. Never returns.
pub(super) async fn follow(client: &Client, state: &watch::Sender<State>) {
    let client = client.as_caller();
    let publish = |response: &Answer| {
        let members = Members::of(response);
        state.send_if_modified(|state| std::mem::replace(&mut state.members, members.clone()) != members);
    };
    loop {
        // A watch needs a quorum, but fewer voters can already give a recent response.
        if let Ok(response) = client.read_stale(member_list::MARK).await {
            publish(&response.answer);
            let mut watch = client.watch(member_list::MARK);
            while let Some(next @ (Ok(_) | Err(WatchError::ReplicasFull))) = watch.next().await {
                next.iter().for_each(|response| publish(&response.answer));
            }
        }
        sleep(RETRY_PAUSE).await;
    }
}

/// Adds this peer to the list whenever it has a vote but is missing there. Never returns.
///
/// A founding voter also adds the others, whose commands she may be carrying. Later, each voter
/// adds only herself, or an outdated committee could bring back a former voter who has been
/// removed.
pub(super) async fn enrol(running: &Running, dir: &NodeDir, me: PublicKey, state: &watch::Sender<State>) {
    let Running { node, client } = running;
    let is_missing = |state: &State| match state.members {
        Members::Hidden => true,
        Members::Known(MemberList::Unset) => was_founded_closed(node),
        Members::Unknown | Members::Known(_) => false,
    };
    let mut state = state.subscribe();
    let mut has_failed = false;
    while state.wait_for(is_missing).await.is_ok() {
        // Every change adds its own voter, even if the list has no room for the others.
        let is_founding = node.committee().committee.epoch() == Epoch::FIRST && !has_failed;
        let others = if is_founding { state.borrow().voters.clone() } else { Vec::new() };
        let operation = Change::Add.encode_with(me, &others, closed_first_committee(node).as_ref());
        if node.place().is_some()
            && let Err(error) = execute(client, dir, operation).await
        {
            has_failed = true;
            tracing::warn!(%error, "cannot add this voter to the group's members yet");
        }
        sleep(RETRY_PAUSE).await;
    }
}
