//! The contents of an outbox and the assignment of nonces to its requests. The test vectors in
//! `vectors/outbox.json` ensure that an outbox in JavaScript follows the same rules.

use super::entry_id::EntryId;
use super::list::{Difference, Entry, List};
use super::tracking::EndedRequest;
use outvote_types::limits::NONCE_WINDOW;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// An upper bound of the size of an entry's fields in the file, without its operation and texts.
pub(super) const ENTRY_BYTES: usize = 256;

/// For this many seconds after a request's outcome, slow replicas may not know yet that its nonce
/// is used.
const PROPAGATION_DELAY_S: u64 = 60;

/// One operation that has no outcome yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WaitingRequest {
    pub(crate) id: EntryId,
    /// `None` until the replicas have reported the session's next nonce, and while the nonce window
    /// is full.
    pub(crate) nonce: Option<u64>,
    /// When the request was stored, in seconds since the Unix epoch.
    pub(crate) since_s: u64,
    /// The secret key of the operation's author. Empty if the session's key is the author.
    #[serde(default, with = "hex", skip_serializing_if = "Vec::is_empty")]
    pub(crate) author: Vec<u8>,
    #[serde(with = "hex")]
    pub(crate) operation: Vec<u8>,
    /// Whether replicas store the request outside the log. It then never expires.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_handed_over: bool,
    /// Whether the operation was replaced for a new cluster (H40).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_replaced: bool,
    /// Whether another copy of the file may have sent the request already (R13).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_doubtful: bool,
}

impl Entry for WaitingRequest {
    fn id(&self) -> EntryId {
        self.id
    }

    fn file_bytes(&self) -> usize {
        ENTRY_BYTES + 2 * (self.operation.len() + self.author.len())
    }

    fn is_numbered(&self) -> bool {
        self.nonce.is_some()
    }
}

impl WaitingRequest {
    /// Returns a request of the session's own key, with a new ID and without a nonce.
    pub(crate) fn new(operation: Vec<u8>, since_s: u64) -> Self {
        Self {
            id: EntryId::random(),
            nonce: None,
            since_s,
            author: Vec::new(),
            operation,
            is_handed_over: false,
            is_replaced: false,
            is_doubtful: false,
        }
    }

    /// Returns true if the request may have had another ID in an earlier cluster. The ID covers an
    /// author's signature, which in turn covers the cluster's ID.
    pub(crate) fn differs_between_clusters(&self) -> bool {
        self.is_replaced || !self.author.is_empty() || self.id.signature_salt().is_some()
    }
}

/// A session's next nonce, as reported by the replicas.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NonceStatus {
    /// The next nonce. All lower nonces are used.
    pub(crate) next: u64,
    /// When the replicas were asked, seconds since the Unix epoch.
    pub(crate) asked_s: u64,
}

/// The contents of the outbox file. The files of every release must open, so a field may be added,
/// but must never change its meaning.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Contents {
    #[serde(flatten)]
    pub(crate) header: Header,
    /// The requests without an outcome, in the order in which they were stored.
    pub(crate) waiting: List<WaitingRequest>,
    /// The requests that a tracking outbox has finished, in that order.
    #[serde(default, skip_serializing_if = "List::is_empty")]
    pub(crate) ended: List<EndedRequest>,
    /// Whether the lists have changed in a way that their differences do not describe.
    #[serde(skip)]
    pub(crate) needs_snapshot: bool,
}

/// The part of the contents whose size does not depend on the number of requests.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Header {
    /// The session's public key in hexadecimal. Older versions omit it.
    #[serde(default)]
    pub(crate) session: String,
    /// The next nonce according to the latest outcome. All lower nonces are used.
    pub(crate) next: u64,
    /// When the latest outcome arrived, in seconds since the Unix epoch.
    settled_s: u64,
    /// The ID of the cluster to which requests were last sent, in hexadecimal.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(crate) cluster: String,
    /// The IDs of the waiting requests that may have been sent to an earlier cluster.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) moved: Vec<EntryId>,
}

/// One update of the contents.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Change {
    #[serde(skip_serializing_if = "Option::is_none")]
    header: Option<Header>,
    #[serde(skip_serializing_if = "Difference::is_empty")]
    waiting: Difference<WaitingRequest>,
    #[serde(skip_serializing_if = "Difference::is_empty")]
    ended: Difference<EndedRequest>,
}

impl Change {
    pub(crate) const fn is_empty(&self) -> bool {
        self.header.is_none() && self.waiting.is_empty() && self.ended.is_empty()
    }
}

impl Contents {
    /// Returns the change since the last call, at which the header was `before`.
    pub(crate) fn take_change(&mut self, before: &Header) -> Change {
        Change {
            header: (self.header != *before).then(|| self.header.clone()),
            waiting: self.waiting.take_difference(),
            ended: self.ended.take_difference(),
        }
    }

    /// Repeats a change that the file already has.
    pub(crate) fn apply(&mut self, change: Change) {
        if let Some(header) = change.header {
            self.header = header;
        }
        self.waiting.apply(change.waiting);
        self.ended.apply(change.ended);
    }

    /// Returns an upper bound of the size of the lists in a snapshot.
    pub(crate) const fn file_bytes(&self) -> usize {
        self.waiting.file_bytes() + self.ended.file_bytes()
    }

    /// Records the cluster to which requests are about to be sent. It changes after a move with a
    /// snapshot, and `next` is the session's next nonce there.
    pub(crate) fn send_to(&mut self, cluster: String, next: u64) {
        let has_moved = !self.header.cluster.is_empty() && self.header.cluster != cluster;
        if has_moved && next < self.header.next {
            // H40: the new cluster has lost requests that had an outcome. Nothing would ever fill
            // their nonces, so the waiting requests move down. None of those has run in it.
            self.header.next = next;
            let unexecuted = self.waiting.numbered().filter(|request| request.nonce >= Some(next));
            for id in unexecuted.map(|request| request.id).collect::<Vec<_>>() {
                self.set_nonce(id, None);
            }
        }
        let numbered = self.waiting.numbered().map(|request| request.id);
        self.header.moved = numbered.filter(|id| has_moved || self.header.moved.contains(id)).collect();
        self.header.cluster = cluster;
    }

    pub(crate) fn find(&self, id: EntryId) -> Option<&WaitingRequest> {
        self.waiting.get(id)
    }

    pub(crate) fn set_nonce(&mut self, id: EntryId, nonce: Option<u64>) {
        self.waiting.modify(id, |request| request.nonce = nonce);
    }

    /// Assigns the lowest free nonce in the session's window to each request that has none. Returns
    /// the first unused nonce.
    pub(crate) fn number(&mut self, nonce_status: &NonceStatus) -> u64 {
        self.number_at_most(nonce_status, usize::MAX)
    }

    /// Like `number`, for the first `limit` requests that have no nonce.
    pub(crate) fn number_at_most(&mut self, nonce_status: &NonceStatus, limit: usize) -> u64 {
        // The replicas may not have known about a recent outcome when they were asked. After
        // `PROPAGATION_DELAY_S`, trust their nonce even if it is lower. Otherwise, a cluster that
        // was restored from backups would wait forever for the missing nonces.
        let is_recent = self.header.settled_s.saturating_add(PROPAGATION_DELAY_S) >= nonce_status.asked_s;
        if !is_recent {
            // Store the lower nonce, so that the next outcome, which will count as recent, does not
            // bring the higher one back.
            self.header.next = self.header.next.min(nonce_status.next);
        }
        let next = nonce_status.next.max(self.header.next);
        let taken: BTreeSet<u64> = self.waiting.numbered().filter_map(|request| request.nonce).collect();
        let free = (next..next.saturating_add(NONCE_WINDOW)).filter(|nonce| !taken.contains(nonce));
        let unnumbered = self.waiting.unnumbered().map(|request| request.id);
        for (nonce, id) in free.zip(unnumbered).take(limit).collect::<Vec<_>>() {
            self.set_nonce(id, Some(nonce));
        }
        next
    }

    /// Removes a request that has received its outcome under `nonce`. `is_used_up` specifies
    /// whether the outcome consumed the nonce. Returns true if the request was still in the outbox.
    pub(crate) fn settle(&mut self, id: EntryId, nonce: Option<u64>, is_used_up: bool, now_s: u64) -> bool {
        if let Some(nonce) = nonce.filter(|_| is_used_up) {
            self.used_up_below(nonce.saturating_add(1), now_s);
        }
        // Keep the request if it has since been assigned another nonce, because it is being sent
        // again.
        let was_waiting = self.find(id).is_some_and(|request| request.nonce == nonce);
        if was_waiting {
            self.waiting.remove(id);
        }
        self.header.moved.retain(|id| self.waiting.get(*id).is_some());
        was_waiting
    }

    /// Takes its nonce from a request, because another program has used it, and then assigns up to
    /// `limit` new ones. Returns `None` if the request is no longer in the outbox.
    pub(crate) fn renumber(
        &mut self,
        displaced: &WaitingRequest,
        nonce_status: &NonceStatus,
        limit: usize,
        now_s: u64,
    ) -> Option<WaitingRequest> {
        self.used_up_below(nonce_status.next, now_s);
        // Another process may already have renumbered or completed the request.
        if self.find(displaced.id)?.nonce == displaced.nonce {
            self.set_nonce(displaced.id, None);
        }
        self.number_at_most(nonce_status, limit);
        self.find(displaced.id).cloned()
    }

    /// Performs a three-way merge: returns `self` with the changes from `before` to `after`
    /// applied.
    pub(crate) fn with_changes(&self, before: &Self, after: &Self) -> Self {
        let own = &self.header;
        let wanted = &after.header;
        let header = Header {
            next: if own.next == before.header.next { wanted.next } else { own.next.max(wanted.next) },
            settled_s: own.settled_s.max(wanted.settled_s),
            ..wanted.clone()
        };
        Self {
            header,
            waiting: self.waiting.with_changes(&before.waiting, &after.waiting),
            ended: self.ended.with_changes(&before.ended, &after.ended),
            needs_snapshot: false,
        }
    }

    pub(crate) fn used_up_below(&mut self, next: u64, now_s: u64) {
        self.header.next = self.header.next.max(next);
        self.header.settled_s = now_s;
    }
}

#[cfg(test)]
mod tests {
    use super::{Contents, NonceStatus, WaitingRequest};
    use serde::Deserialize;

    const NOW_S: u64 = 1_000;

    /// An outbox in JavaScript is tested with the same vectors.
    #[derive(Deserialize)]
    struct Vectors {
        cases: Vec<Case>,
    }

    #[derive(Deserialize)]
    struct Case {
        name: String,
        next: u64,
        steps: Vec<Step>,
    }

    #[derive(Deserialize)]
    #[serde(rename_all = "lowercase")]
    enum Step {
        Keep(Vec<Option<u64>>),
        Executed(u64),
        Returned(u64),
        Restart(u64),
        Waiting(Vec<Option<u64>>),
    }

    fn keep(contents: &mut Contents, standing: &NonceStatus) -> Option<u64> {
        let request = WaitingRequest::new(vec![1], NOW_S);
        let id = request.id;
        contents.waiting.put(request);
        contents.number(standing);
        contents.find(id).unwrap().nonce
    }

    fn settle(contents: &mut Contents, nonce: u64, is_used_up: bool) {
        let id = contents.waiting.iter().find(|request| request.nonce == Some(nonce)).unwrap().id;
        assert!(contents.settle(id, Some(nonce), is_used_up, NOW_S));
    }

    #[test]
    fn requests_get_the_nonces_of_the_vectors() {
        let vectors: Vectors = serde_json::from_str(include_str!("../../vectors/outbox.json")).unwrap();
        for Case { name, next, steps } in vectors.cases {
            let mut contents = Contents::default();
            let mut standing = NonceStatus { next, asked_s: NOW_S };
            for step in steps {
                match step {
                    Step::Keep(nonces) => {
                        let got: Vec<_> = nonces.iter().map(|_| keep(&mut contents, &standing)).collect();
                        assert_eq!(got, nonces, "{name}");
                    }
                    Step::Executed(nonce) => settle(&mut contents, nonce, true),
                    Step::Returned(nonce) => settle(&mut contents, nonce, false),
                    Step::Restart(next) => {
                        contents = serde_json::from_str(&serde_json::to_string(&contents).unwrap()).unwrap();
                        standing.next = next;
                    }
                    Step::Waiting(nonces) => {
                        let got: Vec<_> = contents.waiting.iter().map(|request| request.nonce).collect();
                        assert_eq!(got, nonces, "{name}");
                    }
                }
            }
        }
    }

    #[test]
    fn a_cluster_restored_from_backups_is_trusted_after_a_minute() {
        let mut contents = Contents::default();
        keep(&mut contents, &NonceStatus { next: 9, asked_s: NOW_S });
        settle(&mut contents, 9, true);
        assert_eq!(contents.number(&NonceStatus { next: 4, asked_s: NOW_S + 60 }), 10);
        assert_eq!(contents.number(&NonceStatus { next: 4, asked_s: NOW_S + 61 }), 4);
    }

    #[test]
    fn a_cluster_restored_from_backups_gets_consecutive_nonces() {
        let mut contents = Contents::default();
        keep(&mut contents, &NonceStatus { next: 99, asked_s: NOW_S });
        settle(&mut contents, 99, true);
        let on_disk = contents.clone();
        let standing = NonceStatus { next: 4, asked_s: NOW_S + 61 };
        for nonce in 4..7 {
            assert_eq!(keep(&mut contents, &standing), Some(nonce));
            let id = contents.waiting.iter().next().unwrap().id;
            assert!(contents.settle(id, Some(nonce), true, standing.asked_s));
        }
        // The same where none of this could be written.
        assert_eq!(keep(&mut on_disk.with_changes(&on_disk, &contents), &standing), Some(7));
    }
}
