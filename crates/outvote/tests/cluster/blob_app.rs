//! A small application that stores blobs, and helpers for the tests that use it.

use outvote::Digest;
use outvote::blobs::{
    BlobAccess, BlobCertificate, BlobError, BlobId, BlobUpload, KeptBlob, Manifest, is_stored,
};
use outvote::codec::Codec;
use outvote::prelude::*;

/// Each blob's size, and the expiry time of its reservation until it is posted.
const BLOBS: Table<BlobId, (u64, Option<u64>)> = Table::new("blobs");
const DAY_MS: u64 = 24 * 3600 * 1000;

/// Lets any client reserve, post and delete blobs. Every command returns the blob's ID.
pub(crate) struct Files;

#[derive(Serialize, Deserialize)]
pub(crate) enum Command {
    Reserve {
        digest: Digest,
        size: u64,
        lifetime_ms: u64,
    },
    Post {
        id: BlobId,
        certificate: BlobCertificate,
    },
    Delete {
        id: BlobId,
    },
    /// Adds oversized records, which `blobs` filters out after it has applied the limit.
    Pad {
        count: u32,
    },
}

/// A query that [`Files`] answers with the access that it names.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) enum Access {
    Denied,
    Download,
    Upload,
}

impl Access {
    pub(crate) fn bytes(self) -> Vec<u8> {
        self.to_bytes().unwrap()
    }
}

#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Rejection {
    NoSuchBlob,
    NotStored,
}

impl StateMachine for Files {
    const PRIVATE: bool = false;

    type Command = Command;
    type Output = BlobId;
    type Query = Access;
    type Response = ();
    type Error = Rejection;

    fn apply(
        &self,
        context: &Context,
        command: Command,
        state: &mut StateWriter<'_>,
    ) -> Result<BlobId, Rejection> {
        match command {
            Command::Reserve { digest, size, lifetime_ms } => {
                let id = BlobId::new(context.sequence, context.position, digest);
                BLOBS.insert(state, &id, &(size, Some(context.time.0 + lifetime_ms * 1000)));
                Ok(id)
            }
            Command::Post { id, certificate } => {
                let (size, _) = BLOBS.get(state, &id).ok_or(Rejection::NoSuchBlob)?;
                if !is_stored(state, id, &certificate) {
                    return Err(Rejection::NotStored);
                }
                BLOBS.insert(state, &id, &(size, None));
                Ok(id)
            }
            Command::Pad { count } => {
                let id = |position| BlobId::new(context.sequence, position, Digest::ZERO);
                for position in 0..count {
                    BLOBS.insert(state, &id(position), &(u64::MAX, None));
                }
                Ok(id(0))
            }
            Command::Delete { id } => {
                BLOBS.remove(state, &id);
                Ok(id)
            }
        }
    }

    fn query(&self, _: Access, _: &StateReader<'_>) -> Result<(), Rejection> {
        Ok(())
    }

    fn blobs(&self, from: BlobId, limit: usize, state: &StateReader<'_>) -> Vec<KeptBlob> {
        // Filtering before the limit would be better, but this common mistake must not lose a blob.
        let records = BLOBS.range(state, from..).take(limit).filter(|(_, (size, _))| *size < u64::MAX);
        let kept = records.map(|(id, (size, expires))| match expires {
            Some(expires) => KeptBlob::reserved(id, size, WallTime(expires)),
            None => KeptBlob::posted(id, size),
        });
        kept.collect()
    }

    fn may_access(&self, query: Access, _: BlobId, _: &StateReader<'_>) -> BlobAccess {
        match query {
            Access::Denied => BlobAccess::Denied,
            Access::Download => BlobAccess::Download,
            Access::Upload => BlobAccess::Upload,
        }
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(BLOBS);
    }
}

/// Returns `size` bytes in which all chunks differ.
pub(crate) fn content(size: usize, seed: u8) -> Vec<u8> {
    let period: Vec<u8> = (0..251).map(|byte| byte ^ seed).collect();
    let mut bytes = period.repeat(size.div_ceil(period.len()));
    bytes.truncate(size);
    bytes
}

/// Reserves a blob with these bytes for a day.
pub(crate) async fn reserve(client: &TypedClient<Files>, bytes: &[u8]) -> BlobId {
    let manifest = Manifest::of(bytes).unwrap();
    let command = Command::Reserve { digest: manifest.digest(), size: manifest.size(), lifetime_ms: DAY_MS };
    client.execute(command).await.expect("the blob is reserved")
}

/// Prepares the upload of a reserved blob.
pub(crate) fn upload(client: &TypedClient<Files>, id: BlobId, bytes: &[u8]) -> BlobUpload {
    let source = std::io::Cursor::new(bytes.to_vec());
    client.upload_blob(id, Manifest::of(bytes).unwrap(), source, || Access::Upload)
}

/// Reserves, uploads and posts a blob.
pub(crate) async fn post(client: &TypedClient<Files>, bytes: &[u8]) -> BlobId {
    let id = reserve(client, bytes).await;
    let certificate = upload(client, id, bytes).await.expect("the blob is uploaded");
    client.execute(Command::Post { id, certificate }).await.expect("the blob is posted")
}

pub(crate) async fn download(client: &TypedClient<Files>, id: BlobId) -> Result<Vec<u8>, BlobError> {
    client.download_blob(id, || Access::Download).read_to_end().await
}
