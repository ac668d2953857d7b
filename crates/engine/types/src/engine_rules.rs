//! The engine's rules version, which says how a batch is hashed (M12).
//!
//! It is independent of the application's rules version. Execution is the same under both versions,
//! so the state does not record it.

/// A version of the engine's rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum EngineRules {
    /// A batch's digest covers its whole encoding. Stored blocks have this version.
    V1,
    /// A batch's digest covers its requests' IDs and signatures, and requests may be nested.
    V2,
}
