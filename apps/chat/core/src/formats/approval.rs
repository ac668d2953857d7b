//! The statements that replicas sign inside operations, such as their approval of a rules upgrade.

use super::Rules;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::committee::{Committee, ReplicaId};
use outvote_sdk::keys::Signature;
use outvote_sdk::protocol::WallTime;
use outvote_sdk::unstable::statements::{Approval, Members, Signed, is_approved, sign_approval};
use outvote_sdk::{Digest, KeyPair};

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
    /// The signature over an [`Approval`] of a statement such as [`upgrade_statement`].
    pub signature: Signature,
}

impl From<Signed<Approval>> for GivenApproval {
    fn from(Signed { body, signature }: Signed<Approval>) -> Self {
        Self { replica: body.replica, time: body.time, signature }
    }
}

/// G2: returns the digest that a replica signs to approve all rules versions up to this one.
#[must_use]
pub fn upgrade_statement(version: u16, registration: Registration) -> Digest {
    Digest::of_parts(&[b"outvote chat upgrade", &version.to_le_bytes(), &[registration as u8]])
}

/// Returns the digest that approves only this rules version. Stored blocks contain such approvals.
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
        Some(sign_approval(member, &committee.domain(), approval).into())
    }

    /// Returns true if this is a committee member's valid signature on `statement`.
    #[doc(hidden)]
    #[must_use]
    pub fn is_valid(&self, members: &Members, statement: Digest) -> bool {
        let body = Approval { replica: self.replica, time: self.time, statement };
        is_approved(members, &Signed { body, signature: self.signature })
    }
}
