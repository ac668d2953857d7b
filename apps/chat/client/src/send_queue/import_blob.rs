//! Reserves, uploads and posts the large files of an import.
//!
//! The requests belong to the import's session, so a later run can cancel them like all others.

use super::import::{ImportMode, ImportOutcome, send_envelopes};
use super::pipeline::Pipeline;
use super::retry::RETRY_DELAY;
use crate::error::Error;
use crate::session::{transfer_error, unexpected_response};
use crate::store::unreadable_file;
use outvote_chat_core::import::{Envelope, LoggedFile, PlannedBlob, PlannedOperation};
use outvote_chat_core::sealed::FileKey;
use outvote_chat_core::{
    Attachment, BlobAttachment, ChatAnswer, ChatOperation, Content, GivenApproval, Nick,
};
use outvote_sdk::blobs::{BlobId, Manifest, ManifestBuilder};
use outvote_sdk::protocol::{Blob, BoundedVec, Sequence, decode, encode};
use outvote_sdk::unstable::directory::files;
use outvote_sdk::{Answer, Digest};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Cursor, Read as _};
use std::path::PathBuf;
use tokio::time::sleep;

/// Sends the blobs of one import, one at a time.
pub(super) struct BlobSender<'a> {
    pub(super) pipeline: &'a Pipeline<'a>,
    pub(super) room: &'a str,
    pub(super) mode: ImportMode,
    /// The paths of the attachments, by digest.
    pub(super) paths: &'a BTreeMap<Digest, PathBuf>,
    /// The file that holds the current blob's author, and the operation that cancels its
    /// reservation.
    pub(super) reservation: PathBuf,
}

impl BlobSender<'_> {
    /// Posts a blob in place of the `planned` operation. A rejection is counted in `outcome`.
    pub(super) async fn send(
        &self,
        (planned, blob): (PlannedOperation, PlannedBlob),
        outcome: &mut ImportOutcome,
    ) -> Result<(), Error> {
        let Attachment { size, name, media, width, height, text, .. } = blob.file.about.clone();
        let mut file = BlobAttachment::new(BlobId::MIN, size, name, media);
        file.width = width;
        file.height = height;
        file.text = text;
        file.original_time = Some(blob.original_time);
        file.key = (self.mode == ImportMode::Encrypted).then(FileKey::generate);
        let plaintext = self.read(&blob.file).map_err(|error| unreadable_file(&file.name, &error))?;
        let (manifest, stored) = encode_blob(&file, &plaintext)
            .ok_or_else(|| Error::invalid_input("an attachment is larger than 100 MiB. Leave it out"))?;
        drop(plaintext);

        let signer = self.pipeline.signer(&planned.nick).ok_or_else(unexpected_response)?;
        let reader = self.pipeline.chat.reader().await?.signed_by(signer);
        let digest = manifest.digest();
        if let Some(cancellation) = reader.blob_cancellation(self.room, digest).await? {
            files::replace(&self.reservation, &encode(&(&planned.nick, cancellation)))?;
        }
        let reserve = ChatOperation::ReserveBlob { room: self.room.into(), digest, size: manifest.size() };
        let answer = self.execute(&planned.nick, reserve, outcome).await?;
        let id = match (ChatAnswer::parse(&answer), answer) {
            (Ok(ChatAnswer::BlobReserved { sequence, position, .. }), _) => {
                BlobId::new(Sequence(sequence), position, digest)
            }
            (_, rejection @ Answer::Refused { .. }) => {
                outcome.count(&planned, rejection)?;
                self.forget_reservation();
                return Ok(());
            }
            _ => return Err(unexpected_response()),
        };
        let uploading =
            reader.client().upload_blob(id, manifest, Cursor::new(stored), reader.blob_access(id).await?);
        let certificate = uploading.await.map_err(transfer_error)?;

        file.id = id;
        let content = Content::Blob(file);
        let content =
            blob.sender.clone().map_or_else(|| content.encode(), |sender| Nick(sender).behind(&content));
        let operation = ChatOperation::PostBlob {
            room: self.room.into(),
            notify: BoundedVec::default(),
            content: Blob::new(content).ok_or_else(unexpected_response)?,
            id,
            approvals: BoundedVec::truncated(
                certificate.approvals().iter().cloned().map(GivenApproval::from).collect(),
            ),
        };
        let post = Envelope { operations: vec![PlannedOperation { operation, ..planned }] };
        let before = outcome.posted;
        send_envelopes(self.pipeline, self.room, self.mode, vec![post], outcome, |_| {}).await?;
        if outcome.posted == before {
            return self.release(outcome).await;
        }
        self.forget_reservation();
        Ok(())
    }

    /// Frees the storage of a blob that this import or an interrupted one did not post.
    pub(super) async fn release(&self, outcome: &mut ImportOutcome) -> Result<(), Error> {
        let saved = files::read_cache(&self.reservation)
            .and_then(|bytes| decode::<(String, ChatOperation)>(&bytes).ok());
        if let Some((nick, cancellation)) = saved.filter(|(nick, _)| self.pipeline.signer(nick).is_some()) {
            self.execute(&nick, cancellation, outcome).await?;
            self.forget_reservation();
        }
        Ok(())
    }

    /// A leftover file is harmless, because a posted blob cannot be cancelled.
    fn forget_reservation(&self) {
        let _ = fs::remove_file(&self.reservation);
    }

    async fn execute(
        &self,
        nick: &str,
        operation: ChatOperation,
        outcome: &mut ImportOutcome,
    ) -> Result<Answer, Error> {
        let envelope =
            Envelope { operations: vec![PlannedOperation { nick: nick.into(), operation, origin: None }] };
        loop {
            match outcome.finish(self.pipeline.wait(self.pipeline.start(envelope.clone())).await?, 1) {
                Some(mut answers) => return answers.pop().ok_or_else(unexpected_response),
                None => sleep(RETRY_DELAY).await,
            }
        }
    }

    fn read(&self, LoggedFile { about, bytes }: &LoggedFile) -> io::Result<Vec<u8>> {
        let mut bytes = bytes.clone();
        if let Some(path) = self.paths.get(&about.file).filter(|_| bytes.is_empty()) {
            File::open(path)?.take(about.size.into()).read_to_end(&mut bytes)?;
        }
        if bytes.len() != about.size as usize || Digest::of(&bytes) != about.file {
            return Err(io::Error::other("its content changed during the import"));
        }
        Ok(bytes)
    }
}

/// Returns a blob's manifest and its bytes, or `None` if the file is too large.
fn encode_blob(file: &BlobAttachment, plaintext: &[u8]) -> Option<(Manifest, Vec<u8>)> {
    let layout = file.layout()?;
    let mut manifest = ManifestBuilder::new();
    let mut stored = Vec::new();
    for number in 0..layout.chunk_count() {
        let chunk = layout.encode_chunk(number, plaintext.get(layout.plaintext_range(number))?.to_vec())?;
        manifest.update(&chunk).ok()?;
        stored.extend(chunk);
    }
    Some((manifest.finish(), stored))
}
