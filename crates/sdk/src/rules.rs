//! E17: the rules version of a typed application. All constants here are replicated.

use crate::codec::Codec;
use crate::state_machine::StateMachine;
use crate::table::TableList;
use outvote_application::rules::{ApprovalCheck, RULES_KEY, RulesSwitch, unsupported, version_at};
use outvote_application::{Answer, Context, StateReader, StateWriter};
use outvote_crypto::{Check, Verifier};
use outvote_types::limits::MAX_REPLICAS;
use outvote_types::{Approval, BoundedVec, Committee, Digest, PublicKey, Signature, Signed, decode, encode};
use std::marker::PhantomData;
use std::sync::LazyLock;

/// The start of a switch, and the whole query for the active version. No variant, length, option or
/// boolean starts with these bytes.
pub(crate) const MARK: &[u8] = b"\xff\xff\xff\xff\xffoutvote-rules/1";
/// The result of a switch. It is tagged as a response, which all releases' subscriptions skip.
pub(crate) const SWITCHED: &[u8] = b"\x01outvote-rules/1";

static VERIFIER: LazyLock<Verifier> = LazyLock::new(Verifier::default);

pub(crate) fn active(state: &StateReader<'_>) -> u16 {
    version_at(state, RULES_KEY).unwrap_or_else(|| initial(state))
}

fn initial(state: &StateReader<'_>) -> u16 {
    state.members().map_or(1, |members| members.committee.initial_rules())
}

/// A cluster may have started with any version up to `rules_version`, so new behaviour under such a
/// number would begin without a switch.
pub(crate) fn assert_unused_versions<M: StateMachine>(machine: &M) {
    let Some(used) = (M::RULES > 1).then(|| machine.rules_version()).flatten() else { return };
    let tables = TableList::of(machine).tables;
    let mut upgrades = tables.iter().flat_map(|(_, table)| &table.former);
    assert!(
        M::RULES > used && upgrades.all(|(version, _)| *version > used),
        "`rules_version` returns {used}, so use higher numbers for `RULES` and for the tables' upgrades"
    );
}

/// Runs before each command. Stops the replica and returns false if it lacks the active rules.
pub(crate) fn prepare<M: StateMachine>(machine: &M, context: &Context, state: &mut StateWriter<'_>) -> bool {
    // An application without versions pays for only one read in each block.
    if M::RULES == 1 && context.position > 0 {
        return true;
    }
    if let Some(stored) = version_at(&state.reader(), RULES_KEY) {
        return ensure_supported::<M>(stored, &state.reader());
    }
    // A successor's committee has no version, so the state must hold it. However, the stored
    // blocks of a cluster that got its version from `rules_version` do not make this write.
    let initial = initial(&state.reader());
    if M::RULES > 1 && initial > machine.rules_version().unwrap_or(1) {
        state.put(RULES_KEY, &initial.to_le_bytes());
    }
    true
}

/// Returns the result of a query through consensus, once all replicas have `RULES`. Such a result
/// becomes part of the state, so programs with different responses could not run side by side.
pub(crate) fn reject_ordered_query<M: StateMachine>(machine: &M, state: &StateReader<'_>) -> Option<Answer> {
    (M::RULES > 1 && state.is_ordered() && active(state) > machine.rules_version().unwrap_or(1)).then(|| {
        Answer::refused(
            "ordered-query",
            "this application answers no queries through consensus; send the query without `order_queries`",
        )
    })
}

fn ensure_supported<M: StateMachine>(version: u16, state: &StateReader<'_>) -> bool {
    if version > M::RULES {
        state.stop_replica(unsupported(version, M::RULES));
    }
    version <= M::RULES
}

/// Executes `operation` if it is a sufficiently approved switch. A sandbox needs no approvals.
pub(crate) fn try_switch<M: StateMachine>(
    context: &Context,
    operation: &[u8],
    state: &mut StateWriter<'_>,
    is_sandbox: bool,
) -> Option<Answer> {
    let switch = TypedSwitch::<M>(PhantomData);
    let reader = state.reader();
    let (version, approvals) = switch.decode(operation)?;
    // Anybody can replay old approvals, so only those for the next version are verified.
    let is_due = active(&reader).checked_add(1) == Some(version)
        && (is_sandbox
            || ApprovalCheck::new(&switch, reader.members()?, version).suffice(context.time, &approvals));
    (is_due && ensure_supported::<M>(version, &reader)).then(|| {
        state.put(RULES_KEY, &version.to_le_bytes());
        Answer::done(SWITCHED.to_vec())
    })
}

pub(crate) fn encode_switch(version: u16, approvals: &[Signed<Approval>]) -> Vec<u8> {
    [MARK, &encode(&(version, approvals))].concat()
}

pub(crate) struct TypedSwitch<M>(pub(crate) PhantomData<fn() -> M>);

impl<M: StateMachine> RulesSwitch for TypedSwitch<M> {
    fn newest(&self) -> u16 {
        M::RULES
    }

    fn statement(&self, version: u16, _: &Committee) -> Digest {
        Digest::of_parts(&[MARK, &version.to_le_bytes()])
    }

    fn verify(&self, key: PublicKey, bytes: [u8; 65], signature: Signature) -> bool {
        VERIFIER.verify_one(&Check { key, bytes, signature })
    }

    fn encode(&self, version: u16, _: &Committee, approvals: Vec<Signed<Approval>>) -> Option<Vec<u8>> {
        let operation = encode_switch(version, &approvals);
        if M::Command::from_bytes(&operation).is_ok() {
            tracing::error!(
                "rules version {version} cannot become active, because `Command` would decode the switch as \
                 a command. Make it reject input that starts with five bytes 0xff"
            );
            return None;
        }
        Some(operation)
    }

    fn is_switch(&self, operation: &[u8]) -> bool {
        operation.starts_with(MARK)
    }

    fn decode(&self, operation: &[u8]) -> Option<(u16, Vec<Signed<Approval>>)> {
        let (version, approvals): (u16, BoundedVec<_, MAX_REPLICAS>) =
            decode(operation.strip_prefix(MARK)?).ok()?;
        Some((version, approvals.to_vec()))
    }

    fn query(&self) -> Vec<u8> {
        MARK.to_vec()
    }

    fn active(&self, response: &Answer) -> Option<u16> {
        let Answer::Done(bytes) = response else { return None };
        decode(bytes).ok()
    }
}
