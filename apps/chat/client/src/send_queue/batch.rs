//! Importing into an encrypted room. K8: each request is encrypted just before it is sent.

use super::run::{Import, Outcome, progress_bar};
use crate::answers::misfit;
use crate::file;
use crate::sealing::Device;
use crate::speaker::Speaker;
use crate::told::counted;
use outvote_chat::import::{Envelope, PlannedOperation};
use outvote_chat::sealed::FileKey;
use outvote_chat::{ChatOperation, Content, Nick, PIECE_BYTES};
use outvote_command::failure::Failure;
use outvote_command::output::{Output, note};
use outvote_types::limits::{MAX_OPERATIONS_PER_REQUEST, MAX_REQUEST_BYTES};
use outvote_types::{Answer, Blob, BoundedVec, encode};
use std::collections::VecDeque;

/// The size reserved for encoding overhead, once per operation and once per request.
const AROUND_BYTES: usize = 256;

pub(super) fn note_deleted(count: usize) {
    if count > 0 {
        let count = counted(count as u64, "deleted message");
        note(&format!(
            "{count} of yours in this encrypted room cannot be compared. If the files contain them, they are posted again"
        ));
    }
}

impl Import {
    /// Posts the planned operations, encrypting them if a `Device` is given.
    pub(super) async fn run_sealing(
        &self,
        output: Output,
        (speaker, device): (&Speaker, Option<Device>),
        room: &str,
    ) -> Result<Outcome, Failure> {
        match device {
            Some(device) => run(self, output, (speaker, &device), room).await,
            None => self.run(output).await,
        }
    }
}

async fn run(
    import: &Import,
    output: Output,
    (speaker, device): (&Speaker, &Device),
    room: &str,
) -> Result<Outcome, Failure> {
    let planned = import.envelopes.iter().flat_map(|envelope| envelope.operations.iter().cloned());
    let (mut left, mut outcome) = (with_sealed_files(planned, room)?, Outcome::default());
    let (total, bar) = (left.len(), progress_bar(output, left.len() as u64));
    while !left.is_empty() {
        bar.set_position((total - left.len()) as u64);
        let look = match device.look_to_seal(speaker, room).await {
            Err(failure)
                if ["roster-changed", "key-outdated", "expired"]
                    .iter()
                    .any(|code| failure.is_refusal(code)) =>
            {
                continue;
            }
            look => look?,
        };
        let (mut operations, mut bytes) = (Vec::new(), AROUND_BYTES);
        for mut planned in left.iter().take(MAX_OPERATIONS_PER_REQUEST).cloned() {
            if let ChatOperation::PostContent { content, .. } = &mut planned.operation {
                *content = Blob::new(device.seal(&look, content)?).ok_or_else(misfit)?;
            }
            bytes += AROUND_BYTES + planned.operation.encode().len();
            if bytes > MAX_REQUEST_BYTES {
                break;
            }
            operations.push(planned);
        }
        for answer in import.send(Envelope { operations }, &mut outcome).await? {
            match answer {
                // All later messages use the same outdated key, so they are encrypted again.
                // Resending a file piece is harmless, because storing one is idempotent.
                Answer::Refused { code, .. } if code == "key-outdated" => break,
                Answer::Refused { code, .. } => *outcome.refused.entry(code).or_default() += 1,
                Answer::Done(_) => {
                    outcome.posted += u64::from(left.front().is_some_and(|one| one.origin.is_some()))
                }
            }
            left.pop_front();
        }
        outcome.done += 1;
    }
    bar.finish_and_clear();
    Ok(outcome)
}

/// Prepares operations for an encrypted room: encrypts each file with its own key, and converts
/// each plain post to `PostContent`.
fn with_sealed_files(
    planned: impl Iterator<Item = PlannedOperation>,
    room: &str,
) -> Result<VecDeque<PlannedOperation>, Failure> {
    let (mut all, mut pieces) = (VecDeque::new(), Vec::new());
    for one in planned {
        let mut content = match &one.operation {
            ChatOperation::PutPiece { data, .. } => {
                pieces.extend_from_slice(data);
                continue;
            }
            ChatOperation::Post { text, .. } => Content::text(text).encode(),
            ChatOperation::PostContent { content, .. } => content.to_vec(),
            _ => return Err(misfit()),
        };
        if let Some(Content::File(mut about)) = Content::read(&content) {
            let key = FileKey::generate();
            let stored = file::sealed(&key, &mut about, &std::mem::take(&mut pieces))?;
            let (file, size) = (about.file, u32::try_from(stored.len()).unwrap_or(u32::MAX));
            for (piece, number) in stored.chunks(PIECE_BYTES).zip(0..) {
                let data = Blob::new(piece.to_vec()).unwrap_or_default();
                let operation = ChatOperation::PutPiece { room: room.into(), file, size, number, data };
                all.push_back(PlannedOperation { nick: one.nick.clone(), operation, origin: None });
            }
            content = [key.content(about), encode(&Nick::read(&content))].concat();
        }
        let content = Blob::new(content).ok_or_else(misfit)?;
        let operation =
            ChatOperation::PostContent { room: room.into(), notify: BoundedVec::default(), content };
        all.push_back(PlannedOperation { operation, ..one });
    }
    Ok(all)
}
