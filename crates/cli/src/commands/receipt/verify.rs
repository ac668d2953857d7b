//! `outvote receipt verify`: verifies a receipt, and explains what it does and does not prove.

use crate::failure::Failure;
use crate::files;
use crate::home_dir::{lineage_at, origin_in};
use crate::output::Output;
use clap::Args;
use outvote::Receipt;
use outvote::proofs::{ProvenOperation, ReceiptError, ReceiptOutcome};
use outvote::protocol::Sequence;
use outvote_chat::sealed::{EncryptedMessage, MessageSecret};
use outvote_chat::terminal::{escape, escape_lines, escape_name};
use outvote_chat::{ChatAnswer, ChatOperation, Content};
use outvote_chat_terminal::SavedPoll;
use outvote_crypto::CommitteeChain;
use outvote_operator::proof_file;
use outvote_session::receipt::{KindPart, MAX_RECEIPT_CHARACTERS};
use outvote_types::{Answer, Mode};
use outvote_util::shell::shell_word;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

/// The arguments of `receipt verify`.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote receipt verify morning.json --committee committee.toml")]
pub(crate) struct Verify {
    /// The receipt file, or a poll's result that `outvote chat result --save` has written.
    file: PathBuf,
    /// The committee file of the cluster that issued the receipt. Get this file from somebody you
    /// trust.
    #[arg(long)]
    committee: PathBuf,
    /// Decrypts the message of an encrypted room. `outvote chat show --receipt` prints the secret.
    /// A proof that the web app saved already contains it.
    #[arg(long, value_name = "DIGITS", value_parser = secret)]
    secret: Option<MessageSecret>,
}

fn secret(digits: &str) -> Result<MessageSecret, String> {
    let mut bytes = [0; 32];
    hex::decode_to_slice(digits, &mut bytes).map_err(|_| "the secret must be 64 hexadecimal digits")?;
    Ok(MessageSecret(bytes))
}

impl Verify {
    pub(super) fn run(self, output: Output) -> Result<(), Failure> {
        let known = lineage_at(&self.committee)?;
        match check(&self.file, &known)? {
            Ok(Checked { receipt, verdict, saved_secret, poll }) => {
                let mode = receipt.mode_in(&known);
                let trust_assumption = trust_assumption(mode);
                let mut report = to_json_value(&verdict);
                let message = message_of(&verdict, self.secret.or(saved_secret).as_ref())?;
                report["message"] = json!(message);
                let number = origin_in(&self.committee).number_of(verdict.sequence);
                report["number"] = number.0.into();
                report["mode"] = mode.name().into();
                report["worth"] = trust_assumption.into();
                let caveat = former_members_caveat(&known, verdict.ordered);
                report["caveat"] = caveat.as_str().into();
                let trust = format!("{trust_assumption}\n{caveat}");
                let mut text = to_text(&verdict, message, number, &trust, &self.file);
                if let Some((value, result)) = poll {
                    report["poll"] = value;
                    text.push_str(&result);
                }
                output.print(&report, |_| text)
            }
            Err(reason) => {
                if output == Output::Json {
                    output.print(&json!({"valid": false, "reason": reason}), |_| String::new())?;
                }
                Err(Failure::failed(format!("{} is not a valid receipt: {reason}", self.file.display())))
            }
        }
    }
}

/// Explains the trust assumption on which a receipt rests in this mode.
const fn trust_assumption(mode: Mode) -> &'static str {
    match mode {
        Mode::Byzantine => {
            "anybody can rely on this receipt, as long as no more replicas lie than the cluster tolerates"
        }
        Mode::Federated => {
            "rely on this receipt only if you trust every replica: in this mode, one lying replica can \
             forge an operation's author, order or result"
        }
    }
}

/// H24: says which replaced members could have forged the receipt, which no offline check can see.
fn former_members_caveat(known: &CommitteeChain, block: Sequence) -> String {
    let epoch = known.committee_of_block(block).epoch();
    if epoch < known.epoch() {
        format!(
            "the committee of epoch {epoch} has been replaced: if a quorum of its members kept their \
             keys, they could have forged this receipt"
        )
    } else {
        format!(
            "your committee file ends at epoch {epoch}: if the members have changed since then, verify \
             again with a current file, because a quorum of former members can forge later receipts"
        )
    }
}

/// A verified receipt.
pub(super) struct Checked {
    pub(super) receipt: Receipt,
    /// What the receipt proves.
    verdict: ProvenOperation,
    /// The secret of its encrypted message, if the file has one.
    saved_secret: Option<MessageSecret>,
    /// The result as JSON and as text, if the file is a poll's.
    poll: Option<(Value, String)>,
}

/// Verifies the receipt in a file. The inner error says why it proves nothing.
pub(super) fn check(file: &Path, known: &CommitteeChain) -> Result<Result<Checked, String>, Failure> {
    let text = files::read_proof(file, MAX_RECEIPT_CHARACTERS)?;
    Ok(check_text(&proof_file::unwrap_lines(&text), known))
}

/// G79: a poll's result is a receipt with the entries that it certifies.
fn check_text(text: &str, known: &CommitteeChain) -> Result<Checked, String> {
    let Some(saved) = SavedPoll::read(text)? else { return check_receipt(text, known) };
    let checked = check_receipt(&saved.receipt(), known)?;
    Ok(Checked { poll: Some(saved.check(&checked.verdict)?), ..checked })
}

fn check_receipt(text: &str, known: &CommitteeChain) -> Result<Checked, String> {
    // The web app adds this field to the proof of an encrypted message.
    let (text, digits) = proof_file::without_field(text, "secret");
    let Ok(saved_secret) = digits.as_deref().map(secret).transpose() else {
        return Err(
            "its `secret` is not 64 hexadecimal digits. Ask for the file again, as an attachment".into()
        );
    };
    let checked = Receipt::from_json(&text).and_then(|receipt| {
        let verdict = receipt.verify_in(known)?;
        Ok(Checked { receipt, verdict, saved_secret, poll: None })
    });
    checked.map_err(|error| match error {
        ReceiptError::NotAReceipt(_) => match proof_file::identify_file(&text) {
            Some(what) if what != proof_file::IS_RECEIPT => what.into(),
            _ => format!(
                "{error}. Ask for the file again as an attachment, because mail programs and editors \
                 can alter text"
            ),
        },
        error => error.to_string(),
    })
}

/// Converts a verified operation to JSON. After a move to a new cluster, a block has two numbers.
/// `sequence` counts only the new cluster's blocks. The caller adds `number`, which continues the
/// old cluster's count, as other commands do.
fn to_json_value(verdict: &ProvenOperation) -> Value {
    let answer = match &verdict.answer {
        Answer::Done(bytes) => json!({"done": hex::encode(&bytes[..])}),
        Answer::Refused { code, message } => json!({"refused": {"code": code, "message": message}}),
    };
    let conclusion = verdict.conclusion();
    json!({
        "valid": true, "sequence": verdict.sequence.0, "ordered": verdict.ordered.0, "time_us": verdict.time.0,
        "author": verdict.author.to_hex(), "session": verdict.session.to_hex(), "nonce": verdict.nonce.0,
        "index": verdict.index, "query": verdict.query, "payload": hex::encode(&verdict.payload),
        "applied": conclusion == ReceiptOutcome::Applied, "kind": KindPart::from(verdict.kind),
        "conclusion": conclusion.word(), "explanation": verdict.explanation(), "answer": answer,
    })
}

/// Extracts the chat message from a receipt's operation, if the operation is one.
fn message_of(verdict: &ProvenOperation, secret: Option<&MessageSecret>) -> Result<Option<Value>, Failure> {
    // A query is never a message, although anybody can send one whose bytes decode as a message.
    if verdict.query {
        return Ok(None);
    }
    let (room, text) = match ChatOperation::decode(&verdict.payload) {
        Ok(ChatOperation::Post { room, text }) => (room, text),
        Ok(
            ChatOperation::PostContent { room, content, .. } | ChatOperation::PostBlob { room, content, .. },
        ) => (room, text_of(verdict, &content, secret)?),
        _ => return Ok(None),
    };
    let index = match ChatAnswer::parse(&verdict.answer) {
        Ok(ChatAnswer::Posted { index, .. }) => Some(index),
        // The operation was applied but not posted, so it belongs to another application.
        _ if verdict.conclusion() == ReceiptOutcome::Applied => return Ok(None),
        _ => None,
    };
    Ok(Some(json!({"room": room, "index": index, "text": text})))
}

fn text_of(
    verdict: &ProvenOperation,
    content: &[u8],
    secret: Option<&MessageSecret>,
) -> Result<String, Failure> {
    let Some(line) = EncryptedMessage::read(content) else { return Ok(Content::as_text(content)) };
    let Some(secret) = secret else { return Ok("(encrypted: pass --secret to show the text)".into()) };
    let opened = line.open(secret).filter(|opened| opened.device == verdict.author);
    opened.map(|opened| Content::as_text(&opened.content)).ok_or_else(|| {
        Failure::failed("the receipt is valid, but the secret does not decrypt its message. Check that the secret belongs to this message")
    })
}

/// Formats the result for people. `number` is the block number that all other commands show, which
/// continues across snapshots.
fn to_text(
    verdict: &ProvenOperation,
    message: Option<Value>,
    number: Sequence,
    trust_assumption: &str,
    file: &Path,
) -> String {
    let conclusion = verdict.conclusion();
    let verb = if conclusion == ReceiptOutcome::Applied { "executed" } else { "contains" };
    let own = format!("block {} of this committee", verdict.sequence.0);
    let block = if number == verdict.sequence { own } else { format!("block {} ({own})", number.0) };
    let mut text = format!(
        "the receipt is valid: {block} {verb} operation {} of request {} of session {}\n\
         author {}\n\
         {}\n{trust_assumption}\n",
        verdict.index,
        verdict.nonce.0,
        verdict.session.to_hex(),
        verdict.author.to_hex(),
        escape(&verdict.explanation()),
    );
    match conclusion {
        ReceiptOutcome::Applied if verdict.query => {
            text.push_str("the operation was a query, and changed nothing\n")
        }
        ReceiptOutcome::Applied => {}
        ReceiptOutcome::NotApplied => {
            text.push_str(
                "the author may have sent the operation again in another request, which would have its \
                 own receipt\n",
            );
        }
        ReceiptOutcome::Open => text.push_str(&format!(
            "to get the request's final outcome, run `outvote receipt get --of {}`\n",
            shell_word(file)
        )),
    }
    if let Some(message) = message {
        let room = message["room"].as_str().unwrap_or_default();
        let body = message["text"].as_str().unwrap_or_default();
        // A rejected message has no index in the room.
        let place = match message["index"].as_u64() {
            Some(index) => format!("message {index} of"),
            None => "the message was meant for".into(),
        };
        text.push_str(&format!("{place} {}: {}", escape_name(room), escape_lines(body, 2)));
    }
    text
}
