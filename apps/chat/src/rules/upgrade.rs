//! Upgrades the rules version through a single operation that carries the replicas' approvals.
//!
//! A program that does not know the new version rejects the operation. A program that knows it
//! rejects the operation in exactly the same way, unless the approvals are sufficient.

use super::{NEWEST_RULES, Result, Rules, migration};
use crate::answer::ChatAnswer;
use crate::keys;
use crate::refusal::Refusal;
use crate::store::Writer;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_crypto::{Check, KeyPair, Verifier, sign_body};
use outvote_ledger::{Context, Members};
use outvote_types::{Approval, Committee, Digest, ReplicaId, Signable as _, Signature, Signed, WallTime};
use std::sync::LazyLock;

/// How long an upgrade waits for replicas that do not support the new version.
pub(crate) const GRACE_PERIOD_US: u64 = 7 * 24 * 3600 * 1_000_000;

/// Verifies the signatures of users and replicas. It caches keys, but the cache never affects a
/// result.
pub(crate) static VERIFIER: LazyLock<Verifier> = LazyLock::new(Verifier::default);

/// The policy for registering new users.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum Registration {
    /// Anybody can register.
    Open = 0,
    /// Registration requires an invitation link.
    ByTicket = 1,
}

impl Registration {
    /// G31: returns the registration policy for a rules version and a committee.
    #[must_use]
    pub const fn of(version: u16, committee: &Committee) -> Self {
        let rules = Rules { version, since: WallTime(0) };
        if rules.has_access_control() && !committee.demo { Self::ByTicket } else { Self::Open }
    }
}

/// A replica's signed approval of a statement, such as a rules upgrade, in the form that operations
/// carry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct GivenApproval {
    /// The replica that signed.
    pub replica: ReplicaId,
    /// When the approval was signed, by that replica's clock.
    pub time: WallTime,
    /// The signature over an [`Approval`] of a statement such as [`rules_statement`].
    pub signature: Signature,
}

impl From<Signed<Approval>> for GivenApproval {
    fn from(Signed { body, signature }: Signed<Approval>) -> Self {
        Self { replica: body.replica, time: body.time, signature }
    }
}

/// Returns the digest that a replica signs to declare that it supports this rules version.
#[must_use]
pub fn rules_statement(version: u16, registration: Registration) -> Digest {
    Digest::of_parts(&[b"outvote chat rules", &version.to_le_bytes(), &[registration as u8]])
}

impl GivenApproval {
    /// Signs `statement` with a replica's consensus key. Returns `None` if the key is not in the
    /// committee.
    #[must_use]
    pub fn by(committee: &Committee, member: &KeyPair, time: WallTime, statement: Digest) -> Option<Self> {
        let mut members = committee.members.iter().zip(0..);
        let (_, id) = members.find(|(item, _)| item.consensus_key == member.public_key())?;
        let approval = Approval { replica: ReplicaId(id), time, statement };
        Some(sign_body(member, &committee.domain(), approval).into())
    }

    /// Returns true if this is a committee member's valid signature on `statement`.
    pub(crate) fn is_valid(&self, members: &Members, statement: Digest) -> bool {
        let Some(member) = members.committee.member(self.replica) else { return false };
        let approval = Approval { replica: self.replica, time: self.time, statement };
        let bytes = members.replicas.signing_bytes(approval.kind(), &approval.digest());
        let check = Check { key: member.consensus_key, bytes, signature: self.signature };
        VERIFIER.verify_one(&check)
    }
}

/// G2: returns true if the approvals are sufficient for an upgrade. Either all replicas have
/// approved, or a quorum's approvals are at least a week old.
pub(crate) fn suffice(members: &Members, now: WallTime, statement: Digest, given: &[GivenApproval]) -> bool {
    let Ok(quorum) = members.committee.quorum() else { return false };
    let is_old = |item: &GivenApproval| item.time.0.saturating_add(GRACE_PERIOD_US) <= now.0;
    let are_all = given.len() == members.committee.members.len();
    // Strictly ascending IDs ensure that no replica is counted twice.
    given.is_sorted_by(|item, next| item.replica < next.replica)
        && (are_all || given.iter().all(is_old))
        && given.len() >= quorum.quorum()
        && given.iter().all(|item| item.is_valid(members, statement))
}

pub(super) fn apply(
    context: &Context,
    rules: Rules,
    (version, registration): (u16, Registration),
    approvals: &[GivenApproval],
    state: &mut Writer<'_, '_>,
) -> Result {
    // Versions cannot be skipped, so that an older program keeps working for as long as possible.
    let is_next = rules.version.checked_add(1) == Some(version) && version <= NEWEST_RULES;
    let statement = rules_statement(version, registration);
    // Old approvals can be replayed indefinitely, so verify their signatures only if they are for
    // the next version.
    let is_due = is_next
        && state.0.reader().members().is_some_and(|members| {
            registration == Registration::of(version, &members.committee)
                && suffice(members, context.time, statement, approvals)
        });
    // Return the same error as a program that does not know this version.
    if !is_due {
        return Err(Refusal::BadOperation("operation"));
    }
    state.save(&keys::rules(), &Rules { version, since: context.time });
    migration::prepare(version, context, state)?;
    Ok(ChatAnswer::RulesUsed { version })
}
