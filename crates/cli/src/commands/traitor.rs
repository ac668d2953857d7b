//! `outvote traitor`: makes a running replica of a demo lie, or stop lying.

use crate::cluster_report;
use crate::connection::{connect, runtime};
use crate::failure::Failure;
use crate::home_folder::HomeFolder;
use crate::output::{Output, note};
use clap::Args;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use outvote::ReplicaId;
use outvote_node::{Behaviour, LiarRefusal, liar_refusal, liar_turn};
use outvote_types::Mode;
use serde_json::json;

/// Makes a running replica of a demo lie, or stop lying.
///
/// This works only in clusters created by `outvote demo` or `outvote testnet --demo`.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote traitor 2 equivocate\n         outvote traitor 2 honest")]
pub(crate) struct Traitor {
    #[command(flatten)]
    folder: HomeFolder,
    /// The replica's number, as shown by `outvote status`.
    id: u16,
    /// The replica's new behaviour.
    #[arg(value_parser = behaviours())]
    behaviour: Behaviour,
}

/// Returns a parser for behaviour names. Its help lists every behaviour in `Behaviour::ALL` with a
/// description.
fn behaviours() -> impl TypedValueParser<Value = Behaviour> {
    let values = Behaviour::ALL.map(|one| PossibleValue::new(one.name()).help(one.in_words()));
    PossibleValuesParser::new(values)
        .try_map(|name| Behaviour::from_name(&name).ok_or("it is none of the behaviours"))
}

impl Traitor {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        let file = self.folder.committee()?;
        let n = file.committee.members.len();
        if usize::from(self.id) >= n {
            return Err(Failure::usage(format!(
                "there is no replica {}: they are numbered 0 to {}",
                self.id,
                n - 1
            )));
        }
        if !file.committee.demo {
            return Err(Failure::usage(
                "the replicas of this cluster cannot be told to lie: try it on one that `outvote demo` made",
            ));
        }
        let (liar, name) = (ReplicaId(self.id), self.behaviour.name());
        let is_believed = file.committee.mode == Mode::Federated;
        if is_believed && self.behaviour != Behaviour::Honest {
            note(&format!(
                "the replicas of this cluster trust each other: nobody outvotes replica {liar}. If it leads, one lie may give the others \
                 two histories, and then nothing more is agreed on"
            ));
        }
        runtime()?.block_on(async {
            let client = connect(&self.folder, None).await?;
            let refused = |LiarRefusal { why, cure }| Failure::failed(format!("{why}: {cure}"));
            let mut turn = None;
            if self.behaviour != Behaviour::Honest {
                turn = liar_turn(self.folder.path()).await.map_err(refused)?;
                let report = cluster_report::gather_with(&client).await?;
                if let Some(refusal) = liar_refusal(&report, liar, self.folder.path()) {
                    return Err(refused(refusal));
                }
            }
            client.behave(liar, name).await?;
            drop(turn);
            Ok(())
        })?;
        output.print(&json!({"id": self.id, "behaviour": name}), |_| match self.behaviour {
            Behaviour::Honest => format!(
                "replica {liar} keeps to the rules from now on. If it has signed two things that exclude each other, it has lost its vote \
                 for good, and only follows"
            ),
            _ if is_believed => format!(
                "replica {liar} lies from now on ({name}), and is believed: watch `outvote status`, and the pages of the others; `outvote \
                 traitor {liar} honest` ends the lie; histories that have parted stay apart"
            ),
            _ => format!(
                "replica {liar} lies from now on ({name}): watch `outvote status` and `outvote evidence list`; `outvote traitor {liar} \
                 honest` ends the lie"
            ),
        })
    }
}
