//! Tests that an in-process cluster raises the limit on open files, which is low on macOS.

use crate::support::Counter;
use outvote::Cluster;
use std::process::Command;

/// The limit applies to a whole process, so the test runs itself again in a new one.
#[tokio::test(flavor = "multi_thread")]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
async fn a_cluster_starts_under_a_low_soft_limit() {
    if std::env::var_os("LIMITED").is_some() {
        // `Counter::default` would raise the limit itself.
        let cluster = Cluster::start(4, || Counter { is_wrong: None }).await.unwrap();
        cluster.client().await.unwrap().submit_bytes("up").await.unwrap();
        return cluster.stop().await;
    }
    let script = r#"ulimit -Sn 32 && LIMITED=1 exec "$0" --include-ignored open_files::"#;
    let output =
        Command::new("sh").args(["-c", script]).arg(std::env::current_exe().unwrap()).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"), "{output:?}");
}
