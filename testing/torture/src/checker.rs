//! Gives a history to Porcupine, a linearizability checker that is written in Go.
//!
//! A history is linearizable if a single store could have given all of its responses, by executing
//! each operation at some moment between its call and its response. `porcupine/model.go` specifies
//! that store.

use crate::error::RoundError;
use crate::history::{Call, HistoryOperation, Response};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use std::process::Command;

const SOURCES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/porcupine");

/// The program that runs Porcupine.
#[derive(Clone, Debug)]
pub struct Checker {
    /// The program's path.
    pub program: PathBuf,
}

/// The keys whose operations were not shown to be linearizable.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verdict {
    /// No order of the operations explains the responses for these keys.
    pub rejected: Vec<u64>,
    /// The search took too long for these keys.
    pub undecided: Vec<u64>,
}

impl Checker {
    /// Builds the program in `directory`. The first build downloads Porcupine.
    ///
    /// # Errors
    /// Fails if Go is not installed, or if the download fails.
    pub fn build(directory: &Path) -> Result<Self, RoundError> {
        let program = directory.join("outvote-porcupine");
        let mut build = Command::new("go");
        build.args(["build", "-buildvcs=false", "-o"]).arg(&program).current_dir(SOURCES);
        output(&mut build).map_err(|reason| {
            RoundError::failed(format!(
                "cannot build Porcupine, which needs Go and its module proxy: {reason}"
            ))
        })?;
        Ok(Self { program })
    }

    /// Writes a history to `path`, and checks it. If it is rejected, a diagram is saved under that
    /// name with `.html` appended.
    ///
    /// # Errors
    /// Fails if the program gives no verdict on the whole history.
    pub fn check(&self, history: &[HistoryOperation], path: &Path) -> Result<Verdict, RoundError> {
        std::fs::write(path, history.iter().map(to_json).collect::<Value>().to_string())?;
        let failed = |reason| RoundError::failed(format!("Porcupine gave no verdict: {reason}"));
        let text = output(Command::new(&self.program).arg(path)).map_err(failed)?;
        parse_verdict(&text, history.len()).ok_or_else(|| failed(text))
    }
}

fn output(command: &mut Command) -> Result<String, String> {
    let ended = command
        .output()
        .map_err(|error| format!("cannot run {}: {error}", command.get_program().display()))?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    if ended.status.success() { Ok(text(&ended.stdout)) } else { Err(text(&ended.stderr)) }
}

fn parse_verdict(text: &str, operations: usize) -> Option<Verdict> {
    let json: Value =
        serde_json::from_str(text).ok().filter(|json: &Value| json["operations"] == operations)?;
    let keys = |name: &str| json[name].as_array()?.iter().map(Value::as_u64).collect::<Option<_>>();
    Some(Verdict { rejected: keys("rejected")?, undecided: keys("undecided")? })
}

fn to_json(entry: &HistoryOperation) -> Value {
    let text = |value: Option<u64>| value.map(|value| value.to_string()).unwrap_or_default();
    let (kind, expected, value) = match entry.call {
        Call::Put(value) => ("put", None, Some(value)),
        Call::Cas { expected, value } => ("cas", expected, value),
        Call::Delete => ("delete", None, None),
        Call::Get => ("writer's read", None, None),
        Call::Read(how) => (how.name(), None, None),
    };
    let call = json!({"kind": kind, "key": entry.key, "expected": text(expected), "value": text(value)});
    let mut json = json!({"client": entry.client, "call": call, "invoked": entry.invoked});
    if let Some((returned, response)) = entry.returned {
        let (kind, found) = match response {
            Response::Stored => ("stored", None),
            Response::Mismatch(found) => ("mismatch", found),
            Response::Deleted(true) => ("deleted", None),
            Response::Deleted(false) => ("absent", None),
            Response::Value(found) => ("value", found),
        };
        json["response"] = json!({"kind": kind, "value": text(found)});
        json["returned"] = returned.into();
    }
    json
}
