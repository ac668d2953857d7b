//! The replica directory of `outvote gather`, which records how far the command has come.

use super::{Gather, embedded, relays};
use crate::cluster_dir::{ListenAddresses, configured_addresses, connect_address, public_keys};
use crate::commands::init::machine_name;
use crate::common::address::{PublicAddress, public_web_address};
use crate::common::connection::runtime;
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::output::note;
use crate::hooks::Hooks;
use outvote::committee::Member;
use outvote::membership::{Learner, Operator};
use outvote::setup::steps::set_listen_addresses;
use outvote::setup::{self, NewCluster, NewReplica, PublicIdentity};
use outvote::{CommitteeFile, NodeDir, NodeHandle};
use outvote_client_dir::ClientDir;
use outvote_crypto::Ed25519;
use outvote_directory::ReplicaFile;
use outvote_directory::gather::{Facts, Stage, Token};
use outvote_node::joining::{Confirmation, JoinToken, applicant_of, sign_application};
use outvote_node::{Settings, new_directory};
use outvote_types::joining::SignedApplicant;
use outvote_types::{Epoch, Mode};
use std::io::ErrorKind;
use std::path::PathBuf;

/// Returns the name of a machine whose owner has chosen none.
pub(super) fn default_name() -> Option<String> {
    std::env::var(if cfg!(windows) { "USERNAME" } else { "USER" })
        .ok()
        .filter(|user| user != "root")
        .and_then(|user| machine_name(&user).ok())
}

/// Records a member's address and name from its committee file, unless the directory has its own.
/// Only that file has a name which the cluster's creator took from a file name or typed in.
fn note_missing(home: &NodeDir, address: &str, http: &str, name: &str) -> Result<(), Failure> {
    match home.saved_address() {
        Some((address, http, saved)) if saved.is_empty() => home.note_address(&address, &http, name)?,
        None if !home.has_address() => home.note_address(address, http, name)?,
        _ => {}
    }
    Ok(())
}

pub(super) struct ReplicaDir {
    pub(super) home: NodeDir,
    /// The replica's public keys.
    pub(super) own: Member,
}

impl ReplicaDir {
    /// Opens the directory if it exists, without changing it.
    pub(super) fn find(options: &Gather) -> Result<Option<Self>, Failure> {
        let home = NodeDir::new(&options.home);
        if !files::exists(&home.link_key())? || new_directory::is_unfinished(home.root()) {
            return Ok(None);
        }
        Ok(Some(Self { own: public_keys(&home.keys()?), home }))
    }

    /// Saves the options that differ from the directory's settings.
    pub(super) fn save_options(&self, options: &Gather) -> Result<(), Failure> {
        self.update(options)?;
        relays::save(&self.home, &relays::settings(options, Some(&self.home))?)?;
        options.https.save(&self.home)
    }

    /// Opens the directory if it exists, and saves the options.
    pub(super) fn open(options: &Gather) -> Result<Option<Self>, Failure> {
        let dir = Self::find(options)?;
        dir.iter().try_for_each(|dir| dir.save_options(options))?;
        Ok(dir)
    }

    /// Opens the directory of a member that continues in a successor. It keeps its keys, and the
    /// address and name that its old cluster knew.
    pub(super) fn open_survivor(options: &Gather) -> Result<Self, Failure> {
        let home = NodeDir::new(&options.home);
        let dir = ClientDir::of_replica(&options.home);
        let own = public_keys(&home.keys()?);
        let file = dir.committee()?;
        if let Some(id) = file.committee.members.iter().position(|member| *member == own) {
            let entry = |all: &[String]| all.get(id).cloned().unwrap_or_default();
            note_missing(&home, &entry(&file.addresses), &entry(&file.http), &entry(&dir.machine_names()))?;
        }
        Self::open_or_create(options)
    }

    pub(super) fn open_or_create(options: &Gather) -> Result<Self, Failure> {
        Self::open(options)?.map_or_else(|| Self::create(options), Ok)
    }

    /// Creates a directory with new keys, which belongs to no cluster yet.
    pub(super) fn create(options: &Gather) -> Result<Self, Failure> {
        let address = options.address.as_ref();
        let settings = relays::settings(options, None)?;
        let listen =
            options.listen.or(address.map(PublicAddress::listen)).unwrap_or(NewReplica::DEFAULT_LISTEN);
        let http = options.http.unwrap_or(Settings::default().network.http);
        let name = options.name.clone().or_else(default_name).unwrap_or_default();
        let replica = NewReplica::new(&options.home).name(name).http(http);
        // The directory does not record a rules version.
        let (identity, directory) =
            replica.optional_address(address.map(PublicAddress::as_str), listen).create(1, |home| {
                Confirmation::require(home.root())?;
                relays::save(home, &settings)
            })?;
        let home = NodeDir::new(&options.home);
        options.https.save(&home)?;
        directory.keep();
        Ok(Self { home, own: identity.member() })
    }

    /// Lets the owner correct a name or an address, such as a port that was in use.
    fn update(&self, options: &Gather) -> Result<(), Failure> {
        let before = configured_addresses(self.home.root())?;
        let (address, _, name) = self.noted();
        let is_embedded = self.is_embedded()?;
        let name = options.name.clone().unwrap_or(name);
        let moved = options.address.as_ref().filter(|new| is_embedded || new.as_str() != address);
        let peer = options.listen.or(moved.map(PublicAddress::listen)).unwrap_or(before.peer);
        let mut after = ListenAddresses { peer, http: options.http.unwrap_or(before.http) };
        if is_embedded {
            // Without an address, the replica keeps choosing its own ports.
            let Some(address) = moved else { return Ok(()) };
            if after.http.port() == 0 {
                after.http = Settings::default().network.http;
            }
            embedded::set_addresses(self, address.as_str(), &after.http.to_string(), &name)?;
        }
        if after != before {
            set_listen_addresses(&self.home, after.peer, after.http)?;
        }
        if moved.is_some() || options.name.is_some() || after != before {
            let address = moved.map_or(&*address, PublicAddress::as_str);
            self.home.note_address(address, &after.http.to_string(), &name)?;
        }
        Ok(())
    }

    /// Returns the address, HTTP address and name that the directory records.
    fn noted(&self) -> (String, String, String) {
        self.home.saved_address().unwrap_or_default()
    }

    pub(super) fn name(&self) -> String {
        self.noted().2
    }

    pub(super) fn rename(&self, name: &str) -> Result<(), Failure> {
        let (address, http, _) = self.noted();
        Ok(self.home.note_address(&address, &http, name)?)
    }

    /// Returns this machine's public identity.
    pub(super) fn identity(&self) -> Result<Learner, Failure> {
        let (address, http, name) = self.noted();
        if address.is_empty() {
            return Err(Failure::usage(
                "this replica directory records no address. Pass --address HOST:PORT",
            ));
        }
        let http = match Settings::load(&self.home.config())?.https {
            Some(https) => https.host.address(),
            None => public_web_address(&http, &address).unwrap_or_default().into(),
        };
        Ok(Learner { member: self.own, address, http, name })
    }

    /// Tells the other members if the owner has passed a new address for a member.
    pub(super) fn announce_changed_address(&self, options: &Gather, handle: &NodeHandle) {
        let Some(me) = handle.place() else { return };
        let Ok(own) = self.identity() else { return };
        if options.address.is_some()
            && handle.committee().address(me) != Some(&own.address)
            && let Err(refusal) = handle.announce_address(&own.address, Some(&own.http))
        {
            note(&format!("warning: cannot announce the new address: {refusal}"));
        }
    }

    /// Signs this machine's application to the token's inviter.
    pub(super) fn application(&self, token: &JoinToken) -> Result<SignedApplicant, Failure> {
        let applicant = applicant_of(&self.identity()?).ok_or_else(|| {
            Failure::usage("this machine's address is too long. Pass a shorter one with --address")
        })?;
        Ok(sign_application(
            &Ed25519::new(self.home.keys()?.consensus),
            &token.cluster,
            token.inviter,
            applicant,
        ))
    }

    fn has_committee(&self) -> Result<bool, Failure> {
        files::exists(&self.home.committee())
    }

    /// Returns true if this is the only replica that its cluster has had, and has no fixed port.
    pub(super) fn is_embedded(&self) -> Result<bool, Failure> {
        if configured_addresses(self.home.root())?.peer.port() != 0 || !self.has_committee()? {
            return Ok(false);
        }
        let lineage = self.home.lineage()?;
        Ok(lineage.epoch() == Epoch(0) && lineage.present().members.iter().eq([&self.own]))
    }

    pub(super) fn is_member(&self) -> Result<bool, Failure> {
        Ok(self.has_committee()? && self.home.lineage()?.present().members.contains(&self.own))
    }

    /// Compares a directory with the token that the owner has `given`, or else with its `saved`
    /// one.
    pub(super) fn inspect(
        dir: Option<&Self>,
        given: Option<&JoinToken>,
        saved: Option<&JoinToken>,
        invites: bool,
    ) -> Result<Facts, Failure> {
        let stage = match dir {
            None => Stage::Absent,
            Some(dir) if dir.is_member()? => Stage::Member,
            Some(dir) if dir.has_committee()? => Stage::Outside,
            Some(_) => Stage::Keys,
        };
        let mut token =
            given.or(saved).map(|token| if Some(token) == saved { Token::Saved } else { Token::New });
        if let Some(dir) = dir
            && let Some(given) = given
            && let Stage::Member | Stage::Outside = stage
        {
            let lineage = dir.home.lineage()?;
            let inviting = lineage.committee(given.anchor.map_or(Epoch(0), |anchor| anchor.epoch));
            // A member may only repeat the command with which it joined, or with which it invites.
            let is_repeated = given.inviter == dir.own.link_key
                || inviting.is_some_and(|inviting| !inviting.members.contains(&dir.own));
            if lineage.present().cluster_id() != given.cluster {
                token = Some(Token::OtherCluster);
            } else if stage == Stage::Member && !is_repeated {
                token = Some(Token::ForNewKeys);
            }
        }
        Ok(Facts { stage, token, invites })
    }

    /// Makes this machine the only member of a new crash-tolerant cluster.
    pub(super) fn found_cluster(&self, options: &Gather, hooks: &dyn Hooks) -> Result<(), Failure> {
        relays::offer_public_relays(options, &self.home)?;
        let founder = PublicIdentity::of(self.identity()?, hooks.newest_rules());
        let text = NewCluster::new(&[founder]).mode(Mode::Federated).found_with(&hooks.initial_state())?;
        Ok(setup::join(&self.home, &text.parse()?, Mode::Federated, [])?)
    }

    fn token_path(&self) -> PathBuf {
        self.home.root().join(ReplicaFile::JoinToken)
    }

    /// Returns the token with which this machine has started to join.
    pub(super) fn saved_token(&self) -> Result<Option<JoinToken>, Failure> {
        Ok(files::read_secret(&self.token_path())?.and_then(|text| JoinToken::parse(&text).ok()))
    }

    /// Installs the cluster's committee file, and saves the token for resuming.
    pub(super) fn save_token(&self, token: &JoinToken, committee: &str) -> Result<(), Failure> {
        // H29: this matters if the directory comes from `outvote init`.
        if Confirmation::load(self.home.root()) == Confirmation::NotRequired {
            Confirmation::require(self.home.root())?;
        }
        // The owner confirms the members and the mode later, before this replica consents.
        let present = CommitteeFile::parse(committee).map_err(Failure::failed)?.committee;
        setup::join(&self.home, &committee.parse()?, present.mode, present.members.iter().copied())?;
        files::replace(&self.token_path(), token.to_text().as_bytes())
    }

    /// Deletes the token with which this machine has joined. An inviter keeps its invitation, which
    /// admits nobody after the change (H26), so that it can tell a late machine what has happened.
    pub(super) fn forget_token(&self) -> Result<(), Failure> {
        match std::fs::remove_file(self.token_path()) {
            Err(error) if error.kind() != ErrorKind::NotFound => {
                Err(files::cannot("remove", &self.token_path(), &error))
            }
            _ => Ok(()),
        }
    }

    /// Returns the address at which this machine reaches its own replica.
    pub(super) fn local_address(&self) -> Result<String, Failure> {
        Ok(connect_address(Settings::load(&self.home.config())?.network.listen))
    }

    /// Returns true if another process runs this directory's replica.
    pub(super) fn is_replica_running(&self) -> Result<bool, Failure> {
        Ok(runtime()?.block_on(Operator::link_key_at(&self.local_address()?)) == Some(self.own.link_key))
    }
}

#[cfg(test)]
mod tests {
    use super::{NodeDir, note_missing};

    #[test]
    fn a_survivor_takes_from_its_committee_only_the_values_that_it_lacks() {
        let folder = tempfile::tempdir().unwrap();
        let home = NodeDir::new(folder.path());
        std::fs::create_dir_all(home.config().parent().unwrap()).unwrap();
        let noted = || {
            note_missing(&home, "listed:1", "listed:2", "ada").unwrap();
            let (address, http, name) = home.saved_address().unwrap();
            [address, http, name]
        };
        assert_eq!(noted(), ["listed:1", "listed:2", "ada"]);
        home.note_address("own:1", "own:2", "").unwrap();
        assert_eq!(noted(), ["own:1", "own:2", "ada"]);
        home.note_address("own:1", "own:2", "ben").unwrap();
        assert_eq!(noted(), ["own:1", "own:2", "ben"]);
    }
}
