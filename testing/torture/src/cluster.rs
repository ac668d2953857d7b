//! Starts the cluster that a fault scenario (nemesis) runs against.

use crate::error::RoundError;
use crate::round::ClusterSetup;
use outvote_client::CommitteeFile;
use outvote_testkit::cluster::{Cluster, ClusterFiles, Launch, Proxies};
use outvote_testkit::reserve_ports;
use std::fs;
use std::path::Path;
use std::process::Command;

/// Creates replica directories in `folder` with `outvote testnet`, on free ports, and starts the
/// replicas, behind proxies if `setup` asks for them. Returns once the cluster is healthy.
///
/// # Errors
/// Fails if the cluster cannot be created or started, or does not become healthy in time.
pub(crate) async fn start(
    setup: ClusterSetup,
    n: usize,
    seed: u64,
    program: &Path,
    folder: &Path,
) -> Result<(Cluster, Option<Proxies>), RoundError> {
    let result = Command::new(program)
        .args(["testnet", "-n", &n.to_string(), "--mode", setup.mode.name()])
        .args(["--app", setup.app, "--starting-port"])
        .arg(reserve_ports(n)?.to_string())
        .args(setup.more)
        .arg("-o")
        .arg(folder)
        .output()?;
    if !result.status.success() {
        return Err(RoundError::failed(String::from_utf8_lossy(&result.stderr)));
    }
    let committee = CommitteeFile::parse(&fs::read_to_string(folder.join("committee.toml"))?)
        .map_err(|error| RoundError::failed(error.to_string()))?;
    let files = ClusterFiles { folder: folder.into(), committee };
    for (key, value) in setup.settings {
        files.set_all(&[(*key, value.to_string())])?;
    }
    let mut proxies = None;
    if setup.uses_proxies {
        let between = Proxies::start(&files.committee, seed).await?;
        for id in 0..n {
            files.show(id, &between.seen_by(id, &files.committee))?;
        }
        proxies = Some(between);
    }
    let environment = setup.environment.iter().map(|&(name, value)| (name.into(), value.into())).collect();
    let launch = Launch { environment, ..Launch::default() };
    let mut cluster = Cluster::start_with(program, setup.app, files, vec![launch; n])?;
    cluster.watch().await?;
    cluster.wait_until_healthy().await?;
    Ok((cluster, proxies))
}
