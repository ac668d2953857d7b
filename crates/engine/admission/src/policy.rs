//! The limits that the simulated attacks switch off in turn, to show that each one is needed.

/// The limits of admission control. Replicas always use the default.
#[derive(Clone, Copy, Debug)]
pub struct Policy {
    /// P14: the smallest window, which is the number of requests that may be in progress.
    pub window_min: usize,
    /// P14: the number of executed requests after which a session is no longer a newcomer.
    pub established_from: u64,
    /// P16: how long a follower holds a copy while the leader is working through a backlog.
    pub backlog_hold_us: u64,
    /// P8: the rate of all connections' unearned repeats while established sessions are active.
    pub repeats_per_second: u64,
}

impl Default for Policy {
    fn default() -> Self {
        Self { window_min: 1_024, established_from: 64, backlog_hold_us: 2_000_000, repeats_per_second: 500 }
    }
}
