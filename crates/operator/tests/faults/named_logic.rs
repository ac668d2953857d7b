//! Changes an application's named logic on real processes, in any order (E23 to E28).

use super::{Fragile, NEW_LOGIC, Net, OLD_LOGIC};
use crate::TIMEOUT;
use outvote::prelude::*;
use outvote_testkit::until;
use serde_json::Value;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::task::JoinHandle;

/// Writers pause this long after each count. Replicas serve `status` at low priority, so it would
/// starve on a machine that the writers keep busy.
const PAUSE: Duration = Duration::from_millis(25);

/// Clients that keep counting. The old logic adds 1, and the new one adds 2.
pub(super) struct Writers {
    is_done: Arc<AtomicBool>,
    tasks: Vec<JoinHandle<Vec<u64>>>,
}

impl Writers {
    pub(super) fn start(net: &Net) -> Self {
        let is_done = Arc::new(AtomicBool::new(false));
        let start = |_| {
            let client: TypedClient<Fragile<false>> = net.client().0.typed();
            let is_done = Arc::clone(&is_done);
            net.runtime.spawn(async move {
                let mut counts = Vec::new();
                while !is_done.load(Ordering::Relaxed) {
                    match client.execute("count".into()).await {
                        Ok(count) => counts.push(count),
                        // Too few replicas store the result of a block that the others have copied.
                        Err(CallError::Client(outvote::client::ClientError::Contradicted { .. })) => {}
                        Err(error) => panic!("{error}"),
                    }
                    tokio::time::sleep(PAUSE).await;
                }
                counts
            })
        };
        Self { tasks: (0..3).map(start).collect(), is_done }
    }

    /// Checks that no count was confirmed twice, and that the state has all of them. A lost write
    /// or a second history would hand out a count again.
    pub(super) fn finish(self, net: &Net) {
        self.is_done.store(true, Ordering::Relaxed);
        let mut counts = Vec::new();
        for task in self.tasks {
            let own = net.finish(task).unwrap();
            assert!(own.is_sorted_by(|count, next| count < next), "{own:?}");
            counts.extend(own);
        }
        counts.sort_unstable();
        assert!(counts.is_sorted_by(|count, next| count < next), "{counts:?}");
        assert!(net.execute(["count"]) > counts.last().copied().unwrap_or(0));
    }
}

impl Net {
    pub(super) fn with_old_logic(test: &str, n: usize, options: &str) -> Self {
        let mut net = Self::create_with::<false>(test, n, options, OLD_LOGIC);
        (0..n).for_each(|id| net.start(id, OLD_LOGIC));
        assert_eq!(net.execute(["count"]), 1);
        net
    }

    pub(super) fn install(&mut self, id: usize, logic: &str) {
        self.stop(id);
        self.start(id, logic);
    }

    pub(super) fn kill(&mut self, id: usize) {
        self.replicas[id] = None;
    }

    pub(super) fn logic(&self) -> Value {
        let text = self.output("status --home net --output json", "").1;
        serde_json::from_str::<Value>(text.lines().next().unwrap()).unwrap()["logic"].take()
    }

    /// Waits until `status` shows this logic as active on every replica, with nothing left to do.
    fn until_active(&self, logic: &str) {
        let is_settled = |found: Value| found["active"] == logic && found["action"].is_null();
        until("the logic is active", TIMEOUT, || is_settled(self.logic()).then_some(()));
    }

    fn step_of_a_count(&self) -> u64 {
        let before = self.execute(["count"]);
        self.execute(["count"]) - before
    }
}

// E23, E24, E25
#[test]
#[ignore = "slow"]
fn a_fix_is_installed_on_one_replica_at_a_time_while_clients_write() {
    let test = "named_logic::a_fix_is_installed_on_one_replica_at_a_time_while_clients_write";
    let mut net = Net::with_old_logic(test, 4, "");
    let writers = Writers::start(&net);
    net.install(3, NEW_LOGIC);
    net.until_printed("status --home net", "another logic than old runs on replica 3");
    net.until_logged(3, "which is missing on replicas 0, 1 and 2");
    net.until_served(3, "/readyz", "waits for the cluster to switch");

    net.install(2, NEW_LOGIC);
    let remedy = "run the program with the logic new on 1 of these: replica 0, replica 1";
    net.until_printed("status --home net", remedy);
    assert!(net.run("doctor --home net", "", 1).contains(remedy));
    net.until_logged(0, "writes are paused, because the logic old is missing on replicas 2 and 3");

    net.install(1, NEW_LOGIC);
    net.until_logged(3, "the logic new is active");
    net.install(0, NEW_LOGIC);
    net.until_active(NEW_LOGIC);
    writers.finish(&net);
    assert_eq!(net.step_of_a_count(), 2);
    net.until_agreed();

    // The blocks in a backup from after the switch belong to the new logic alone.
    net.run("backup backup --home net/replica-3", NEW_LOGIC, 0);
    (0..4).for_each(|id| net.kill(id));
    let refusal = net.output("restore backup --dry-run", OLD_LOGIC).1;
    assert!(refusal.contains("belongs to the logic new, but this program has the logic old"), "{refusal}");
    net.run("restore backup --dry-run", NEW_LOGIC, 0);
}

// E23, E26
#[test]
#[ignore = "slow"]
fn after_a_crash_of_all_replicas_status_says_where_to_run_the_previous_program() {
    let test = "named_logic::after_a_crash_of_all_replicas_status_says_where_to_run_the_previous_program";
    let mut net = Net::with_old_logic(test, 4, "");
    let writers = Writers::start(&net);
    let confirmed = net.execute(["count"; 3]);
    (0..4).for_each(|id| net.kill(id));
    (0..4).for_each(|id| net.start(id, NEW_LOGIC));
    net.until_printed("status --home net", "start the previous program (logic old) on 2 of these");
    // Both programs now run side by side.
    net.install(2, OLD_LOGIC);
    net.install(3, OLD_LOGIC);
    net.until_logged(0, "the logic new is active");
    net.install(2, NEW_LOGIC);
    net.install(3, NEW_LOGIC);
    net.until_active(NEW_LOGIC);
    assert!(net.execute(["count"]) > confirmed);
    writers.finish(&net);
}

// E27
#[test]
#[ignore = "slow"]
fn a_single_replica_switches_at_its_restart_and_can_go_back() {
    let test = "named_logic::a_single_replica_switches_at_its_restart_and_can_go_back";
    let mut net = Net::with_old_logic(test, 1, "--mode federated");
    let writers = Writers::start(&net);
    for logic in [NEW_LOGIC, OLD_LOGIC, NEW_LOGIC] {
        net.install(0, logic);
        net.execute(["count"]);
        net.until_active(logic);
    }
    writers.finish(&net);
    assert_eq!(net.step_of_a_count(), 2);
}

// E28
#[test]
#[ignore = "slow"]
fn a_cluster_without_a_named_logic_adopts_one_in_a_rolling_upgrade() {
    let test = "named_logic::a_cluster_without_a_named_logic_adopts_one_in_a_rolling_upgrade";
    let mut net = Net::create::<false>(test, 4, "");
    (0..4).for_each(|id| net.start(id, ""));
    let writers = Writers::start(&net);
    (0..2).for_each(|id| net.install(id, OLD_LOGIC));
    net.until_printed(
        "status --home net",
        "run the program with the logic old on 1 of these: replica 2, replica 3",
    );
    (2..4).for_each(|id| net.install(id, OLD_LOGIC));
    net.until_active(OLD_LOGIC);
    (0..4).for_each(|id| net.install(id, NEW_LOGIC));
    net.until_active(NEW_LOGIC);
    writers.finish(&net);
}
