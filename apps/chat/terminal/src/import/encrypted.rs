//! Imports into an encrypted room.

use super::run::{ImportRun, Outcome, progress_bar};
use crate::context::CommandContext;
use crate::error::CommandError;
use crate::output::counted;
use outvote_chat_client::low_level::EncryptedBatch;
use outvote_command::output::{Output, note};
use outvote_types::Answer;

pub(super) fn note_deleted(count: usize) {
    if count > 0 {
        let count = counted(count as u64, "deleted message");
        note(&format!(
            "{count} of yours in this encrypted room cannot be checked for duplicates. If the files that \
             you import contain those messages, they will be posted again"
        ));
    }
}

impl ImportRun {
    /// Posts the planned operations through the chat client's send queue, which encrypts them.
    pub(super) async fn run_encrypted(
        &self,
        output: Output,
        context: &CommandContext,
        room: &str,
    ) -> Result<Outcome, CommandError> {
        let planned = self.envelopes.iter().flat_map(|envelope| envelope.operations.iter().cloned());
        let (mut batch, mut outcome) = (EncryptedBatch::new(room, planned)?, Outcome::default());
        let total = batch.remaining();
        let bar = progress_bar(output, total as u64);
        while batch.remaining() > 0 {
            bar.set_position((total - batch.remaining()) as u64);
            let finished =
                batch.send_next(context, async |envelope| self.send(envelope, &mut outcome).await).await?;
            for (operation, answer) in finished {
                match answer {
                    Answer::Refused { code, .. } => *outcome.refused.entry(code).or_default() += 1,
                    Answer::Done(_) => outcome.posted += u64::from(operation.origin.is_some()),
                }
            }
            outcome.done += 1;
        }
        bar.finish_and_clear();
        Ok(outcome)
    }
}
