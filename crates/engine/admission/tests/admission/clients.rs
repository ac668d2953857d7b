//! Models of the attack benchmark's honest clients (R4, P5), and of its attackers.

use crate::cluster::{Cluster, REPLICAS};
use crate::fixtures::{MS, Name};
use outvote_types::Instant;
use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

const SESSIONS_PER_CONNECTION: usize = 64;
const BROADCAST_AFTER_US: u64 = 750 * MS;
/// Warnings of congestion never shrink the window of a client of release 6005dc19 below this.
const WINDOW_MIN: usize = 4;
const REQUESTS_PER_ATTACKER: u64 = 16;

#[derive(Default)]
struct Session {
    /// When each request that is not sent yet should have been sent.
    queued: VecDeque<Instant>,
    /// The nonce, the intended time and the time of the last transmission of each sent request.
    sent: VecDeque<(u64, Instant, Instant)>,
    nonce: u64,
    window: usize,
    shrunk_at: Instant,
}

/// Honest clients that start requests at a fixed rate.
pub(crate) struct Users {
    pub(crate) per_ms: usize,
    pub(crate) in_flight_max: usize,
    pub(crate) latencies_us: Vec<u64>,
    first: usize,
    sessions: Vec<Session>,
    next: usize,
    sockets: BTreeMap<(usize, u64), Vec<Name>>,
}

fn connection_of(session: usize) -> u64 {
    (session - session % SESSIONS_PER_CONNECTION) as u64
}

impl Users {
    pub(crate) fn connect(cluster: &mut Cluster, numbers: Range<usize>, per_ms: usize) -> Self {
        let first = numbers.start;
        let sockets = BTreeMap::new();
        let sessions = numbers.map(|_| Session { window: WINDOW_MIN, ..Session::default() }).collect();
        let mut users =
            Self { per_ms, in_flight_max: 64, latencies_us: Vec::new(), first, sessions, next: 0, sockets };
        (0..REPLICAS).for_each(|replica| users.reconnect(cluster, replica));
        users
    }

    /// Connects to a replica, and resends everything.
    pub(crate) fn reconnect(&mut self, cluster: &mut Cluster, replica: usize) {
        for (number, session) in (self.first..).zip(&mut self.sessions) {
            cluster.admission(replica).on_open(connection_of(number));
            session.sent.iter_mut().for_each(|(_, _, sent_at)| *sent_at = Instant(0));
        }
    }

    pub(crate) fn step(&mut self, cluster: &mut Cluster) {
        let now = cluster.now;
        for (number, _) in std::mem::take(&mut cluster.results) {
            let is_crowded = cluster.is_crowded_for(connection_of(number));
            let Some(session) = self.sessions.get_mut(number.wrapping_sub(self.first)) else { continue };
            self.latencies_us.extend(session.sent.pop_front().map(|(_, intended, _)| now.since(intended)));
            if is_crowded && now.since(session.shrunk_at) >= 200 * MS {
                session.window = (session.window / 2).max(WINDOW_MIN);
                session.shrunk_at = now;
            } else if !is_crowded {
                session.window = (session.window + 1).min(self.in_flight_max.max(WINDOW_MIN));
            }
        }
        for _ in 0..self.per_ms {
            self.next = (self.next + 1) % self.sessions.len();
            self.sessions[self.next].queued.push_back(now);
        }
        for (number, session) in (self.first..).zip(&mut self.sessions) {
            let mut send = |to, nonce| {
                self.sockets.entry((to, connection_of(number))).or_default().push((number, nonce))
            };
            for (nonce, _, sent_at) in session.sent.iter_mut().take(8) {
                if now.since(*sent_at) >= BROADCAST_AFTER_US {
                    *sent_at = now;
                    (0..REPLICAS).for_each(|to| send(to, *nonce));
                }
            }
            while session.sent.len() < session.window.min(self.in_flight_max)
                && let Some(intended) = session.queued.pop_front()
            {
                session.nonce += 1;
                session.sent.push_back((session.nonce, intended, now));
                let follower = cluster.leader + 1 + (number + session.nonce as usize) % (REPLICAS - 1);
                send(cluster.leader, session.nonce);
                send(follower % REPLICAS, session.nonce);
            }
        }
        for ((replica, connection), names) in &mut self.sockets {
            if !names.is_empty() && cluster.reads(*replica, *connection) {
                cluster.deliver(*replica, *connection, &std::mem::take(names));
            }
        }
    }
}

/// Attackers that keep their sockets full of the same few valid requests.
#[derive(Default)]
pub(crate) struct Repeaters {
    /// The replica, the session and the number of requests read, of each connection.
    links: VecDeque<(usize, usize, u64)>,
}

impl Repeaters {
    pub(crate) fn connect(cluster: &mut Cluster, count: usize, replicas_each: usize) -> Self {
        let mut links = VecDeque::new();
        for number in 10_000..10_000 + count {
            for replica in (number..number + replicas_each).map(|replica| replica % REPLICAS) {
                cluster.admission(replica).on_open(number as u64);
                links.push_back((replica, number, 0));
            }
        }
        Self { links }
    }

    pub(crate) fn disconnect(self, cluster: &mut Cluster) {
        for (replica, number, _) in self.links {
            cluster.admission(replica).on_close(number as u64);
        }
    }

    /// Offers 200,000 requests per second.
    pub(crate) fn step(&mut self, cluster: &mut Cluster) {
        for _ in 0..200 {
            let Some((replica, number, mut read)) = self.links.pop_front() else { return };
            if cluster.reads(replica, number as u64) {
                cluster.deliver(replica, number as u64, &[(number, 1 + read % REQUESTS_PER_ATTACKER)]);
                read += 1;
            }
            self.links.push_back((replica, number, read));
        }
    }
}
