//! Tests which members are named in each situation of a cluster of four.

use super::{Health, LogicAction, LogicReason, LogicSummary, Observation, Reach, ReleaseSummary, Survey};
use outvote_node::status::DiskLevel;
use outvote_transport::VersionMismatch;
use outvote_types::PublicKey;
use serde_json::json;

/// Each replica is written as a condition, or as its program, the active logic, and `!` if it skips
/// blocks.
fn survey(replicas: [&str; 4]) -> Survey {
    let member = |(id, text): (u8, &str)| {
        let mut member =
            Observation { link_key: PublicKey([id; 32]), reach: Reach::Responds, ..Observation::default() };
        match text {
            "offline" | "older" | "newer" => member.reach = Reach::Offline,
            "relayed" => member.reach = Reach::ByPeers,
            "behind" => member.is_behind = true,
            "observer" => member.own.observer = true,
            "hung" => member.own.disk_stuck = true,
            "stalled" => member.is_stalled = true,
            "full" => member.disk.level = DiskLevel::Full,
            "late" => {
                member.own.clock_wrong = true;
                member.own.clock_ahead_us = Some(-3_600_000_000);
            }
            _ => {}
        }
        member.version_mismatch = match text {
            "older" => Some(VersionMismatch::Older),
            "newer" => Some(VersionMismatch::Newer),
            _ => None,
        };
        member.logic = text.split_once(' ').map(|(program, active)| {
            let logic = json!({
                "program": program,
                "is_agreed": active != "-",
                "active": Some(active.trim_end_matches('!')).filter(|active| *active != "-"),
                "skips_after": active.ends_with('!').then_some(7),
            });
            serde_json::from_value(logic).unwrap()
        });
        member
    };
    Survey { f: 1, quorum: 3, members: (0..).zip(replicas).map(member).collect() }
}

fn banner(replicas: [&str; 4]) -> String {
    survey(replicas).health().describe(|key| ["Ada", "Ben", "Cy", "Dee"][usize::from(key.0[0])].into())
}

#[test]
fn no_single_member_can_make_the_cluster_look_paused() {
    let claims = ["offline", "older", "newer", "behind", "observer", "hung", "stalled", "full", "late"];
    for claim in claims.into_iter().chain(["b a!", "x x", "x x!", "a a!"]) {
        assert_eq!(survey(["a a", "a a", claim, "a a"]).health(), Health::Writable, "{claim}");
    }
    assert_eq!(survey(["a a", "a a", "relayed", "relayed"]).health(), Health::Writable);
}

#[test]
fn each_pause_names_the_members_who_can_end_it() {
    let cases = [
        (["ok", "ok", "offline", "offline"], "1 of Cy, Dee can be reached"),
        (["ok", "offline", "offline", "offline"], "2 of Ben, Cy, Dee can be reached"),
        (["ok", "ok", "observer", "offline"], "Dee can be reached"),
        (["ok", "ok", "observer", "observer"], "1 of Cy, Dee has been restored"),
        (["ok", "ok", "behind", "offline"], "Cy has caught up"),
        (["ok", "ok", "late", "observer"], "Cy has a correct clock"),
        (["ok", "ok", "full", "offline"], "Cy has disk space"),
        (["ok", "ok", "hung", "offline"], "Cy is no longer stuck"),
        (["stalled"; 4], "2 of Ada, Ben, Cy, Dee are no longer stuck"),
        (["older", "ok", "ok", "older"], "1 of Ada, Dee has updated"),
        (["a a", "a a", "b a!", "b a!"], "1 of Ada, Ben has updated"),
        (["a a", "a a", "b a!", "offline"], "Dee can be reached"),
        (["a b", "b a!", "b a!", "b a!"], "1 of Ben, Cy, Dee has run the previous program again"),
        (["b b", "b b", "b a!", "offline"], "Cy has caught up"),
    ];
    for (replicas, remedy) in cases {
        assert_eq!(banner(replicas), format!("writes are paused until {remedy}"), "{replicas:?}");
    }
    assert_eq!(banner(["newer"; 4]), "this program must be updated");
}

fn logic_action(replicas: [&str; 4]) -> Option<(LogicReason, String, usize, Vec<u16>)> {
    let LogicAction { reason, run, needed, replicas } = LogicSummary::of(&survey(replicas))?.action?;
    Some((reason, run, needed, replicas))
}

// E24, E26, E28
#[test]
fn the_machines_that_must_act_are_named_in_each_stage_of_a_change_of_logic() {
    use LogicReason::{BlocksNotExecuted, Minority, NoQuorum, StateNotCopied};
    let cases = [
        (["a a", "a a", "a a", "b a!"], Minority, "a", 1, vec![3]),
        (["a a", "a a", "b a", "b a!"], NoQuorum, "b", 1, vec![0, 1]),
        (["offline", "a a", "b a", "b a"], NoQuorum, "b", 1, vec![0, 1]),
        (["a b!", "b b", "b b", "b b"], Minority, "b", 1, vec![0]),
        (["b a!", "b a!", "b a!", "b a!"], BlocksNotExecuted, "a", 2, vec![0, 1, 2, 3]),
        (["a b", "b a!", "b a!", "b a!"], BlocksNotExecuted, "a", 1, vec![1, 2, 3]),
        (["b b", "b b", "b a!", "offline"], StateNotCopied, "a", 1, vec![2]),
        // Replica 0 lies.
        (["a a", "b b", "b a!", "b a!"], StateNotCopied, "a", 1, vec![2, 3]),
        (["x x!", "b a!", "b a!", "b a!"], BlocksNotExecuted, "a", 2, vec![1, 2, 3]),
        (["a -", "a -", "unnamed", "offline"], NoQuorum, "a", 1, vec![2, 3]),
    ];
    for (replicas, reason, run, needed, named) in cases {
        assert_eq!(logic_action(replicas), Some((reason, run.into(), needed, named)), "{replicas:?}");
    }
}

#[test]
fn a_tie_offers_both_logics_because_the_active_one_may_be_the_newer() {
    let alternative = |replicas| {
        let survey = survey(replicas);
        LogicSummary::of(&survey).unwrap().action.unwrap().alternative(&survey).cloned()
    };
    assert_eq!(alternative(["a b", "a b", "b b", "b b"]).as_deref(), Some("b"));
    assert_eq!(alternative(["offline", "a a", "b a", "b a"]), None);
}

#[test]
fn an_outage_is_not_blamed_on_the_logic() {
    assert_eq!(logic_action(["a a", "a a", "a a", "offline"]), None);
    assert_eq!(logic_action(["a a", "a a", "offline", "offline"]), None);
}

/// Each letter is a replica: `o`lder, `n`ewer, the `s`ame, or `-` for an offline one.
fn release_action(replicas: &[u8; 4]) -> Option<(bool, usize, Vec<u16>)> {
    let replicas = replicas.map(|letter| match letter {
        b'o' => "older",
        b'n' => "newer",
        b's' => "ok",
        _ => "offline",
    });
    let release = ReleaseSummary::of(&survey(replicas))?;
    Some((release.pauses_writes, release.needed, release.replicas))
}

// M18
#[test]
fn the_machines_that_must_act_are_named_in_each_stage_of_a_change_of_release() {
    assert_eq!(release_action(b"oooo"), Some((false, 3, vec![0, 1, 2, 3])));
    assert_eq!(release_action(b"osoo"), Some((false, 2, vec![0, 2, 3])));
    assert_eq!(release_action(b"os-o"), Some((true, 2, vec![0, 3])));
    assert_eq!(release_action(b"osso"), Some((true, 1, vec![0, 3])));
    assert_eq!(release_action(b"ssso"), Some((false, 0, vec![3])));
    assert_eq!(release_action(b"nsno"), Some((true, 1, vec![1, 3])));
    assert_eq!(release_action(b"ss--"), None);
}

#[test]
fn one_liar_cannot_make_the_others_look_outdated() {
    assert_eq!(release_action(b"snss"), Some((false, 0, vec![])));
}
