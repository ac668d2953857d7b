//! The switch to a newer rules version, for applications on bytes (G2) and typed ones (E17).

use crate::{Members, StateReader};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{
    Answer, Approval, Committee, Digest, PublicKey, Signable as _, Signature, Signed, WallTime,
};

/// How long an upgrade waits for replicas that do not support the new version.
pub const GRACE_PERIOD_US: u64 = 7 * 24 * 3600 * 1_000_000;

/// The key of a typed application's rules version. No table's name contains the byte 0xff.
pub const RULES_KEY: &[u8] = b"\xffoutvote/rules";

/// An application's encoding of the operation that switches its rules. Replicas use it to exchange
/// their approvals.
pub trait RulesSwitch: Send + Sync {
    /// Returns the newest version that this program supports.
    fn newest(&self) -> u16;

    /// Returns true if an approval also covers all earlier versions. Replicas then approve only the
    /// newest version, and repeat the switch until that version is active.
    fn covers_earlier_versions(&self) -> bool {
        false
    }

    /// Returns the digest that a replica signs to approve `version`.
    fn statement(&self, version: u16, committee: &Committee) -> Digest;

    /// Returns true if a signature is valid.
    fn verify(&self, key: PublicKey, bytes: [u8; 65], signature: Signature) -> bool;

    /// Encodes a switch, unless the application's format cannot hold it.
    fn encode(
        &self,
        version: u16,
        committee: &Committee,
        approvals: Vec<Signed<Approval>>,
    ) -> Option<Vec<u8>>;

    /// Returns true if an operation starts like a switch. This must be cheap.
    fn is_switch(&self, operation: &[u8]) -> bool;

    /// Returns a switch's version and its unverified approvals.
    fn decode(&self, operation: &[u8]) -> Option<(u16, Vec<Signed<Approval>>)>;

    /// Returns the query for the active version.
    fn query(&self) -> Vec<u8>;

    /// Decodes the response to that query.
    fn active(&self, response: &Answer) -> Option<u16>;
}

/// Decides whether a committee has approved one rules version.
pub struct ApprovalCheck<'a> {
    switch: &'a dyn RulesSwitch,
    members: &'a Members,
    statement: Digest,
}

impl<'a> ApprovalCheck<'a> {
    /// Creates the check for approvals of `version` by `members`.
    #[must_use]
    pub fn new(switch: &'a dyn RulesSwitch, members: &'a Members, version: u16) -> Self {
        Self { switch, members, statement: switch.statement(version, &members.committee) }
    }

    /// Checks the approvals against another statement, which stored blocks may contain.
    #[must_use]
    pub const fn with_statement(self, statement: Digest) -> Self {
        Self { statement, ..self }
    }

    /// Returns true if a member has signed this approval of the version.
    #[must_use]
    pub fn is_valid(&self, Signed { body, signature }: &Signed<Approval>) -> bool {
        let Some(member) = self.members.committee.member(body.replica) else { return false };
        let bytes = self.members.replicas.signing_bytes(body.kind(), &body.digest());
        body.statement == self.statement && self.switch.verify(member.consensus_key, bytes, *signature)
    }

    /// G2, E17: returns true if all replicas have approved, or if a quorum's approvals are at least
    /// a week old.
    #[must_use]
    pub fn suffice(&self, now: WallTime, given: &[Signed<Approval>]) -> bool {
        let Ok(quorum) = self.members.committee.quorum() else { return false };
        let are_all = given.len() == self.members.committee.members.len()
            || injected_bugs::is_on(Bug::GracePeriodSkipped);
        // Strictly ascending IDs ensure that no replica is counted twice.
        given.is_sorted_by(|item, next| item.body.replica < next.body.replica)
            && (are_all || given.iter().all(|item| is_past_grace_period(item, now)))
            && given.len() >= quorum.quorum()
            && given.iter().all(|item| self.is_valid(item))
    }
}

/// Returns true if an approval is at least a week old.
#[must_use]
pub const fn is_past_grace_period(approval: &Signed<Approval>, now: WallTime) -> bool {
    approval.body.time.0.saturating_add(GRACE_PERIOD_US) <= now.0
}

/// Reads a version. The read is not counted, because older programs do not make it.
#[must_use]
pub fn version_at(state: &StateReader<'_>, key: &[u8]) -> Option<u16> {
    state.get_uncounted(key)?.try_into().ok().map(u16::from_le_bytes)
}

/// Returns the key that holds the format of a table's entry, which is the rules version that
/// introduced its type. An entry in the table's first format has no such key.
#[must_use]
pub fn format_key(table: &str, entry_key: &[u8]) -> Vec<u8> {
    [table.as_bytes(), &[0xff], &entry_key[table.len() + 1..]].concat()
}

/// Returns the message for a typed program that lacks the active rules.
#[must_use]
pub fn unsupported(active: u16, supported: u16) -> String {
    format!(
        "the cluster uses rules version {active}, but this program's `RULES` is {supported}. The database is \
         intact. Install the newer program, and start the replica again"
    )
}
