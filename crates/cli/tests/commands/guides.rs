//! Runs the commands in the deployment guide and the manual setup on five hosts.
//!
//! In that page, a comment such as `<!-- test: every member -->` before each code block says
//! who runs it. The test only does what the text asks the reader to do by hand: it substitutes the
//! member's name, the token and the link, compares codes, and sends the public files between the
//! members. `cargo install` is replaced by the binary under test. Without systemd, the service's
//! `ExecStart` is run directly.

use crate::PROGRAM;
use crate::hosts::{Host, Network};
use outvote_testkit::{PATIENCE, cannot_be_done_here, until};
use serde_json::Value;
use std::fs;

const README: &str = include_str!("../../../../README.md");
const DEPLOYMENT_PAGE: &str = include_str!("../../../../docs/deploy.md");
const MEMBERS: [&str; 4] = ["ada", "ben", "cy", "dee"];
const GUEST: &str = "eve";

/// A code block, and the instruction in the comment before it.
struct Block<'a> {
    instruction: &'a str,
    code: &'a str,
}

/// Every shell, TOML and unit file block must have an instruction, so none is skipped by accident.
fn blocks(markdown: &str) -> Vec<Block<'_>> {
    let parts: Vec<&str> = markdown.split("```").collect();
    let mut found = Vec::new();
    for [prose, fenced] in parts.as_chunks().0 {
        let (language, code) = fenced.split_once('\n').unwrap();
        let comment =
            prose.lines().last().and_then(|line| line.strip_prefix("<!-- test: ")?.strip_suffix(" -->"));
        match comment {
            Some(instruction) => found.push(Block { instruction, code }),
            None => assert!(!["sh", "toml", "ini"].contains(&language), "no test comment before:\n{code}"),
        }
    }
    found
}

/// The state of one walk through a document.
struct Walkthrough {
    network: Network,
    /// The replica directory, with `ada` standing for the member's name.
    home: &'static str,
    token: String,
    link: String,
    not_run: Vec<String>,
    was_message_read: bool,
}

impl Walkthrough {
    fn of(markdown: &str, network: Network, home: &'static str) -> Self {
        let (token, link, not_run) = Default::default();
        let mut walk = Self { network, home, token, link, not_run, was_message_read: false };
        for block in blocks(markdown) {
            walk.follow(&block);
            walk.send_public_files();
        }
        assert!(walk.was_message_read, "the document ends before the guest's message is read");
        walk
    }

    fn follow(&mut self, &Block { instruction, code }: &Block<'_>) {
        match instruction.split_once(", ").unwrap_or((instruction, "")) {
            ("not run", _) => self.not_run.extend(code.lines().map(String::from)),
            ("every member", "") => {
                for name in MEMBERS {
                    self.run(name, &code.replace("ada", name));
                }
            }
            (name @ "ada", "gathers") => self.found(name, code),
            ("every friend", "gathers") => self.join(code),
            ("every member", "service") => {
                let setting = |key: &str| code.lines().find_map(|line| line.strip_prefix(key)).unwrap();
                let umask = setting("UMask=");
                let user = setting("User=");
                let command = setting("ExecStart=");
                self.start_replicas(&format!("cd /\numask {umask}\nsudo -u {user} {command}"));
            }
            (name, "") => self.run(name, code),
            (name, "configuration") => {
                let (section, setting) = code.trim().split_once('\n').unwrap();
                let key = setting.split(' ').next().unwrap();
                let file = format!("{}/config/config.toml", self.home);
                let section = section.trim_matches(['[', ']']);
                self.run(name, &format!("sed -i -e '/^{key} /d' -e '/^\\[{section}\\]/a {setting}' {file}"));
            }
            (name, "reads the message") => {
                let host = self.network.host(name);
                until("the member has the guest's message", PATIENCE, || {
                    host.run(code).contains("eve: Hello from Eve").then_some(())
                });
                self.was_message_read = true;
            }
            _ => panic!("unknown instruction: {instruction}"),
        }
    }

    fn run(&mut self, name: &str, code: &str) {
        let install = format!("mkdir -p ~/.cargo/bin && ln -s '{PROGRAM}' ~/.cargo/bin/outvote");
        let lines = code.lines().map(|line| if line.starts_with("cargo install ") { &install } else { line });
        let code = lines.collect::<Vec<_>>().join("\n").replace("LINK", &self.link);
        let output = self.network.host(name).run(&code);
        let link = output.lines().find(|line| line.starts_with("http") && line.contains("/#"));
        if let Some(link) = link.filter(|_| !code.contains("owner-link")) {
            assert!(!link.contains("//127.0.0.1"), "a guest cannot open {link}");
            self.link = link.into();
        }
    }

    /// Waits until the terminal of this member shows `text`, and returns everything that it shows.
    fn until_shown(&mut self, name: &str, text: &str) -> String {
        let host = self.network.host(name);
        let shown = || Some(host.background_output()).filter(|output| output.contains(text));
        until(&format!("{name}'s terminal shows {text:?}"), PATIENCE, shown)
    }

    fn found(&mut self, name: &str, code: &str) {
        self.network.host(name).start_in_terminal(code);
        // These hosts share a local network, and must not use outside services.
        self.until_shown(name, "Use the public relays of n0.computer?");
        // An empty line is no answer, and repeats the question.
        self.network.host(name).type_line("");
        until("the question is repeated", PATIENCE, || {
            (self.network.host(name).background_output().matches("n0.computer? [y/n]").count() == 2)
                .then_some(())
        });
        self.network.host(name).type_line("n");
        let shown = self.until_shown(name, "1 of 4 machines");
        assert!(shown.contains("this token works only on this machine's local network"), "{shown}");
        self.token = shown.split_whitespace().find(|word| word.starts_with("ov1-")).unwrap().into();
    }

    /// The friends run the founder's command. All four compare their codes and confirm them.
    fn join(&mut self, code: &str) {
        for name in &MEMBERS[1..] {
            let code = code.replace("ben", name).replace("TOKEN", &self.token);
            self.network.host(name).start_in_terminal(&code);
        }
        let screens = MEMBERS.map(|name| self.until_shown(name, "exactly these codes? [y/n]"));
        for screen in &screens {
            let own = screen.lines().find(|line| line.contains("(this machine)")).unwrap();
            let code = own.split_whitespace().next().unwrap();
            assert!(screens.iter().all(|other| other.contains(code)), "{screens:?}");
        }
        for name in MEMBERS {
            self.network.host(name).type_line("y");
        }
        for name in MEMBERS {
            self.until_shown(name, "The cluster is byzantine");
        }
        self.until_connected();
    }

    /// Starts all replicas, and waits until they reach each other.
    fn start_replicas(&mut self, code: &str) {
        for name in MEMBERS {
            self.network.host(name).start(&code.replace("ada", name));
        }
        self.until_connected();
    }

    /// Waits until all replicas reach each other.
    fn until_connected(&mut self) {
        let status = format!("outvote status --home {} --output json 2>/dev/null || true", self.home);
        let ada = self.network.host("ada");
        until("all replicas reach each other", PATIENCE, || {
            let report: Value = serde_json::from_str(&ada.run(&status)).ok()?;
            let is_connected =
                |one: &Value| one["reachable"] == true && one["cannot_reach"] == Value::Array(vec![]);
            report["replicas"].as_array()?.iter().all(is_connected).then_some(())
        });
    }

    /// The members send Ada their public identities, and she sends them the committee file. The
    /// guest never receives a file.
    fn send_public_files(&mut self) {
        let path = |host: &mut Host, file: &str| host.directory.join(file);
        for name in &MEMBERS[1..] {
            for (file, from, to) in
                [(format!("{name}.json"), *name, "ada"), ("committee.toml".into(), "ada", name)]
            {
                let source = path(self.network.host(from), &file);
                let target = path(self.network.host(to), &file);
                if source.exists() {
                    fs::copy(source, target).unwrap();
                }
            }
        }
    }
}

/// Splits the page into the deployment guide and the manual setup.
fn guide_and_manual_setup() -> (&'static str, &'static str) {
    DEPLOYMENT_PAGE.split_once("\n## Set up a cluster by hand").unwrap()
}

/// Splits the deployment guide into the creation of the cluster, and the steps after any setup.
fn deployment_guide() -> (&'static str, &'static str) {
    guide_and_manual_setup().0.split_once("\n## Start the replica at boot").unwrap()
}

fn five_hosts(test: &str, programs: &[&str]) -> Option<Network> {
    let network = Network::create(&[&MEMBERS[..], &[GUEST]].concat(), programs);
    network.map_err(|needs| cannot_be_done_here(test, &needs)).ok()
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
fn the_deployment_guide_leads_from_four_machines_to_a_guests_first_message() {
    let test = "the_deployment_guide_leads_from_four_machines_to_a_guests_first_message";
    if !outvote_operator::overlay::IS_AVAILABLE {
        return cannot_be_done_here(test, "a build with the feature `overlay`");
    }
    let Some(network) = five_hosts(test, &["script"]) else { return };
    let walk = Walkthrough::of(guide_and_manual_setup().0, network, "~/.local/share/outvote");
    assert_eq!(walk.not_run, [""; 0]);
}

#[test]
fn the_deployment_guide_gathers_with_the_commands_of_the_readme() {
    let gathering = blocks(deployment_guide().0);
    assert!(!gathering.is_empty() && gathering.iter().all(|block| README.contains(block.code)));
}

#[test]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
fn the_manual_setup_and_the_deployment_guide_lead_to_a_guests_first_message() {
    let test = "the_manual_setup_and_the_deployment_guide_lead_to_a_guests_first_message";
    let Some(network) = five_hosts(test, &["sudo", "useradd"]) else { return };
    let setup = guide_and_manual_setup().1;
    let mut walk = Walkthrough::of(&[setup, deployment_guide().1].concat(), network, "/var/lib/outvote");
    assert!(walk.not_run.iter().all(|line| line.starts_with("sudo systemctl enable ")), "{:?}", walk.not_run);
    let public = "https://chat.ada.example.org/#";
    assert!(walk.link.starts_with(public), "{}", walk.link);
    assert!(!walk.network.host("ada").background_output().contains("/#"), "a replica's log has no link");
    let owner_link = walk.network.host("ada").run("outvote chat owner-link");
    assert!(owner_link.starts_with(public), "the owner's link is public too: {owner_link}");
    // A guest's own links lead to the address that she was invited to.
    walk.run(GUEST, "outvote chat create hut --public");
    let output = walk.network.host(GUEST).run("outvote chat invite hut");
    assert!(output.starts_with(public), "{output}");
}
