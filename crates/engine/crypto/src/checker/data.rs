//! Checks for `Data` messages. These responses to a FETCH are unsigned, but every byte is covered
//! by a digest that a leader or a quorum signed.

use super::gather::{EarlyExit, SignatureCollector};
use super::rules::{header, header_as};
use outvote_types::{Batch, Block, Certificate, Data, Digest, Hashed, Header, Snapshot};

pub(super) fn data(gather: &mut SignatureCollector<'_>, data: &Data) -> Result<(), EarlyExit> {
    match data {
        Data::Batches(batches) => {
            for (part, batch) in batches.iter().enumerate() {
                gather.batch(part, batch);
            }
            Ok(())
        }
        Data::Block(block) => {
            header(gather, &block.header)?;
            named_batches(&block.header.body, &block.batches, false)?;
            for (part, batch) in block.batches.iter().enumerate() {
                gather.batch(part, batch);
            }
            Ok(())
        }
        Data::Range { blocks, certificate } => range(gather, blocks, certificate),
        Data::Manifest(snapshot) => manifest(gather, snapshot),
        // C10: the state transfer code checks buckets against the manifest's digests when they
        // arrive.
        Data::Bucket { .. } | Data::Gone { .. } => Ok(()),
    }
}

/// Checks that `batches` are the ones that the header references, in the same order. A proposal may
/// instead omit all of them.
///
/// This only compares digests. The protocol layer checks the counts and sizes in the header
/// (`Block::is_consistent`), because a header that misstates them incriminates its leader and must
/// not be dropped with the message.
pub(super) fn named_batches(
    header: &Header,
    batches: &[Hashed<Batch>],
    may_be_left_out: bool,
) -> Result<(), EarlyExit> {
    if batches.is_empty() && (may_be_left_out || header.batches.is_empty()) {
        return Ok(());
    }
    let same = batches.len() == header.batches.len()
        && batches.iter().zip(header.batches.iter()).all(|(batch, named)| batch.digest() == named.digest);
    if same { Ok(()) } else { Err(EarlyExit::Invalid("C10: the batches do not match the header")) }
}

/// Checks a range of committed blocks: each block must be the child of the previous one, and the
/// last must have a certificate.
fn range(
    gather: &mut SignatureCollector<'_>,
    blocks: &[Block],
    certificate: &Certificate,
) -> Result<(), EarlyExit> {
    // C5: the parent hashes link every block in the range to the one certificate.
    let ids: Vec<Digest> = blocks.iter().map(|block| block.header.body.id()).collect();
    let (last, id) = blocks.last().zip(ids.last()).ok_or(EarlyExit::Invalid("C5: the range is empty"))?;
    if certificate.rank() != last.header.body.rank() || certificate.id != *id {
        return Err(EarlyExit::Invalid("C5: the certificate is not for the range's last block"));
    }
    for (pair, id) in blocks.windows(2).zip(&ids) {
        let parent = &pair[0].header.body;
        let child = &pair[1].header.body;
        if child.parent != *id || child.sequence.0 != parent.sequence.0.saturating_add(1) {
            return Err(EarlyExit::Invalid("C5: the range's blocks do not form a chain"));
        }
    }
    if !blocks.iter().all(Block::is_consistent) {
        return Err(EarlyExit::Invalid("C10: the batches do not match the header"));
    }
    gather.whole(gather.keyring.checks_of_certificate(certificate))?;
    for (block, id) in blocks.iter().zip(&ids) {
        // Verify the leaders' signatures, because they are archived and appear in receipts. The
        // clients' signatures are skipped: at least one honest replica verified them before the
        // block could be certified (C20), and the certified digest covers them (M9).
        header_as(gather, &block.header, id)?;
    }
    Ok(())
}

fn manifest(gather: &mut SignatureCollector<'_>, snapshot: &Snapshot) -> Result<(), EarlyExit> {
    // C6, C8: never accept a snapshot without its checkpoint certificate.
    let certificate = &snapshot.certificate;
    let body = &snapshot.header.body;
    if body.sequence != certificate.sequence || body.id() != certificate.id {
        return Err(EarlyExit::Invalid("C6: the header does not match the checkpoint"));
    }
    gather.whole(gather.keyring.checks_of_checkpoint(certificate))?;
    // H17: the previous epoch's final block was signed by the previous committee, and its epoch
    // change proof has already authenticated it.
    if certificate.id == gather.base.id {
        return Ok(());
    }
    header_as(gather, &snapshot.header, &certificate.id)
}
