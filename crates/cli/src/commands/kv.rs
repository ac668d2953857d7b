//! `outvote kv`: the key-value application.

use crate::connection::{connect, refused, runtime, settled};
use crate::failure::Failure;
use crate::home_dir::HomeDir;
use crate::output::{Output, note};
use crate::sending::Sender;
use clap::{Args, Subcommand};
use outvote_client::Outcome;
use outvote_kv::{KvAnswer, KvError, KvOperation, KvQuery};
use outvote_types::Answer;
use serde_json::{Value, json};

/// The name of the identity with which this client signs writes.
const WRITER: &str = "kv";
/// The error code with which the chat rejects operations that it cannot decode.
const BAD_OPERATION: &str = "bad-operation";

/// The subcommands of `outvote kv`, for a cluster that was started with `--app kv`.
#[derive(Debug, Subcommand)]
pub(crate) enum Kv {
    /// Stores a value under a key.
    #[command(after_help = "Example: outvote kv put colour green")]
    Put(Put),
    /// Shows the value of a key.
    #[command(after_help = "Example: outvote kv get colour")]
    Get(Get),
    /// Stores a value only if the key has the expected value. Otherwise exits with code 3.
    #[command(after_help = "Example: outvote kv compare-and-set colour --expect green blue\n\
             Without --expect, the key must not exist. Without a value, the key is removed.")]
    CompareAndSet(CompareAndSet),
}

/// The arguments of `kv put`.
#[derive(Debug, Args)]
pub(crate) struct Put {
    #[command(flatten)]
    home_dir: HomeDir,
    /// The key to write.
    key: String,
    /// The value to store.
    value: String,
}

/// The arguments of `kv get`.
#[derive(Debug, Args)]
pub(crate) struct Get {
    #[command(flatten)]
    home_dir: HomeDir,
    /// The key to read.
    key: String,
}

/// The arguments of `kv compare-and-set`.
#[derive(Debug, Args)]
pub(crate) struct CompareAndSet {
    #[command(flatten)]
    home_dir: HomeDir,
    /// The key to change.
    key: String,
    /// The value that the key must have now. If omitted, the key must not exist.
    #[arg(long)]
    expect: Option<String>,
    /// The new value. If omitted, the key is removed.
    value: Option<String>,
}

impl Kv {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        let runtime = runtime()?;
        match self {
            Self::Put(put) => {
                let operation = KvOperation::Put { key: put.key.into(), value: put.value.into() };
                runtime.block_on(write(&put.home_dir, &operation, output))
            }
            Self::CompareAndSet(cas) => {
                let operation = KvOperation::Cas {
                    key: cas.key.into(),
                    expected: cas.expect.map(Into::into),
                    value: cas.value.map(Into::into),
                };
                runtime.block_on(write(&cas.home_dir, &operation, output))
            }
            Self::Get(get) => runtime.block_on(get.run(output)),
        }
    }
}

impl Get {
    async fn run(self, output: Output) -> Result<(), Failure> {
        let client = connect(&self.home_dir, None).await?;
        let answered = client.query_stale(KvQuery::Get { key: self.key.clone().into() }.encode()).await?;
        let KvAnswer::Value(value) = parse(&answered.answer)? else { return Err(wrong_application()) };
        let shown = value.as_deref().map(to_json_value);
        let sequence = self.home_dir.origin().number_of(answered.sequence);
        let result = json!({"key": self.key, "value": shown, "sequence": sequence.0});
        match &value {
            // In text mode, a script must be able to tell a missing key from an empty value.
            None if output == Output::Text => {
                Err(Failure::failed(format!("the key `{}` does not exist", self.key)))
            }
            _ => output.print(&result, |_| text_of(value.as_deref().unwrap_or_default())),
        }
    }
}

async fn write(home_dir: &HomeDir, operation: &KvOperation, output: Output) -> Result<(), Failure> {
    // Check for a cluster first, so that no key is created in a directory without one.
    home_dir.committee()?;
    let (writer, is_new) = home_dir.dir().identities().load_or_create(WRITER)?;
    let next_time = "your next `outvote kv put` or `outvote kv compare-and-set`".into();
    let on_outcome =
        |operation: &[u8], outcome: Option<&Outcome>| note(&describe_earlier_write(operation, outcome));
    let sender = Sender::new(home_dir, writer, None, next_time, Box::new(on_outcome))?;
    let finished = sender.submit(operation.encode()).await?;
    if matches!(&finished.outcome, Outcome::Rejected(rejected) if rejected.code == BAD_OPERATION) {
        if is_new {
            // In a chat's directory, this key would be mistaken for a chat user's.
            sender.forget_identity();
        }
        return Err(wrong_application());
    }
    let (_, committed) = settled(finished)?;
    let answer = committed.answer().ok_or_else(wrong_application)?;
    let sequence = home_dir.origin().number_of(committed.sequence);
    match parse(answer)? {
        KvAnswer::Stored => {
            output.print(&json!({"stored": true, "sequence": sequence.0}), |_| "stored".into())
        }
        KvAnswer::Mismatch { found } => {
            if output == Output::Json {
                let shown = found.as_deref().map(to_json_value);
                let result = json!({"stored": false, "found": shown, "sequence": sequence.0});
                output.print(&result, |_| String::new())?;
            }
            let actual = found.map_or("nothing".into(), |value| format!("`{}`", text_of(&value)));
            Err(refused("mismatch", &format!("the key does not have the expected value: found {actual}")))
        }
        _ => Err(wrong_application()),
    }
}

/// Describes the outcome of an earlier pending write that was sent along with this one.
fn describe_earlier_write(operation: &[u8], outcome: Option<&Outcome>) -> String {
    let key = match outvote_types::decode(operation) {
        Ok(KvOperation::Put { key, .. } | KvOperation::Cas { key, .. }) => text_of(&key),
        _ => "something".into(),
    };
    let result = match outcome {
        Some(Outcome::Committed(committed)) => match committed.answer().map(KvAnswer::parse) {
            Some(Ok(KvAnswer::Mismatch { .. })) => {
                "changed nothing, because the key did not have the expected value"
            }
            _ => "is now committed",
        },
        Some(Outcome::Rejected(_)) => "was rejected",
        _ => "had already been processed",
    };
    format!("an earlier pending write to `{key}` {result}")
}

fn parse(answer: &Answer) -> Result<KvAnswer, Failure> {
    KvAnswer::parse(answer).map_err(|error| match error {
        KvError::Refused { code, .. } if code == BAD_OPERATION => wrong_application(),
        KvError::Refused { code, message } => refused(&code, &message),
        foreign @ KvError::Foreign(_) => Failure::failed(format!("{foreign}. Start a cluster with --app kv")),
    })
}

/// Converts a value to JSON: a string if it is UTF-8, and otherwise an object with the bytes in
/// hexadecimal.
fn to_json_value(value: &[u8]) -> Value {
    match std::str::from_utf8(value) {
        Ok(text) => text.into(),
        Err(_) => json!({"hex": hex::encode(value)}),
    }
}

fn text_of(value: &[u8]) -> String {
    outvote_chat::terminal::escape_lines(&String::from_utf8_lossy(value), 0)
}

fn wrong_application() -> Failure {
    Failure::failed("this cluster does not run the key-value store. Start one with --app kv")
}
