//! The `--mode` option, which selects the faults that a cluster tolerates.

use clap::ValueEnum;
use outvote_types::Mode;

/// The fault tolerance mode.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Trust {
    /// Tolerates replicas that lie or crash. Needs at least four replicas.
    Byzantine,
    /// Tolerates only crashes, so you must trust every replica. Works with one or more replicas.
    Federated,
}

impl Trust {
    /// Returns the default number of replicas for this mode.
    pub const fn usual_replicas(self) -> usize {
        match self {
            Self::Byzantine => 4,
            Self::Federated => 3,
        }
    }
}

impl From<Mode> for Trust {
    fn from(mode: Mode) -> Self {
        match mode {
            Mode::Byzantine => Self::Byzantine,
            Mode::Federated => Self::Federated,
        }
    }
}

impl From<Trust> for Mode {
    fn from(trust: Trust) -> Self {
        match trust {
            Trust::Byzantine => Self::Byzantine,
            Trust::Federated => Self::Federated,
        }
    }
}
