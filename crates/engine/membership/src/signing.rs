//! Signs this node's proposals, approvals, withdrawals, addresses and consents. Each is then
//! processed like a statement received from any other node.

use crate::open::{OPEN_FOR_US, withdrawal_bytes};
use crate::{ChangeRejection, MembershipState, NodeAddress, SavedAddress};
use outvote_crypto::{Scheme, check_change, sign_body};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::news::{Address, MembershipGossip, PendingChange, SignedAddress};
use outvote_types::{
    Blob, BoundedVec, Change, ChangeError, Committee, Digest, Domain, Member, Mode, PublicKey, QuorumError,
    ReplicaId, WallTime,
};

/// A new machine that is to join the committee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Learner {
    /// The machine's public keys.
    pub member: Member,
    /// The address on which the machine listens, as `host:port`.
    pub address: String,
    /// The address of the machine's HTTP server. May be empty.
    pub http: String,
    /// The name of the machine or its owner. May be empty.
    pub name: String,
}

/// A membership change request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MembershipChangeRequest {
    /// The fault tolerance mode after the change, or `None` to keep the current mode.
    pub mode: Option<Mode>,
    /// The members that leave.
    pub leave: Vec<ReplicaId>,
    /// The machines that join. They take over the indices of the leaving members, and any further
    /// ones are appended.
    pub come: Vec<Learner>,
}

/// A membership change request that has been checked against the rules but not signed yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proposal {
    /// The change that the operators will approve.
    pub change: Change,
    /// The digest of the committee to which the change's replica IDs refer.
    committee: Digest,
    come: Vec<Learner>,
}

pub(crate) fn replica_id_in(committee: &Committee, key: &PublicKey) -> Result<ReplicaId, ChangeRejection> {
    let found =
        (0..).map(ReplicaId).zip(committee.members.iter()).find(|(_, member)| member.consensus_key == *key);
    found.map(|(id, _)| id).ok_or(ChangeRejection::NoMember)
}

/// H42: returns true if the leader may lie. An honest leader waits until enough members can get the
/// state (H6), and in crash-tolerant mode no follower would check its state root.
fn needs_certified_state(present: &Committee) -> bool {
    present.mode == Mode::Byzantine
}

fn unsigned(change: &Change) -> PendingChange {
    let (approvals, withdrawals, consents) = Default::default();
    PendingChange { change: change.clone(), approvals, withdrawals, consents }
}

impl MembershipState {
    /// Names the other machine that has this address. The key that answers there overrides the
    /// announced addresses, so a liar cannot reserve an address by announcing it.
    fn address_owner(&self, me: &PublicKey, address: &str, answered: Option<PublicKey>) -> Option<String> {
        // A liar can propose this machine's link key together with another consensus key.
        if self.newcomers().any(|own| own.consensus_key == *me && Some(own.link_key) == answered) {
            return None;
        }
        let is_present = |member: &Member| match answered {
            Some(link_key) => member.link_key == link_key,
            None => {
                let place = self.addresses.place(&member.consensus_key);
                place.is_some_and(|place| place.address.eq_ignore_ascii_case(address))
            }
        };
        // A new machine may take over the address of the member that it replaces.
        let is_replaced =
            |id| self.open.wanted().any(|entry| entry.adds_member(me) && entry.change.leave.contains(&id));
        let members = (0..).map(ReplicaId).zip(self.lineage.present().members.iter());
        let members =
            members.filter(|(id, _)| !is_replaced(*id)).map(|(id, member)| (member, format!("replica {id}")));
        let newcomers = self
            .newcomers()
            .map(|member| (member, format!("the new machine {}", crate::learner_code(member))));
        let mut machines = members.chain(newcomers);
        machines.find(|(member, _)| member.consensus_key != *me && is_present(member)).map(|(_, name)| name)
    }

    fn present(&self) -> Committee {
        self.lineage.present().clone()
    }

    /// Returns the committee index of the member with this key.
    ///
    /// # Errors
    /// Fails if the key is not a member's.
    pub fn place_of(&self, key: &dyn Scheme) -> Result<ReplicaId, ChangeRejection> {
        replica_id_in(&self.present(), &key.public_key())
    }

    fn take_own(
        &mut self,
        committee: &Committee,
        changes: Vec<PendingChange>,
        addresses: Vec<SignedAddress>,
    ) {
        let changes = BoundedVec::truncated(changes);
        let addresses = BoundedVec::truncated(addresses);
        // Ignore the result, because the caller checks whether the data was accepted.
        let _ = self.take(&MembershipGossip {
            committee: committee.config_digest(),
            changes,
            addresses,
            ..MembershipGossip::default()
        });
    }

    fn sign_address(
        &self,
        key: &dyn Scheme,
        of: PublicKey,
        place: &NodeAddress,
    ) -> Result<SignedAddress, ChangeRejection> {
        let time = self.addresses.next_time(&of, self.wall);
        let body = || {
            let address = Blob::new(place.address.clone().into())?;
            let http = Blob::new(place.http.clone().into())?;
            Some(Address {
                of,
                by: key.public_key(),
                time,
                address,
                http,
                name: Blob::new(place.name.clone().into())?,
            })
        };
        let body = body().filter(|_| place.is_sound()).ok_or_else(|| bad_address(place))?;
        let signature = key.sign(&body.signing_bytes(&Domain::clients(&self.present().cluster_id())));
        Ok(SignedAddress { body, signature })
    }

    /// H1, H4: builds the change for a request, and checks it against the membership rules.
    ///
    /// # Errors
    /// Fails if the rules do not allow the change, or if an address is invalid.
    pub fn draft(&self, request: MembershipChangeRequest) -> Result<Proposal, ChangeRejection> {
        let MembershipChangeRequest { mode, mut leave, come } = request;
        if let Some(place) = come.iter().map(place_of).find(|place| !place.is_sound()) {
            return Err(bad_address(&place));
        }
        let lineage = &self.lineage;
        let present = lineage.present();
        let too_many = ChangeError::from(QuorumError::TooMany(come.len()));
        leave.sort_unstable();
        let change = Change {
            mode: mode.unwrap_or(present.mode),
            expires: WallTime(self.wall.0.saturating_add(OPEN_FOR_US)),
            leave: BoundedVec::new(leave).ok_or(ChangeError::Strangers)?,
            come: BoundedVec::new(come.iter().map(|newcomer| newcomer.member).collect()).ok_or(too_many)?,
        };
        check_change(&*self.verifier, present, &lineage.base(), &change)?;
        let is_certified =
            needs_certified_state(present) && !injected_bugs::is_on(Bug::ChangeWithoutCertifiedState);
        let change = if is_certified { change.certifying_state() } else { change };
        Ok(Proposal { change, committee: present.config_digest(), come })
    }

    /// Opens a change with this member's approval, and announces the new machines' addresses.
    ///
    /// # Errors
    /// Fails if the key is not a member's, the committee has changed, or the quota is used up.
    pub fn propose(&mut self, key: &dyn Scheme, proposal: &Proposal) -> Result<Digest, ChangeRejection> {
        let present = self.present();
        if present.config_digest() != proposal.committee {
            return Err(ChangeRejection::Outdated);
        }
        let address =
            |newcomer: &Learner| self.sign_address(key, newcomer.member.consensus_key, &place_of(newcomer));
        let addresses = proposal.come.iter().map(address).collect::<Result<_, _>>()?;
        self.take_own(&present, vec![approved(key, &present, &proposal.change)?], addresses);
        let id = proposal.change.id();
        self.open.get(&id).map(|_| id).ok_or(ChangeRejection::TooMany)
    }

    /// Returns an open change, the current committee, and this member's index in it.
    fn find(
        &self,
        key: &dyn Scheme,
        id: Digest,
    ) -> Result<(crate::open::Entry, Committee, ReplicaId), ChangeRejection> {
        let present = self.present();
        let me = replica_id_in(&present, &key.public_key())?;
        Ok((self.open.get(&id).cloned().ok_or(ChangeRejection::Unknown(id))?, present, me))
    }

    /// H2: signs this member's approval of a change.
    ///
    /// # Errors
    /// Fails if the change is not open or has an outdated format, or if the key is not a member's
    /// or has withdrawn.
    pub fn approve(&mut self, key: &dyn Scheme, id: Digest) -> Result<(), ChangeRejection> {
        let (entry, present, me) = self.find(key, id)?;
        if entry.has_withdrawn(me) {
            return Err(ChangeRejection::Withdrawn);
        }
        // H42: a liar may have chosen the weaker version.
        let is_weak = needs_certified_state(&present)
            && !entry.change.certifies_state()
            && !injected_bugs::is_on(Bug::ChangeWithoutCertifiedState);
        if is_weak && !entry.is_approved_by(me) {
            return Err(ChangeRejection::OlderFormat);
        }
        self.sign_approval(key, &entry.change)
    }

    /// Signs this member's approval of a change, and opens the change if necessary.
    pub(crate) fn sign_approval(&mut self, key: &dyn Scheme, change: &Change) -> Result<(), ChangeRejection> {
        let present = self.present();
        self.take_own(&present, vec![approved(key, &present, change)?], Vec::new());
        Ok(())
    }

    /// Withdraws this member's approval. Honest members stop counting it, but anyone who kept the
    /// signature can still use it.
    ///
    /// # Errors
    /// Fails if the change is not open, or if this member has not approved it.
    pub fn withdraw(&mut self, key: &dyn Scheme, id: Digest) -> Result<(), ChangeRejection> {
        let (entry, present, me) = self.find(key, id)?;
        if !entry.has_withdrawn(me) && !entry.is_approved_by(me) {
            return Err(ChangeRejection::NotApproved);
        }
        let withdrawals =
            BoundedVec::truncated(vec![(me, key.sign(&withdrawal_bytes(&present, &entry.change)))]);
        self.take_own(&present, vec![PendingChange { withdrawals, ..unsigned(&entry.change) }], Vec::new());
        Ok(())
    }

    /// Refuses an address that belongs to another machine. `answered` is the link key that was just
    /// seen at the address, if the caller connected to it.
    ///
    /// # Errors
    /// Fails if the address is taken.
    pub fn check_address(
        &self,
        key: &dyn Scheme,
        address: &str,
        answered: Option<PublicKey>,
    ) -> Result<(), ChangeRejection> {
        match self.address_owner(&key.public_key(), address, answered) {
            Some(owner) => Err(ChangeRejection::AddressTaken { address: address.into(), owner }),
            None => Ok(()),
        }
    }

    /// H25: signs the new address of this member or new machine. Without `http`, the address of its
    /// web app stays the same.
    ///
    /// # Errors
    /// Fails if the address is invalid, the key is unknown, or the last announcement is too recent.
    pub fn announce(
        &mut self,
        key: &dyn Scheme,
        address: &str,
        http: Option<&str>,
    ) -> Result<SignedAddress, ChangeRejection> {
        let of = key.public_key();
        self.peers().get(&of).ok_or(ChangeRejection::NoMember)?;
        let before = self.addresses.place(&of).cloned().unwrap_or_default();
        let place = NodeAddress {
            address: address.into(),
            http: http.map_or(before.http, Into::into),
            name: before.name,
        };
        let signed = self.sign_address(key, of, &place)?;
        self.take_own(&self.present(), Vec::new(), vec![signed.clone()]);
        let is_taken = self.addresses.place(&of) == Some(&place);
        if is_taken { Ok(signed) } else { Err(ChangeRejection::TooSoon) }
    }

    /// H25: a proposed new machine signs its own address, so that the members can check it.
    ///
    /// The machine signs as soon as a change proposes it. It signs the address that `outvote init`
    /// recorded in its directory, and signs again if that record changes. Without a valid record,
    /// it signs the address that the proposer gave.
    pub(crate) fn confirm_address(&mut self, key: &dyn Scheme, saved: Option<&SavedAddress>) {
        let of = key.public_key();
        let place = self.addresses.unconfirmed(&of, saved).filter(|_| self.peers().contains_key(&of));
        if let Some(address) = place.and_then(|place| self.sign_address(key, of, &place).ok()) {
            self.take_own(&self.present(), Vec::new(), vec![address]);
        }
    }

    /// H3: signs this new machine's consent to these changes of the committee `present`. This has
    /// no effect if that committee has been replaced in the meantime.
    pub(crate) fn consent(&mut self, key: &dyn Scheme, present: &Committee, changes: &[Change]) {
        let of = key.public_key();
        let consent = |change: &Change| {
            let consents =
                BoundedVec::truncated(vec![(of, key.sign(&change.consent_bytes(&present.domain(), &of)))]);
            PendingChange { consents, ..unsigned(change) }
        };
        self.take_own(present, changes.iter().map(consent).collect(), Vec::new());
    }
}

fn approved(
    key: &dyn Scheme,
    present: &Committee,
    change: &Change,
) -> Result<PendingChange, ChangeRejection> {
    let me = replica_id_in(present, &key.public_key())?;
    let signature = sign_body(key, &present.domain(), change.approval_of(me)).signature;
    Ok(PendingChange { approvals: BoundedVec::truncated(vec![(me, signature)]), ..unsigned(change) })
}

fn place_of(newcomer: &Learner) -> NodeAddress {
    let Learner { address, http, name, .. } = newcomer.clone();
    NodeAddress { address, http, name }
}

fn bad_address(place: &NodeAddress) -> ChangeRejection {
    let parts = [&place.address, &place.http, &place.name].into_iter().filter(|part| !part.is_empty());
    let parts: Vec<String> = parts.map(|part| part.escape_debug().to_string()).collect();
    ChangeRejection::BadAddress(parts.join(", "))
}
