//! Groups the records of the write-ahead log by kind for recovery.

use crate::durable::reminder::HighestStatements;
use crate::durable::statement::{self, Statement};
use crate::record::{Justification, Record, VotingState};
use alloc::collections::BTreeMap;
use alloc::sync::Arc;
use alloc::vec::Vec;
use outvote_types::{
    Block, Certificate, CheckpointCertificate, Digest, Evidence, NewView, Phase, Rank, ReplicaId,
    SignedHeader, View,
};

/// The records read from the log at startup, grouped by kind.
#[derive(Default)]
pub(crate) struct LogContents {
    pub(crate) promise: Option<VotingState>,
    /// The proofs with which this replica entered its views, in log order.
    justifications: Vec<Justification>,
    pub(crate) blocks: Vec<Arc<Block>>,
    pub(crate) certificates: BTreeMap<(Rank, Digest), Certificate>,
    pub(crate) last_commit: Option<Certificate>,
    pub(crate) stable: Option<CheckpointCertificate>,
    pub(crate) evidence: Vec<Evidence>,
    pub(crate) installed: Option<SignedHeader>,
    /// Each replica's highest signed statements among the logged certificates and NEWVIEWs (D22).
    pub(crate) statements: BTreeMap<ReplicaId, HighestStatements>,
    pub(crate) retired: bool,
}

impl LogContents {
    pub(crate) fn sort(records: Vec<Record>) -> Self {
        let mut found = Self::default();
        for record in records {
            found.note_statements(&record);
            found.take(record);
        }
        found
    }

    fn take(&mut self, record: Record) {
        match record {
            Record::Promise(promise) => {
                if self.promise.is_none_or(|held| held.counter <= promise.counter) {
                    self.promise = Some(promise);
                }
            }
            Record::Justification(justification) => self.justifications.push(justification),
            Record::Block(block) => self.blocks.push(block),
            Record::Certificate(certificate) => {
                let is_later =
                    self.last_commit.as_ref().is_none_or(|held| held.sequence < certificate.sequence);
                if certificate.phase == Phase::Commit && is_later {
                    self.last_commit = Some(certificate.clone());
                }
                self.certificates.insert((certificate.rank(), certificate.id), certificate);
            }
            Record::Stable(stable) => {
                if self.stable.as_ref().is_none_or(|held| held.sequence < stable.sequence) {
                    self.stable = Some(stable);
                }
            }
            Record::Evidence(evidence) => self.evidence.push(*evidence),
            Record::Installed { header, .. } => self.installed = Some(*header),
            Record::Retired => self.retired = true,
            Record::EngineCertificate(..) => {}
        }
    }

    /// D26: takes the justification and the NEWVIEW for `view`. Justifications for other views are
    /// discarded: their voting state record may never have been written (V13), or the one for
    /// `view` may have been lost.
    pub(crate) fn take_justification(&mut self, view: View) -> (Option<Justification>, Option<NewView>) {
        let mut of_view = core::mem::take(&mut self.justifications);
        of_view.retain(|justification| justification.view() == view);
        let opening = of_view.iter().rev().find_map(|justification| match justification {
            Justification::NewView(new_view) => Some((**new_view).clone()),
            _ => None,
        });
        (of_view.pop(), opening)
    }

    /// D22: restores peers' statements from a record, so that reminders work after a restart.
    fn note_statements(&mut self, record: &Record) {
        let statements = &mut self.statements;
        let see = &mut |statement: Statement<'_>| {
            statements.entry(statement.signer()).or_default().keep(&statement)
        };
        match record {
            Record::Certificate(certificate)
            | Record::Justification(Justification::Certificate(certificate)) => {
                statement::of_certificate(certificate, see);
            }
            Record::Justification(Justification::NewView(new_view)) => statement::of_new_view(new_view, see),
            _ => {}
        }
    }
}
