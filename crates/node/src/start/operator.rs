//! What a member's operator does about changes, from the home's keys and over the members' ports.

use super::home::Home;
use super::roster::Roster;
use crate::process::NodeError;
use crate::serving::{Board, ChangeRefusal, Proposal, Teller, Wish};
use futures_util::future::join_all;
use outvote_crypto::{Ed25519, Lineage};
use outvote_session::CommitteeFile;
use outvote_transport::{Limits, connect_anybody};
use outvote_types::news::{News, OpenChange};
use outvote_types::{Digest, PublicKey, ReplicaId, Signature};
use std::sync::Arc;
use std::time::Duration;

/// How long one member is spoken with.
const PATIENCE: Duration = Duration::from_secs(5);
/// How long to wait for the replica at an address to identify itself.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Signs with the key of a home, and tells all members. The home's own node need not run, and is
/// told like any other. Nothing is written.
#[derive(Debug)]
pub struct Operator {
    board: Board,
    key: Ed25519,
}

impl Operator {
    /// Of this home.
    ///
    /// # Errors
    /// When its keys or its committee cannot be read.
    pub fn of(home: &Home) -> Result<Self, NodeError> {
        Ok(Self { board: Roster::load(home)?.board, key: Ed25519::new(home.keys()?.consensus) })
    }

    /// The latest committee that is known: the home's, or a later one that members have proven.
    #[must_use]
    pub fn committee(&self) -> CommitteeFile {
        let known = self.board.known();
        known.addresses.file_of(known.lineage.present()).0
    }

    /// The proofs that lead to it.
    #[must_use]
    pub fn lineage(&self) -> Arc<Lineage> {
        Arc::clone(&self.board.known().lineage)
    }

    /// Asks all members, and tells the changes that are open. Their signatures are checked.
    ///
    /// # Errors
    /// When no member answers.
    pub async fn changes(&self) -> Result<Vec<OpenChange>, ChangeRefusal> {
        self.tell_all(|_| true).await?;
        Ok(self.board.known().open.wanted().map(|entry| entry.shown()).collect())
    }

    /// Where a member or a proposed newcomer is, as far as that is known: address, page and name.
    #[must_use]
    pub fn place_of(&self, member: &outvote_types::Member) -> Option<crate::serving::Newcomer> {
        let place = self.board.known().addresses.place(&member.consensus_key)?.clone();
        Some(crate::serving::Newcomer {
            member: *member,
            address: place.address,
            http: place.http,
            name: place.name,
        })
    }

    /// The change that a wish comes to, to be shown before it is proposed.
    ///
    /// # Errors
    /// When the rules do not allow it.
    pub fn draft(&self, wish: Wish) -> Result<Proposal, ChangeRefusal> {
        self.board.draft(wish)
    }

    /// Proposes a change and approves it. Tells how many members have taken that.
    ///
    /// # Errors
    /// When this home is no member, or no member has taken it.
    pub async fn propose(&self, proposal: &Proposal) -> Result<usize, ChangeRefusal> {
        let id = self.board.propose(&self.key, proposal)?;
        self.tell_signed(id, |change| &change.approvals).await
    }

    /// Approves one of the [`Operator::changes`]. Tells how many members have taken that.
    ///
    /// # Errors
    /// When no such change is open, this home is no member, or no member has taken it.
    pub async fn approve(&self, change: Digest) -> Result<usize, ChangeRefusal> {
        self.find(change).await?;
        self.board.approve(&self.key, change)?;
        self.tell_signed(change, |change| &change.approvals).await
    }

    /// Has the members stop counting this home's approval. Tells how many have taken that.
    ///
    /// # Errors
    /// When this home has approved no such change, or no member has taken it.
    pub async fn withdraw(&self, change: Digest) -> Result<usize, ChangeRefusal> {
        self.changes().await?;
        self.board.withdraw(&self.key, change)?;
        self.tell_signed(change, |change| &change.withdrawals).await
    }

    /// Announces where this home is reached from now on; without `http` its page stays. Tells how
    /// many members have taken that.
    ///
    /// # Errors
    /// When the address is invalid or belongs to another machine of the cluster, when this replica
    /// is neither a member nor proposed, or when no member has accepted the address.
    pub async fn announce(&self, address: &str, http: Option<&str>) -> Result<usize, ChangeRefusal> {
        self.board.check_address(&self.key, address, Self::link_key_at(address).await)?;
        let signed = self.board.announce(&self.key, address, http)?;
        self.tell_all(|news| news.tidings.addresses.contains(&signed)).await
    }

    /// Connects to an address and returns the link key of the replica that answers there.
    pub async fn link_key_at(address: &str) -> Option<PublicKey> {
        let limits = Limits { handshake_timeout: PROBE_TIMEOUT, ..Limits::default() };
        let connected = tokio::time::timeout(PROBE_TIMEOUT, connect_anybody(address, &limits)).await;
        Some(connected.ok()?.ok()?.2)
    }

    /// Nobody is asked if it is known: what is signed is then what was shown.
    async fn find(&self, change: Digest) -> Result<(), ChangeRefusal> {
        if self.board.known().open.get(&change).is_none() {
            self.changes().await?;
        }
        Ok(())
    }

    async fn tell_signed(
        &self,
        id: Digest,
        part: fn(&OpenChange) -> &[(ReplicaId, Signature)],
    ) -> Result<usize, ChangeRefusal> {
        let (epoch, me) = (self.lineage().epoch(), self.board.place_of(&self.key)?);
        let has_it = |change: &OpenChange| {
            change.change.id() == id && part(change).iter().any(|(member, _)| *member == me)
        };
        // It may have been the last one that was missing.
        self.tell_all(|news| news.epoch > epoch || news.tidings.changes.iter().any(has_it)).await
    }

    /// How many members show this afterwards.
    async fn tell_all(&self, has_taken: impl Fn(&News) -> bool) -> Result<usize, ChangeRefusal> {
        let file = self.committee();
        let tell = async |address: &String| {
            let told = tokio::time::timeout(PATIENCE, Teller::default().exchange(&self.board, address)).await;
            told.unwrap_or_else(|_| Err(format!("{address} does not answer")))
        };
        let answers = join_all(file.addresses.iter().map(tell)).await;
        let is_member = |key| {
            self.lineage()
                .present()
                .members
                .iter()
                .chain(file.committee.members.iter())
                .any(|member| member.link_key == key)
        };
        match answers.iter().flatten().filter(|(news, key)| is_member(*key) && has_taken(news)).count() {
            0 => {
                let why = answers.into_iter().find_map(Result::err);
                Err(ChangeRefusal::Unheard(why.unwrap_or_else(|| "all have refused it".into())))
            }
            count => Ok(count),
        }
    }
}
