//! H27: the inviter's list of the machines that have applied with its join token.

use super::inviter_connection::application_bytes;
use super::{OpenInvitation, newcomer_of};
use crate::process::Clock;
use crate::serving::membership::SharedMembership;
use outvote_crypto::{Check, Verify as _};
use outvote_directory::ReplicaFile;
use outvote_membership::Forged;
use outvote_types::joining::{
    Applicant, JoinRefusal, JoinRequest, JoinResponse, MAX_APPLICANTS, SignedApplicant, WaitingList,
};
use outvote_types::{BoundedVec, Digest, PublicKey, ReplicaId, decode, encode};
use outvote_util::bounds::TokenBucket;
use outvote_util::fs::{atomic_file, text_file};
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// The size limit of the file. A longer file is ignored, like a damaged one.
const BYTES_MAX: u64 = 16 << 10;
/// The rate per second, and the burst, of new or changed entries. Each costs a signature check and
/// a write to disk.
const UPDATES: (u32, Duration) = (2, Duration::from_secs(8));
/// A machine that has not asked for this long loses its place, unless it is part of the plan.
const ABSENT_AFTER: Duration = Duration::from_secs(60);

/// The digest of the token's secret, and the machines that have applied with it.
type SavedList = (Digest, BoundedVec<SignedApplicant, MAX_APPLICANTS>);

/// Returns true if people would take two machines' names for the same. Any number of machines may
/// have no name.
#[must_use]
pub fn is_same_name(one: &str, other: &str) -> bool {
    !one.is_empty() && one.to_lowercase() == other.to_lowercase()
}

struct Entry {
    signed: SignedApplicant,
    seen_at: Instant,
}

/// Answers join requests. It reads and writes files, so it must run on a thread that may block.
pub(crate) struct WaitingRoom {
    home: PathBuf,
    link_key: PublicKey,
    /// The digest of the secret to which `entries` belong.
    token: Option<Digest>,
    entries: Vec<Entry>,
    updates: TokenBucket,
}

impl WaitingRoom {
    pub(crate) fn new(home: PathBuf, link_key: PublicKey) -> Self {
        let updates = TokenBucket::new(UPDATES.0, UPDATES.1, Instant::now());
        Self { home, link_key, token: None, entries: Vec::new(), updates }
    }

    /// H28: answers a request. This changes nothing but the waiting list.
    pub(crate) fn answer(
        &mut self,
        membership: &SharedMembership,
        request: JoinRequest,
    ) -> Result<JoinResponse, Forged> {
        let present = membership.known().lineage.present().clone();
        let member = request.applicant.as_ref().map(|signed| signed.applicant.member);
        // The committee is public, so this needs no valid token.
        if member.is_some_and(|member| present.members.contains(&member)) {
            return Ok(JoinResponse::Joined);
        }
        // Digests are compared, so the time that the comparison takes reveals nothing useful.
        let token = Digest::of(&request.secret);
        let Some(invitation) =
            OpenInvitation::load(&self.home).filter(|own| Digest::of(&own.secret) == token)
        else {
            return Ok(JoinResponse::Refused(JoinRefusal::UnknownToken));
        };
        let planned = invitation.plan.iter().flat_map(|plan| plan.come.iter().map(|one| one.member));
        let planned: Vec<_> = planned.collect();
        let is_left_out =
            invitation.is_confirmed() && member.is_some_and(|member| !planned.contains(&member));
        if invitation.committee != present.config_digest() || is_left_out {
            return Ok(JoinResponse::Refused(JoinRefusal::Closed));
        }
        // The owners of the confirmed machines may take longer than the token lasts.
        if Clock::wall() > invitation.expires && !invitation.is_confirmed() {
            return Ok(JoinResponse::Refused(JoinRefusal::Expired));
        }
        self.open(token);
        self.entries.retain(|entry| {
            entry.seen_at.elapsed() < ABSENT_AFTER || planned.contains(&entry.signed.applicant.member)
        });
        if let Some(signed) = request.applicant
            && let Some(refusal) = self.admit(membership, invitation.replaces, signed)?
        {
            return Ok(refusal);
        }
        let applicants = self.entries.iter().map(|entry| entry.signed.applicant.clone()).collect();
        let OpenInvitation { committee, plan, .. } = invitation;
        Ok(JoinResponse::Waiting(WaitingList {
            committee,
            applicants: BoundedVec::truncated(applicants),
            plan,
        }))
    }

    /// Switches to the list of this token, which is on disk if the replica has restarted.
    fn open(&mut self, token: Digest) {
        if self.token.replace(token) == Some(token) {
            return;
        }
        let bytes =
            text_file::read_bytes(&self.home.join(ReplicaFile::WaitingList), BYTES_MAX).unwrap_or_default();
        let saved = decode::<SavedList>(&bytes).ok().filter(|(saved, _)| *saved == token);
        let saved = saved.into_iter().flat_map(|(_, list)| list.into_inner());
        self.entries = saved.map(|signed| Entry { signed, seen_at: Instant::now() }).collect();
    }

    /// Adds or updates a machine's entry. Returns the response if that is not possible.
    fn admit(
        &mut self,
        membership: &SharedMembership,
        replaces: Option<ReplicaId>,
        signed: SignedApplicant,
    ) -> Result<Option<JoinResponse>, Forged> {
        let now = Instant::now();
        if let Some(entry) = self.entries.iter_mut().find(|entry| entry.signed == signed) {
            entry.seen_at = now;
            return Ok(None);
        }
        if self.updates.charge_shared(now, 1, Duration::from_millis(1)).is_some() {
            return Ok(Some(JoinResponse::Busy));
        }
        let cluster = membership.known().lineage.present().cluster_id();
        let key = signed.applicant.member.consensus_key;
        let bytes = application_bytes(&cluster, self.link_key, &signed.applicant);
        if !membership.verifier.verify_one(&Check { key, bytes, signature: signed.signature }) {
            return Err(Forged);
        }
        if let Some(refusal) = self.conflict(membership, replaces, &signed.applicant) {
            return Ok(Some(JoinResponse::Refused(refusal)));
        }
        let own = self.entries.iter().position(|entry| entry.signed.applicant.member.consensus_key == key);
        let entry = Entry { signed, seen_at: now };
        match own {
            Some(index) => self.entries[index] = entry,
            None if self.entries.len() < MAX_APPLICANTS => self.entries.push(entry),
            None => return Ok(Some(JoinResponse::Refused(JoinRefusal::Full))),
        }
        self.save();
        Ok(None)
    }

    /// Returns the reason why this machine could not join together with the others.
    fn conflict(
        &self,
        membership: &SharedMembership,
        replaces: Option<ReplicaId>,
        applicant: &Applicant,
    ) -> Option<JoinRefusal> {
        let member = applicant.member;
        let known = membership.known();
        let present = known.lineage.present();
        let former_keys = known.lineage.base().former_keys;
        let others = self.entries.iter().map(|entry| &entry.signed.applicant);
        let others = others.filter(|other| other.member.consensus_key != member.consensus_key);
        let is_usable = |key: PublicKey| {
            let mut taken = others.clone().flat_map(|other| other.member.keys());
            membership.verifier.is_member_key(&key)
                && !present.has_key(&key)
                && !former_keys.contains(&key)
                && taken.all(|own| own != key)
        };
        let has_own_keys =
            member.consensus_key != member.link_key && member.keys().into_iter().all(is_usable);
        if !has_own_keys || newcomer_of(applicant).is_none() {
            return Some(JoinRefusal::InvalidIdentity);
        }
        // A new machine may take over the address of the member that it replaces.
        let remaining =
            (0..).map(ReplicaId).zip(present.members.iter()).filter(|(id, _)| Some(*id) != replaces);
        let places = remaining.filter_map(|(_, member)| known.addresses.place(&member.consensus_key));
        let mut addresses = places
            .clone()
            .map(|place| place.address.as_bytes())
            .chain(others.clone().map(|other| &*other.address));
        if addresses.any(|address| address.eq_ignore_ascii_case(&applicant.address)) {
            return Some(JoinRefusal::AddressTaken);
        }
        let mut names = places.map(|place| place.name.as_bytes()).chain(others.map(|other| &*other.name));
        let own_name = String::from_utf8_lossy(&applicant.name);
        names
            .any(|name| is_same_name(&String::from_utf8_lossy(name), &own_name))
            .then_some(JoinRefusal::InvalidIdentity)
    }

    /// A failure is only logged, because the machines apply again after a restart.
    fn save(&self) {
        let list = self.entries.iter().map(|entry| entry.signed.clone()).collect();
        let saved: SavedList = (self.token.unwrap_or_default(), BoundedVec::truncated(list));
        let path = self.home.join(ReplicaFile::WaitingList);
        if let Err(error) = atomic_file::replace(&path, &encode(&saved), 0o600) {
            tracing::warn!(%error, path = %path.display(), "cannot save the list of machines that wait to join");
        }
    }
}
