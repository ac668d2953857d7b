//! A program that embeds a replica and gives it `NatTraversal`, without any operator command.

use super::friends::{NAMES, timed};
use super::internet::{INTERNET, Internet, Nat};
use super::roles::Role;
use outvote::application::Logic;
use outvote::committee::{Member, MemberEntry, Parameters};
use outvote::replica::{Node, NodeDir, OverlayConfig, Settings};
use outvote::transport::key_address;
use outvote::{Answer, Application, CommitteeFile, Context, KeyPair, StateReader, StateWriter};
use outvote_operator::NatTraversal;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// The replica directory, inside each host's own directory.
const REPLICA: &str = "replica";
/// A program appends each count that the cluster confirms to this file.
const COUNTS: &str = "counts";
/// A program publishes its UDP address in this file, which stands for its own peer discovery.
const PUBLISHED: &str = "published";
/// A program reads the published addresses only while it has this file.
const DISCOVERS: &str = "discovers";
const PAUSE: Duration = Duration::from_millis(100);

struct Counter;

impl Application for Counter {
    fn apply(&self, _: &Context, _: &[u8], state: &mut StateWriter<'_>) -> Answer {
        let count = state.get(b"count").map_or(0, |bytes| u64::from_le_bytes(bytes.try_into().unwrap())) + 1;
        state.put(b"count", &count.to_le_bytes());
        Answer::done(format!("{count}\n").into_bytes())
    }

    fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer {
        Answer::done(Vec::new())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

/// Runs a replica and a client that counts up, until the process is killed.
pub(super) async fn run() {
    let own = PathBuf::from(std::env::var_os("HOME").unwrap());
    let node = Node::open(NodeDir::new(own.join(REPLICA)), Counter).unwrap();
    let transport = NatTraversal::for_replica(node.home(), node.config()).await.unwrap();
    let replica = node.transport(transport.clone()).start().await.unwrap();
    let handle = replica.handle();
    let discovery = async {
        loop {
            let addresses = transport.addresses().await.unwrap();
            let first = addresses.iter().find(|address| address.is_ipv4());
            fs::write(own.join(PUBLISHED), first.map(|address| format!("{address}\n")).unwrap_or_default())
                .unwrap();
            for (name, member) in NAMES.iter().zip(handle.committee().committee.members.iter()) {
                let published =
                    fs::read_to_string(own.with_file_name(name).join(PUBLISHED)).unwrap_or_default();
                if let Some(address) = published.strip_suffix('\n').filter(|_| own.join(DISCOVERS).exists()) {
                    handle.set_peer_address(member.link_key, address).unwrap();
                }
            }
            tokio::time::sleep(PAUSE).await;
        }
    };
    let counting = async {
        let builder = handle.client_builder().identity(Arc::new(KeyPair::generate().unwrap()));
        let client =
            builder.connect_timeout(Duration::MAX).execute_timeout(Duration::MAX).connect().await.unwrap();
        let mut file = fs::File::options().create(true).append(true).open(own.join(COUNTS)).unwrap();
        loop {
            let Answer::Done(line) = client.execute(b"up".to_vec()).await.unwrap().answer else { return };
            std::io::Write::write_all(&mut file, &line).unwrap();
            tokio::time::sleep(PAUSE).await;
        }
    };
    tokio::select! {
        () = discovery => {}
        () = counting => {}
    }
}

fn create_replica(directory: &Path, overlay: &OverlayConfig) -> (NodeDir, MemberEntry) {
    let address = "0.0.0.0:4100".parse().unwrap();
    let (home, keys) =
        NodeDir::init(directory.join(REPLICA), address, "127.0.0.1:4000".parse().unwrap()).unwrap();
    overlay.save(&home.config()).unwrap();
    assert_eq!(Settings::load(&home.config()).unwrap().overlay.unwrap_or_default(), *overlay);
    let member = Member { consensus_key: keys.consensus.public_key(), link_key: keys.link.public_key() };
    (home, MemberEntry { member, address: key_address(&member.link_key) })
}

/// Founds a cluster of the four hosts, and starts their programs.
fn start(internet: &mut Internet, overlay: &OverlayConfig) {
    let (homes, entries): (Vec<_>, _) =
        NAMES.iter().map(|name| create_replica(&internet.host(name).directory, overlay)).unzip();
    let committee =
        CommitteeFile::create_in(outvote::Mode::Byzantine, entries, [7; 32], false, Parameters::default())
            .unwrap();
    for (name, home) in NAMES.iter().zip(homes) {
        home.install(&committee).unwrap();
        internet.run(name, &format!("{} >.background-output 2>&1 & program=$!", Role::Embedded.command()));
    }
}

fn counts(internet: &mut Internet, name: &str) -> Vec<String> {
    let text = fs::read_to_string(internet.host(name).directory.join(COUNTS)).unwrap_or_default();
    text.split_inclusive('\n').filter(|line| line.ends_with('\n')).map(String::from).collect()
}

/// Waits until each host's client has had further commands confirmed, each with its own count.
fn until_all_commit(internet: &mut Internet) {
    let goals = NAMES.map(|name| counts(internet, name).len() + 3);
    timed("every program commits", || {
        NAMES.iter().zip(goals).all(|(name, goal)| counts(internet, name).len() >= goal).then_some(())
    });
    let all = NAMES.map(|name| counts(internet, name)).concat();
    assert_eq!(std::collections::BTreeSet::from_iter(&all).len(), all.len());
}

/// Moves all hosts while their programs are frozen, so that none can tell another where it is.
fn move_all(internet: &mut Internet, router_of: impl Fn(&str) -> String) {
    NAMES.iter().for_each(|name| drop(internet.run(name, "kill -STOP $program")));
    NAMES.iter().for_each(|name| internet.move_host(name, &router_of(name)));
    NAMES.iter().for_each(|name| drop(internet.run(name, "kill -CONT $program")));
}

#[test]
fn embedded_replicas_behind_routers_need_no_tcp_port_and_meet_at_their_relay_after_all_have_moved() {
    let Some(mut internet) = super::four_homes(Nat::Home) else { return };
    let mut overlay = OverlayConfig::default();
    overlay.relays = vec![internet.add_relay("relay")];
    overlay.relay_ca = Some(internet.roots());
    start(&mut internet, &overlay);
    until_all_commit(&mut internet);
    for name in NAMES {
        assert_eq!(internet.run(name, "ss --no-header --tcp --listening").trim(), "");
        internet.add_router(&format!("{name}-hotel"), INTERNET, Nat::Home);
    }
    move_all(&mut internet, |name| format!("{name}-hotel"));
    until_all_commit(&mut internet);
    internet.assert_nothing_tried_to_leave();
}

// Faults: F-N23
#[test]
fn embedded_replicas_without_a_relay_are_told_where_their_peers_are_after_all_have_moved() {
    let Some(mut internet) = super::internet(&[]) else { return };
    for name in NAMES {
        internet.add_host(name, INTERNET);
        internet.run(name, &format!("touch {DISCOVERS}"));
    }
    start(&mut internet, &OverlayConfig::default());
    until_all_commit(&mut internet);
    move_all(&mut internet, |_| INTERNET.into());
    until_all_commit(&mut internet);
    internet.assert_nothing_tried_to_leave();
}
