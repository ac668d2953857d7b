//! `outvote traitor`: makes a running replica of a demo lie, or stop lying.

use crate::cluster_report;
use crate::connection::{connect, runtime};
use crate::failure::Failure;
use crate::home_dir::HomeDir;
use crate::output::{Output, note};
use clap::Args;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use outvote::{Client, ConnectionState, ReplicaId};
use outvote_node::{Behaviour, LiarRefusal, liar_refusal, lock_liar_changes};
use outvote_types::Mode;
use serde_json::json;
use std::time::Duration;

/// How long a replica may take to accept the connection before it counts as offline.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Makes a running replica of a demo lie, or stop lying.
///
/// This works only in clusters created by `outvote demo` or `outvote testnet --demo`.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote traitor 2 equivocate\n         outvote traitor 2 honest")]
pub(crate) struct Traitor {
    #[command(flatten)]
    home_dir: HomeDir,
    /// The replica's number, as shown by `outvote status`.
    id: u16,
    /// The replica's new behaviour.
    #[arg(value_parser = behaviours())]
    behaviour: Behaviour,
}

/// Returns a parser for behaviour names. Its help lists every behaviour in `Behaviour::ALL` with a
/// description.
fn behaviours() -> impl TypedValueParser<Value = Behaviour> {
    let values = Behaviour::ALL.map(|one| PossibleValue::new(one.name()).help(one.describe()));
    PossibleValuesParser::new(values).try_map(|name| Behaviour::from_name(&name).ok_or("unknown behaviour"))
}

impl Traitor {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        let file = self.home_dir.committee()?;
        let n = file.committee.members.len();
        if usize::from(self.id) >= n {
            return Err(Failure::usage(format!(
                "there is no replica {}. The replicas are numbered 0 to {}",
                self.id,
                n - 1
            )));
        }
        if !file.committee.demo {
            return Err(Failure::usage(
                "only the replicas of a demo can be made to lie. Start one with `outvote demo`",
            ));
        }
        let (liar, name) = (ReplicaId(self.id), self.behaviour.name());
        let is_trusted_mode = file.committee.mode == Mode::Federated;
        if is_trusted_mode && self.behaviour != Behaviour::Honest {
            note(&format!(
                "warning: this cluster is in crash-tolerant (federated) mode, so it cannot outvote \
                 replica {liar}. If that replica is the leader, one lie can fork the log and stop the \
                 cluster permanently"
            ));
        }
        runtime()?.block_on(async {
            let client = connect(&self.home_dir, None).await?;
            let _ = tokio::time::timeout(CONNECT_TIMEOUT, until_all_are_dialled(&client)).await;
            let refused = |LiarRefusal { reason, remedy }| Failure::failed(format!("{reason}: {remedy}"));
            let mut turn = None;
            if self.behaviour != Behaviour::Honest {
                turn = lock_liar_changes(self.home_dir.path()).await.map_err(refused)?;
                let report = cluster_report::gather_with(&client).await?;
                let caught: Vec<u16> = report.proven_lies().map(|(id, _)| id).collect();
                let replicas: Vec<_> = report.replicas.into_iter().map(|replica| replica.own).collect();
                if let Some(refusal) = liar_refusal(
                    &client.committee().committee,
                    &replicas,
                    &caught,
                    liar,
                    self.home_dir.path(),
                ) {
                    return Err(refused(refusal));
                }
            }
            client.behave(liar, name).await?;
            drop(turn);
            Ok(())
        })?;
        output.print(&json!({"id": self.id, "behaviour": name}), |_| match self.behaviour {
            Behaviour::Honest => format!(
                "Replica {liar} is now honest. If it has signed conflicting messages, it can never \
                 vote again and only follows the log."
            ),
            _ if is_trusted_mode => format!(
                "Replica {liar} is now lying ({name}), and the others trust it, because crash-tolerant \
                 mode assumes that nobody lies. Watch `outvote status` and the other replicas' web apps. \
                 Run `outvote traitor {liar} honest` to stop it, but a forked log stays forked."
            ),
            _ => format!(
                "Replica {liar} is now lying ({name}). Watch `outvote status` and `outvote evidence \
                 list`. Run `outvote traitor {liar} honest` to stop it."
            ),
        })
    }
}

/// Waits until every connection is up or has failed. A client is ready as soon as enough replicas
/// for a query respond, but this command needs the slower replicas too.
async fn until_all_are_dialled(client: &Client) {
    let is_dialling = |state: &ConnectionState| !state.up && state.last_error.is_none();
    while client.connections().await.is_ok_and(|states| states.iter().any(is_dialling)) {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
