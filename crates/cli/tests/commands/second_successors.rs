//! Successors that cannot continue everything: a second attempt, an outdated backup, and a lock
//! without its blocks.

use crate::PROGRAM;
use crate::backups::intact;
use crate::door::chat;
use crate::gather::{Machine, token_on};
use crate::own_machines::{done, texts};
use crate::successors::{edit_log, open_stopped};
use outvote::NodeDir;
use outvote_node::Settings;
use outvote_replica::Record;
use outvote_testkit::{Running, Stage, Terminal, all_reach_each_other, chat_goes_on, free_ports, until_is};
use outvote_types::Phase;
use std::cell::Cell;
use std::fs;

const ADA: &str = "net/replica-0";
const BEN: &str = "net/replica-1";

fn code_of(stage: &Stage, home: &str) -> String {
    stage.json(&["gather", "--print-code", "--home", home])["code"].as_str().unwrap().into()
}

// H35, H38
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn a_member_of_a_lost_successor_follows_a_second_attempt() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports().to_string();
    done(&stage, &["testnet", "-o", "net", "--mode", "federated", "-n", "3", "--starting-port", &port]);
    let replicas = [0, 1, 2].map(|id| Running::start(&stage, &format!("net/replica-{id}")));
    chat_goes_on(&stage, BEN, "ben");
    chat(&stage, BEN, &["create", "hut"]);
    chat(&stage, BEN, &["send", "hut", "kept"]);
    all_reach_each_other(&stage, "net");
    done(&stage, &["backup", "backup", "--home", ADA]);
    let codes = [ADA, BEN].map(|home| code_of(&stage, home)).join(",");
    drop(replicas);

    let run = |arguments: &[&str]| {
        Terminal::start(&stage, Some((100, 400)), &[arguments, &["--successor", "--expect", &codes]].concat())
    };
    let attempt = |home: &str| {
        let at_ada = run(&["restore", "backup", "--home", home]);
        let token = token_on(&at_ada);
        let terminals = [at_ada, run(&["gather", &token, "--home", BEN])];
        terminals.iter().for_each(|terminal| drop(terminal.until_shown("2 replicas")));
        (token, terminals)
    };
    let (token, terminals) = attempt("first");
    chat(&stage, BEN, &["send", "hut", "lost"]);
    drop(terminals);
    // Repeating the command only starts the replica, even though its inviter is gone.
    let again = run(&["gather", &token, "--home", BEN]).until_shown("2 replicas");
    assert!(!again.contains("second successor"), "{again}");

    let first = NodeDir::new(stage.path(BEN)).lineage().unwrap().present().cluster_id().to_hex();
    let (_, [_at_ada, at_ben]) = attempt("second");
    assert!(at_ben.shown().contains("this token is for a second successor"), "{}", at_ben.shown());
    assert!(stage.path(&format!("{BEN}/data/retired-{first:.16}/state.redb")).exists());
    chat(&stage, BEN, &["send", "hut", "new"]);
    assert_eq!(texts(&stage, "hut", BEN), ["kept", "new"]);
}

// H33, H36, H39
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn an_owner_whose_later_backup_is_refused_starts_the_successor_with_the_printed_command() {
    let stage = Stage::new(PROGRAM);
    let port = free_ports();
    done(&stage, &["testnet", "-o", "net", "--mode", "federated", "--starting-port", &port.to_string()]);
    let [ada, ben, cy] = [0, 1, 2].map(|id| Running::start(&stage, &format!("net/replica-{id}")));
    chat_goes_on(&stage, BEN, "ben");
    let invite = |home| chat(&stage, home, &["invite", "lobby"]).lines().next().unwrap().to_string();
    done(&stage, &["join", &invite(BEN), "--as", "eve", "--home", "eve"]);
    all_reach_each_other(&stage, "net");
    done(&stage, &["backup", "old", "--home", ADA]);

    // Cy comes back on another port, which is a membership change that the old backup lacks.
    cy.stop();
    fs::remove_dir_all(stage.path("net/replica-2/data")).unwrap();
    let moved = format!("127.0.0.1:{}", port + 103);
    let restore = stage.command(&["restore", "--yes", "--address", &moved, "--home", "net/replica-2"]);
    let cy = Running::of(restore, &stage, ".");
    cy.says(&["votes again"]);
    chat(&stage, BEN, &["send", "lobby", "later"]);
    until_is(&["later"], || texts(&stage, "lobby", "eve"));
    all_reach_each_other(&stage, BEN);
    done(&stage, &["backup", "new", "--home", BEN]);
    let bens_code = code_of(&stage, BEN);
    drop((ada, ben, cy));
    let settings = intact(&stage.path("new")).home().config();
    fs::write(settings, "damaged").unwrap();

    let machine = Machine::new(&stage, "ben");
    done(&stage, &machine.arguments(&["--print-code"]));
    let unused_code = machine.code();
    let codes = format!("{},{unused_code}", code_of(&stage, ADA));
    let founding = ["restore", "old", "--home", "ada", "--successor", "--expect", &codes];
    let at_ada = Terminal::start(&stage, Some((100, 400)), &founding);
    let token = token_on(&at_ada);
    let joining = [&*token, "--successor", "--from", "new", "--skip-damaged", "--expect", &codes];
    let refused = stage.run(&machine.arguments(&joining));
    drop(at_ada);
    let (_, advice) = refused.err.split_once("instead, with `outvote ").expect(&refused.err);
    let advice: Vec<&str> = advice.split_once('`').unwrap().0.split(' ').collect();

    let outdated = stage.run(&[&advice[..], &["--expect", &unused_code]].concat());
    assert!(outdated.code == 2 && outdated.err.contains(&format!("Pass {bens_code}")), "{outdated:?}");
    let successor =
        Running::of(stage.command(&[&advice[..], &["--expect", &bens_code]].concat()), &stage, ".");
    successor.says(&["`outvote chat recover`"]);
    successor.says(&["The replica runs until you stop"]);
    // The damaged settings are replaced by those of Ben's place in the committee.
    let network = Settings::load(&NodeDir::new(stage.path("ben")).config()).unwrap().network;
    assert_eq!(network.http.port(), port + 1);
    assert_eq!(network.listen.to_string(), machine.address);
    let asked = stage.run(&["join", &invite("ben"), "--home", "eve"]);
    assert!(asked.err.contains("the old machine \"replica 1"), "{asked:?}");
}

// H36
#[test]
fn a_founder_is_warned_of_a_lock_whose_blocks_it_lacks() {
    let stage = Stage::with_testnet(PROGRAM, "net");
    let [ada, others @ ..] = [0, 1, 2, 3].map(|id| Running::start(&stage, &format!("net/replica-{id}")));
    for name in ["ada", "ben"] {
        chat_goes_on(&stage, "net", name);
    }
    all_reach_each_other(&stage, "net");
    ada.stop();
    drop(others);
    assert_eq!(open_stopped(&stage, ADA).incomplete_lock(), None);
    let last = open_stopped(&stage, ADA).executed().0;
    // While Ada's replica stops, it may still lock a block that it does not execute.
    let locked = Cell::new(last);
    edit_log(&NodeDir::new(stage.path(ADA)), |record| match record {
        Record::Block(block) => block.header.body.sequence < last,
        Record::Certificate(it) => {
            locked.set(locked.get().max(it.sequence));
            it.phase != Phase::Commit || it.sequence < last
        }
        _ => true,
    });
    let locked = locked.get();
    assert_eq!(open_stopped(&stage, ADA).incomplete_lock(), Some(locked));

    let restore = ["restore", "--successor", "--expect", &code_of(&stage, ADA), "--home", ADA];
    let founder = Running::of(stage.command(&restore), &stage, ".");
    founder.says(&[&format!("warning: the old cluster may have committed blocks up to {locked},")]);
    founder.says(&["The replica runs until you stop"]);
    let handovers = NodeDir::new(stage.path(ADA)).handovers().unwrap();
    assert!(handovers.first().unwrap().record.origin.sequence < last);
}
