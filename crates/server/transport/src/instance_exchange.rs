//! The exchange that follows the greeting. Both sides send their process IDs, and report any other
//! process seen with the other side's key (D27).

use crate::identity::ClusterIdentity;
use crate::instance::{DuplicateProof, INSTANCE_BYTES, Instance, KnownProcesses, ProcessNotice};
use crate::key::LinkKey;
use outvote_types::{PublicKey, Signature};
use std::io;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

const SIGNATURE_BYTES: usize = 64;
/// The size of an encoded `ProcessNotice`: an instance and a signature.
const NOTICE_BYTES: usize = INSTANCE_BYTES + SIGNATURE_BYTES;

/// The inputs for one side of the exchange.
#[derive(Clone, Copy, Debug)]
pub struct InstanceExchange<'a> {
    /// This replica's link key.
    pub key: &'a LinkKey,
    /// This replica's cluster.
    pub cluster: &'a ClusterIdentity,
    /// This process's instance ID.
    pub own: Instance,
    /// The peer's link key.
    pub peer_key: &'a PublicKey,
    /// The processes seen so far with the peer's key.
    pub peer: &'a Mutex<KnownProcesses>,
}

/// The outcome of the exchange.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExchangeOutcome {
    /// The connection may be used.
    Fine {
        /// Whether the peer is a different process than the last time.
        is_new: bool,
        /// Whether the peer has just proved that a newer process is running with its key.
        has_proven: bool,
        /// A newer process with this replica's key that the peer claims to have seen.
        newer_seen: Option<Instance>,
    },
    /// An older process is running with the peer's key, and the peer was sent the proof.
    PeerIsYounger {
        /// The older process, which keeps running.
        older: Instance,
    },
    /// An older process is running with this replica's key, so this process must exit.
    WeAreYounger {
        /// The older process, which keeps running.
        older: Instance,
    },
}

impl InstanceExchange<'_> {
    /// Performs the exchange, which is the same on both sides.
    ///
    /// # Errors
    /// Fails if the connection ends or the peer sends no instance ID.
    pub async fn make<S: AsyncRead + AsyncWrite + Unpin>(
        &self,
        stream: &mut S,
    ) -> io::Result<ExchangeOutcome> {
        send(stream, &Instance::to_bytes(Some(self.own))).await?;
        let nameless = || io::Error::new(io::ErrorKind::InvalidData, "the peer sent no process instance ID");
        let theirs = Instance::from_bytes(&receive(stream).await?).ok_or_else(nameless)?;
        let (is_new, notice) = self.peer().meet(theirs);
        send(stream, &encode_notice(&notice)).await?;
        let received = decode_notice(&receive(stream).await?);
        if let Some(older) = self.older(&received) {
            return Ok(ExchangeOutcome::WeAreYounger { older });
        }
        if let Some(older) = notice.other
            && notice.signature.is_some()
        {
            return Ok(ExchangeOutcome::PeerIsYounger { older });
        }
        let newer_seen = received.other.filter(|other| self.own < *other);
        let statement =
            newer_seen.map(|other| DuplicateProof::sign(self.key, &self.cluster.cluster, self.own, other));
        send(stream, &encode_signature(statement.map(|proof| proof.signature))).await?;
        let answer = decode_signature(&receive(stream).await?);
        let proof = notice.other.zip(answer).map(|(younger, signature)| DuplicateProof {
            older: theirs,
            younger,
            signature,
        });
        let proof = proof.filter(|proof| proof.holds(self.peer_key, &self.cluster.cluster));
        let has_proven = proof.is_some_and(|proof| self.peer().keep(proof));
        Ok(ExchangeOutcome::Fine { is_new, has_proven, newer_seen })
    }

    /// Returns the older process with this replica's key, if the notice proves that one exists. A
    /// claim without that process's signature is ignored, because the peer may lie.
    fn older(&self, received: &ProcessNotice) -> Option<Instance> {
        let (older, signature) = received.other.zip(received.signature)?;
        let proof = DuplicateProof { older, younger: self.own, signature };
        proof.holds(&self.key.public_key(), &self.cluster.cluster).then_some(older)
    }

    fn peer(&self) -> MutexGuard<'_, KnownProcesses> {
        // Ignoring poisoning is safe, because the value consists of plain copies.
        self.peer.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn send<S: AsyncWrite + Unpin>(stream: &mut S, bytes: &[u8]) -> io::Result<()> {
    stream.write_all(bytes).await?;
    stream.flush().await
}

async fn receive<const N: usize, S: AsyncRead + Unpin>(stream: &mut S) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    stream.read_exact(&mut bytes).await?;
    Ok(bytes)
}

fn encode_notice(notice: &ProcessNotice) -> [u8; NOTICE_BYTES] {
    let mut encoded = [0; NOTICE_BYTES];
    encoded[..INSTANCE_BYTES].copy_from_slice(&Instance::to_bytes(notice.other));
    encoded[INSTANCE_BYTES..].copy_from_slice(&encode_signature(notice.signature));
    encoded
}

fn decode_notice(encoded: &[u8; NOTICE_BYTES]) -> ProcessNotice {
    let mut other = [0; INSTANCE_BYTES];
    let mut signature = [0; SIGNATURE_BYTES];
    other.copy_from_slice(&encoded[..INSTANCE_BYTES]);
    signature.copy_from_slice(&encoded[INSTANCE_BYTES..]);
    ProcessNotice { other: Instance::from_bytes(&other), signature: decode_signature(&signature) }
}

fn encode_signature(signature: Option<Signature>) -> [u8; SIGNATURE_BYTES] {
    signature.map_or([0; SIGNATURE_BYTES], |signature| signature.0)
}

/// Decodes an optional signature. All zeros mean that there is none.
fn decode_signature(encoded: &[u8; SIGNATURE_BYTES]) -> Option<Signature> {
    (*encoded != [0; SIGNATURE_BYTES]).then_some(Signature(*encoded))
}
