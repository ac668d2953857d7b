//! Upgrades the rules version through an operation that carries the replicas' approvals.
//!
//! Unless the approvals are sufficient, the operation is rejected like invalid bytes, also by a
//! program that does not know the version.

use super::Outcome;
use crate::formats::{
    ChatAnswer, ChatOperation, ChatQuestion, GivenApproval, NEWEST_RULES, Refusal, Registration, Rules,
    rules_statement, upgrade_statement,
};
use crate::history::migration;
use crate::keys;
use crate::state::Writer;
use outvote_sdk::committee::Committee;
use outvote_sdk::keys::Signature;
use outvote_sdk::protocol::BoundedVec;
use outvote_sdk::unstable::rules::{ApprovalCheck, RulesSwitch};
use outvote_sdk::unstable::statements::{Approval, Signed, is_signed};
use outvote_sdk::{Answer, Context, Digest, PublicKey};

/// Lets replicas exchange their approvals in `UseRules` operations.
#[derive(Debug)]
pub struct ChatSwitch;

impl RulesSwitch for ChatSwitch {
    fn newest(&self) -> u16 {
        NEWEST_RULES
    }

    fn covers_earlier_versions(&self) -> bool {
        true
    }

    fn statement(&self, version: u16, committee: &Committee) -> Digest {
        upgrade_statement(version, Registration::of(version, committee))
    }

    fn verify(&self, key: PublicKey, bytes: [u8; 65], signature: Signature) -> bool {
        is_signed(key, bytes, signature)
    }

    fn encode(
        &self,
        version: u16,
        committee: &Committee,
        approvals: Vec<Signed<Approval>>,
    ) -> Option<Vec<u8>> {
        let approvals = BoundedVec::new(approvals.into_iter().map(GivenApproval::from).collect())?;
        let registration = Registration::of(version, committee);
        Some(ChatOperation::UseRules { version, registration, approvals }.encode())
    }

    /// Checks only the variant byte, to avoid decoding all other operations.
    fn is_switch(&self, operation: &[u8]) -> bool {
        operation.first() == Some(&7)
    }

    fn decode(&self, operation: &[u8]) -> Option<(u16, Vec<Signed<Approval>>)> {
        let Ok(ChatOperation::UseRules { version, registration, approvals }) =
            ChatOperation::decode(operation)
        else {
            return None;
        };
        Some((version, signed(&approvals, upgrade_statement(version, registration))))
    }

    fn query(&self) -> Vec<u8> {
        ChatQuestion::Rules {}.encode()
    }

    fn active(&self, response: &Answer) -> Option<u16> {
        let Ok(ChatAnswer::Rules { version, .. }) = ChatAnswer::parse(response) else { return None };
        Some(version)
    }
}

/// Adds the statement, which an operation leaves out of its approvals.
fn signed(approvals: &[GivenApproval], statement: Digest) -> Vec<Signed<Approval>> {
    let complete = |&GivenApproval { replica, time, signature }| Signed {
        body: Approval { replica, time, statement },
        signature,
    };
    approvals.iter().map(complete).collect()
}

/// G2: switches to the next version if the approvals of `version` are sufficient. It advances by
/// only one, because a single migration can need all the bytes that an operation may write.
pub(crate) fn apply(
    context: &Context,
    rules: Rules,
    version: u16,
    registration: Registration,
    approvals: &[GivenApproval],
    state: &mut Writer<'_, '_>,
) -> Outcome<ChatAnswer> {
    let next = rules.version.saturating_add(1);
    // Old approvals can be replayed indefinitely, so verify their signatures only if they are for a
    // later version.
    let is_due = version >= next
        && state.0.reader().members().is_some_and(|members| {
            let suffice = |statement| {
                let check = ApprovalCheck::new(&ChatSwitch, members, version).with_statement(statement);
                check.suffice(context.time, &signed(approvals, statement))
            };
            registration == Registration::of(version, &members.committee)
                && (suffice(upgrade_statement(version, registration))
                    || version == next && suffice(rules_statement(version, registration)))
        });
    if !is_due {
        return Err(Refusal::BadOperation("operation"));
    }
    state.read().require_supported(version)?;
    state.save(&keys::rules(), &Rules { version: next, since: context.time });
    migration::prepare(next, context, state)?;
    Ok(ChatAnswer::RulesUsed { version: next })
}
