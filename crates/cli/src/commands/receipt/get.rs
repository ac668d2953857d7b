//! `outvote receipt get`: fetches the receipt of an ordered operation, selected by its position or
//! by an earlier receipt.

use super::verify;
use crate::cluster_report;
use crate::connection::connect;
use crate::failure::Failure;
use crate::files;
use crate::home_dir::HomeDir;
use crate::home_dir::lineage_at;
use crate::output::{Output, line};
use clap::{Args, value_parser};
use outvote::client::{ClientError, RequestId};
use outvote::protocol::Sequence;
use outvote::{Client, Receipt};
use outvote_operator::common::cluster_status::ClusterStatus;
use outvote_types::{Nonce, PublicKey, SequenceOffset};
use serde_json::json;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How long to wait for the outcome of an earlier receipt's request. A timeout is needed because
/// replicas cannot prove that there is no outcome yet.
const OUTCOME_TIMEOUT: Duration = Duration::from_secs(3);
/// The maximum age of a replica's cached status report. A missing block is therefore confirmed by
/// asking again after this delay.
const REPORT_AGE_MAX: Duration = Duration::from_millis(500);
/// A hint on where to find a message's block number and position.
const POSITION_HINT: &str =
    "To find a message's `sequence` (block) and `position`, run `outvote chat history ROOM --output json`";

/// The arguments of `receipt get`.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote receipt get 1201 0 -o morning.json\n         outvote receipt get --of held.json -o applied.json"
)]
pub(crate) struct Get {
    #[command(flatten)]
    home_dir: HomeDir,
    /// The number of the block that executed the operation.
    #[arg(value_parser = value_parser!(u64).range(1..), required_unless_present = "of")]
    sequence: Option<u64>,
    /// The operation's position among that block's results, starting at 0.
    #[arg(required_unless_present = "of")]
    position: Option<u32>,
    /// Fetches the final outcome of the request in this earlier, inconclusive receipt. Replaces the
    /// block and position.
    #[arg(long, value_name = "RECEIPT", conflicts_with_all = ["sequence", "position"])]
    of: Option<PathBuf>,
    /// The file in which to save the receipt. By default, it is printed.
    #[arg(short = 'o', long)]
    file: Option<PathBuf>,
}

impl Get {
    pub(super) async fn run(self, output: Output) -> Result<(), Failure> {
        let receipt = match (&self.of, self.sequence.zip(self.position)) {
            (Some(earlier), _) => self.outcome_of(earlier).await?,
            (None, Some((sequence, position))) => self.at(Sequence(sequence), position).await?,
            // Unreachable in practice: clap requires either a position or `--of`.
            (None, None) => {
                return Err(Failure::usage(
                    "pass a block number and a position, or an earlier receipt with --of",
                ));
            }
        };
        let Some(file) = &self.file else { return line(&receipt.to_json()) };
        files::replace(file, receipt.to_json().as_bytes())?;
        output.print(&json!({"file": file.to_string_lossy()}), |_| {
            format!("The receipt is saved in {}", file.display())
        })
    }

    async fn at(&self, sequence: Sequence, position: u32) -> Result<Receipt, Failure> {
        let origin = self.home_dir.origin();
        let Some(block) = origin.block(sequence) else {
            return Err(Failure::failed(format!(
                "block {sequence} belongs to an earlier cluster, which ended with block {}, so this \
                 cluster cannot issue its receipt. Receipts that were saved earlier are still valid \
                 with the earlier cluster's committee file",
                origin.sequence
            )));
        };
        let client = connect(&self.home_dir, None).await?;
        // A replica without the operation may just be lagging, so wait for the receipt until it is
        // certain that none exists.
        tokio::select! {
            receipt = client.receipt_at(block, position) => match receipt {
                Err(ClientError::StreamGone { oldest }) => Err(deleted(sequence, origin.number_of(oldest))),
                receipt => Ok(receipt?),
            },
            reason = wait_until_known_uncommitted(&client, block, origin) => Err(reason),
            reason = wait_until_known_absent(&client, block, position, origin) => Err(reason),
        }
    }

    /// Fetches the receipt for the final outcome of the request in an earlier receipt.
    async fn outcome_of(&self, earlier: &Path) -> Result<Receipt, Failure> {
        let checked = verify::check(earlier, &lineage_at(&self.home_dir.committee_path()?)?)?;
        let verify::Checked { receipt: known, .. } = checked.map_err(|reason| {
            Failure::failed(format!("{} is not a valid receipt: {reason}", earlier.display()))
        })?;
        let operation = &known.operation;
        let ticket = RequestId { session: PublicKey(operation.session.0), nonce: Nonce(operation.nonce) };
        let client = connect(&self.home_dir, None).await?;
        // Supply the payload from the earlier receipt, because replicas may withhold it from
        // outsiders.
        let asking = client.receipt_with_payloads(ticket, operation.index, vec![operation.payload.0.clone()]);
        match tokio::time::timeout(OUTCOME_TIMEOUT, asking).await {
            Ok(Ok(receipt)) if receipt.operation.request == operation.request => Ok(receipt),
            Ok(Ok(_)) => Err(Failure::failed(
                "the request was not applied and never will be, because another request from the same \
                 client session used the same request number",
            )),
            Err(_) | Ok(Err(ClientError::Deadline)) => Err(Failure::pending(
                "the request has no outcome yet. An earlier request from the same client session may \
                 still be missing, or the replicas may have deleted the request's block. Try again later. \
                 A private application, such as a chat outside the demo, never shows it to this command",
            )),
            Ok(Err(error)) => Err(error.into()),
        }
    }
}

/// Returns an error once enough replicas report that they have not reached this block. Otherwise
/// never completes.
async fn wait_until_known_uncommitted(client: &Client, block: Sequence, origin: SequenceOffset) -> Failure {
    let mut latest = 0;
    for pause in [REPORT_AGE_MAX, Duration::ZERO] {
        latest = match cluster_report::gather_with(client).await {
            Ok(report) if has_honest_response(&report) => {
                report.confirmed_maximum(|replica| replica.executed)
            }
            _ => return std::future::pending().await,
        };
        if latest >= block.0 {
            return std::future::pending().await;
        }
        tokio::time::sleep(pause).await;
    }
    let [sequence, latest] = [block, Sequence(latest)].map(|block| origin.number_of(block));
    Failure::failed(format!(
        "block {sequence} has not been committed yet. The latest block is {latest}. {POSITION_HINT}"
    ))
}

/// Returns true if more than `f` replicas responded, so that at least one of them is honest.
fn has_honest_response(report: &ClusterStatus) -> bool {
    report.replicas.iter().filter(|replica| replica.reachable).count() > report.f
}

/// Returns an error if the block has no such position, is no longer retained, or conceals the
/// operation. Otherwise never completes.
async fn wait_until_known_absent(
    client: &Client,
    block: Sequence,
    position: u32,
    origin: SequenceOffset,
) -> Failure {
    let sequence = origin.number_of(block);
    let next = match client.follow(block).await {
        Ok(mut blocks) => blocks.next().await,
        Err(_) => None,
    };
    match next {
        Some(Ok(block)) => match block.operations.len() {
            0 => Failure::failed(format!("block {sequence} is empty. {POSITION_HINT}")),
            count if count <= position as usize => Failure::failed(format!(
                "block {sequence} has no operation at position {position}. Its last position is {}. \
                 {POSITION_HINT}",
                count - 1
            )),
            _ if block.operations.get(position as usize).is_some_and(|stored| stored.payload.is_empty()) => {
                // The payload may really be empty instead of concealed. In that case the receipt
                // arrives during this pause.
                tokio::time::sleep(OUTCOME_TIMEOUT).await;
                Failure::failed(
                    "the replicas hide this operation from anonymous clients, as they do for private \
                     rooms. If you can read the message, get its \
                     receipt with `outvote chat show ROOM NUMBER --receipt FILE`",
                )
            }
            _ => std::future::pending().await,
        },
        Some(Err(ClientError::StreamGone { oldest })) => deleted(sequence, origin.number_of(oldest)),
        Some(Err(ClientError::Refused { .. })) => {
            // The news that the block is deleted would arrive during this pause.
            tokio::time::sleep(OUTCOME_TIMEOUT).await;
            Failure::failed(
                "this application is private, so the replicas show no receipts to anonymous clients. In a \
                 chat, get a message's receipt with `outvote chat show ROOM NUMBER --receipt FILE`",
            )
        }
        _ => std::future::pending().await,
    }
}

fn deleted(block: Sequence, oldest: Sequence) -> Failure {
    Failure::failed(format!(
        "the replicas have deleted block {block}. Their oldest block is {oldest}, which depends on the settings \
         `limits.forget_after` and `limits.retain_blocks`. Receipts that were saved earlier are still valid"
    ))
}
