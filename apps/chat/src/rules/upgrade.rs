//! Newer rules begin with one operation that carries the members' approvals.
//!
//! A program that does not know those rules refuses the operation. One that knows them does exactly
//! the same until the approvals suffice.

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

/// After so long the members who cannot follow are not waited for any more.
pub(crate) const PATIENCE_US: u64 = 7 * 24 * 3600 * 1_000_000;

/// Judges what people and members signed for the chat. It remembers keys, and no verdict depends on
/// that.
pub(crate) static VERIFIER: LazyLock<Verifier> = LazyLock::new(Verifier::default);

/// Who may take a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum Registration {
    /// Everybody.
    Open = 0,
    /// People with an invitation.
    ByTicket = 1,
}

impl Registration {
    /// G31: who may under these rules, in a chat of this committee.
    #[must_use]
    pub const fn of(version: u16, committee: &Committee) -> Self {
        let rules = Rules { version, since: WallTime(0) };
        if rules.has_door() && !committee.demo { Self::ByTicket } else { Self::Open }
    }
}

/// A member's approval of rules, as an operation carries it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct GivenApproval {
    /// Whose.
    pub replica: ReplicaId,
    /// When it was signed, by that replica's clock.
    pub time: WallTime,
    /// Under an [`Approval`] of [`rules_statement`].
    pub signature: Signature,
}

impl From<Signed<Approval>> for GivenApproval {
    fn from(Signed { body, signature }: Signed<Approval>) -> Self {
        Self { replica: body.replica, time: body.time, signature }
    }
}

/// What members sign: that their replica can follow these rules.
#[must_use]
pub fn rules_statement(version: u16, registration: Registration) -> Digest {
    Digest::of_parts(&[b"outvote chat rules", &version.to_le_bytes(), &[registration as u8]])
}

impl GivenApproval {
    /// That of the member with this consensus key. `None` if it is no member.
    #[must_use]
    pub fn by(committee: &Committee, member: &KeyPair, time: WallTime, statement: Digest) -> Option<Self> {
        let mut members = committee.members.iter().zip(0..);
        let (_, id) = members.find(|(one, _)| one.consensus_key == member.public_key())?;
        let approval = Approval { replica: ReplicaId(id), time, statement };
        Some(sign_body(member, &committee.domain(), approval).into())
    }

    /// Whether a member signed it for this statement.
    pub(crate) fn is_good(&self, members: &Members, statement: Digest) -> bool {
        let Some(member) = members.committee.member(self.replica) else { return false };
        let approval = Approval { replica: self.replica, time: self.time, statement };
        let bytes = members.replicas.signing_bytes(approval.kind(), &approval.digest());
        let check = Check { key: member.consensus_key, bytes, signature: self.signature };
        VERIFIER.verify_one(&check)
    }
}

/// G2: whether these approvals begin the rules. All members can follow, or a quorum has waited for
/// the others long enough.
pub(crate) fn suffice(members: &Members, now: WallTime, statement: Digest, given: &[GivenApproval]) -> bool {
    let Ok(quorum) = members.committee.quorum() else { return false };
    let is_old = |one: &GivenApproval| one.time.0.saturating_add(PATIENCE_US) <= now.0;
    let are_all = given.len() == members.committee.members.len();
    // Each member once.
    given.is_sorted_by(|one, next| one.replica < next.replica)
        && (are_all || given.iter().all(is_old))
        && given.len() >= quorum.quorum()
        && given.iter().all(|one| one.is_good(members, statement))
}

pub(super) fn apply(
    context: &Context,
    rules: Rules,
    (version, registration): (u16, Registration),
    approvals: &[GivenApproval],
    state: &mut Writer<'_, '_>,
) -> Result {
    // One after the other: whoever knows fewer follows as far as it can.
    let is_next = rules.version.checked_add(1) == Some(version) && version <= NEWEST_RULES;
    let statement = rules_statement(version, registration);
    // Old approvals may be repeated for ever: they are looked at only where they can still do
    // something.
    let is_due = is_next
        && state.0.reader().members().is_some_and(|members| {
            registration == Registration::of(version, &members.committee)
                && suffice(members, context.time, statement, approvals)
        });
    // Until then it is what it is to a program that does not know it.
    if !is_due {
        return Err(Refusal::BadOperation("operation"));
    }
    state.save(&keys::rules(), &Rules { version, since: context.time });
    migration::prepare(version, context, state)?;
    Ok(ChatAnswer::RulesUsed { version })
}
