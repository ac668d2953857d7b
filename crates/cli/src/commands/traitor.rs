//! `outvote traitor`: makes a running replica of a demo lie, or stop lying.

use crate::cluster_report;
use crate::connection::{connect, runtime};
use crate::failure::Failure;
use crate::home_dir::HomeDir;
use crate::output::{Output, note};
use clap::Args;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use outvote::Client;
use outvote::client::ConnectionState;
use outvote::committee::ReplicaId;
use outvote_chat::demo_replacement;
use outvote_node::status::ReplicaStatus;
use outvote_node::{Behaviour, LiarRefusal, demo_directory, liar_refusal, lock_liar_changes};
use outvote_operator::common::cluster_status::ClusterStatus;
use outvote_types::{Committee, Mode};
use serde_json::json;
use std::time::Duration;

mod replacement;

/// How long a replica may take to accept the connection before it counts as offline.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Makes a running replica of a demo lie, or stop lying.
///
/// This works only in clusters created by `outvote demo` or `outvote testnet --demo`.
///
/// A replica that was caught lying can never vote again. If you make it honest, or its vote is
/// needed for the next lie, `outvote demo` replaces it with a replica that has new keys. All
/// messages are kept.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote traitor 3 equivocate\n         outvote traitor 3 honest")]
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

/// Says what the user can expect to see of a faulty behaviour.
const fn forecast(behaviour: Behaviour) -> &'static str {
    match behaviour {
        Behaviour::Mute => {
            "The others will see it as offline. Send a message, and see that it still arrives."
        }
        Behaviour::Censor => {
            "If it is the leader, which `outvote status` shows, it ignores the next person who writes, and \
             loses the lead. Otherwise nothing happens until it leads."
        }
        Behaviour::HalfBatch
        | Behaviour::Slow
        | Behaviour::SlowBy1Ms
        | Behaviour::SlowBy10Ms
        | Behaviour::SlowBy100Ms
        | Behaviour::Smart
        | Behaviour::TinyBatches => {
            "This has an effect only while it is the leader, which `outvote status` shows."
        }
        _ => "Send a message, and watch the others outvote it in the web app or with `outvote status`.",
    }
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
        let liar = ReplicaId(self.id);
        let name = self.behaviour.name();
        let is_trusted_mode = file.committee.mode == Mode::Federated;
        if is_trusted_mode && self.behaviour != Behaviour::Honest {
            note(&format!(
                "warning: this cluster is in crash-tolerant (federated) mode, so it cannot outvote \
                 replica {liar}. If that replica is the leader, one lie can fork the log and stop the \
                 cluster permanently"
            ));
        }
        let replaced = runtime()?.block_on(self.apply(&file.committee))?;
        output.print(&json!({"id": self.id, "behaviour": name, "replaced": replaced}), |_| match self.behaviour {
            Behaviour::Honest if !replaced.is_empty() => {
                format!("Replica {liar} is now honest. It has new keys, and votes again.")
            }
            Behaviour::Honest if self.can_replace(&file.committee) => format!("Replica {liar} is now honest."),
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
                "Replica {liar} is now lying ({name}). {} Run `outvote traitor {liar} honest` to stop it.",
                forecast(self.behaviour)
            ),
        })
    }

    /// Sets the behaviour, and returns the replicas that were replaced for it.
    async fn apply(&self, committee: &Committee) -> Result<Vec<u16>, Failure> {
        let mut client = self.connect().await?;
        let is_honest = self.behaviour == Behaviour::Honest;
        if is_honest {
            // This comes first, because a mute replica does not report whether it can vote.
            client.set_behaviour(ReplicaId(self.id), self.behaviour.name()).await?;
        }
        let mut replaced = Vec::new();
        if self.can_replace(committee) {
            replaced = self.to_replace(&client, &cluster_report::gather_with(&client).await?);
        }
        for id in &replaced {
            replacement::replace(&self.home_dir, *id).await?;
            client = self.connect().await?;
        }
        if !is_honest {
            self.start_lying(&client).await?;
        }
        Ok(replaced)
    }

    async fn connect(&self) -> Result<Client, Failure> {
        let client = connect(&self.home_dir, None).await?;
        let _ = tokio::time::timeout(CONNECT_TIMEOUT, until_all_are_dialled(&client)).await;
        Ok(client)
    }

    fn can_replace(&self, committee: &Committee) -> bool {
        demo_replacement::is_available(committee, &demo_directory(self.home_dir.path()))
    }

    /// Returns the replicas without a vote that are in the way: the chosen replica, and the others
    /// if the cluster could not tolerate the new liar besides them.
    fn to_replace(&self, client: &Client, report: &ClusterStatus) -> Vec<u16> {
        let needs_all = self.behaviour != Behaviour::Honest && self.refusal(client, report).is_some();
        replacement::voteless(report).into_iter().filter(|id| needs_all || *id == self.id).collect()
    }

    fn refusal(&self, client: &Client, report: &ClusterStatus) -> Option<LiarRefusal> {
        let caught: Vec<u16> = report.proven_lies().map(|(id, _)| id).collect();
        let replicas: Vec<ReplicaStatus> =
            report.replicas.iter().map(|replica| replica.own.clone()).collect();
        liar_refusal(
            &client.committee().committee,
            &replicas,
            &caught,
            ReplicaId(self.id),
            self.home_dir.path(),
        )
    }

    async fn start_lying(&self, client: &Client) -> Result<(), Failure> {
        let refused = |LiarRefusal { reason, remedy }| Failure::failed(format!("{reason}: {remedy}"));
        let _turn = lock_liar_changes(self.home_dir.path()).await.map_err(refused)?;
        if let Some(refusal) = self.refusal(client, &cluster_report::gather_with(client).await?) {
            return Err(refused(refusal));
        }
        Ok(client.set_behaviour(ReplicaId(self.id), self.behaviour.name()).await?)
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
