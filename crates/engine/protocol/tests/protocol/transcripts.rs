//! Snapshot tests of the messages between replicas. The transcripts in `snapshots/` are meant to be
//! read: first an ordinary block, then a leader that goes silent, then one that lies.

use crate::cluster::{Cluster, EPOCH_US, Said, block, propose, request};
use outvote_protocol::Note;
use outvote_types::{Digest, Message, Sequence};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

/// One thing that was said, and by whom; by nobody, if it is what happens.
struct Line {
    at_us: u64,
    who: Vec<usize>,
    what: String,
}

/// All that is said from a moment on.
#[derive(Default)]
struct Transcript {
    since_us: u64,
    lines: Vec<Line>,
    /// The blocks of each place, in the order in which they were spoken of.
    blocks: BTreeMap<Sequence, Vec<Digest>>,
}

impl Transcript {
    /// What several replicas say at the same time stands in one line.
    fn add(&mut self, at_us: u64, who: usize, what: String) {
        match self.lines.iter_mut().find(|line| (line.at_us, &line.what) == (at_us, &what)) {
            Some(line) if line.who.contains(&who) => {}
            Some(line) => line.who.push(who),
            None => self.lines.push(Line { at_us, who: vec![who], what }),
        }
    }

    /// A block by its place. A second one in the same place is "the other block".
    fn name(&mut self, place: Sequence, id: Digest) -> String {
        let blocks = self.blocks.entry(place).or_default();
        if !blocks.contains(&id) {
            blocks.push(id);
        }
        let is_first = blocks.first() == Some(&id);
        if is_first { format!("block {place}") } else { format!("the other block {place}") }
    }

    /// What a message says; nothing, if it only shows that its sender is there.
    fn words(&mut self, message: &Message) -> Option<String> {
        Some(match message {
            Message::Propose(propose) => {
                let header = &propose.header.body;
                let requests: usize = propose.batches.iter().map(|batch| batch.requests.len()).sum();
                let block = self.name(header.sequence, header.id());
                match requests {
                    0 => format!("I propose {block}, which is empty, and vote for it."),
                    1 => format!("I propose {block} with 1 request, and vote for it."),
                    _ => format!("I propose {block} with {requests} requests, and vote for it."),
                }
            }
            Message::Prepare(prepare) => {
                let vote = &prepare.vote.body;
                format!("I vote for {}, and for no other in its place.", self.name(vote.sequence, vote.id))
            }
            Message::Commit(vote) => {
                let block = self.name(vote.body.sequence, vote.body.id);
                format!("A quorum has voted for {block}. That is on my disk.")
            }
            Message::Timeout(timeout) => format!("A quorum wants to leave view {}.", timeout.view),
            Message::ViewChange(change) => {
                let head = &change.head.body;
                let block = self.name(head.rank.sequence, head.id);
                format!("The highest block that I know a quorum has voted for is {block}.")
            }
            Message::NewView(new_view) => {
                let body = &new_view.signed.body;
                let heads: Vec<String> =
                    body.heads.iter().map(|head| head.body.replica.to_string()).collect();
                let (rank, id) = body.base()?;
                let block = self.name(rank.sequence, id);
                format!("View {} goes on from {block}: replicas {} say so.", body.view, heads.join(", "))
            }
            Message::Evidence(_) => "Here is proof of a lie: two signed blocks for one place.".into(),
            Message::Relay(requests) => {
                format!("My clients sent {} request, please order it.", requests.len())
            }
            Message::Certificate(certificate) => {
                let block = self.name(certificate.sequence, certificate.id);
                format!("Here is a quorum's word on {block}.")
            }
            _ => return None,
        })
    }

    fn record_suspect(&mut self, at_us: u64, who: usize, said: &Said<'_>) {
        let what = match said {
            Said::Message(message) => self.words(message),
            Said::Note(Note::Suspected { reason, .. }) => Some(format!("I want another leader: {reason}.")),
            Said::Note(Note::Entered { view, leader }) => {
                Some(format!("I enter view {view}, which replica {leader} leads."))
            }
            Said::Note(_) => None,
            Said::Final(place) => Some(format!("Block {place} is final.")),
        };
        if let Some(what) = what {
            self.add(at_us, who, what);
        }
    }

    fn text(&self) -> String {
        let mut text = String::new();
        for Line { at_us, who, what } in &self.lines {
            if who.is_empty() {
                text.push_str(&format!("\n{what}\n\n"));
                continue;
            }
            let ms = (at_us - self.since_us) as f64 / 1000.0;
            let mut who = who.clone();
            who.sort_unstable();
            let names: Vec<String> = who.iter().map(ToString::to_string).collect();
            let names = if let [one] = &names[..] {
                format!("replica {one}")
            } else {
                format!("replicas {}", names.join(", "))
            };
            text.push_str(&format!("{ms:>7.1} ms  {names:<20} \"{what}\"\n"));
        }
        text
    }
}

/// A cluster that is listened to from now on, but for one replica.
struct Stage {
    cluster: Cluster,
    transcript: Rc<RefCell<Transcript>>,
}

impl Stage {
    /// Four replicas that have agreed on their first, empty block.
    fn new(unheard: Option<usize>) -> Self {
        let mut cluster = Cluster::running(4);
        let transcript = Rc::new(RefCell::new(Transcript { since_us: cluster.now, ..Transcript::default() }));
        let pen = Rc::clone(&transcript);
        cluster.hears = Box::new(move |at_us, who, said| {
            if Some(who) != unheard {
                pen.borrow_mut().record_suspect(at_us, who, &said);
            }
        });
        Self { cluster, transcript }
    }

    /// Says what happens, in a line of its own.
    fn tell(&self, what: &str) {
        let line = Line { at_us: self.cluster.now, who: Vec::new(), what: what.into() };
        self.transcript.borrow_mut().lines.push(line);
    }

    fn text(&self) -> String {
        self.transcript.borrow().text()
    }
}

#[test]
fn an_ordinary_block() {
    let mut stage = Stage::new(None);
    stage.tell("Replica 0 leads. One of its clients sends a request.");
    stage.cluster.request(0, request(9, 1, b"hello"));
    stage.cluster.run_ms(2);
    insta::assert_snapshot!(stage.text());
}

#[test]
fn a_silent_leader() {
    let mut stage = Stage::new(Some(0));
    stage.tell("Replica 0 leads, and nothing that it sends arrives any more.");
    stage.cluster.loses = Box::new(|from, _, _| from == 0);
    stage.cluster.run_ms(600);
    stage.tell("A client of replica 1 sends a request.");
    stage.cluster.request(1, request(9, 1, b"hello"));
    stage.cluster.run_ms(2);
    insta::assert_snapshot!(stage.text());
}

#[test]
fn a_leader_that_equivocates() {
    let mut stage = Stage::new(Some(0));
    let cluster = &stage.cluster;
    let parent = cluster.replica(1).status().committed_id;
    let now = EPOCH_US + cluster.now;
    let (ann, to_ann) = block(0, 0, 2, parent, now, &[request(1, 1, b"pay Ann")]);
    let (bob, to_bob) = block(0, 0, 2, parent, now, &[request(1, 1, b"pay Bob")]);
    stage.tell(
        "Replica 0 leads. It sends replicas 1 and 3 a block that pays Ann, and replica 2 one that pays Bob.",
    );
    stage.cluster.loses = Box::new(|from, _, _| from == 0);
    stage.cluster.give(0, 1, propose(&ann, &to_ann));
    stage.cluster.give(0, 3, propose(&ann, &to_ann));
    stage.cluster.give(0, 2, propose(&bob, &to_bob));
    stage.cluster.run_ms(5);
    insta::assert_snapshot!(stage.text());
}
