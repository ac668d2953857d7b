//! `outvote join`: into a chat with nothing but a link.

use crate::connection::runtime;
use crate::failure::Failure;
use crate::home_folder::HomeFolder;
use crate::output::{Output, note};
use crate::{files, page};
use clap::Args;
use outvote::{CommitteeFile, Home};
use outvote_chat::Invitation;
use outvote_chat::terminal::escape;
use outvote_crypto::shell::shell_word;
use serde_json::Value;
use std::path::PathBuf;
use std::time::Duration;

/// The folder of somebody who runs no machine of the chat.
const GUEST_HOME: &str = "outvote-chat";
/// How long the link's page may take to name the machines, and in how many bytes.
const PATIENCE: Duration = Duration::from_secs(10);
const ANSWER_BYTES_MAX: u64 = 4 << 20;

/// Comes into a chat by an invitation link.
///
/// A folder that knows no chat yet learns the machines from the page that the link names. The link
/// says which they must be, so that page cannot name others.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote join 'http://192.168.1.7:4000/#0123...' --as ben")]
pub(crate) struct Join {
    /// The whole link, in quotes.
    link: String,
    /// Your name there, for good; it gets a key in the folder.
    #[arg(long = "as", value_name = "NAME")]
    name: Option<String>,
    /// The folder for your key, or the home of your replica.
    #[arg(long, env = "OUTVOTE_HOME", default_value = GUEST_HOME)]
    home: PathBuf,
}

impl Join {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        let invitation = outvote_chat_terminal::read_link(&self.link)?;
        let folder = HomeFolder { home: self.home.clone() };
        // A replica's home gets its committee from its members.
        let is_new = folder.committee_path().is_err() && !Home::new(&self.home).config().exists();
        if is_new {
            let text = runtime()?.block_on(self.committee_file(&invitation))?;
            files::create_private_folder(&self.home)?;
            files::replace_public(&self.home.join("committee.toml"), text.as_bytes())?;
        }
        let next = format!("outvote chat tui --home {}", shell_word(&self.home));
        outvote_chat_terminal::Chat::join(self.link, self.home, self.name).run(output)?;
        note(&format!("`{next}` shows the chat"));
        Ok(())
    }

    /// The file that the link's page hands out, if it is that of the link's chat.
    async fn committee_file(&self, invitation: &Invitation) -> Result<String, Failure> {
        let without = |why: String| {
            format!(
                "{why}. Open the link in a browser, or ask whoever sent it for the chat's committee.toml and put that into {}",
                self.home.display()
            )
        };
        let address = self.link.trim().split('#').next().and_then(|address| address.strip_prefix("http://"));
        let address = address.filter(|address| address.chars().all(|sign| sign.is_ascii_graphic()));
        let address = address.ok_or_else(|| {
            Failure::usage(without("this link names no page that begins with http://".into()))
        })?;
        let (host, below) = address.split_at(address.find('/').unwrap_or(address.len()));
        let has_port = host.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
        let host = if has_port { host.into() } else { format!("{host}:80") };
        let path = format!("{}/api/v1/cluster", below.trim_end_matches('/'));
        let answer = match tokio::time::timeout(PATIENCE, page::ask(&host, &path, ANSWER_BYTES_MAX)).await {
            Ok(Ok(answer)) => answer,
            Ok(Err(error)) => {
                return Err(Failure::failed(without(format!("{host} does not answer: {error}"))));
            }
            Err(_) => return Err(Failure::failed(without(format!("{host} does not answer in time")))),
        };
        let body = answer.split_once("\r\n\r\n").and_then(|(_, body)| serde_json::from_str(body).ok());
        let body: Value = body.unwrap_or_default();
        let text = body["committee_file"].as_str().unwrap_or_default();
        match CommitteeFile::parse(text) {
            Ok(file) if file.committee.cluster_id() == invitation.cluster => Ok(format!("{text}\n")),
            Ok(_) => {
                Err(Failure::failed(without(format!("{host} serves another chat than the link is for"))))
            }
            Err(_) => {
                let said = escape(body["error"]["message"].as_str().unwrap_or("it names no machines"));
                Err(Failure::failed(without(format!("{host} does not help: {said}"))))
            }
        }
    }
}
