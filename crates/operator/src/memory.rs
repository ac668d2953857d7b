//! Protects this process's memory, which contains secret keys.

use rustix::process::{Resource, Rlimit, setrlimit};

/// Disables core dumps, and prevents other processes of the same user from reading this process's
/// memory or tracing it. Child processes start with the same settings. Root is not restricted.
pub fn protect_secrets() {
    let nothing = Rlimit { current: Some(0), maximum: Some(0) };
    // This is best effort: if the system refuses, the keys have only its default protection.
    let _ = setrlimit(Resource::Core, nothing);
    #[cfg(any(target_os = "linux", target_os = "android"))]
    {
        use rustix::process::{DumpableBehavior, set_dumpable_behavior};
        let _ = set_dumpable_behavior(DumpableBehavior::NotDumpable);
    }
}
