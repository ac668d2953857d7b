//! Tests the replicas' capacities and the quotas for blobs.

use super::blobs::{post, reserve};
use super::town::{DAY_US, Town, person, refused};
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion, GivenApproval, capacity_statement};
use outvote_sdk::committee::ReplicaId;
use outvote_sdk::protocol::WallTime;

pub(super) const MIB: u64 = 1 << 20;
const GIB: u64 = 1 << 30;

fn capacity(town: &Town, replica: u16, bytes: u64) -> ChatOperation {
    let approval = town.approval(replica, town.sandbox.context.time, capacity_statement(bytes));
    ChatOperation::SetCapacity { bytes, approval }
}

/// Publishes the capacities of the first replicas.
pub(super) fn publish(town: &mut Town, capacities: &[u64]) {
    for (replica, bytes) in (0..).zip(capacities) {
        assert_eq!(town.act(&person(99), &capacity(town, replica, *bytes)), Ok(ChatAnswer::CapacitySet {}));
    }
}

fn storage(town: &Town) -> (u64, u64, Vec<u64>) {
    let Ok(ChatAnswer::Storage { quota, used, capacities }) = town.ask(&ChatQuestion::Storage {}) else {
        panic!()
    };
    (quota, used, capacities)
}

// G60
#[test]
pub(super) fn an_extreme_capacity_leaves_the_quota_within_the_honest_values() {
    let mut town = Town::new();
    assert_eq!(storage(&town), (20 * GIB, 0, vec![20 * GIB; 4]));
    for (lie, quota) in [(0, 10 * GIB), (u64::MAX, 30 * GIB)] {
        publish(&mut town, &[50 * GIB, lie, 10 * GIB, 30 * GIB]);
        assert_eq!(storage(&town).0, quota);
    }
}

// G60
#[test]
pub(super) fn a_capacity_cannot_be_forged_or_replayed() {
    let mut town = Town::new();
    let old = capacity(&town, 0, GIB);
    town.wait(1);
    publish(&mut town, &[2 * GIB]);
    town.act(&person(99), &old).unwrap();
    let signed_at = |time| town.approval(0, time, capacity_statement(GIB));
    let now = town.sandbox.context.time;
    let in_two_days = WallTime(town.sandbox.context.time.0 + 2 * DAY_US);
    for (bytes, approval) in [
        (0, signed_at(now)),
        (GIB, GivenApproval { replica: ReplicaId(1), ..signed_at(now) }),
        (GIB, signed_at(in_two_days)),
    ] {
        let forged = ChatOperation::SetCapacity { bytes, approval };
        assert_eq!(refused(town.act(&person(99), &forged)), "bad-operation");
    }
    assert_eq!(storage(&town).2, [2 * GIB, 20 * GIB, 20 * GIB, 20 * GIB]);
}

// G59
#[test]
pub(super) fn a_user_holds_a_quarter_and_all_users_hold_the_quota() {
    let mut town = Town::new();
    let people = [1, 2, 3, 4, 5].map(person);
    town.register(&people[3], "dee").unwrap();
    town.register(&people[4], "fay").unwrap();
    publish(&mut town, &[4 * MIB; 4]);
    // Even an empty blob counts as one chunk.
    let ids = [0, 1, 2, 3].map(|size| reserve(&mut town, &people[0], "lobby", size).unwrap());
    assert_eq!(refused(reserve(&mut town, &people[0], "lobby", 0)), "storage-share-full");
    for user in &people[1..4] {
        reserve(&mut town, user, "lobby", MIB).unwrap();
    }
    assert_eq!(refused(reserve(&mut town, &people[4], "lobby", 0)), "storage-full");

    let index = post(&mut town, &people[0], "lobby", ids[0]).unwrap();
    town.hide(&people[0], "lobby", index).unwrap();
    let id = reserve(&mut town, &people[0], "lobby", 0).unwrap();
    post(&mut town, &people[0], "lobby", id).unwrap();
    town.wait(DAY_US);
    reserve(&mut town, &people[4], "lobby", MIB).unwrap();
    assert_eq!(storage(&town).1, MIB + MIB / 4, "expired reservations no longer count");
}

// G59
#[test]
fn a_user_reserves_one_gibibyte_a_day_even_if_they_delete_it() {
    let mut town = Town::new();
    let ada = person(1);
    for _ in 0..8 {
        let id = reserve(&mut town, &ada, "lobby", 128 * MIB).unwrap();
        let index = post(&mut town, &ada, "lobby", id).unwrap();
        town.hide(&ada, "lobby", index).unwrap();
    }
    assert_eq!(refused(reserve(&mut town, &ada, "lobby", 0)), "too-many");
    reserve(&mut town, &person(2), "lobby", 0).unwrap();
    town.wait(DAY_US);
    reserve(&mut town, &ada, "lobby", 0).unwrap();
}
