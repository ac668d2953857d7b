//! The program's memory allocator, and when it returns freed memory to the operating system.

use mimalloc::sys::mi_option_purge_delay;
use std::ffi::c_long;
use std::thread;
use std::time::Duration;

/// Replicas often free memory on a different thread than allocated it, which mimalloc does at half
/// the cost of the system allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// How often freed memory is returned.
const PURGE_INTERVAL: Duration = Duration::from_secs(30);
/// A delay that never ends between two purges. With -1 for "never", mimalloc would not even note
/// which pages are free.
const PURGE_DELAY_MS: c_long = 3_600_000;

/// Makes the allocator keep freed pages for up to `PURGE_INTERVAL`. By default it returns them
/// within seconds, and a busy replica then takes a page fault for each of them at its next
/// checkpoint. A setting in the environment has priority.
pub(crate) fn keep_freed_pages() {
    if std::env::var_os("MIMALLOC_PURGE_DELAY").is_some() {
        return;
    }
    let purge = || {
        loop {
            thread::sleep(PURGE_INTERVAL);
            mimalloc::collect(true);
        }
    };
    if thread::Builder::new().name("purge".into()).spawn(purge).is_ok() {
        mimalloc::option_set(mi_option_purge_delay, PURGE_DELAY_MS);
    }
}
