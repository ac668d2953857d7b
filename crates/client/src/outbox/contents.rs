//! What an outbox holds, and which request gets which nonce. `vectors/outbox.json` holds this and
//! the page's outbox to the same rules.

use outvote_types::limits::NONCE_WINDOW;
use serde::{Deserialize, Serialize};

/// For so long after an outcome, slow replicas may not know yet that its nonce is used up.
const SETTLING_S: u64 = 60;

/// One operation that has no outcome yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct WaitingRequest {
    /// Names it in this outbox.
    pub(crate) id: u64,
    /// None until the replicas have said where the session stands, and while its window is full.
    pub(crate) nonce: Option<u64>,
    /// When it was kept, seconds since the Unix epoch.
    pub(crate) since_s: u64,
    /// The secret key of its author, if that is not the session's key.
    #[serde(default, with = "hexadecimal", skip_serializing_if = "Vec::is_empty")]
    pub(crate) author: Vec<u8>,
    #[serde(with = "hexadecimal")]
    pub(crate) operation: Vec<u8>,
}

/// Where a session stands, as the replicas said.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Standing {
    /// All nonces below it are used up.
    pub(crate) next: u64,
    /// When the replicas were asked, seconds since the Unix epoch.
    pub(crate) asked_s: u64,
}

/// The file's JSON. Released programs read and write it too, so fields are only ever added.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Contents {
    /// The session's public key in hexadecimal. Released programs leave it out.
    #[serde(default)]
    pub(crate) session: String,
    /// How many requests were kept so far.
    pub(crate) entries: u64,
    /// All nonces below it are used up, as the latest outcome showed.
    next: u64,
    /// When that outcome came, seconds since the Unix epoch.
    settled_s: u64,
    /// In the order in which they were kept.
    pub(crate) waiting: Vec<WaitingRequest>,
}

impl Contents {
    pub(crate) fn find(&self, id: u64) -> Option<&WaitingRequest> {
        self.waiting.iter().find(|request| request.id == id)
    }

    /// Gives each request without a nonce the lowest free one within the session's window. Returns
    /// the first nonce that is not used up.
    pub(crate) fn number(&mut self, standing: &Standing) -> u64 {
        // The replicas may not have known a recent outcome when they were asked. Later their word
        // counts, also where it is lower: a cluster that was put back from copies would otherwise
        // wait for ever for what is missing.
        let is_recent = self.settled_s.saturating_add(SETTLING_S) >= standing.asked_s;
        if !is_recent {
            // For good: the next outcome is recent, and must not bring the higher nonce back.
            self.next = self.next.min(standing.next);
        }
        let next = standing.next.max(self.next);
        let mut free: Vec<u64> = (next..next.saturating_add(NONCE_WINDOW))
            .filter(|nonce| self.waiting.iter().all(|request| request.nonce != Some(*nonce)))
            .rev()
            .collect();
        for request in self.waiting.iter_mut().filter(|request| request.nonce.is_none()) {
            request.nonce = free.pop();
        }
        next
    }

    /// A request has its outcome under this nonce, which it used up or not. Says whether it still
    /// waited here.
    pub(crate) fn settle(&mut self, id: u64, nonce: Option<u64>, is_used_up: bool, now_s: u64) -> bool {
        if let Some(nonce) = nonce.filter(|_| is_used_up) {
            self.used_up_below(nonce.saturating_add(1), now_s);
        }
        let before = self.waiting.len();
        // One that got another nonce meanwhile is on its way again.
        self.waiting.retain(|request| request.id != id || request.nonce != nonce);
        self.waiting.len() < before
    }

    /// Another program's request was executed under this one's nonce, so this one gets another.
    /// None if it does not wait any more.
    pub(crate) fn renumber(
        &mut self,
        displaced: &WaitingRequest,
        standing: &Standing,
        now_s: u64,
    ) -> Option<WaitingRequest> {
        self.used_up_below(standing.next, now_s);
        // Another process may have seen to it already.
        let kept = self.waiting.iter_mut().find(|kept| kept.id == displaced.id)?;
        if kept.nonce == displaced.nonce {
            kept.nonce = None;
        }
        self.number(standing);
        self.find(displaced.id).cloned()
    }

    /// These contents with the changes that led from `before` to `after`.
    pub(crate) fn with_changes(&self, before: &Self, after: &Self) -> Self {
        let has = |contents: &Self, request: &WaitingRequest| contents.find(request.id).is_some();
        let kept = self.waiting.iter().filter(|request| !has(before, request) || has(after, request));
        let kept = kept.map(|request| after.find(request.id).unwrap_or(request));
        let added = after.waiting.iter().filter(|request| !has(before, request) && !has(self, request));
        Self {
            session: after.session.clone(),
            entries: self.entries.max(after.entries),
            next: if self.next == before.next { after.next } else { self.next.max(after.next) },
            settled_s: self.settled_s.max(after.settled_s),
            waiting: kept.chain(added).cloned().collect(),
        }
    }

    fn used_up_below(&mut self, next: u64, now_s: u64) {
        self.next = self.next.max(next);
        self.settled_s = now_s;
    }
}

mod hexadecimal {
    use serde::de::Error;
    use serde::{Deserialize as _, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&hex::encode(bytes))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u8>, D::Error> {
        hex::decode(String::deserialize(deserializer)?).map_err(D::Error::custom)
    }
}
