//! Writes the state and the blocks of a backup, and verifies them against the quorum's signatures.

use super::Pace;
use super::error::{BackupError, cannot};
use super::files;
use crate::replica_dir::NodeDir;
use borsh::{BorshDeserialize as _, BorshSerialize};
use outvote_crypto::{CommitteeChain, Keyring, Verifier, check_certificate, check_checkpoint};
use outvote_ledger::{Archive, BackupBase, SnapshotError, SnapshotReader, write_snapshot};
use outvote_types::handover::origin_of;
use outvote_types::limits::MAX_BLOCK_BYTES;
use outvote_types::{
    Blob, Block, BoundedVec, Certificate, CheckpointCertificate, Digest, HandoverRecord, Phase, PublicKey,
    Sequence, SequenceOffset, SignedHeader, SnapshotHead, decode, encode,
};
use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Read as _, Take, Write};
use std::path::{Path, PathBuf};

pub(super) const STATE: &str = "state.snapshot";
pub(super) const BLOCKS: &str = "blocks";

/// A ledger's history at one moment. It can be read on any thread.
pub(super) struct Capture {
    pub(super) base: BackupBase,
    pub(super) executed: Sequence,
    /// Declared last, because it keeps the replica directory locked.
    pub(super) archive: Archive,
}

/// The encoded blocks from the start of a [`Capture`] up to `last`, in an earlier generation.
pub(super) struct KeptBlocks {
    pub(super) bytes: Take<BufReader<File>>,
    pub(super) last: Sequence,
}

fn ends_epoch(lineage: &CommitteeChain, id: Digest) -> bool {
    lineage.proofs().iter().filter_map(|proof| proof.border()).any(|header| header.id() == id)
}

impl Capture {
    pub(super) fn start(&self) -> Sequence {
        match &self.base {
            BackupBase::Genesis => Sequence(0),
            BackupBase::Stable(state, _) | BackupBase::Own(state) => state.sequence(),
        }
    }

    /// Returns the last block that is provably committed, with its certificate if it needs one.
    pub(super) fn end(
        &self,
        lineage: &CommitteeChain,
    ) -> Result<(Sequence, Option<Certificate>), BackupError> {
        for sequence in (self.start().0..=self.executed.0).rev().map(Sequence) {
            let certificate = self.archive.certificate(sequence)?;
            // H9: a proof of the epoch's end commits its final block.
            let is_final = lineage
                .proofs()
                .iter()
                .any(|proof| proof.border().is_some_and(|last| last.sequence == sequence));
            if certificate.is_some() || is_final {
                return Ok((sequence, certificate));
            }
        }
        match self.base {
            BackupBase::Own(_) => {
                Err(BackupError::not_ready("the replica's last block has no certificate yet"))
            }
            _ => Ok((self.start(), None)),
        }
    }

    /// Writes the file of blocks. Only those that follow `kept` are read from the archive.
    pub(super) fn write_blocks(
        &self,
        generation: &Path,
        kept: Option<KeptBlocks>,
        (last, certificate): &(Sequence, Option<Certificate>),
        pace: Pace<'_>,
    ) -> Result<(), BackupError> {
        let path = generation.join(BLOCKS);
        files::write(&path, pace, |to| {
            write_part(to, certificate).map_err(cannot("write", &path))?;
            let mut written = self.start();
            if let Some(mut kept) = kept {
                io::copy(&mut kept.bytes, to).map_err(cannot("write", &path))?;
                written = kept.last;
            }
            for sequence in (written.0 + 1..=last.0).map(Sequence) {
                let pruned = || BackupError::not_ready("the replica discarded a block before it was copied");
                let block = self.archive.block(sequence)?.ok_or_else(pruned)?;
                write_part(to, block.block()).map_err(cannot("write", &path))?;
            }
            Ok(())
        })
    }

    /// Writes the state as a snapshot that authorises no successor. Returns false if the backup
    /// starts at the genesis, and so needs no state.
    pub(super) fn write_state(&self, generation: &NodeDir, pace: Pace<'_>) -> Result<bool, BackupError> {
        let (state, votes) = match &self.base {
            BackupBase::Genesis => return Ok(false),
            BackupBase::Stable(state, certificate) => (state, certificate.votes.clone()),
            BackupBase::Own(state) => (state, BoundedVec::default()),
        };
        let header = state.header().clone();
        let sequence = state.sequence();
        let earlier = generation.handovers()?;
        let record = HandoverRecord {
            committee: generation.lineage()?.committee_of_block(sequence).clone(),
            checkpoint: CheckpointCertificate {
                sequence,
                id: header.body.id(),
                state_root: state.state_root(),
                votes,
            },
            origin: origin_of(&earlier).after(&header.body),
            successor_key: PublicKey::default(),
            approvals: BoundedVec::default(),
            salt: [0; 32],
        };
        let application =
            Blob::new(generation.application()?.unwrap_or_default().into_bytes()).unwrap_or_default();
        let buckets = BoundedVec::truncated(state.buckets().to_vec());
        let head = SnapshotHead { application, record, header, buckets, earlier };
        let path = generation.root().join(STATE);
        files::write(&path, pace, |mut to| {
            write_snapshot(&mut to, &head, state, |_| ())
                .map_err(|error| cannot("write", &path)(io::Error::other(error)))
        })?;
        Ok(true)
    }
}

pub(super) fn write_part(to: &mut dyn Write, value: &impl BorshSerialize) -> io::Result<()> {
    let bytes = encode(value);
    to.write_all(&u32::try_from(bytes.len()).map_err(io::Error::other)?.to_le_bytes())?;
    to.write_all(&bytes)
}

/// Reads the file of blocks.
pub(super) struct Blocks {
    path: PathBuf,
    from: BufReader<File>,
}

impl Blocks {
    /// Also returns the last block's certificate.
    pub(super) fn open(generation: &Path) -> Result<(Self, Option<Certificate>), BackupError> {
        let path = generation.join(BLOCKS);
        let from = BufReader::new(File::open(&path).map_err(cannot("read", &path))?);
        let mut blocks = Self { path, from };
        let certificate = decode(&blocks.read_part()?).map_err(|_| blocks.invalid())?;
        Ok((blocks, certificate))
    }

    pub(super) fn next_block(&mut self) -> Result<Option<Block>, BackupError> {
        self.next_part()?.map(|bytes| decode(&bytes).map_err(|_| self.invalid())).transpose()
    }

    /// Returns the next block's header. If that block comes after `verified`, this also checks its
    /// batches against the header, which takes far longer than reading it.
    pub(super) fn next_header(&mut self, verified: Sequence) -> Result<Option<SignedHeader>, BackupError> {
        let Some(bytes) = self.next_part()? else { return Ok(None) };
        let header = SignedHeader::deserialize(&mut bytes.as_slice()).map_err(|_| self.invalid())?;
        let sequence = header.body.sequence;
        if sequence > verified && !decode::<Block>(&bytes).is_ok_and(|block| block.is_consistent()) {
            return Err(BackupError::damaged(&self.path, format!("has wrong contents in block {sequence}")));
        }
        Ok(Some(header))
    }

    /// Returns the next `length` bytes without decoding them.
    pub(super) fn into_bytes(self, length: u64) -> Take<BufReader<File>> {
        self.from.take(length)
    }

    fn next_part(&mut self) -> Result<Option<Vec<u8>>, BackupError> {
        let is_at_end = self.from.fill_buf().map_err(cannot("read", &self.path))?.is_empty();
        if is_at_end { Ok(None) } else { self.read_part().map(Some) }
    }

    fn read_part(&mut self) -> Result<Vec<u8>, BackupError> {
        let mut length = [0; 4];
        let mut bytes = Vec::new();
        let read = self.from.read_exact(&mut length).and_then(|()| {
            let length = u64::from(u32::from_le_bytes(length)).min(MAX_BLOCK_BYTES as u64);
            self.from.by_ref().take(length).read_to_end(&mut bytes)
        });
        read.map_err(cannot("read", &self.path))?;
        Ok(bytes)
    }

    fn invalid(&self) -> BackupError {
        BackupError::damaged(&self.path, "has an invalid block")
    }
}

pub(super) fn open_state(generation: &Path) -> Result<Option<SnapshotReader<BufReader<File>>>, BackupError> {
    let path = generation.join(STATE);
    if !path.exists() {
        return Ok(None);
    }
    let file = File::open(&path).map_err(cannot("read", &path))?;
    SnapshotReader::open(BufReader::new(file)).map(Some).map_err(|error| invalid_state(&path, &error))
}

fn invalid_state(path: &Path, error: &SnapshotError) -> BackupError {
    match error {
        SnapshotError::Damaged { what } => BackupError::damaged(path, format!("is invalid, because {what}")),
        _ => BackupError::damaged(path, format!("cannot be read ({error})")),
    }
}

/// The parts of a generation whose bytes are known to equal those that an earlier run has verified.
#[derive(Clone, Copy, Default)]
pub(super) struct Unchanged {
    pub(super) has_state: bool,
    pub(super) last_block: Sequence,
}

/// The end of a verified history.
#[derive(Debug, Default)]
pub(super) struct Proven {
    pub(super) header: Option<SignedHeader>,
    pub(super) certificate: Option<Certificate>,
    pub(super) checkpoint: Option<CheckpointCertificate>,
    pub(super) is_state_certified: bool,
}

impl Proven {
    /// Verifies the signatures, the chain of headers, and all contents that are not `unchanged`.
    pub(super) fn verify(
        generation: &NodeDir,
        unchanged: Unchanged,
        pace: Pace<'_>,
    ) -> Result<Self, BackupError> {
        let lineage = generation.lineage()?;
        let mut proven = Self::verify_state(generation, &lineage, unchanged, pace)?;
        let (mut blocks, certificate) = Blocks::open(generation.root())?;
        let path = blocks.path.clone();
        let genesis = (Sequence(0), lineage.first().genesis_id());
        let mut last =
            proven.header.as_ref().map_or(genesis, |header| (header.body.sequence, header.body.id()));
        while let Some(signed) = blocks.next_header(unchanged.last_block)? {
            pace().map_err(cannot("read", &path))?;
            let header = &signed.body;
            // H9: an epoch's blocks after its final one may have certificates, but never count.
            let is_past_end = proven
                .header
                .as_ref()
                .is_some_and(|parent| parent.body.is_change() && parent.body.epoch == header.epoch);
            if (header.sequence, header.parent) != (last.0.next(), last.1) || is_past_end {
                return Err(BackupError::damaged(&path, format!("has a wrong block after block {}", last.0)));
            }
            last = (header.sequence, header.id());
            proven.header = Some(signed);
        }
        // Each block contains its parent's ID, so the proof of the last one covers them all.
        let is_committed = match &certificate {
            Some(proof) => {
                let keyring = Keyring::new(lineage.committee_of_block(last.0).clone());
                (proof.phase, proof.sequence, proof.id) == (Phase::Commit, last.0, last.1)
                    && check_certificate(&Verifier::default(), &keyring, proof)
            }
            None => {
                let is_checkpoint = proven.checkpoint.as_ref().is_some_and(|stable| stable.id == last.1);
                last == genesis || is_checkpoint || ends_epoch(&lineage, last.1)
            }
        };
        if !is_committed {
            return Err(BackupError::damaged(
                &path,
                format!("lacks a quorum's signatures for block {}", last.0),
            ));
        }
        Ok(Self { certificate, ..proven })
    }

    fn verify_state(
        generation: &NodeDir,
        lineage: &CommitteeChain,
        unchanged: Unchanged,
        pace: Pace<'_>,
    ) -> Result<Self, BackupError> {
        let path = generation.root().join(STATE);
        let Some(mut state) = open_state(generation.root())? else {
            let starts_empty = origin_of(&generation.handovers()?) == SequenceOffset::default();
            let empty = Self { is_state_certified: true, ..Self::default() };
            return if starts_empty { Ok(empty) } else { Err(BackupError::damaged(&path, "is missing")) };
        };
        let header = state.head().header.clone();
        let checkpoint = state.head().record.checkpoint.clone();
        // H17: the next committee signs the checkpoint at an epoch's final block.
        let is_signed =
            [checkpoint.sequence, Sequence(checkpoint.sequence.0.saturating_add(1))].into_iter().any(|at| {
                let keyring = Keyring::new(lineage.committee_of_block(at).clone());
                check_checkpoint(&Verifier::default(), &keyring, &checkpoint)
            });
        let is_named = (header.body.sequence, header.body.id()) == (checkpoint.sequence, checkpoint.id);
        if !is_named || !(is_signed || checkpoint.votes.is_empty()) {
            return Err(BackupError::damaged(&path, "is not signed by a quorum of this cluster"));
        }
        while !unchanged.has_state
            && state.next_pairs().map_err(|error| invalid_state(&path, &error))?.is_some()
        {
            pace().map_err(cannot("read", &path))?;
        }
        let checkpoint = is_signed.then_some(checkpoint);
        Ok(Self { header: Some(header), certificate: None, checkpoint, is_state_certified: is_signed })
    }
}
