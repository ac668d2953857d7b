//! The public variant of the application that the benchmarks' replicas run.

use outvote::application::{Answer, Application, Context, Logic, StateReader, StateWriter};
use outvote_kv::Kv;

/// The key-value store with a public log.
///
/// Some attacks need the block stream, and `outvote bench --public` shows the cost of privacy.
#[derive(Clone, Copy, Debug)]
pub struct PublicKv;

impl PublicKv {
    /// The name that `--app` takes in the laboratory's program.
    pub const NAME: &str = "public-kv";
}

impl Application for PublicKv {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        Kv.apply(context, operation, state)
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        Kv.query(query, state)
    }

    fn logic(&self) -> Logic {
        Kv.logic()
    }

    fn is_private(&self) -> bool {
        false
    }

    fn application_name(&self) -> Option<&str> {
        Some(Self::NAME)
    }
}
