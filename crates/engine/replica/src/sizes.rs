//! Reports queue sizes, so that tests and the simulator can check memory limits (B1, B2).

use crate::replica::Replica;

/// The sizes of a replica's tables and queues.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Sizes {
    /// The table sizes of the consensus state machine.
    pub rules: outvote_protocol::Sizes,
    /// Outgoing messages that are waiting for the disk.
    pub withheld: usize,
    /// The highest number of frames queued for any one peer.
    pub frames_of_one: usize,
    /// The highest number of bytes queued for any one peer.
    pub bytes_of_one: usize,
    /// The highest number of running verification jobs for any one peer.
    pub jobs_of_one: usize,
    /// Outstanding state transfer requests.
    pub open_fetches: usize,
}

impl Replica {
    /// Returns the sizes of the tables and queues. This is cheap enough to call after every step.
    #[must_use]
    pub fn sizes(&self) -> Sizes {
        let mut sizes = Sizes {
            rules: self.rules.sizes(),
            withheld: self.withheld(),
            open_fetches: self.fetches.len(),
            ..Sizes::default()
        };
        self.intake.measure(&mut sizes);
        sizes
    }
}
