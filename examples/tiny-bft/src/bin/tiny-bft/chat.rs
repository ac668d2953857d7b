//! Connects one member to a real clock, a real network and a terminal.

use crate::{files, parse_number, print, tcp};
use std::io::BufRead;
use std::sync::mpsc::{Receiver, sync_channel};
use std::thread;
use std::time::{Duration, Instant, SystemTime};
use tiny_bft::cluster::{Id, name};
use tiny_bft::liar::{LIES, Lie};
use tiny_bft::member::Member;
use tiny_bft::message::{Message, Millis, Outgoing, RESEND_INTERVAL};
use tiny_bft::replica::Config;
use tiny_bft::verify::MAX_BATCH_SIZE;

/// The longest time between two calls of `tick`.
const TICK: Duration = Duration::from_millis(10);

/// A replica can take two intervals to forward a request, and the leader then needs time to commit
/// it. With a shorter timeout, a liar could depose an honest leader by hiding a request from it.
const MIN_TIMEOUT: Millis = 4 * RESEND_INTERVAL;

/// Runs a member until the process is stopped.
pub fn run(member_name: &str, options: &[&str]) -> Result<(), String> {
    let (config, lie) = parse_options(options)?;
    let (cluster, addresses) = files::read_members()?;
    let identity = files::read_identity(member_name, &cluster)?;
    let address = addresses[identity.id];
    let mut member = Member::new(identity, &cluster, config, lie, first_request_number());

    let peers = tcp::Peers::new(&addresses);
    let typed = read_lines();
    let inbox = tcp::listen(address, cluster.clone())?;
    print(&format!(
        "{} is listening on {address}. The chat works while {} members are running.",
        name(member.id),
        cluster.quorum(),
    ))?;
    if let Some((lie_name, _)) = LIES.iter().find(|(_, it)| Some(*it) == lie) {
        print(&format!("This replica tells the lie '{lie_name}'."))?;
    }
    print("Type a message and press Enter. Press Ctrl-C to stop.")?;

    let start = Instant::now();
    let mut screen = Screen::default();
    loop {
        let message = inbox.recv_timeout(TICK);
        let now = start.elapsed().as_millis() as Millis;
        if let Ok(message) = message {
            let outbox = member.receive(&message, now);
            if lie.is_some() {
                show_proposals(member.id, &outbox)?;
            }
            peers.send(outbox);
        }
        peers.send(member.tick(now));
        // Posting one line at a time keeps the lines in the order in which they were typed.
        if member.client.is_idle()
            && let Ok(line) = typed.try_recv()
        {
            match member.client.post(&line, now) {
                Ok(outbox) => peers.send(outbox),
                Err(error) => print(&format!("error: {error}"))?,
            }
        }
        screen.update(&member)?;
    }
}

/// Remembers what has been printed.
#[derive(Default)]
struct Screen {
    leader: Option<Id>,
    messages: usize,
    confirmations: usize,
}

impl Screen {
    fn update(&mut self, member: &Member) -> Result<(), String> {
        if self.leader != member.replica.active_leader() {
            self.leader = member.replica.active_leader();
            match self.leader {
                Some(leader) => print(&format!("({} leads)", name(leader)))?,
                None => print("(waiting for a quorum of members to choose a leader)")?,
            }
        }
        for request in &member.replica.history()[self.messages..] {
            self.messages += 1;
            let author = name(request.signer);
            print(&format!(
                "#{} {author}: {}",
                self.messages, request.body.text
            ))?;
        }
        for confirmed in &member.client.confirmed()[self.confirmations..] {
            // Other replicas can confirm a message before this one has applied and printed it.
            if confirmed.place > self.messages {
                break;
            }
            self.confirmations += 1;
            print(&format!("(#{} is confirmed)", confirmed.place))?;
        }
        Ok(())
    }
}

/// Shows on a liar's terminal what it tells each other member.
fn show_proposals(liar: Id, outbox: &[Outgoing]) -> Result<(), String> {
    for outgoing in outbox {
        if let Message::Propose(_, block) = &outgoing.message
            && outgoing.to != liar
        {
            let recipient = name(outgoing.to);
            for request in &block.requests {
                print(&format!("(proposed to {recipient}: {})", request.body.text))?;
            }
        }
    }
    Ok(())
}

/// Nothing is saved to disk, so the clock supplies a number that no earlier run has used.
fn first_request_number() -> u64 {
    let since_1970 = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    since_1970.as_micros() as u64
}

/// Returns the lines that the user types. The member keeps running after the input has ended.
fn read_lines() -> Receiver<String> {
    let (sender, lines) = sync_channel(1);
    thread::spawn(move || {
        for bytes in std::io::stdin().lock().split(b'\n').map_while(Result::ok) {
            let line = String::from_utf8_lossy(&bytes).trim().to_string();
            if !line.is_empty() && sender.send(line).is_err() {
                return;
            }
        }
    });
    lines
}

fn parse_options(options: &[&str]) -> Result<(Config, Option<Lie>), String> {
    let mut config = Config::default();
    let mut lie = None;
    for option in options.chunks(2) {
        match option {
            ["--lie", name] => lie = Some(parse_lie(name)?),
            ["--batch", size] => config.batch_size = parse_number(size)?,
            ["--timeout", millis] => config.timeout = parse_number(millis)?,
            _ => {
                let option = option.join(" ");
                return Err(format!(
                    "cannot understand `{option}`; use --lie LIE, --batch SIZE or --timeout MS"
                ));
            }
        }
    }
    if !(1..=MAX_BATCH_SIZE).contains(&config.batch_size) {
        return Err(format!("--batch must be between 1 and {MAX_BATCH_SIZE}"));
    }
    if config.timeout < MIN_TIMEOUT {
        return Err(format!("--timeout must be at least {MIN_TIMEOUT}"));
    }
    Ok((config, lie))
}

fn parse_lie(wanted: &str) -> Result<Lie, String> {
    match LIES.iter().find(|(name, _)| *name == wanted) {
        Some((_, lie)) => Ok(*lie),
        None => {
            let names = LIES.map(|(name, _)| name).join(", ");
            Err(format!(
                "there is no lie called `{wanted}`; use one of {names}"
            ))
        }
    }
}
