//! Detects two processes that run with the same replica's keys at the same time (D27).
//!
//! Each process generates a random number at startup and announces it on every connection. A peer
//! that sees two processes with one key tells each about the other. The older process then signs a
//! statement that it has seen the newer one's number.
//!
//! Nobody could know that number before the newer process started, so the statement proves that
//! both ran at once. The proof needs no accurate clock, timeout or trusted third party. A restart
//! is never mistaken for a duplicate, because a process that has exited cannot sign.

use crate::key::LinkKey;
use outvote_crypto::{Check, Verifier};
use outvote_types::{Digest, PublicKey, Signature};
use std::io;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The size of an encoded `Instance`.
pub const INSTANCE_BYTES: usize = 24;
/// The signing domain of these statements, which is used for nothing else.
const DOMAIN: &[u8] = b"outvote/instance/v1";

/// The ID of one run of a process. Instances are ordered by start time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Instance {
    started_us: u64,
    number: [u8; 16],
}

impl Instance {
    /// Creates an instance from its start time, in microseconds since the Unix epoch, and its
    /// random number.
    #[must_use]
    pub const fn new(started_us: u64, number: [u8; 16]) -> Self {
        Self { started_us, number }
    }

    /// Creates this process's instance from the current time and an unguessable number.
    ///
    /// # Errors
    /// Fails if the operating system cannot supply random bytes.
    pub fn draw() -> io::Result<Self> {
        let mut number = [0; 16];
        getrandom::fill(&mut number).map_err(io::Error::other)?;
        let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or(Duration::ZERO);
        Ok(Self::new(u64::try_from(since.as_micros()).unwrap_or(u64::MAX), number))
    }

    /// Returns the claimed start time, in microseconds since the Unix epoch.
    #[must_use]
    pub const fn started_us(&self) -> u64 {
        self.started_us
    }

    /// Encodes an instance. `None` is encoded as zeros.
    pub(crate) fn to_bytes(this: Option<Self>) -> [u8; INSTANCE_BYTES] {
        let mut encoded = [0; INSTANCE_BYTES];
        if let Some(Self { started_us, number }) = this {
            encoded[..8].copy_from_slice(&started_us.to_be_bytes());
            encoded[8..].copy_from_slice(&number);
        }
        encoded
    }

    /// Decodes an instance. All zeros decode as `None`.
    pub(crate) fn from_bytes(encoded: &[u8; INSTANCE_BYTES]) -> Option<Self> {
        let mut started_us = [0; 8];
        let mut number = [0; 16];
        started_us.copy_from_slice(&encoded[..8]);
        number.copy_from_slice(&encoded[8..]);
        (*encoded != [0; INSTANCE_BYTES]).then(|| Self::new(u64::from_be_bytes(started_us), number))
    }
}

/// Proof that two processes ran at once: the older one has signed the newer one's instance ID with
/// their shared key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DuplicateProof {
    /// The older process, which signed the statement.
    pub older: Instance,
    /// The newer process, which must exit.
    pub younger: Instance,
    /// The signature, made with the link key that both processes use.
    pub signature: Signature,
}

impl DuplicateProof {
    /// Signs the statement that `older` has seen `younger`.
    #[must_use]
    pub fn sign(key: &LinkKey, cluster: &Digest, older: Instance, younger: Instance) -> Self {
        let signature = key.sign(&statement(cluster, older, younger));
        Self { older, younger, signature }
    }

    /// Returns true if the proof is valid for this link key and cluster.
    #[must_use]
    pub fn holds(&self, key: &PublicKey, cluster: &Digest) -> bool {
        let bytes = statement(cluster, self.older, self.younger);
        let check = Check { key: *key, bytes, signature: self.signature };
        self.older < self.younger && Verifier::default().verify_one(&check)
    }
}

/// Returns the bytes to sign: the domain, a kind that no message uses, and the digest of the
/// cluster and both instances.
fn statement(cluster: &Digest, older: Instance, younger: Instance) -> [u8; 65] {
    let reply =
        [&cluster.0[..], &Instance::to_bytes(Some(older)), &Instance::to_bytes(Some(younger))].concat();
    let mut bytes = [0; 65];
    bytes[..32].copy_from_slice(&Digest::of(DOMAIN).0);
    bytes[33..].copy_from_slice(&Digest::of(&reply).0);
    bytes
}

/// The processes seen with one peer's key. The size is fixed, so a liar cannot make it grow.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct KnownProcesses {
    latest: Option<Instance>,
    other: Option<Instance>,
    proof: Option<DuplicateProof>,
}

impl KnownProcesses {
    /// Records that this process has connected. Returns whether it differs from the previous one,
    /// and the notice to send it: either a proof that it must exit, or the other process that was
    /// seen.
    pub fn meet(&mut self, this: Instance) -> (bool, ProcessNotice) {
        if let Some(proof) = self.proof.filter(|proof| proof.younger == this) {
            return (false, ProcessNotice { other: Some(proof.older), signature: Some(proof.signature) });
        }
        let is_new = self.latest != Some(this);
        if is_new {
            self.other = self.latest.replace(this);
        }
        (is_new, ProcessNotice { other: self.other, signature: None })
    }

    /// Stores a verified proof. Returns true if it differs from the stored one.
    pub fn keep(&mut self, proof: DuplicateProof) -> bool {
        self.proof.replace(proof) != Some(proof)
    }
}

/// A notice that tells a peer about another process with the same key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ProcessNotice {
    /// The other process that was seen with the peer's key.
    pub other: Option<Instance>,
    /// The other process's signed proof that it is running and older, if there is one.
    pub signature: Option<Signature>,
}
