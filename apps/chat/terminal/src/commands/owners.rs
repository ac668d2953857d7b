//! `outvote chat owners`: the commands that a replica's key authorises.

use crate::context::{CommandContext, replica_keys};
use crate::error::CommandError;
use crate::output::CommandOutput;
use clap::{Args, Subcommand};
use indicatif::HumanBytes;
use outvote::committee::Committee;
use outvote::protocol::WallTime;
use outvote::{Answer, KeyPair};
use outvote_chat::terminal::escape_name;
use outvote_chat::{
    ChatAnswer, ChatError, ChatOperation, ChatQuestion, Decision, GivenApproval, UserUsage, explain_rejection,
};
use outvote_chat_client::session::unexpected_response;
use outvote_sdk::unstable::directory::settled;
use std::sync::Arc;
use std::time::Duration;

/// How long to wait for one approval to be committed.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(60);

/// Shows who uses the file storage, frees it, or gives the lobby a new owner. For replicas' owners.
///
/// Run these commands in your replica directory. A change takes effect when the owners of a quorum
/// of replicas, such as three of four, have run the same command within a week.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat owners release-files eve --with-guests")]
pub(crate) struct Owners {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Lists the users whose files occupy the most storage.
    #[command(after_help = "Example: outvote chat owners storage")]
    Storage,
    /// Approves deleting a user's files and unfinished uploads in all rooms, for good.
    #[command(after_help = "Example: outvote chat owners release-files eve --with-guests")]
    ReleaseFiles {
        /// The user's name or key.
        person: String,
        /// Also deletes the files of the names that are charged to this user.
        #[arg(long)]
        with_guests: bool,
    },
    /// Approves making a user the lobby's only owner, who can then invite people.
    #[command(after_help = "Example: outvote chat owners transfer-lobby ben")]
    TransferLobby {
        /// The user's name or key.
        person: String,
    },
}

/// The replicas whose keys are in the directory. A demo or a test network has several.
struct LocalReplicas<'a> {
    context: &'a CommandContext,
    committee: Committee,
    keys: Vec<KeyPair>,
}

impl Owners {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let replicas = LocalReplicas::open(context).await?;
        let (answer, done) = match self.action {
            Action::Storage => (replicas.usage().await?, String::new()),
            Action::ReleaseFiles { person: name, with_guests } => {
                let person = context.find_person(&name).await?;
                let guests = if with_guests { " and their guests" } else { "" };
                let done = format!("the files of {}{guests} are deleted", escape_name(&name));
                (replicas.approve(Decision::ReleaseFiles { person, with_guests }).await?, done)
            }
            Action::TransferLobby { person: name } => {
                let person = context.find_person(&name).await?;
                let done = format!("{} is now the owner of the lobby", escape_name(&name));
                (replicas.approve(Decision::TransferLobby { person }).await?, done)
            }
        };
        let text = match &answer {
            ChatAnswer::Approved { approvals, needed } => format!(
                "{approvals} of the {needed} required replicas have approved. Nothing changes until other \
                 owners run the same command in their replica directories, within a week"
            ),
            ChatAnswer::Decided { released_bytes: 0, .. } => done,
            ChatAnswer::Decided { released_bytes, .. } => {
                format!("{done}, which frees {}", HumanBytes(*released_bytes))
            }
            ChatAnswer::Usage { quota, used, users } => {
                let total = format!("{} of {} in use", HumanBytes(*used), HumanBytes(*quota));
                [total].into_iter().chain(users.iter().map(describe)).collect::<Vec<_>>().join("\n")
            }
            _ => return Err(unexpected_response().into()),
        };
        Ok(CommandOutput::new(serde_json::to_value(answer).map_err(CommandError::failed)?, text))
    }
}

fn describe(user: &UserUsage) -> String {
    let mut line = format!("{}: {}", escape_name(&user.name), HumanBytes(user.own));
    if user.guests > 0 {
        line.push_str(&format!(", and {} for guests", HumanBytes(user.guests)));
    }
    if let Some(account) = &user.charged_to {
        line.push_str(&format!(" (charged to {})", escape_name(account)));
    }
    line
}

fn parse(answer: &Answer) -> Result<ChatAnswer, CommandError> {
    ChatAnswer::parse(answer).map_err(|error| match error {
        ChatError::Refused { code, message } => {
            CommandError::with_code(&code, &explain_rejection(&code, &message))
        }
        ChatError::Foreign(_) => unexpected_response().into(),
    })
}

fn not_a_replica() -> CommandError {
    CommandError::usage(
        "this command needs the key of a current replica. Run it on a replica's machine, and pass the \
         replica directory with --home DIR",
    )
}

impl<'a> LocalReplicas<'a> {
    async fn open(context: &'a CommandContext) -> Result<Self, CommandError> {
        let client = context.client().await?;
        context.require_newest_rules().await?;
        // That query has brought the client up to date with any membership change.
        let committee = client.committee().committee.clone();
        let keys = replica_keys(context.folder.path(), &committee);
        if keys.is_empty() {
            return Err(not_a_replica());
        }
        Ok(Self { context, committee, keys })
    }

    async fn usage(&self) -> Result<ChatAnswer, CommandError> {
        let now = WallTime(self.context.cluster_now_us().await);
        let sign = |statement| GivenApproval::by(&self.committee, self.keys.first()?, now, statement);
        let query = ChatQuestion::Usage {}.vouched(sign).ok_or_else(not_a_replica)?;
        parse(&self.context.client().await?.query_stale(query.encode()).await?.answer)
    }

    /// Submits the approval of each local replica, until the decision has been carried out.
    async fn approve(&self, decision: Decision) -> Result<ChatAnswer, CommandError> {
        // A random session key suffices, because the operation carries the replica's signature.
        let session = KeyPair::generate().map_err(CommandError::failed)?;
        let client = self.context.folder.dir().connect(Some(Arc::new(session))).await?;
        let now = WallTime(self.context.cluster_now_us().await);
        let mut waiting = None;
        let mut total = 0;
        for key in &self.keys {
            let approval = GivenApproval::by(&self.committee, key, now, decision.statement());
            let operation =
                ChatOperation::Approve { decision, approval: approval.ok_or_else(not_a_replica)? };
            waiting = loop {
                let submitted = tokio::time::timeout(COMMIT_TIMEOUT, client.submit_bytes(operation.encode()));
                let finished = submitted.await.map_err(|_| {
                    CommandError::pending(
                        "the approval is not committed yet. Check the cluster with `outvote doctor`, and run \
                         this command again",
                    )
                })??;
                match parse(settled(finished)?.1.answer().ok_or_else(unexpected_response)?)? {
                    ChatAnswer::Decided { released_bytes, is_complete } => {
                        total += released_bytes;
                        if is_complete {
                            return Ok(ChatAnswer::Decided { released_bytes: total, is_complete });
                        }
                    }
                    answer => break Some(answer),
                }
            };
        }
        waiting.ok_or_else(not_a_replica)
    }
}
