//! A scenario with a leader that proposes late, but orders many requests (P10).

use super::{SECOND, has_no_violation, id, top_view, with};
use outvote_sim::{Fault, Plan};

/// Lets the leader run only every 51 ms for `duration_us`, and returns true if it is replaced.
/// Its 60 clients keep it productive if a block with 8 requests is full, but not if that takes 30.
pub fn is_replaced(duration_us: u64, batch_count_max: usize) -> bool {
    let mut plan = Plan::quiet(10, 4);
    plan.window = 1;
    plan.think_us = 50_000;
    plan.tunables.batch_count_max = batch_count_max;
    plan.tunables.batch_growth = 16;
    plan.network.delay_min_us = 2_000;
    plan.network.delay_max_us = 2_000;
    let mut world = with(plan);
    for _ in 0..60 {
        world.add_client(u64::MAX / 2);
    }
    world.run_for(2 * SECOND + 100_000);
    for _ in 0..duration_us / 51_000 {
        world.inject_fault(&Fault::Pause(id(0)));
        world.run_for(50_000);
        world.inject_fault(&Fault::Resume(id(0)));
        world.run_for(1_000);
    }
    world.run_for(SECOND);
    has_no_violation(&world);
    top_view(&world) > 0
}
