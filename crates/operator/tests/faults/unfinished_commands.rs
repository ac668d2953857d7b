//! Commands and queries that hang the application or end its process.

use super::{Fragile, HANGING, HOLD, Net, Order};
use crate::TIMEOUT;
use outvote::codec::Codec as _;
use outvote::prelude::*;
use outvote::protocol::{Blob, Operation};
use outvote_testkit::until;
use std::fs;

/// Returns the ID in the `reject` command that `doctor` suggests.
fn suggested_id(doctor: &str) -> String {
    doctor.split_once("`fragile reject ").unwrap().1.split_once('`').unwrap().0.into()
}

// Faults: F-L19
#[test]
#[ignore = "slow"]
fn a_command_that_hangs_is_named_and_the_operators_reject_it() {
    let test = "unfinished_commands::a_command_that_hangs_is_named_and_the_operators_reject_it";
    let mut net = Net::create::<false>(test, 4, "");
    (0..4).for_each(|id| net.start(id, ""));
    assert_eq!(net.execute(["count"]), 1);
    let (client, author) = net.client();
    let client = client.typed::<Fragile<false>>();
    let hanging = net.runtime.spawn(async move { (client.execute("hang".into()).await, client) });

    (0..4).for_each(|id| drop(net.until_served(id, "/readyz", &format!("by author {author}"))));
    let doctor = net.until_printed("doctor --home net", "(replicas: 0, 1, 2, 3)");
    let id = suggested_id(&doctor);
    let name =
        format!("the command at position 0 of block {} by author {author}", id.split('-').next().unwrap());
    assert!(doctor.contains(&name), "{doctor}");
    net.until_printed("status --home net", &name);
    net.until_logged(0, &format!("{name} for several seconds (`Obey`)"));

    let reject = |id: &str, replica: usize| format!("reject {id} --home net/replica-{replica}");
    assert!(net.run(&reject(&id, 0), "", 2).contains("Stop the replica first"));
    // The last replica's operator only restarts it, so it hangs again while it replays its log.
    (0..4).for_each(|replica| net.stop(replica));
    net.start(3, "");
    let refusals = [
        ("junk", "not a command's ID"),
        ("1-0-0123456789abcdef", "has executed block 1"),
        ("999-0-0123456789abcdef", "not known to be stuck"),
    ];
    for (wrong, reason) in refusals {
        assert!(net.run(&reject(wrong, 0), "", 2).contains(reason), "{wrong}");
    }
    for replica in 0..3 {
        net.run(&reject(&id, replica), "", 0);
        net.start(replica, "");
    }
    // The client has kept resending its request. The write is gone, and the session works.
    let (result, client) = net.finish(hanging).unwrap();
    assert!(
        matches!(&result, Err(CallError::Rejected(one)) if one.code == "rejected-by-operators"),
        "{result:?}"
    );
    assert_eq!(net.finish(client.execute("count".into())).unwrap(), 2);

    net.until_served(3, "/readyz", &name);
    net.until_printed("doctor --home net/replica-3", "other operators have rejected this command");
    net.stop(3);
    net.run(&reject(&id, 3), "", 0);
    net.start(3, "");
    net.until_agreed();
    net.until_served(3, "/readyz", "200 OK");
}

/// Uses two clusters at once, so that their stalls overlap.
#[test]
#[ignore = "slow"]
fn a_stalled_query_is_reported_and_a_private_author_is_shown_only_to_the_operator() {
    let test =
        "unfinished_commands::a_stalled_query_is_reported_and_a_private_author_is_shown_only_to_the_operator";
    let [mut writing, mut reading] = [(); 2].map(|()| Net::create::<true>(test, 1, "--mode federated"));
    writing.start(0, "");
    reading.start(0, "");
    let (client, author) = writing.client();
    writing
        .runtime
        .spawn(async move { client.typed::<Fragile<true>>().execute("hang".into()).await.is_ok() });
    let client = reading.client().0.typed::<Fragile<true>>();
    let asking = reading.runtime.spawn(async move {
        client.execute("count".into()).await.unwrap();
        client.query_latest(true).await.is_ok()
    });
    until("the query runs", TIMEOUT, || reading.path(HANGING).exists().then_some(()));
    asking.abort();

    let readyz = writing.until_served(0, "/readyz", "stuck in the command at position 0");
    fs::create_dir_all(writing.path("stranger/config")).unwrap();
    fs::copy(writing.path("net/committee.toml"), writing.path("stranger/config/committee.toml")).unwrap();
    let status = writing.until_printed("status --home stranger --output json", "\"stalled\":{");
    for public in [readyz, status, writing.until_served(0, "/status", "cluster")] {
        assert!(!public.contains(&author) && !public.contains("Obey"), "{public}");
    }
    writing.until_logged(0, &author);
    writing.until_printed("doctor --home net/replica-0", &author);

    reading.until_served(0, "/readyz", "stuck in a query");
    reading.until_printed("doctor --home net", "restart the replica, which does not repeat the query");
    reading.stop(0);
    reading.start(0, "");
    reading.until_served(0, "/readyz", "200 OK");
}

#[test]
#[ignore = "slow"]
fn the_next_start_names_a_command_that_ended_the_process() {
    let test = "unfinished_commands::the_next_start_names_a_command_that_ended_the_process";
    let mut net = Net::create::<false>(test, 1, "--mode federated");
    // Each case has a request, the first name of its fatal command, and the exact name.
    let cases: [(&[&str], &str, &str); 3] = [
        (&["overflow"], "the command at position 0", "the command at position 0"),
        (&["count", "count", "abort", "count"], "the command at position 1", "the command at position 2"),
        (&["abort later"], "the scheduled command at position 0", "the scheduled command at position 0"),
    ];
    net.start(0, "");
    for (commands, first_name, exact_name) in cases {
        let (client, author) = net.client();
        let payloads = commands.iter().map(|text| Blob::new(Order::from(*text).to_bytes().unwrap()).unwrap());
        let request =
            client.start(payloads.map(|payload| Operation { author: None, query: false, payload }).collect());
        assert!(!net.until_exit(0).success());

        fs::write(net.path(HOLD), "").unwrap();
        net.spawn(0, "");
        net.until_logged(
            0,
            &format!("previous process ended while the application was executing {first_name}"),
        );
        net.until_logged(0, "(`Obey`). The command now runs again");
        fs::remove_file(net.path(HOLD)).unwrap();
        assert!(!net.until_exit(0).success());
        let doctor = net.run("doctor --home net/replica-0", "", 1);
        assert!(doctor.contains(exact_name), "{doctor}");
        assert!(doctor.contains(&author) || exact_name.contains("scheduled"), "{doctor}");

        net.run(&format!("reject {} --home net/replica-0", suggested_id(&doctor)), "", 0);
        net.start(0, "");
        net.finish(request.finished()).unwrap();
    }
    // Only the three fatal commands are missing from the count.
    assert_eq!(net.execute(["count"]), 5);
    net.stop(0);
    assert!(!net.output("doctor --home net/replica-0", "").1.contains("the process ended"));
}
