//! `outvote init`: creates a replica directory with new keys.

mod identity_text;

use crate::cluster_dir::public_keys;
use crate::common::address::PublicAddress;
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::home_dir::HomeDir;
use crate::common::output::{Output, note};
use crate::hooks::Hooks;
use crate::overlay::{self, OverlayConfig, RelayOptions};
use clap::Args;
use outvote::membership::Learner;
use outvote::setup::steps::follow_address;
use outvote::setup::{NewReplica, PublicIdentity, SetupError};
use outvote::{NodeDir, NodeError};
use outvote_node::new_directory::{self, NewDirectory};
use outvote_session::committee_file::is_machine_name;
use outvote_text::escape;
use outvote_text::pasted::Kind;
use serde::{Deserialize, Serialize};
use std::net::SocketAddr;
use std::num::NonZeroU16;
use std::path::Path;

/// The largest public identity file that is read, with room for a message around the identity.
const IDENTITY_BYTES_MAX: u64 = 64 << 10;
/// How many characters of an invalid public identity an error message quotes.
const SHOWN_CHARACTERS: usize = 80;

/// The prefix of the last field in the one-line form of a public identity.
const RULES_FIELD: &str = "@rules=";

/// Creates a replica directory with new keys, and prints its public identity for `committee
/// create`.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote init --home ./ada --address ada.example.org:4100 --output json > ada.json"
)]
pub struct Init {
    #[command(flatten)]
    home_dir: HomeDir,
    /// The host name or IP address, and the port, at which other replicas and clients can reach
    /// this replica. Leave it out behind a home router: the others then find this replica by its
    /// key, through a relay.
    #[arg(long, value_name = "HOST:PORT", value_parser = PublicAddress::parse)]
    address: Option<PublicAddress>,
    /// The local address to listen on. Defaults to all network interfaces, with the port of
    /// --address or 4100.
    #[arg(long, value_name = "IP:PORT")]
    listen: Option<SocketAddr>,
    /// The local address of this replica's HTTP server, which serves metrics and any web app.
    #[arg(long, default_value = "127.0.0.1:4000")]
    http: SocketAddr,
    /// A one-word name for this machine that others will see, usually its operator's name.
    #[arg(long, value_parser = machine_name)]
    name: Option<String>,
    /// Prints this replica's public identity again without generating new keys. This changes
    /// nothing, unless you correct --name, --relays or --address, which is then saved. A new
    /// address also changes `network.listen`. To move a member, use `committee set-address`.
    #[arg(long, conflicts_with_all = ["listen", "http"])]
    again: bool,
    #[command(flatten)]
    relays: RelayOptions,
}

/// The fields of a public identity as an operator has passed them, and its JSON form.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct IdentityFields {
    /// The machine's name, or empty if none was given.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) name: String,
    /// The consensus key, hexadecimal.
    pub(crate) consensus_key: String,
    /// The link key, hexadecimal.
    pub(crate) link_key: String,
    /// The address at which other replicas and clients connect.
    pub(crate) address: String,
    /// The address of the HTTP server, which may be a loopback address.
    pub(crate) http: String,
    /// The newest rules version that the replica's program supports.
    pub(crate) rules: NonZeroU16,
}

impl Init {
    pub(crate) fn run(self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        let rules = hooks.newest_rules();
        let (identity, http, new_directory) = if self.again {
            let (identity, http) = self.read_again(rules)?;
            (identity, http, None)
        } else {
            let overlay = self.overlay_config()?;
            let address = self.address.as_ref();
            let listen =
                self.listen.or(address.map(PublicAddress::listen)).unwrap_or(NewReplica::DEFAULT_LISTEN);
            let home = NodeDir::new(self.home_dir.path());
            let (identity, new_directory) = NewReplica::new(home.root())
                .name(self.name.clone().unwrap_or_default())
                .optional_address(address.map(PublicAddress::as_str), listen)
                .http(self.http)
                .create(rules, |_| Ok(()))
                .map_err(refused)?;
            overlay.iter().try_for_each(|overlay| overlay::save_config(&home, overlay))?;
            (identity, self.http, Some(new_directory))
        };
        let Learner { member, address, name, .. } = identity.learner();
        let public = IdentityFields {
            name,
            consensus_key: member.consensus_key.to_hex(),
            link_key: member.link_key.to_hex(),
            address,
            http: http.to_string(),
            rules: NonZeroU16::new(rules).unwrap_or(NonZeroU16::MIN),
        };
        // `committee create` accepts both forms.
        output.print(&public, |_| identity.to_string())?;
        // Keep the directory only now. Keys that were never printed are useless and would make a
        // retry of this command fail.
        new_directory.map(NewDirectory::keep);
        Ok(())
    }

    /// Returns the identity of an existing directory, and the address of its HTTP server. It saves
    /// only the options that correct something, because a new replica signs its saved address and
    /// name (H25).
    fn read_again(&self, rules: u16) -> Result<(PublicIdentity, SocketAddr), Failure> {
        let home = NodeDir::new(self.home_dir.path());
        let member = public_keys(&home.keys()?);
        let network =
            || outvote_node::Settings::load_with(&home.config(), []).map(|settings| settings.network);
        let http = network()?.http;
        let (saved_address, _, saved_name) = home.saved_address().unwrap_or_default();
        let address = self.address.as_ref().map_or(&*saved_address, PublicAddress::as_str).to_string();
        let name = self.name.as_ref().unwrap_or(&saved_name).clone();
        if address.is_empty() {
            return Err(Failure::usage("this replica directory records no address. Pass it with --address"));
        }
        self.relays.save(&home)?;
        if home.has_address() && (address != saved_address || name != saved_name) {
            follow_address(&home, &saved_address, &address)?;
            home.note_address(&address, &http.to_string(), &name)?;
            note(&format!("Saved the change. This replica will listen on {}.", network()?.listen));
        }
        // Once the keys are printed they may be in use, so a later `init` must not treat the
        // directory as unfinished.
        new_directory::confirm(home.root());
        Ok((PublicIdentity::of(Learner { member, address, http: http.to_string(), name }, rules), http))
    }

    /// Validates the options for NAT traversal. Returns `None` if a new replica needs no settings
    /// for it.
    fn overlay_config(&self) -> Result<Option<OverlayConfig>, Failure> {
        let mut config = OverlayConfig::default();
        self.relays.apply(&mut config)?;
        if self.address.is_some() {
            return Ok(Some(config).filter(|config| *config != OverlayConfig::default()));
        }
        overlay::require()?;
        if !self.relays.is_given() {
            return Err(Failure::usage(
                "other machines need a way to reach this replica. Pass its public address with --address \
                 HOST:PORT. If it has none, pass --relays with a relay's URL (https://HOST for a member that uses \
                 --https HOST), with `public` for the relays of n0.computer, or with `none` if all other \
                 members have public addresses",
            ));
        }
        Ok(Some(config))
    }
}

/// Validates a machine name, which must fit into one field of the one-line public identity.
pub(super) fn machine_name(name: &str) -> Result<String, String> {
    if is_machine_name(name) && !name.contains(['@', ' ']) {
        return Ok(name.into());
    }
    Err("a machine name must be one word of at most 64 bytes, without @. Usually it is the operator's \
         name, such as ada"
        .into())
}

/// Converts an error, adding a hint about `--again` if the replica directory already exists.
fn refused(error: SetupError) -> Failure {
    match error {
        SetupError::Directory(NodeError::HomeExists { path })
            if NodeDir::new(&path).consensus_key().exists() =>
        {
            Failure::usage(format!(
                "{} is already a replica directory, and keys are never overwritten. Choose another \
                 directory with --home, or add --again to print its public identity",
                path.display()
            ))
        }
        other => other.into(),
    }
}

impl IdentityFields {
    /// Reads the one-line form `KEY@KEY@ADDRESS@HTTP[@NAME]@rules=N` or the JSON form, from the
    /// argument itself or from the file that it names. Both may have been pasted from a message.
    pub(crate) fn read(text: &str) -> Result<Self, Failure> {
        let path = Path::new(text);
        let is_file = path.is_file();
        let content = if is_file { files::read(path, IDENTITY_BYTES_MAX)? } else { text.to_string() };
        let bad = |reason: &str| {
            let what = if is_file {
                "does not contain a public identity"
            } else {
                "is neither a file nor a public identity"
            };
            Failure::usage(format!(
                "`{}` {what}{reason}. Pass the output of `outvote init`, or a file that contains it",
                shown(text)
            ))
        };
        let content = identity_text::identity_in(&content).map_err(|reason| {
            let mix_up = Kind::PUBLIC_IDENTITY.explain_mix_up(&content);
            mix_up.map_or_else(|| bad(&format!(" ({reason})")), Failure::usage)
        })?;
        if content.starts_with('{') {
            return serde_json::from_str(&content).map_err(|error| bad(&format!(" ({error})")));
        }
        let (line, rules) = content.rsplit_once(RULES_FIELD).ok_or_else(|| bad(" (its end is missing)"))?;
        let rules = rules.parse().map_err(|_| bad(" (`rules` is not a number)"))?;
        let parts: Vec<&str> = line.split('@').collect();
        match parts[..] {
            [consensus_key, link_key, address, http, ref name @ ..]
                if name.len() < 2 && name.first() != Some(&"") =>
            {
                Ok(Self {
                    name: name.concat(),
                    consensus_key: consensus_key.into(),
                    link_key: link_key.into(),
                    address: address.into(),
                    http: http.into(),
                    rules,
                })
            }
            _ => Err(bad("")),
        }
    }
}

/// Truncates and escapes an argument for an error message, since it may be long or contain
/// anything.
pub(crate) fn shown(given: &str) -> String {
    escape(&given.chars().take(SHOWN_CHARACTERS).collect::<String>()).into_owned()
}
