//! `outvote gather` in terminals: founding a cluster, resuming after a kill, and inviting.

use crate::PROGRAM;
use crate::door::until_link_is_open;
use outvote_node::joining::JoinToken;
use outvote_operator::overlay::IS_AVAILABLE;
use outvote_session::chain_selection::Anchor;
use outvote_testkit::{PATIENCE, Stage, Terminal, ended, free_ports, until};
use serde_json::Value;

const FOUR_CODES: &str = "Did 4 different people read out exactly these codes? [y/n]";
const BYZANTINE: &str = "The cluster is byzantine: 4 replicas";

/// A friend's machine, whose replica directory has the friend's name.
pub(crate) struct Machine<'a> {
    stage: &'a Stage,
    name: &'static str,
    pub(crate) address: String,
    http: String,
}

impl<'a> Machine<'a> {
    pub(crate) fn new(stage: &'a Stage, name: &'static str) -> Self {
        let port = free_ports();
        Self { stage, name, address: format!("127.0.0.1:{}", port + 100), http: format!("127.0.0.1:{port}") }
    }

    pub(crate) fn arguments<'b>(&'b self, more: &[&'b str]) -> Vec<&'b str> {
        let own =
            ["--home", self.name, "--name", self.name, "--address", &self.address, "--http", &self.http];
        [&["gather"], more, &own].concat()
    }

    pub(crate) fn gather(&self, more: &[&str]) -> Terminal {
        self.terminal(&self.arguments(more))
    }

    /// Kills the command, and runs it again without any of its earlier arguments.
    fn kill_and_resume(&self, killed: Terminal) -> Terminal {
        drop(killed);
        self.terminal(&["gather", "--home", self.name])
    }

    fn terminal(&self, arguments: &[&str]) -> Terminal {
        Terminal::start(self.stage, Some((100, 400)), arguments)
    }

    fn json(&self, arguments: &[&str]) -> Value {
        self.stage.json(&[arguments, &["--home", self.name]].concat())
    }

    pub(crate) fn code(&self) -> String {
        self.json(&["gather", "--print-code"])["code"].as_str().unwrap().into()
    }

    pub(crate) fn public_identity(&self) -> String {
        self.json(&["init", "--again", "--address", &self.address]).to_string()
    }
}

/// Waits for a word that starts with `prefix` on a line of its own, after the text `after`.
fn word_on(terminal: &Terminal, after: &str, prefix: &str) -> String {
    let find = |screen: &str| {
        let words = screen.split_once(after)?.1.split_inclusive([' ', '\n']);
        words
            .filter_map(|word| word.strip_suffix('\n'))
            .find(|word| word.starts_with(prefix))
            .map(String::from)
    };
    find(&terminal.until_screen(prefix, |screen| find(screen).is_some())).unwrap()
}

pub(crate) fn token_on(terminal: &Terminal) -> String {
    word_on(terminal, "Send this command", "ov")
}

pub(crate) fn answer(terminal: &Terminal, question: &str, line: &str) {
    terminal.until_shown(question);
    terminal.type_in(&format!("{line}\n"));
}

/// Invites `new` beside a member's running replica. Returns its terminal, and the change's ID.
fn propose(inviter: &Machine<'_>, more: &[&str], new: &Machine<'_>) -> (Terminal, String) {
    let mut inviting = inviter.terminal(&[&["gather", "--invite", "--home", inviter.name], more].concat());
    let joining = new.gather(&[&token_on(&inviting)]);
    answer(&joining, FOUR_CODES, "y");
    answer(&inviting, &format!("read out exactly {}?", new.code()), "y");
    assert_eq!(inviting.ended(), Some(0), "{}", inviting.shown());
    let shown = inviting.until_shown("outvote committee approve ");
    (joining, shown.split_once("committee approve ").unwrap().1.trim().into())
}

/// Also has the other members approve.
fn invite(inviter: &Machine<'_>, more: &[&str], new: &Machine<'_>, approvers: &[&Machine<'_>]) -> Terminal {
    let (joining, change) = propose(inviter, more, new);
    for approver in approvers {
        approver.json(&["committee", "approve", &change, "--yes"]);
    }
    joining.until_shown(BYZANTINE);
    joining
}

/// H29: the founder proposes other changes than the one that the friends have confirmed.
fn check_that_swaps_get_no_consent(founder: &Machine<'_>, friends: [&Machine<'_>; 3]) {
    let second_machine = Machine::new(founder.stage, "second");
    let swapped = second_machine.json(&["init", "--address", &second_machine.address]).to_string();
    let [ben, cy, dee] = friends.map(Machine::public_identity);
    for (third, mode) in [(&dee, "federated"), (&swapped, "byzantine")] {
        founder.json(&["committee", "add", &ben, &cy, third, "--mode", mode, "--yes"]);
    }
    let newcomers = until("the friends' machines have the state and refuse", PATIENCE, || {
        let status = founder.json(&["status"]);
        let changes = status["changes"].as_array()?.iter();
        let newcomers: Vec<Value> =
            changes.flat_map(|change| change["come"].as_array().unwrap().clone()).collect();
        (newcomers.iter().filter(|new| new["obstacle"] == "unconfirmed").count() == 5).then_some(newcomers)
    });
    assert!(newcomers.iter().all(|new| new["consented"] == false), "{newcomers:?}");
}

/// Members with host addresses may run a program that cannot dial a key address.
fn check_that_a_key_address_asks_for_an_upgrade(inviter: &Machine<'_>) {
    let inviting = inviter.terminal(&["gather", "--invite", "--home", inviter.name]);
    let token = token_on(&inviting);
    let eve = Machine::new(inviter.stage, "eve");
    let arguments = format!(
        "gather {token} --home eve --listen {} --http {} --relays none --no-mdns --no-port-mapping",
        eve.address, eve.http
    );
    let _joining = eve.terminal(&arguments.split(' ').collect::<Vec<_>>());
    inviting.until_shown("ask the members to upgrade first");
}

// H26, H27, H28, H29
#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn four_commands_give_a_byzantine_cluster_that_outlives_its_founder() {
    let stage = Stage::new(PROGRAM);
    let [ada, ben, cy, dee, eve] = ["ada", "ben", "cy", "dee", "eve"].map(|name| Machine::new(&stage, name));
    let at_ada = ada.gather(&[]);
    let token = token_on(&at_ada);
    let shown = at_ada.until_shown("this token works only on this machine's local network");
    assert!(!shown.contains("/#"), "the owner's private link must not stand beside the token: {shown}");
    let at_ben = ben.gather(&[&format!("Run \"outvote gather {token}\".")]);
    at_ben.until_shown("2 of 4 machines are here (ada, ben)");

    // The token and the waiting list survive, even while the applicant is not running.
    drop(at_ben);
    let at_ada = ada.kill_and_resume(at_ada);
    assert_eq!(token_on(&at_ada), token);
    at_ada.until_shown("2 of 4 machines are here (ada, ben)");

    let (first_half, second_half) = token.split_at(70);
    let at_friends = [ben.gather(&[&token]), cy.gather(&[first_half, second_half]), dee.gather(&[&token])];
    at_ada.until_shown(FOUR_CODES);
    let codes = [&ada, &ben, &cy, &dee].map(|machine| format!("{}  {}", machine.code(), machine.name));
    for terminal in at_friends.iter().chain([&at_ada]) {
        let shown = terminal.until_shown(FOUR_CODES);
        assert!(codes.iter().all(|code| shown.contains(code)), "{shown}");
    }

    // Kill the founder and one friend at the question, and another friend after the answer.
    let [at_ben, at_cy, at_dee] = at_friends;
    let at_ada = ada.kill_and_resume(at_ada);
    let at_cy = cy.kill_and_resume(at_cy);
    for terminal in [&at_ben, &at_cy, &at_dee] {
        answer(terminal, FOUR_CODES, "y");
        terminal.until_shown("Confirmed.");
    }
    let at_ben = ben.kill_and_resume(at_ben);
    assert!(!at_ben.until_shown("Confirmed.").contains(FOUR_CODES));

    check_that_swaps_get_no_consent(&ada, [&ben, &cy, &dee]);
    answer(&at_ada, FOUR_CODES, "y");
    for terminal in [&at_ada, &at_ben, &at_cy, &at_dee] {
        terminal.until_shown(BYZANTINE);
    }

    // That message promises that the friends no longer need any block from the founder.
    drop(at_ada);
    let link = word_on(&at_ben, BYZANTINE, "http://");
    at_ben.until_shown("Without a domain, use a tunnel");
    let http_port = |machine: &Machine<'_>| machine.http.rsplit(':').next().unwrap().parse().unwrap();
    until_link_is_open(&link, [&ben, &cy, &dee].map(http_port));
    stage.done(&["join", &link, "--as", "ben", "--home", "bens-phone"]);
    stage.done(&["chat", "send", "lobby", "Ada is gone", "--home", "bens-phone"]);
    assert_eq!(ben.json(&["gather", &token])["mode"], "byzantine", "a finished command only reports");

    let at_eve = invite(&ben, &["--replace", "0"], &eve, &[&cy, &dee]);
    at_eve.until_shown("This machine is replica 0.");
    let mut later = JoinToken::parse(&token).unwrap();
    later.anchor = Anchor::to_carry(outvote::NodeDir::new(stage.path("cy")).lineage().unwrap().present());
    let refused = stage.run(&cy.arguments(&[&later.to_text()]));
    assert!(refused.code == 2 && refused.err.contains("has a member's keys"), "{refused:?}");
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn the_defaults_start_three_crash_tolerant_replicas_and_a_fourth_makes_them_byzantine() {
    let stage = Stage::new(PROGRAM);
    let [ada, ben, cy, dee] = ["ada", "ben", "cy", "dee"].map(|name| Machine::new(&stage, name));
    let at_ada = ada.gather(&[]);
    let token = token_on(&at_ada);
    let at_ben = ben.gather(&[&token]);
    let mut at_cy = cy.gather(&[&token]);
    answer(&at_ada, "press Enter to start with three", "");
    answer(&at_ada, "Start with three machines? [y/N]", "y");
    let question = "Did 3 different people read out exactly these codes?";
    answer(&at_ada, question, "y");
    answer(&at_ben, question, "y");

    // H29: neither a "no" nor a script that expects something else lets the machine join.
    answer(&at_cy, question, "n");
    assert_eq!(at_cy.ended(), Some(1));
    let expected = format!("{},{}", ada.code(), ben.code());
    let swapped = format!("{},{}", ada.code(), "0".repeat(12));
    for (more, code, reason) in [
        (&["--expect", &swapped][..], 1, "the codes are not the ones that you expected"),
        (&["--expect", &expected, "--mode", "byzantine"], 1, "the mode federated instead of byzantine"),
        (&[], 2, "the codes need your confirmation"),
    ] {
        let ended = stage.run(&cy.arguments(more));
        assert!(ended.code == code && ended.err.contains(reason), "{ended:?}");
    }

    // The change can take effect at any point of the resumed command.
    let at_ada = ada.kill_and_resume(at_ada);
    let at_cy = cy.gather(&["--expect", &expected]);
    for terminal in [&at_ada, &at_ben, &at_cy] {
        terminal.until_shown("The cluster is federated: 3 replicas");
    }
    let late = stage.run(&dee.arguments(&[&token]));
    assert!(late.code == 3 && late.err.contains("has gone ahead without this machine"), "{late:?}");
    let _at_dee = invite(&cy, &[], &dee, &[&ben]);
    if IS_AVAILABLE {
        at_cy.until_shown("The membership has changed.");
        check_that_a_key_address_asks_for_an_upgrade(&cy);
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn an_inviter_that_was_offline_while_its_change_took_effect_issues_no_new_token() {
    let stage = Stage::new(PROGRAM);
    let [ada, ben, cy, dee] = ["ada", "ben", "cy", "dee"].map(|name| Machine::new(&stage, name));
    for machine in [&ada, &ben, &cy] {
        stage.done(&machine.arguments(&["--print-code"]));
    }
    let codes = [&ada, &ben, &cy].map(Machine::code).join(",");
    let at_ada = ada.gather(&["--expect", &codes]);
    let at_friends = [&ben, &cy].map(|machine| machine.gather(&[&token_on(&at_ada), "--expect", &codes]));
    for terminal in at_friends.iter().chain([&at_ada]) {
        terminal.until_shown("The cluster is federated: 3 replicas");
    }
    let (at_dee, change) = propose(&ada, &[], &dee);
    until("the new machine has the state", PATIENCE, || {
        (ben.json(&["status"])["changes"][0]["come"][0]["consented"] == true).then_some(())
    });
    drop(at_ada);
    ben.json(&["committee", "approve", &change, "--yes"]);
    at_dee.until_shown(BYZANTINE);
    assert!(!ada.gather(&[]).until_shown(BYZANTINE).contains("Send this command"));
}

#[test]
fn other_commands_find_the_directory_that_gather_has_created() {
    let stage = Stage::new(PROGRAM);
    let run = |arguments: &[&str]| {
        ended(stage.command(arguments).env("HOME", stage.path("user")).output().unwrap())
    };
    let created = run(&["gather", "--print-code", "--address", "127.0.0.1:4177"]);
    assert!(stage.path("user/.local/share/outvote/keys").is_dir(), "{created:?}");
    assert!(run(&["config", "show"]).out.contains("127.0.0.1:4177"));
    for command in [&["status"][..], &["start"], &["chat", "rooms"]] {
        let ended = run(command);
        assert!(ended.err.contains(".local/share/outvote"), "{command:?}: {ended:?}");
    }
    std::fs::create_dir(stage.path("outvote-demo")).unwrap();
    assert!(run(&["status"]).err.contains("outvote-demo"));
}
