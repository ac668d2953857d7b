//! `outvote demo`: runs and supervises a local cluster of replica processes until Ctrl-C.

use crate::application::App;
use crate::browser;
use crate::failure::Failure;
use crate::home_dir::HomeDir;
use crate::http_probe::{get, livez};
use crate::output::{Output, note};
use clap::Args;
use greeting::greet;
use outvote_node::ReplicaFile;
use outvote_node::new_directory::NewDirectory;
use outvote_operator::cluster_dir::{ClusterDir, ClusterSettings, FIRST_PORT, check_ports};
use outvote_operator::mode_option::ModeOption;
use outvote_operator::process::StopSignal;
use outvote_operator::snapshot_source::SnapshotSource;
use outvote_types::Mode;
use outvote_util::shell::shell_word;
use replacement::Replacements;
use replica_process::{ReplicaProcess, stop};
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::time::{Duration, Instant};

mod greeting;
mod replacement;
mod replica_process;

/// How often to check for replica processes that have exited.
const WATCH_INTERVAL: Duration = Duration::from_millis(200);
/// How often to check whether the web server has started.
const POLL_INTERVAL: Duration = Duration::from_millis(25);
/// How long to wait for a chat from an older version to create its lobby before printing the
/// greeting anyway.
const LOBBY_TIMEOUT: Duration = Duration::from_secs(10);
/// How long to wait for the web server before printing a progress note.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

/// Runs a cluster on this machine, with one process per replica and the web app on port 4000.
#[derive(Debug, Default, Args)]
#[command(after_help = "Example: outvote demo --home ./try --port 5000\n\
         The first run creates the keys and directories. Later runs continue with the same data.")]
pub(crate) struct Demo {
    #[command(flatten)]
    home_dir: HomeDir,
    /// The number of replicas. Defaults to 4, or 3 with `--mode federated`. An existing demo keeps
    /// its number.
    #[arg(long)]
    replicas: Option<usize>,
    /// The port of the first replica's web app. The other replicas use the following ports.
    /// Defaults to 4000, or to an existing demo's previous port.
    #[arg(long)]
    port: Option<u16>,
    /// The application to run. Defaults to the one that ran in this directory before, and otherwise
    /// to the chat.
    #[arg(long, value_enum)]
    app: Option<App>,
    /// Does not open the web app in a browser. By default it opens if you run the demo in a
    /// terminal on a desktop.
    #[arg(long)]
    no_open: bool,
    /// The fault tolerance mode. Defaults to byzantine. An existing demo keeps its mode.
    #[arg(long, value_enum)]
    mode: Option<ModeOption>,
    /// Starts a new demo from this snapshot file, which `outvote snapshot save` creates.
    #[arg(long, value_name = "SNAPSHOT")]
    from: Option<PathBuf>,
}

impl Demo {
    pub(crate) fn run(mut self, output: Output) -> Result<(), Failure> {
        let home_dir = ClusterDir::new(self.home_dir.path());
        // Look up the path only once, because the system reports a different one after the
        // executable is rebuilt.
        let program = std::env::current_exe().map_err(Failure::failed)?;
        let mut is_greeted = false;
        while self.run_one(&home_dir, &program, output, is_greeted)? {
            is_greeted = true;
            // Start over with as many replicas as the committee had, even if one's directory is
            // missing.
            let committee = self.home_dir.committee()?.committee;
            let listen_addrs = home_dir.listen_addresses(None)?;
            let homes = home_dir.numbered_replica_dirs();
            let first = homes.first().zip(listen_addrs.first());
            let port = first.and_then(|((id, _), listen_addr)| {
                listen_addr.http.port().checked_sub(u16::try_from(*id).ok()?)
            });
            let app = homes.first().map(|(_, home)| App::claim(home, self.app)).transpose()?;
            if let Err(reason) =
                replacement::without_requests(&committee, self.home_dir.path(), || home_dir.abandon())
            {
                note(&format!("{reason}. The demo continues with its existing data"));
                continue;
            }
            self.replicas = Some(committee.members.len());
            self.mode = Some(committee.mode.into());
            self.port = port;
            self.app = app;
            self.from = None;
            note("restarting the demo with an empty chat and new keys");
        }
        Ok(())
    }

    /// Runs the cluster in `home_dir`, creating it if necessary, until it is stopped. Returns true
    /// if the user asked to start over with a new cluster.
    fn run_one(
        &self,
        home_dir: &ClusterDir,
        program: &Path,
        output: Output,
        is_greeted: bool,
    ) -> Result<bool, Failure> {
        let (created, dir_lock) = if home_dir.committee_path().is_file() {
            self.check_cluster(home_dir)?;
            // Lock the directory before changing anything, because another demo may be running in
            // it.
            let dir_lock = home_dir.lock()?;
            home_dir.confirm();
            home_dir.confirm_restart()?;
            (None, Some(dir_lock))
        } else {
            let from = self.from.as_deref().map(SnapshotSource::open).transpose()?;
            from.as_ref().map_or(Ok(()), App::check_snapshot)?;
            (Some(home_dir.make(self.cluster_settings(), from.as_ref())?.1), None)
        };
        let listen_addrs = home_dir.listen_addresses(self.port)?;
        check_ports(&listen_addrs)?;
        home_dir.move_to(&listen_addrs)?;
        let _dir_lock = created.map_or(dir_lock, NewDirectory::keep);
        let mut app = self.app;
        for home in home_dir.homes() {
            // All replicas run the first replica's application, even if an earlier demo exited
            // before recording it for the others.
            app = Some(App::claim(&home, app)?);
        }
        // Discard any leftover request to start over, such as one made during shutdown. It was
        // meant for the previous run.
        home_dir.clear_reset_request();
        let runtime =
            tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(Failure::failed)?;
        runtime.block_on(self.supervise(home_dir, program, output, is_greeted))
    }

    /// Returns the settings for a new cluster.
    fn cluster_settings(&self) -> ClusterSettings {
        let mode = self.mode.unwrap_or(ModeOption::Byzantine);
        let replicas = self.replicas.unwrap_or(mode.default_replicas());
        let port = self.port.unwrap_or(FIRST_PORT);
        ClusterSettings {
            mode: mode.into(),
            demo: true,
            rules: outvote_chat::NEWEST_RULES,
            ..ClusterSettings::of(replicas, port)
        }
    }

    /// Checks that the existing directory contains a cluster that matches the requested size, mode
    /// and snapshot.
    fn check_cluster(&self, home_dir: &ClusterDir) -> Result<(), Failure> {
        let home = self.home_dir.path().display();
        let committee = self.home_dir.committee()?.committee;
        let members = committee.members.len();
        if home_dir.homes().is_empty() {
            return Err(Failure::usage(format!(
                "{home} contains a committee file but no replica directories. Choose another --home \
                 for the demo"
            )));
        }
        if let Some(asked) = self.mode.map(Mode::from).filter(|asked| *asked != committee.mode) {
            let here = committee.mode.name();
            let asked = asked.name();
            return Err(Failure::usage(format!(
                "{home} contains a {here} cluster, and --mode applies only to a new demo. Omit --mode, \
                 or choose another --home for a {asked} cluster. To change this demo's mode, start it, and run \
                 `outvote committee set-mode {asked} --home {}` (docs/members.md)",
                shell_word(self.home_dir.path().join("replica-0"))
            )));
        }
        if self.replicas.is_some_and(|asked| asked != members) {
            return Err(Failure::usage(format!(
                "{home} contains a cluster of {members} replicas. Omit --replicas, or choose another --home. To \
                 change the members of a running cluster, use `outvote committee add` or `remove` (docs/members.md)"
            )));
        }
        if let Some(from) = &self.from
            && !SnapshotSource::open(from)?.is_origin_of(&self.home_dir.handovers())
        {
            return Err(Failure::usage(format!(
                "{home} contains a cluster that was not started from {}. Choose another --home to \
                 start a new cluster from that snapshot",
                from.display()
            )));
        }
        Ok(())
    }

    async fn supervise(
        &self,
        home_dir: &ClusterDir,
        program: &Path,
        output: Output,
        mut is_greeted: bool,
    ) -> Result<bool, Failure> {
        let mut signal = StopSignal::listen()?;
        let file = self.home_dir.committee()?;
        let homes = home_dir.member_dirs(&file);
        note(&format!("starting {} replicas, with logs in {}", homes.len(), self.logs()));
        for id in (0..file.http.len()).filter(|id| homes.iter().all(|(there, _)| there != id)) {
            note(&format!("the directory of replica {id} is missing, so the others run without it"));
        }
        let mut replicas = Vec::new();
        for (id, home) in homes {
            let http_address = file.http.get(id).cloned().unwrap_or_default();
            replicas.push(ReplicaProcess::start(program, id, home, http_address)?);
        }
        let first = replicas.first().map(|replica| replica.http_address.clone()).unwrap_or_default();
        let http_addresses: Vec<String> =
            replicas.iter().map(|replica| replica.http_address.clone()).collect();
        let is_complete = http_addresses.len() == file.http.len();
        let mut ready = pin!(self.is_ready(http_addresses, is_complete));
        let mut watch = tokio::time::interval(WATCH_INTERVAL);
        let mut replacements = Replacements::default();
        let should_reset = loop {
            tokio::select! {
                () = signal.recv() => break false,
                () = &mut ready, if !is_greeted => {
                    greet(&self.home_dir, &file, &replicas, output)?;
                    if !self.no_open {
                        browser::open(&format!("http://{first}"));
                    }
                    is_greeted = true;
                }
                _ = watch.tick() => {
                    if home_dir.take_reset_request() {
                        break true;
                    }
                    replacements.advance(&self.home_dir, &mut replicas).await;
                    for replica in &mut replicas {
                        replica.restart_if_exited(program)?;
                    }
                }
            }
        };
        drop(replacements);
        note("stopping all replicas (press Ctrl-C again to kill them)");
        let impatience = async { if should_reset { signal.recv().await } else { signal.interrupt().await } };
        tokio::select! {
            () = stop(&mut replicas) => {}
            // Dropping the handles kills the replicas, which is safe because they recover from
            // crashes.
            () = impatience => return Ok(false),
        }
        Ok(should_reset)
    }

    fn logs(&self) -> String {
        self.home_dir.path().join("replica-*").join(ReplicaFile::DemoLog).display().to_string()
    }

    /// Waits until the first replica's web server responds and the chat has its lobby.
    async fn is_ready(&self, http_addresses: Vec<String>, is_complete: bool) {
        let Some(first) = http_addresses.first() else { return };
        let mut last_note = Instant::now();
        while livez(first).await.is_none() {
            if last_note.elapsed() >= PROGRESS_INTERVAL {
                note(&format!("still waiting for http://{first}. Check {} for errors", self.logs()));
                last_note = Instant::now();
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        // A chat stored by version 0.1.0 creates its lobby once a quorum has approved newer rules.
        // If replicas are missing, there may be no quorum, so do not wait.
        let end = Instant::now() + if is_complete { LOBBY_TIMEOUT } else { Duration::ZERO };
        for http_address in &http_addresses {
            while Instant::now() < end && !has_lobby(http_address).await {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        }
    }
}

/// Returns true if this replica's chat is past rules version 1 and so has a lobby, or if it runs
/// another application.
async fn has_lobby(http_address: &str) -> bool {
    let answer = get(http_address, "/api/v1/rules").await.unwrap_or_default();
    !answer.is_empty() && !answer.contains("\"version\":1}")
}
