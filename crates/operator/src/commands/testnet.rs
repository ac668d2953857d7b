//! `outvote testnet`: creates the replica directories of a whole cluster on one machine.

use crate::cluster_dir::{ClusterDir, ClusterSettings, PEER_PORT_OFFSET};
use crate::common::address::PublicAddress;
use crate::common::failure::Failure;
use crate::common::output::Output;
use crate::hooks::Hooks;
use crate::mode_option::ModeOption;
use crate::parameters::Agreed;
use crate::snapshot_source::SnapshotSource;
use clap::Args;
use outvote_util::shell::shell_word;
use serde_json::json;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// Creates the replica directories of a test network on this machine, without starting them.
///
/// Use this only for testing, because one person holds all the keys.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote testnet -n 4 -o ./net --starting-port 5000")]
pub struct Testnet {
    /// The number of replicas. Defaults to 4, or 3 with `--mode federated`.
    #[arg(short = 'n', long)]
    replicas: Option<usize>,
    /// Creates one replica for each of these host names or IP addresses, such as containers. Every
    /// replica then uses the first replica's ports. Move each directory to its host.
    #[arg(long, value_name = "HOST,...", value_delimiter = ',', value_parser = host, conflicts_with = "replicas")]
    hosts: Vec<String>,
    /// The fault tolerance mode of the cluster.
    #[arg(long, value_enum, default_value_t = ModeOption::Byzantine)]
    mode: ModeOption,
    /// The directory to create.
    #[arg(short = 'o', long = "folder")]
    folder: PathBuf,
    /// Replica i serves HTTP on this port + i, and listens for replicas and clients on this
    /// port + 100 + i.
    #[arg(long, default_value_t = 4000)]
    starting_port: u16,
    /// Allows `outvote traitor` to make the replicas lie.
    #[arg(long)]
    demo: bool,
    /// Starts the network from this snapshot file, which `outvote snapshot save` creates.
    #[arg(long, value_name = "SNAPSHOT")]
    from: Option<PathBuf>,
    #[command(flatten)]
    agreed: Agreed,
}

impl Testnet {
    pub(crate) fn run(self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        let mut seen = BTreeSet::new();
        if let Some(host) = self.hosts.iter().find(|host| !seen.insert(host.to_lowercase())) {
            return Err(Failure::usage(format!(
                "--hosts names {host} twice. Each replica needs its own host"
            )));
        }
        let replicas = if self.hosts.is_empty() { self.replicas } else { Some(self.hosts.len()) };
        let dir = ClusterDir::new(&self.folder)
            .with_hosts(self.hosts.clone())
            .with_initial_state(hooks.initial_state());
        let from = self.from.as_deref().map(SnapshotSource::open).transpose()?;
        let cluster_settings = ClusterSettings {
            mode: self.mode.into(),
            replicas: replicas.unwrap_or(self.mode.default_replicas()),
            first_port: self.starting_port,
            demo: self.demo,
            parameters: self.agreed.parameters(),
            rules: hooks.newest_rules(),
        };
        let (file, created) = dir.make(cluster_settings, from.as_ref())?;
        let cluster = file.committee.cluster_id().to_hex();
        let homes = dir.homes();
        homes.iter().try_for_each(|home| hooks.prepare_directory(home))?;
        let names: Vec<_> = homes.iter().map(|home| home.to_string_lossy()).collect();
        let committee = dir.committee_path();
        let result = json!({"cluster": cluster, "homes": names, "committee": committee.to_string_lossy()});
        output.print(&result, |_| {
            let start = |(id, home): (usize, &PathBuf)| {
                let host = self.hosts.get(id).map(|host| format!("    # on {host}")).unwrap_or_default();
                format!("  outvote start --home {}{host}", shell_word(home))
            };
            let starts: Vec<String> = homes.iter().enumerate().map(start).collect();
            let http = self.starting_port;
            let peer = self.starting_port + PEER_PORT_OFFSET;
            let others = if self.hosts.is_empty() { "the following ports" } else { "the same ports" };
            let ports = format!("replica 0 uses http://127.0.0.1:{http} and port {peer}, and the others use");
            format!("cluster {cluster}\n{ports} {others}\nstart each replica:\n{}", starts.join("\n"))
        })?;
        created.keep();
        Ok(())
    }
}

/// Validates one entry of `--hosts`.
fn host(text: &str) -> Result<String, &'static str> {
    match PublicAddress::parse(&format!("{text}:1")) {
        Ok(_) => Ok(text.into()),
        Err(_) => {
            Err("expected a host name or an IP address without a port, such as replica-0, 192.0.2.7 or \
                       [2001:db8::7]. To choose the ports, use --starting-port")
        }
    }
}
