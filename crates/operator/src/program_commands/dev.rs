//! `dev`: prepares a local cluster and the page's modules, and runs the cluster.

use super::dev_replicas;
use super::generate::{Generate, is_deployed};
use crate::cluster_dir::{ClusterDir, ClusterSettings, FIRST_PORT, check_ports};
use crate::common::failure::Failure;
use crate::common::files::{self, cannot, replace_public};
use crate::common::output::Output;
use crate::hooks::Hooks;
use crate::web::{CLIENT_MODULE, TYPES_MODULE, Web};
use clap::Args;
use outvote::NodeDir;
use outvote_node::backup::existing_part;
use serde_json::json;
use std::fs;
use std::path::{Path, PathBuf};

/// The JavaScript client, which `npm run build` updates.
const CLIENT: &str = include_str!("../../assets/outvote-client.js");
/// The folder of the cluster's directory for the modules that must not replace deployed ones.
const OWN_MODULES: &str = "modules";
const REPLICAS: usize = 4;

/// Runs four replicas in this terminal, for developing your application.
///
/// This also writes the JavaScript client and your types for your page, and accepts requests from
/// any development server on localhost. The cluster keeps its data until you delete its directory.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote dev --modules page/src")]
pub(crate) struct Dev {
    /// The cluster's directory, which is created if necessary.
    #[arg(long, value_name = "DIR", default_value = "dev-cluster")]
    home: PathBuf,
    /// Replica i serves HTTP on this port + i, and listens for replicas and clients on this
    /// port + 100 + i. Defaults to the previous port, or to 4000 for a new cluster.
    #[arg(long)]
    port: Option<u16>,
    /// The directory for the JavaScript client and your types. Defaults to the directory of
    /// the static files, if the program serves any. If the modules there are for a deployed
    /// cluster, they stay, and the replicas serve their own from the cluster's directory.
    #[arg(long, value_name = "DIR")]
    modules: Option<PathBuf>,
    /// Represents times as `Date` in the types, as `generate typescript --dates` does.
    #[arg(long)]
    dates: bool,
    /// Stops when standard input is closed, so that the replicas exit with their supervisor.
    #[arg(long, hide = true)]
    with_parent: bool,
    #[arg(skip)]
    static_files: Option<PathBuf>,
}

impl Dev {
    /// Decides where the page's modules go, and allows pages from other local servers.
    pub(crate) fn configure(&mut self, web: &mut Web) {
        self.static_files.clone_from(&web.files);
        let committee = ClusterDir::new(&self.home).committee_path();
        if self.modules.is_none()
            && web.files.as_ref().is_some_and(|files| is_deployed(&files.join(TYPES_MODULE), &committee))
        {
            self.modules = Some(self.home.join(OWN_MODULES));
            web.modules.clone_from(&self.modules);
        }
        web.hosts.extend(["localhost", "127.0.0.1", "::1"].map(String::from));
    }

    pub(super) fn run(self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        if let Some(directory) = &self.static_files {
            fs::create_dir_all(directory).map_err(|error| cannot("create", directory, &error))?;
        }
        self.check_is_not_served()?;
        let cluster = self.open_or_create(hooks)?;
        let _lock = cluster.lock().map_err(|_| {
            Failure::failed(format!(
                "cannot lock {}. Stop the cluster that runs there, or choose another --home and --port",
                self.home.display()
            ))
        })?;
        let addresses = cluster.listen_addresses(self.port)?;
        check_ports(&addresses)?;
        if addresses != cluster.listen_addresses(None)? {
            cluster.move_to(&addresses)?;
        }
        cluster.confirm_restart()?;
        if let Some(directory) = self.modules.as_ref().or(self.static_files.as_ref()) {
            write_modules(hooks, &cluster, directory, self.dates, output)?;
        }
        dev_replicas::run(hooks, &self.home, self.with_parent, output)
    }

    fn check_is_not_served(&self) -> Result<(), Failure> {
        let Some(served) = &self.static_files else { return Ok(()) };
        let served = served.canonicalize().map_err(|error| cannot("find", served, &error))?;
        // The cluster's directory may not exist yet.
        if existing_part(&self.home).is_some_and(|path| path.starts_with(&served)) {
            return Err(Failure::usage(format!(
                "the replicas would serve their own secret keys, because {} is among the static files. \
                 Pass a --home outside {}",
                self.home.display(),
                served.display()
            )));
        }
        Ok(())
    }

    fn open_or_create(&self, hooks: &dyn Hooks) -> Result<ClusterDir, Failure> {
        let cluster = ClusterDir::new(&self.home).with_initial_state(hooks.initial_state());
        if !files::exists(&cluster.committee_path())? {
            let settings = ClusterSettings::of(REPLICAS, self.port.unwrap_or(FIRST_PORT));
            cluster.create(ClusterSettings { rules: hooks.newest_rules(), ..settings })?;
        } else if cluster.homes().is_empty() {
            return Err(Failure::usage(format!(
                "{} has a committee file, but no replicas. Choose another directory with --home",
                self.home.display()
            )));
        }
        Ok(cluster)
    }
}

fn write_modules(
    hooks: &dyn Hooks,
    cluster: &ClusterDir,
    directory: &Path,
    dates: bool,
    output: Output,
) -> Result<(), Failure> {
    fs::create_dir_all(directory).map_err(|error| cannot("create", directory, &error))?;
    // An application that works with bytes has no types, and its page uses `connectBytes`.
    if hooks.application(&NodeDir::new("."), None)?.schema().is_some() {
        let file = directory.join(TYPES_MODULE);
        let committee = Some(cluster.committee_path());
        Generate::Typescript { file, committee, dates, is_for_dev: true }.run(hooks, output)?;
    }
    let client = directory.join(CLIENT_MODULE);
    replace_public(&client, CLIENT.as_bytes())?;
    output.print(&json!({"client": client.to_string_lossy()}), |_| format!("Wrote {}.", client.display()))
}
