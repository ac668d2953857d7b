//! The kinds of fault that the simulator can inject and repair.

use crate::network::Kind;
use crate::plan::{Network, STUCK_US};
use outvote_adversary::Behaviour;
use outvote_types::ReplicaId;

/// A fault, or the repair of one.
#[derive(Clone, Debug)]
pub enum Fault {
    /// Power loss.
    Crash(ReplicaId),
    /// Power returns.
    Restart(ReplicaId),
    /// Separates these replicas from all others.
    Partition(Vec<ReplicaId>),
    /// Drops the messages between two replicas in one direction.
    OneWay(ReplicaId, ReplicaId),
    /// A link is reported down, or up again.
    Link(ReplicaId, ReplicaId, bool),
    /// Connects each replica only to its two neighbours in member order.
    Ring,
    /// Splits the cluster into two halves, both of which stay connected to this replica.
    Bridge(ReplicaId),
    /// Repairs all partitions.
    Mend,
    /// Holds back the messages on a link in a small buffer, which drops the oldest when full.
    Clog(ReplicaId, ReplicaId),
    /// Delivers the messages that a link was holding back.
    Unclog(ReplicaId, ReplicaId),
    /// Drops all messages between replicas.
    Blip,
    /// Ends a `Blip`.
    BlipOver,
    /// Cuts off all clients from the leader of the highest view.
    ClientsLoseLeader,
    /// Clients reach everybody again.
    ClientsBack,
    /// Pauses the process as SIGSTOP does. Its incoming events are queued.
    Pause(ReplicaId),
    /// Resumes a paused process.
    Resume(ReplicaId),
    /// Kills the next replica that takes a given step.
    Trap(Trap),
    /// A wall clock jumps.
    Clock(ReplicaId, i64),
    /// A disk becomes slow or fast; from [`STUCK_US`] on, a flush never returns.
    Disk(ReplicaId, u64),
    /// Makes the next flush fail, which stops the process for this many microseconds.
    FlushFails(ReplicaId, u64),
    /// Fills the disk, which stops the process at its next write.
    DiskFull(ReplicaId),
    /// There is space again, and the process is started if it does not run.
    DiskSpace(ReplicaId),
    /// Makes reads fail when peers fetch data.
    Unreadable(ReplicaId),
    /// Ends an `Unreadable` fault.
    Readable(ReplicaId),
    /// Power loss with corrupted log sectors. The number is the seed that selects them, within the
    /// tolerated limit.
    Rot(ReplicaId, u64),
    /// Power loss, and the state database is gone.
    LoseState(ReplicaId),
    /// The next write is acknowledged, but is lost or overwrites older sectors.
    LoseWrite(ReplicaId, Option<u64>),
    /// Power loss, and the last sectors of the log are gone although they were flushed.
    LoseSuffix(ReplicaId, u64),
    /// A liar changes its behaviour.
    Behave(ReplicaId, Behaviour),
    /// The network conditions change.
    Mood(Network),
    /// A disk is copied.
    CopyDisk(ReplicaId),
    /// The disk is replaced with its earlier copy.
    OldCopy(ReplicaId),
}

/// Kills the next replica that takes a given protocol step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Trap {
    /// If true, only a leader triggers the trap.
    pub leader_only: bool,
    /// The step.
    pub step: Step,
    /// If true, the step takes effect before the crash.
    pub is_done: bool,
    /// How long the process is down, microseconds.
    pub down_us: u64,
}

/// An externally visible step of the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// A message of this kind is sent.
    Sends(Kind),
    /// Records are handed to the disk.
    Writes,
    /// A committed block is handed to execution.
    Executes,
    /// A state transfer is requested.
    FetchesState,
    /// A peer is served from archive or state.
    Serves,
    /// A checkpoint became stable, and the log drops its beginning.
    Truncates,
}

impl Step {
    /// All steps at which a process may die.
    pub const ALL: [Self; 20] = [
        Self::Sends(Kind::Propose),
        Self::Sends(Kind::Prepare),
        Self::Sends(Kind::Commit),
        Self::Sends(Kind::Certificate),
        Self::Sends(Kind::Suspect),
        Self::Sends(Kind::Timeout),
        Self::Sends(Kind::ViewChange),
        Self::Sends(Kind::NewView),
        Self::Sends(Kind::Heartbeat),
        Self::Sends(Kind::Status),
        Self::Sends(Kind::Checkpoint),
        Self::Sends(Kind::Relay),
        Self::Sends(Kind::Fetch),
        Self::Sends(Kind::Data),
        Self::Sends(Kind::Reminder),
        Self::Writes,
        Self::Executes,
        Self::FetchesState,
        Self::Serves,
        Self::Truncates,
    ];
}

impl Fault {
    /// Returns the fault's name in reports.
    #[must_use]
    pub const fn word(&self) -> &'static str {
        match self {
            Self::Crash(_) => "crash",
            Self::Restart(_) => "restart",
            Self::Partition(_) => "partition",
            Self::OneWay(..) => "one_way",
            Self::Link(..) => "link_flap",
            Self::Ring => "ring",
            Self::Bridge(_) => "bridge",
            Self::Mend => "mend",
            Self::Clog(..) => "clog",
            Self::Unclog(..) => "unclog",
            Self::Blip => "blip",
            Self::BlipOver => "blip_over",
            Self::ClientsLoseLeader => "clients_lose_leader",
            Self::ClientsBack => "clients_back",
            Self::Pause(_) => "pause",
            Self::Resume(_) => "resume",
            Self::Trap(_) => "trap",
            Self::Clock(..) => "clock_step",
            Self::Disk(_, us) if *us >= STUCK_US => "stuck_disk",
            Self::Disk(..) => "slow_disk",
            Self::FlushFails(..) => "flush_fails",
            Self::DiskFull(_) => "disk_full",
            Self::DiskSpace(_) => "disk_space",
            Self::Unreadable(_) => "unreadable",
            Self::Readable(_) => "readable",
            Self::Rot(..) => "rot",
            Self::LoseState(_) => "state_lost",
            Self::LoseWrite(_, None) => "lost_write",
            Self::LoseWrite(_, Some(_)) => "misdirected_write",
            Self::LoseSuffix(..) => "lost_suffix",
            Self::Behave(_, behaviour) => lie(*behaviour),
            Self::Mood(_) => "network",
            Self::CopyDisk(_) => "disk_copy",
            Self::OldCopy(_) => "old_copy",
        }
    }

    /// Returns the replica whose log or state this fault copies or damages.
    pub(crate) const fn damaged(&self) -> Option<ReplicaId> {
        match self {
            Self::Rot(id, _) | Self::LoseState(id) | Self::CopyDisk(id) => Some(*id),
            _ => self.victim(),
        }
    }

    /// Returns the replica that may lose its voting state to this fault. It counts as faulty,
    /// although it follows the protocol.
    #[must_use]
    pub const fn victim(&self) -> Option<ReplicaId> {
        match self {
            Self::OldCopy(id) | Self::LoseWrite(id, _) | Self::LoseSuffix(id, _) => Some(*id),
            _ => None,
        }
    }
}

/// Returns a behaviour's name in reports. The JSON output uses "equivocation" for `Equivocate`.
#[must_use]
pub const fn lie(behaviour: Behaviour) -> &'static str {
    match behaviour {
        Behaviour::Equivocate => "equivocation",
        other => other.name(),
    }
}
