//! H35: asks the old cluster's members whether they are running. A response proves that a member
//! runs, but silence proves nothing.

use super::super::POLL_INTERVAL;
use super::meeting::serve_relay;
use crate::common::connection::runtime;
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::output::note;
use crate::https::HttpsOptions;
use crate::overlay::{self, Callers, Endpoint, key_address, key_in_address};
use outvote::NodeDir;
use outvote_client::request_directory;
use outvote_client_dir::ClientDir;
use outvote_client_dir::discovery::{Attendance, Discovered, attendance_with, find_current};
use outvote_directory::restore;
use outvote_node::Settings;
use outvote_transport::Connector;
use std::time::{Duration, Instant};

/// How long the members may take to connect to a relay that has come back.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(30);
/// How long the roll call waits otherwise. Members dial a missing replica every few seconds.
const REDIAL_TIMEOUT: Duration = Duration::from_secs(15);
/// How long this directory's own replica may take to respond.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(8);

pub(in crate::commands) struct RollCall {
    found: Attendance,
    /// True if this machine's own replica, which is stopped, could vote.
    votes: bool,
    has_key_addresses: bool,
    /// The current committee, if the directory's addresses did not lead to a quorum at once.
    current: Option<Discovered>,
}

impl RollCall {
    /// Asks the members of the cluster whose settings are in `home`.
    pub(in crate::commands) fn take(
        home: &NodeDir,
        votes: bool,
        https: &HttpsOptions,
    ) -> Result<Self, Failure> {
        let dir = ClientDir::of_replica(home.root());
        let has_key_addresses = dir.committee()?.addresses.iter().any(|one| key_in_address(one).is_some());
        let call = |found| Self { found, votes, has_key_addresses, current: None };
        if has_key_addresses && !overlay::IS_AVAILABLE {
            note(
                "warning: this program has no NAT traversal, so it cannot reach replicas with key addresses.",
            );
        }
        // With a relay, machines behind NAT may have joined since this committee file was written.
        let has_relay = overlay::contact(home).is_ok_and(|contact| !contact.relays.is_empty());
        if !(overlay::IS_AVAILABLE && (has_key_addresses || has_relay)) {
            let dir = dir.through(overlay::connector_of(home.root().into()));
            return Ok(call(runtime()?.block_on(dir.attendance())?));
        }
        let mut callers = Callers::new(home)?;
        let dir = dir.through(callers.connector());
        runtime()?.block_on(async {
            // This endpoint has no key, so it cannot displace a replica that is still running.
            let mut endpoint = Endpoint::default();
            let is_relay = start_relay(home, https, &mut endpoint).await?;
            let deadline = Instant::now() + if is_relay { RECONNECT_TIMEOUT } else { REDIAL_TIMEOUT };
            let (found, is_running) = tokio::join!(dir.attendance(), responds(dir.connector(), home));
            let mut latest = call(found?);
            let is_listening = !latest.has_quorum() && !is_running && listen(home, &mut callers).await;
            let mut is_over = !is_relay && !is_listening;
            while !latest.has_quorum() && !is_over {
                tokio::time::sleep(POLL_INTERVAL).await;
                is_over = Instant::now() >= deadline;
                let addresses = callers.addresses(&endpoint);
                latest = call(attendance_with(&dir, &addresses).await?);
                if latest.has_quorum() && !votes {
                    latest.current = find_current(&dir, None, &addresses, None).await.ok();
                }
            }
            Ok(latest)
        })
    }

    /// Gives the replica in `home` the committee that only the callers have revealed. It could not
    /// find any member without that.
    pub(in crate::commands) fn install_committee(&self, home: &NodeDir) -> Result<(), Failure> {
        let Some(current) = &self.current else { return Ok(()) };
        let known = home.lineage()?;
        if current.continues(&known) && current.latest.lineage.epoch() > known.epoch() {
            files::replace_public(&home.committee(), current.to_toml().as_bytes())?;
        }
        Ok(())
    }

    pub(in crate::commands) fn has_quorum(&self) -> bool {
        self.found.reached + usize::from(self.votes) >= self.found.quorum
    }

    pub(in crate::commands) fn fact(&self) -> restore::RollCall {
        match &self.current {
            _ if !self.has_quorum() => restore::RollCall::Silence,
            Some(_) => restore::RollCall::LaterQuorum,
            None => restore::RollCall::Quorum,
        }
    }

    pub(in crate::commands) const fn has_successor(&self) -> bool {
        self.found.has_successor
    }

    /// Says which replicas make up the quorum.
    pub(in crate::commands) fn describe_quorum(&self) -> String {
        let Attendance { reached, members, quorum, .. } = self.found;
        match (members, reached) {
            (1, 0) => "its only replica is this one, which still has its data".into(),
            (1, _) => "its only replica is running".into(),
            _ if reached >= quorum => format!("{reached} of its {members} replicas are running"),
            _ => format!("{reached} of its {members} replicas responded, and this one completes the quorum"),
        }
    }

    /// Says that no quorum has responded, and why one may be running anyway.
    pub(in crate::commands) fn describe_silence(&self) -> String {
        let Attendance { reached, members, quorum, .. } = self.found;
        let count = match members {
            1 => "The cluster's only known replica did not respond".into(),
            _ => format!("{reached} of the cluster's {members} replicas responded, and it needs {quorum}"),
        };
        let causes = match self.has_key_addresses {
            true => "their relay is down, or they have changed relays or replaced this replica",
            false => "a firewall blocks them, or they have new addresses",
        };
        format!(
            "{count}. Replicas may be running although this machine cannot reach them, for example because \
             {causes}. Ask their owners to check with `outvote status`."
        )
    }

    /// H35: the error for a successor of a cluster that can still commit.
    pub(in crate::commands) fn refuse_rival(&self, has_backup: bool) -> Failure {
        let own = match (self.votes, has_backup) {
            (true, _) => "Run `outvote start`",
            (false, true) => "To rejoin it, run `outvote restore BACKUP` without --successor",
            (false, false) => "To rejoin it, run `outvote restore` without --successor",
        };
        let advice = match (self.found.members, self.votes) {
            (1, true) => own.into(),
            (1, false) => "To practise a restore, run `outvote restore BACKUP --dry-run`".into(),
            _ => format!("{own}. If some replicas have lost their data and cannot vote, stop those first"),
        };
        let quorum = self.describe_quorum();
        Failure::usage(format!(
            "nothing was changed, because the cluster needs no successor: {quorum}. {advice}"
        ))
    }
}

/// Returns true if a replica with this directory's link key is running.
async fn responds(connector: &Connector, home: &NodeDir) -> bool {
    let Ok(keys) = home.keys() else { return false };
    let address = key_address(&keys.link.public_key());
    matches!(tokio::time::timeout(RESPONSE_TIMEOUT, request_directory(connector, &address)).await, Ok(Ok(_)))
}

/// Members with new keys can be found only when they call. Returns true if they now can.
async fn listen(home: &NodeDir, callers: &mut Callers) -> bool {
    let started = callers.listen(home).await;
    note(&match &started {
        Ok(()) => "Waiting for replicas with new keys to contact this machine.".into(),
        Err(reason) => format!("warning: replicas with new keys cannot contact this machine: {reason}"),
    });
    started.is_ok()
}

/// The others may be reachable only through this machine's relay. Returns true if it now runs.
async fn start_relay(home: &NodeDir, https: &HttpsOptions, endpoint: &mut Endpoint) -> Result<bool, Failure> {
    let settings = Settings::load(&home.config())?;
    if settings.https.is_none() {
        return Ok(false);
    }
    let started = match https.is_given() {
        true => Err(Failure::usage("this command replaces its HTTPS settings")),
        false => serve_relay(home, &settings, endpoint).await,
    };
    note(&match &started {
        Ok(()) => "Waiting up to half a minute for the other replicas to find this machine's relay.".into(),
        Err(reason) => format!("warning: replicas that need this machine's relay cannot respond: {reason}"),
    });
    Ok(started.is_ok())
}
