//! Lowers the priority of background threads, so that they yield to the consensus threads.

/// The nice value of background threads. On a busy processor, they get about a tenth of a normal
/// thread's share, but are never starved.
#[cfg(target_os = "linux")]
const NICENESS: i32 = 10;

/// Permanently lowers the calling thread's priority. Does nothing outside Linux, where the priority
/// would apply to the whole process.
pub(crate) fn lower_priority() {
    #[cfg(target_os = "linux")]
    if let Err(error) = rustix::process::setpriority_process(None, NICENESS) {
        tracing::warn!(%error, "cannot lower the priority of a background thread");
    }
}
