//! Records a demo replica's incoming messages, notes and replies for live viewers, as text lines in
//! the format of the simulator's traces. Without a viewer, no message is decoded and nothing is
//! recorded.

use outvote_replica::{Note, describe_message};
use outvote_types::{Message, ReplicaId, Reply, Sequence, WallTime, decode};
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::broadcast;

/// The maximum number of lines buffered for one viewer. A slower viewer misses the oldest lines.
const WAITING_MAX: usize = 4096;
/// The maximum number of lines per second. At higher rates, the recorder samples: it shows some
/// blocks completely and omits the others.
const LINES_A_SECOND: u32 = 1000;

/// Broadcasts trace lines to all viewers.
#[derive(Debug)]
pub(crate) struct Recorder {
    lines: broadcast::Sender<Arc<str>>,
    pace: Mutex<RateLimit>,
}

impl Default for Recorder {
    fn default() -> Self {
        Self { lines: broadcast::Sender::new(WAITING_MAX), pace: Mutex::default() }
    }
}

/// The rate limiting state for the current second.
#[derive(Debug, Default)]
struct RateLimit {
    steps: u64,
    second: u64,
    /// The number of lines in the current second, including omitted ones.
    lines: u32,
    /// Only blocks whose sequence number is divisible by 2 to this power are shown. 0 shows every
    /// block.
    sampling_shift: u32,
}

impl Recorder {
    /// Subscribes to all future trace lines.
    #[must_use]
    pub(crate) fn watch(&self) -> broadcast::Receiver<Arc<str>> {
        self.lines.subscribe()
    }

    /// Records a frame received from a peer.
    pub(crate) fn record_frame(&self, now: WallTime, me: ReplicaId, from: ReplicaId, bytes: &[u8]) {
        if self.lines.receiver_count() > 0
            && let Ok(message) = decode::<Message>(bytes)
        {
            self.write(now, from, me, place(&message), &describe_message(&message));
        }
    }

    /// Records a `Note` from the consensus core.
    pub(crate) fn note(&self, now: WallTime, me: ReplicaId, note: &Note) {
        if self.lines.receiver_count() > 0 && !matches!(note, Note::Ignored { .. } | Note::Unverified { .. })
        {
            self.write(now, me, me, None, &format!("note {note:?}"));
        }
    }

    /// Records a reply that the replica sends to a client. All honest replicas send the same result
    /// root for a block.
    pub(crate) fn answer(&self, now: WallTime, reply: &Reply) {
        if self.lines.receiver_count() > 0 {
            let Reply { sequence, result_root, replica, .. } = *reply;
            self.write(now, replica, replica, Some(sequence), &format!("ANSWER s{sequence} {result_root:?}"));
        }
    }

    /// Broadcasts one line, unless the rate limit omits it.
    fn write(&self, now: WallTime, from: ReplicaId, to: ReplicaId, place: Option<Sequence>, what: &str) {
        let time_us = now.0;
        let step = self.pace.lock().unwrap_or_else(PoisonError::into_inner).take(time_us / 1_000_000, place);
        if let Some(step) = step {
            // Sending fails if the last viewer has just left.
            let _ = self.lines.send(format!("{step} {time_us} {from} {to} {what}").into());
        }
    }
}

impl RateLimit {
    /// Returns the number of the next line, or `None` if the rate limit omits it.
    fn take(&mut self, second: u64, place: Option<Sequence>) -> Option<u64> {
        if second != self.second {
            let wanted = self.lines.div_ceil(LINES_A_SECOND).max(1);
            self.sampling_shift = wanted.next_power_of_two().trailing_zeros();
            self.second = second;
            self.lines = 0;
        }
        self.lines = self.lines.saturating_add(1);
        let is_shown = place.is_none_or(|place| place.0.trailing_zeros() >= self.sampling_shift);
        // The first second of a burst is truncated instead of sampled, because the rate is only
        // known afterwards.
        if !is_shown || (self.sampling_shift == 0 && self.lines > LINES_A_SECOND) {
            return None;
        }
        self.steps += 1;
        Some(self.steps)
    }
}

/// Returns the sequence number of the block that a message refers to.
fn place(message: &Message) -> Option<Sequence> {
    match message {
        Message::Propose(propose) => Some(propose.header.body.sequence),
        Message::Prepare(prepare) => Some(prepare.vote.body.sequence),
        Message::Commit(commit) => Some(commit.body.sequence),
        Message::Certificate(certificate) => Some(certificate.sequence),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::Recorder;
    use outvote_replica::Note;
    use outvote_types::{
        Digest, Message, Phase, ReplicaId, Sequence, Signature, Signed, View, Vote, WallTime, encode,
    };

    const ME: ReplicaId = ReplicaId(1);
    const NOW: WallTime = WallTime(5_000_000);

    fn commit(place: u64) -> Vec<u8> {
        let vote = Vote {
            phase: Phase::Commit,
            view: View(0),
            sequence: Sequence(place),
            id: Digest::of_parts(&[b"block"]),
            replica: ReplicaId(2),
        };
        encode(&Message::Commit(Signed { body: vote, signature: Signature([0; 64]) }))
    }

    #[test]
    fn lines_use_the_simulators_trace_format_and_are_written_only_for_watchers() {
        let recorder = Recorder::default();
        recorder.record_frame(NOW, ME, ReplicaId(2), &commit(7));
        let mut lines = recorder.watch();
        recorder.record_frame(NOW, ME, ReplicaId(2), b"no message");
        recorder.record_frame(NOW, ME, ReplicaId(2), &commit(7));
        recorder.note(NOW, ME, &Note::Opened { view: View(3) });
        let heard = lines.try_recv().unwrap();
        // The first step: what came before anybody watched took none.
        assert!(
            heard.starts_with("1 ") && heard.contains(" 2 1 COMMIT v0 s7 ") && heard.ends_with(" by 2"),
            "{heard}"
        );
        assert!(lines.try_recv().unwrap().ends_with(" 1 1 note Opened { view: View(3) }"));
        assert!(lines.try_recv().is_err());
    }

    #[test]
    fn a_flood_is_sampled_by_whole_blocks() {
        let recorder = Recorder::default();
        let mut lines = recorder.watch();
        let mut second = |second: u64| {
            for place in (1..=1000).flat_map(|place| [place; 9]) {
                recorder.record_frame(WallTime(second * 1_000_000), ME, ReplicaId(2), &commit(place));
            }
            let place = |line: &str| line.split(' ').nth(6).unwrap_or_default().to_string();
            std::iter::from_fn(|| lines.try_recv().ok()).map(|line| place(&line)).collect::<Vec<String>>()
        };
        assert_eq!(second(1).len(), 1000, "how much comes is known only then");
        let thinned = second(2);
        assert!(!thinned.is_empty() && thinned.len() <= 1000, "{}", thinned.len());
        assert!(thinned.chunks(9).all(|lines| lines.iter().all(|line| *line == lines[0])));
    }
}
