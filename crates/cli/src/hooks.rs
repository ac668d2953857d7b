//! Connects the operator commands to this program's applications: the chat and the key-value store.

use crate::application::App;
use clap::Args;
use outvote::committee::Member;
use outvote::replica::Network;
use outvote::{Application, CommitteeFile, Node, NodeDir, NodeHandle};
use outvote_chat::terminal::escape_name;
use outvote_node::ReplicaFile;
use outvote_operator::commands::Commands;
use outvote_operator::common::discovery::ClusterLocator;
use outvote_operator::common::failure::Failure;
use outvote_operator::common::home_dir::HomeDir;
use outvote_operator::common::output::Output;
use outvote_operator::common::web_address::{is_local, local_url};
use outvote_operator::hooks::{Hooks, Invitation, InvitationFuture};
use outvote_util::shell::shell_word;
use std::path::Path;
use std::sync::Arc;

/// Browsers store keys by web address, so they lose access when that address stops answering.
const BROWSER_KEYS: &str = "Anyone who uses the web app at this machine's address loses their name and rooms when it \
    stops, unless they first link a device at another machine or save a recovery code";
const USER_KEYS: &str = "It includes the keys of this directory's users who have not saved a recovery code, \
    because they have no other way in. Those keys open their encrypted conversations. Later backups leave out each \
    user who has run `outvote chat devices code`.";
const NO_USER_KEYS: &str = "It has no keys of users. After a restore, anybody who used the command-line client in \
    this directory runs `outvote chat recover` with their recovery code.";

/// The `--app` option of `gather`, `start` and `testnet`.
#[derive(Clone, Copy, Debug, Default, Args)]
pub(crate) struct AppOption {
    /// The application to run. By default, a replica directory keeps the application that ran in it
    /// before, and `outvote start` runs the chat in a new directory.
    #[arg(long, value_enum)]
    app: Option<App>,
}

/// Runs an operator command with this program's applications.
pub(crate) fn run(command: Commands<AppOption>, output: Output) -> Result<(), Failure> {
    let hooks: Arc<dyn Hooks> = Arc::new(command.extra().copied().unwrap_or_default());
    command.run(&hooks, output)
}

impl Hooks for AppOption {
    fn open_node(&self, home: NodeDir) -> Result<Node, Failure> {
        Ok(match App::of_home(home.root(), self.app)? {
            App::Chat => Node::open(home, outvote_chat::Chat)?.routes(outvote_chat::routes),
            App::Kv => Node::open(home, outvote_kv::Kv)?,
            #[cfg(feature = "laboratory")]
            App::PublicKv => Node::open(home, outvote_bench::PublicKv)?,
        })
    }

    fn application(&self, home: &NodeDir, expected: Option<&str>) -> Result<Box<dyn Application>, Failure> {
        check_application(home)?;
        Ok(App::of_home(home.root(), expected.and_then(App::named))?.boxed())
    }

    fn application_to_run(&self, home: &NodeDir) -> Result<Box<dyn Application>, Failure> {
        Ok(App::of_home(home.root(), self.app)?.boxed())
    }

    fn prepare_directory(&self, home: &Path) -> Result<(), Failure> {
        // Without `--app`, the directory stays free for any program, including the user's own.
        self.app.map_or(Ok(()), |app| App::claim(home, Some(app)).map(drop))
    }

    fn newest_rules(&self) -> u16 {
        outvote_chat::NEWEST_RULES
    }

    fn owner_invitation<'a>(
        &'a self,
        handle: &'a NodeHandle,
        own: &'a Member,
        network: &'a Network,
    ) -> InvitationFuture<'a> {
        Box::pin(async move {
            App::of_home(handle.home(), self.app).ok().filter(|app| *app == App::Chat)?;
            let invitation = outvote_chat::owner_link(handle).await?;
            let file = handle.committee();
            let locator = ClusterLocator::of(file, Some(own.consensus_key));
            // A browser stores a user's key per address, so the owner should start at the public
            // one.
            let public = outvote_node::public_url(network, file.address(handle.me()).unwrap_or_default());
            let url = public.unwrap_or_else(|| local_url(network.http));
            let link = invitation.link_with_hints(&url, "", &locator.replicas, &locator.hints);
            let place = if is_local(&link) { " on this machine" } else { "" };
            Some(Invitation {
                secret: format!(
                    "To join the chat as this replica's owner, open this link{place} once most replicas are running. \
                     It works only once, so keep it private:\n  {link}"
                ),
                advice: format!(
                    "To join the chat as this replica's owner, get your link with `outvote chat owner-link --home {}`.",
                    shell_word(handle.home())
                ),
            })
        })
    }

    fn joining_advice(&self, home: &NodeDir, file: &CommitteeFile) -> Option<String> {
        Some(crate::phones::advice(home, file))
    }

    fn backup_advice(&self, has_user_keys: bool) -> String {
        if has_user_keys { USER_KEYS } else { NO_USER_KEYS }.into()
    }

    fn restore_advice(&self, home: &Path) -> Option<String> {
        let advice = "If a chat user of the lost machine is missing here, `outvote chat recover` gets that \
            account back with its recovery code. Pass it the same --home, once the cluster is running.";
        App::of_home(home, self.app).is_ok_and(|app| app == App::Chat).then(|| advice.into())
    }

    fn removal_warning(&self) -> Option<String> {
        Some(format!(
            "{BROWSER_KEYS}. Its owner must keep client/ in the replica directory if client/ holds chat keys"
        ))
    }

    fn retirement_advice(&self, home: &Path) -> String {
        let names = HomeDir::new(home).dir().identities().names();
        let names: Vec<String> = names.iter().map(|name| escape_name(name).to_string()).collect();
        let directory = if names.is_empty() {
            "Its directory holds no chat keys, and can be deleted afterwards".into()
        } else {
            format!(
                "Keep its directory: client/ holds the chat keys of {}, and `outvote chat` still works with it. Without those keys, each \
             name and its encrypted rooms are lost, unless you first link another device (`outvote chat devices add`) or save a \
             recovery code (`outvote chat devices code`)",
                names.join(", ")
            )
        };
        format!(
            "{BROWSER_KEYS}. Stop this replica after that, once `outvote status` shows that the current \
             members are running. {directory}"
        )
    }
}

/// Fails if the directory belongs to an application that this program lacks. Saving executes the
/// last blocks, which requires that application.
fn check_application(home: &NodeDir) -> Result<(), Failure> {
    // Read errors are ignored here and reported by the code that needs the file.
    let owner = match home.application() {
        Ok(Some(name)) if App::named(&name).is_none() => format!("the application `{name}`"),
        Ok(None) if home.root().join(ReplicaFile::State).exists() => "an application without a name".into(),
        _ => return Ok(()),
    };
    Err(Failure::usage(format!(
        "{} contains the state of {owner}, which this program does not include. Save it with that \
         application's program, using its `snapshot save` command or `outvote::Snapshot::save` (see \
         docs/members.md)",
        home.root().display()
    )))
}
