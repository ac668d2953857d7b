//! `outvote join`: joins a chat with nothing but an invitation link.

use crate::address::PublicAddress;
use crate::connection::runtime;
use crate::failure::Failure;
use crate::home_dir::HomeDir;
use crate::output::{Output, note};
use clap::Args;
use outvote_chat_terminal::{Chat, JOINED_HOME, client_home, set_up_dir};
use outvote_operator::overlay::RelayOptions;
use outvote_util::shell::shell_word;
use serde_json::json;
use std::path::PathBuf;

/// Joins a chat with an invitation link.
///
/// The link identifies the chat and lists some of its replicas. This command fetches the list of
/// members from them, verifies it against the link, and registers your name.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote join 'https://chat.example.org/#0123...' --as ben")]
pub(crate) struct Join {
    /// The whole link, in quotes. Text around it and line breaks in it are ignored.
    #[arg(required = true)]
    link: Vec<String>,
    /// Your name in the chat. It cannot be changed later.
    #[arg(long = "as", value_name = "NAME")]
    name: Option<String>,
    /// The directory for your key, or your replica directory.
    #[arg(long, env = "OUTVOTE_HOME", default_value = JOINED_HOME)]
    home: PathBuf,
    /// A replica to ask besides those in the link. It does not have to be trusted.
    #[arg(long, value_name = "HOST:PORT", value_parser = PublicAddress::parse)]
    from: Vec<PublicAddress>,
    /// Only sets up the directory, for `outvote chat devices join` or `outvote chat recover`. Any
    /// invitation link to the chat works, even an expired one.
    #[arg(long, conflicts_with = "name")]
    setup_only: bool,
    /// For scripts: agrees to follow a successor that the chat's old machines could not authorise,
    /// because most of them are lost. Ask their owners first whether the link is theirs.
    #[arg(long)]
    accept_successor: bool,
    #[command(flatten)]
    relays: RelayOptions,
}

impl Join {
    pub(crate) fn run(self, output: Output) -> Result<(), Failure> {
        let link = self.link.join(" ");
        let home_dir = HomeDir::new(self.home);
        let replicas: Vec<String> = self.from.iter().map(|address| address.as_str().into()).collect();
        runtime()?.block_on(set_up_dir(&home_dir, &link, &replicas, &self.relays, self.accept_successor))?;
        let is_default = client_home().home == home_dir.home;
        let option =
            if is_default { String::new() } else { format!(" --home {}", shell_word(&home_dir.home)) };
        let directory = home_dir.home.display();
        if self.setup_only {
            outvote_chat_terminal::check_link_matches(&home_dir, &link)?;
            let cluster = home_dir.committee()?.committee.cluster_id().to_hex();
            return output.print(&json!({"cluster": cluster, "home": home_dir.home.to_string_lossy()}), |_| {
                format!(
                    "{directory} is set up. To use your existing name, run `outvote chat devices join CODE{option}` \
                     or `outvote chat recover{option}`."
                )
            });
        }
        Chat::join(link, home_dir.home.clone(), self.name).run(output)?;
        note(&format!(
            "Your key is in {directory}; do not delete that directory. Run `outvote chat tui{option}` to open the chat."
        ));
        Ok(())
    }
}
