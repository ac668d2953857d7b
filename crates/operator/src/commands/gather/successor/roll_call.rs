//! H35: asks the old cluster's members whether they are running. A response proves that a member
//! runs, but silence proves nothing.

use super::super::POLL_INTERVAL;
use super::meeting::serve_relay;
use crate::common::connection::runtime;
use crate::common::failure::Failure;
use crate::common::output::note;
use crate::https::HttpsOptions;
use crate::overlay::{self, Endpoint};
use outvote::NodeDir;
use outvote_client_dir::ClientDir;
use outvote_client_dir::discovery::{Attendance, attendance};
use outvote_node::Settings;
use std::time::{Duration, Instant};

/// How long the members may take to connect to a relay that has come back.
const RECONNECT_TIMEOUT: Duration = Duration::from_secs(30);

pub(in crate::commands) struct RollCall {
    found: Attendance,
    /// True if this machine's own replica, which is stopped, could vote.
    votes: bool,
    has_key_addresses: bool,
}

impl RollCall {
    /// Asks the members of the cluster whose settings are in `home`.
    pub(in crate::commands) fn take(
        home: &NodeDir,
        votes: bool,
        https: &HttpsOptions,
    ) -> Result<Self, Failure> {
        let dir = ClientDir::new(home.root());
        let by_key = dir.committee()?.addresses.iter().find_map(|address| overlay::key_in_address(address));
        let dialled = by_key.filter(|_| overlay::IS_AVAILABLE);
        if let Some(key) = dialled.filter(|_| !home.root().join("data/peers").exists()) {
            // This may be the working copy of a backup, which the usual endpoint does not read.
            let mut config = overlay::load_config(home)?;
            config.relays = overlay::contact_of(home.root(), key)?.relays;
            overlay::dial_with(&config, dir.committee()?.committee.cluster_id(), key, &[])?;
        }
        runtime()?.block_on(async {
            // This endpoint has no key, so it cannot displace a replica that is still running.
            let mut endpoint = Endpoint::default();
            let is_relay = dialled.is_some() && start_relay(home, https, &mut endpoint).await?;
            let deadline = Instant::now() + RECONNECT_TIMEOUT;
            loop {
                let call =
                    Self { found: attendance(&dir).await?, votes, has_key_addresses: by_key.is_some() };
                if call.has_quorum() || !is_relay || Instant::now() >= deadline {
                    return Ok(call);
                }
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        })
    }

    pub(in crate::commands) fn has_quorum(&self) -> bool {
        self.found.reached + usize::from(self.votes) >= self.found.quorum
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
            true => "their relay is down, or they have new keys",
            false => "a firewall blocks them, or they have new addresses",
        };
        format!(
            "{count}. Replicas may be running although this machine cannot reach them, for example because \
             {causes}. Ask their owners to check with `outvote status`."
        )
    }

    /// H35: the error for a successor of a cluster that can still commit.
    pub(in crate::commands) fn refuse_rival(&self) -> Failure {
        let advice = match (self.found.members, self.votes) {
            (1, true) => "Run `outvote start`",
            (1, false) => "To practise a restore, pass --dry-run instead of --successor",
            _ => {
                "Run `outvote start`, or `outvote restore` without --successor. If some of them have lost \
                 their data and cannot vote, stop those first"
            }
        };
        let quorum = self.describe_quorum();
        Failure::usage(format!(
            "nothing was changed, because the cluster needs no successor: {quorum}. {advice}"
        ))
    }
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
