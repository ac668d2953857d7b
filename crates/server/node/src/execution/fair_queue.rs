//! B3: shares the query threads' time between connections, by start-time fair queueing. The
//! connection whose queries have taken the least time goes next, and an idle one saves up nothing.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// A client's connection, or `None` for the program that embeds the replica.
type Connection = Option<u64>;

/// The origin of a query. One source runs one query at a time, so a slow user of a gateway, whose
/// users share a connection, leaves threads for the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Source {
    pub(super) connection: Connection,
    /// The caller's key, or the digest of an anonymous query.
    pub(super) caller: [u8; 32],
}

struct Account<T> {
    used_us: u64,
    waiting: VecDeque<(Source, T)>,
}

/// The waiting queries, and the sources of the running ones.
pub(super) struct FairQueue<T> {
    accounts: BTreeMap<Connection, Account<T>>,
    /// The connections with waiting queries, by the time that they have used.
    order: BTreeSet<(u64, Connection)>,
    running: Vec<Source>,
    running_per_connection: usize,
    /// The used time with which a new or idle connection starts.
    floor_us: u64,
}

impl<T> FairQueue<T> {
    pub(super) fn new(running_per_connection: usize) -> Self {
        let (accounts, order, running) = Default::default();
        Self { accounts, order, running, running_per_connection, floor_us: 0 }
    }

    /// Returns true if no query is waiting.
    pub(super) fn is_empty(&self) -> bool {
        self.order.is_empty()
    }

    pub(super) fn add(&mut self, source: Source, query: T) {
        let new = || Account { used_us: 0, waiting: VecDeque::new() };
        let account = self.accounts.entry(source.connection).or_insert_with(new);
        if account.waiting.is_empty() {
            account.used_us = account.used_us.max(self.floor_us);
            self.order.insert((account.used_us, source.connection));
        }
        account.waiting.push_back((source, query));
    }

    /// Takes the next query that may start. It counts as running until [`finish`](Self::finish).
    pub(super) fn take(&mut self) -> Option<(Source, T)> {
        let (connection, at) = self.order.iter().find_map(|(_, connection)| {
            let running = self.running.iter().filter(|source| source.connection == *connection).count();
            let account = self.accounts.get(connection).filter(|_| running < self.running_per_connection)?;
            Some((
                *connection,
                account.waiting.iter().position(|(source, _)| !self.running.contains(source))?,
            ))
        })?;
        let account = self.accounts.get_mut(&connection)?;
        let (source, query) = account.waiting.remove(at)?;
        if account.waiting.is_empty() {
            self.order.remove(&(account.used_us, connection));
        }
        self.floor_us = self.floor_us.max(account.used_us);
        self.running.push(source);
        Some((source, query))
    }

    /// Charges a finished query's time to its connection.
    pub(super) fn finish(&mut self, source: Source, took_us: u64) {
        self.running.retain(|other| *other != source);
        let Some(account) = self.accounts.get_mut(&source.connection) else { return };
        if self.order.remove(&(account.used_us, source.connection)) {
            self.order.insert((account.used_us + took_us, source.connection));
        }
        account.used_us += took_us;
        // Otherwise a stream of new connections would always go before those that wait. The floor
        // stops at the last of those, so it never runs ahead of them all.
        let last_us = self.order.last().map_or(0, |(used_us, _)| *used_us);
        self.floor_us =
            self.floor_us.max(last_us.min(self.floor_us + took_us / (self.order.len() as u64 + 1)));
    }

    /// Removes each connection's oldest queries while `is_expired` holds, and returns them. B1:
    /// also forgets the idle connections.
    pub(super) fn expire(&mut self, is_expired: impl Fn(&T) -> bool) -> Vec<T> {
        let mut expired = Vec::new();
        self.accounts.retain(|connection, account| {
            while let Some((_, query)) = account.waiting.pop_front_if(|(_, query)| is_expired(query)) {
                expired.push(query);
            }
            if account.waiting.is_empty() {
                self.order.remove(&(account.used_us, *connection));
            }
            !account.waiting.is_empty() || self.running.iter().any(|source| source.connection == *connection)
        });
        expired
    }
}

#[cfg(test)]
mod tests {
    use super::{FairQueue, Source};

    fn source(connection: u64, caller: u8) -> Source {
        Source { connection: Some(connection), caller: [caller; 32] }
    }

    // B3
    #[test]
    fn connections_get_equal_time_whatever_their_queries_cost() {
        let mut queue = FairQueue::new(1);
        let mut used_us = [0u64; 2];
        for _ in 0..2000 {
            queue.add(source(0, 0), (0, 10_000));
            queue.add(source(1, 0), (1, 100));
        }
        for _ in 0..1010 {
            let (source, (connection, took_us)) = queue.take().unwrap();
            queue.finish(source, took_us);
            used_us[connection] += took_us;
        }
        assert_eq!(used_us, [100_000; 2]);
    }

    // B3
    #[test]
    fn new_connections_do_not_starve_a_waiting_one() {
        let mut queue = FairQueue::new(1);
        (0..100).for_each(|_| queue.add(source(0, 0), ()));
        let turns = (1..100).filter(|newcomer| {
            queue.add(source(*newcomer, 0), ());
            let (source, ()) = queue.take().unwrap();
            queue.finish(source, 1000);
            source.connection == Some(0)
        });
        assert!(turns.count() >= 3);
    }

    // B1, B3
    #[test]
    fn neither_a_caller_nor_a_connection_takes_all_threads() {
        let mut queue = FairQueue::new(2);
        for (query, (connection, caller)) in [(0, 1), (0, 1), (0, 2), (0, 3), (1, 1)].into_iter().enumerate()
        {
            queue.add(source(connection, caller), query);
        }
        let (sources, started): (Vec<_>, Vec<_>) = std::iter::from_fn(|| queue.take()).unzip();
        assert_eq!(started, [0, 2, 4]);
        sources.into_iter().for_each(|source| queue.finish(source, 1));
        assert_eq!(queue.expire(|_| true), [1, 3]);
        assert!(queue.is_empty() && queue.accounts.is_empty());
    }
}
