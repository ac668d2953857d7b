//! Test fixture: replicas that a program creates and starts itself.

use outvote::application::Logic;
use outvote::client::ClientBuilder;
use outvote::committee::{Member, MemberEntry, Parameters};
use outvote::replica::{Node, NodeDir, NodeHandle, RunningNode, Settings};
use outvote::transport::{MemoryTransport, Transport, key_address};
use outvote::{
    Answer, Application, Client, CommitteeFile, Context, KeyPair, Mode, PublicKey, StateReader, StateWriter,
};
use outvote_testkit::until_async;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tempfile::TempDir;

/// This allows for a silent stream, which is replaced after 25 seconds.
pub(crate) const PATIENCE: Duration = Duration::from_secs(120);

/// Adds its number to a total, and returns the new total. Each number is another program.
pub(crate) struct Adds(pub(crate) u64);

fn number(bytes: &[u8]) -> u64 {
    u64::from_le_bytes(bytes.try_into().unwrap())
}

impl Application for Adds {
    fn apply(&self, _: &Context, _: &[u8], state: &mut StateWriter<'_>) -> Answer {
        let total = state.get(b"total").map_or(0, |bytes| number(&bytes)) + self.0;
        state.put(b"total", &total.to_le_bytes());
        Answer::done(total.to_le_bytes().to_vec())
    }

    fn query(&self, _: &[u8], state: &StateReader<'_>) -> Answer {
        Answer::done(state.get(b"total").unwrap_or_else(|| vec![0; 8]))
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

pub(crate) fn total_in(answer: &Answer) -> u64 {
    let Answer::Done(bytes) = answer else { panic!("refused: {answer:?}") };
    number(bytes)
}

/// Executes one command, and returns the confirmed total.
pub(crate) async fn add(client: &Client) -> u64 {
    total_in(&client.execute(b"add".to_vec()).await.unwrap().answer)
}

pub(crate) async fn connect(builder: ClientBuilder) -> Client {
    let builder = builder.identity(Arc::new(KeyPair::generate().unwrap()));
    builder.connect_timeout(PATIENCE).execute_timeout(PATIENCE).connect().await.unwrap()
}

pub(crate) async fn until(condition: &str, mut holds: impl FnMut() -> bool) {
    until_async(condition, PATIENCE, async || holds().then_some(())).await;
}

pub(crate) struct Peers {
    pub(crate) committee: CommitteeFile,
    pub(crate) network: MemoryTransport,
    pub(crate) members: Vec<Member>,
    running: BTreeMap<usize, RunningNode>,
    directory: TempDir,
}

impl Peers {
    /// Creates the directories of a cluster whose members have no host addresses.
    pub(crate) fn new(count: usize, mode: Mode) -> Self {
        Self::listed_at(count, mode, |_, member| key_address(&member.link_key))
    }

    pub(crate) fn listed_at(count: usize, mode: Mode, address: impl Fn(usize, &Member) -> String) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let members: Vec<_> = (0..count).map(|index| create_directory(&directory, index)).collect();
        let entry = |(index, member): (usize, &Member)| MemberEntry {
            member: *member,
            address: address(index, member),
        };
        let entries = members.iter().enumerate().map(entry).collect();
        let parameters = Parameters { checkpoint_interval: 8, ..Parameters::default() };
        let committee = CommitteeFile::create_in(mode, entries, [7; 32], false, parameters).unwrap();
        let peers =
            Self { committee, network: MemoryTransport::new(), members, running: BTreeMap::new(), directory };
        (0..count).for_each(|index| peers.home(index).install(&peers.committee).unwrap());
        peers
    }

    /// Creates the directory of a machine that is not a member, and returns its index.
    pub(crate) fn add_machine(&mut self) -> usize {
        let index = self.members.len();
        self.members.push(create_directory(&self.directory, index));
        self.home(index).install(&self.committee).unwrap();
        index
    }

    pub(crate) fn home(&self, index: usize) -> NodeDir {
        NodeDir::new(self.directory.path().join(index.to_string()))
    }

    pub(crate) fn link_key(&self, index: usize) -> PublicKey {
        self.members[index].link_key
    }

    pub(crate) fn handle(&self, index: usize) -> &NodeHandle {
        self.running[&index].handle()
    }

    /// The replicas keep few blocks, so that one that has missed many must copy the state.
    pub(crate) fn settings(&self, index: usize) -> Settings {
        let mut settings = Settings::load(&self.home(index).config()).unwrap();
        settings.limits.retain_blocks = 8;
        settings
    }

    pub(crate) fn node(&self, index: usize, application: impl Application) -> Node {
        Node::with_settings(self.home(index), self.settings(index), Box::new(application))
    }

    pub(crate) async fn run(&mut self, index: usize, node: Node) {
        self.running.insert(index, node.start().await.unwrap());
    }

    /// Starts a replica in the network in memory.
    pub(crate) async fn start(&mut self, index: usize, application: impl Application) {
        let transport = self.network.for_replica(self.link_key(index));
        self.run(index, self.node(index, application).transport(transport)).await;
    }

    pub(crate) async fn stop(&mut self, index: usize) {
        self.running.remove(&index).unwrap().stop().await;
    }

    pub(crate) async fn kill(&mut self, index: usize) {
        self.running.remove(&index).unwrap().kill().await;
    }

    pub(crate) async fn stop_all(&mut self) {
        while let Some((_, replica)) = self.running.pop_first() {
            replica.stop().await;
        }
    }

    /// Connects a client that has no replica of its own.
    pub(crate) async fn client(&self, transport: impl Transport) -> Client {
        connect(Client::builder(self.committee.clone()).transport(transport)).await
    }

    /// Waits until every running replica has this total in its own state.
    pub(crate) async fn until_total(&self, total: u64) {
        for (index, replica) in &self.running {
            until_async(&format!("replica {index} has the total {total}"), PATIENCE, async || {
                let (_, answer) = replica.handle().query(Vec::new()).await?;
                (total_in(&answer) == total).then_some(())
            })
            .await;
        }
    }
}

fn create_directory(parent: &TempDir, index: usize) -> Member {
    let any = "127.0.0.1:0".parse().unwrap();
    let (_, keys) = NodeDir::init(parent.path().join(index.to_string()), any, any).unwrap();
    Member { consensus_key: keys.consensus.public_key(), link_key: keys.link.public_key() }
}
