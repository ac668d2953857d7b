//! Runs the operator commands on the directory of an embedded replica.

use super::has_run_alone;
use crate::guestbook::Guestbook;
use crate::run;
use outvote::NodeDir;
use outvote::prelude::*;
use outvote::replica::Settings;
use outvote::replica::{RunningNode, start_single};
use std::fs;

#[tokio::test(flavor = "multi_thread")]
async fn an_embedded_replica_is_restored_and_then_gets_a_permanent_address() {
    if has_run_alone("types::embedded::an_embedded_replica_is_restored_and_then_gets_a_permanent_address") {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let home = NodeDir::new(directory.path().join("data"));
    let directory = directory.path();
    let open = || start_single(home.root(), Guestbook.into_application());
    let sign = async |replica: &RunningNode| {
        replica.client().await.unwrap().typed::<Guestbook>().execute("Hello".into()).await.unwrap()
    };
    let replica = open().await.unwrap();
    assert_eq!(sign(&replica).await, 1);
    run(directory, "backup saved --home data", 0);
    replica.stop().await;

    fs::remove_dir_all(home.root()).unwrap();
    let (_, report) = run(directory, "restore saved --successor --home data", 0);
    assert!(report.contains("Restored the embedded replica"), "{report}");
    let replica = open().await.unwrap();
    assert_eq!(sign(&replica).await, 2);

    let prepare = "gather --print-code --home data --name ada --address 127.0.0.1:4100";
    let settings = || Settings::load(&home.config()).unwrap().network;
    assert!(run(directory, "gather --home data", 2).1.contains("again with --address"));
    assert!(run(directory, prepare, 1).1.contains("is in use"));
    assert_eq!(settings().listen.port(), 0);
    replica.stop().await;

    run(directory, prepare, 0);
    assert_eq!((settings().listen.port(), settings().http.port()), (4100, 4000));
    assert_eq!(home.load_committee().unwrap().addresses, ["127.0.0.1:4100"]);
    assert!(fs::read_to_string(home.committee()).unwrap().contains("\"ada\""));
    assert_eq!(home.handovers().unwrap().len(), 1);

    run(directory, "generate typescript --committee data/config/committee.toml", 0);
    assert!(run(directory, "generate typescript", 0).1.contains("no longer exports `cluster`"));
}
