//! Detects which kinds of fault injection this host supports. Unsupported scenarios are reported as
//! skipped.

use crate::error::RoundError;
use outvote_bench::cluster::ControlGroup;
use std::fs;
use std::path::PathBuf;
use std::process::{Command, Stdio};

/// Set in a program that runs in namespaces of its own.
pub const NAMESPACE_VARIABLE: &str = "OUTVOTE_TORTURE_NAMESPACE";
const FAKETIME: &[&str] = &[
    "/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1",
    "/usr/lib/aarch64-linux-gnu/faketime/libfaketimeMT.so.1",
    "/usr/lib/faketime/libfaketimeMT.so.1",
    "/usr/lib64/faketime/libfaketimeMT.so.1",
];

/// Something that not every host has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HostRequirement {
    /// A packet filter in a network namespace of our own.
    PacketFilter,
    /// A mount namespace of our own, and the right to mount.
    Mounts,
    /// strace, and the right to trace.
    Trace,
    /// A library that shifts the wall clock of a process.
    Clock,
    /// Control groups for memory that we may write.
    MemoryGroup,
    /// Control groups for processor time that we may write.
    ProcessorGroup,
    /// The program `prlimit`.
    Limits,
}

/// Whether a program can be run with success.
fn works(program: &str, arguments: &[&str]) -> bool {
    let command = Command::new(program).args(arguments).stdout(Stdio::null()).stderr(Stdio::null()).status();
    command.is_ok_and(|status| status.success())
}

/// Whether this program runs in namespaces of its own.
#[must_use]
pub fn is_in_private_namespace() -> bool {
    std::env::var_os(NAMESPACE_VARIABLE).is_some()
}

impl HostRequirement {
    /// Whether it is there.
    ///
    /// # Errors
    /// Says what the host lacks.
    pub fn check(self) -> Result<(), RoundError> {
        let (is_present, what) = match self {
            Self::PacketFilter => (
                is_in_private_namespace() && works("nft", &["list", "ruleset"]),
                "packet filter for us (nft, and the right to a network namespace)",
            ),
            Self::Mounts => (is_in_private_namespace(), "right to a mount namespace (root)"),
            Self::Trace => {
                (works("strace", &["-qq", "-o", "/dev/null", "true"]), "strace, or no right to trace")
            }
            Self::Clock => (clock_library().is_some(), "libfaketime"),
            Self::MemoryGroup => {
                (ControlGroup::memory("probe").is_ok(), "writable control groups for memory")
            }
            Self::ProcessorGroup => {
                (ControlGroup::processor("probe").is_ok(), "writable control groups for processor time")
            }
            Self::Limits => (works("prlimit", &["--version"]), "prlimit"),
        };
        if is_present { Ok(()) } else { Err(RoundError::Skipped(what.to_owned())) }
    }
}

/// The library that shifts clocks.
#[must_use]
pub fn clock_library() -> Option<PathBuf> {
    FAKETIME.iter().map(PathBuf::from).find(|path| path.is_file())
}

/// Replaces the packet filter's rules by these; an empty text for none.
///
/// # Errors
/// When the filter refuses them.
pub(crate) fn filter(rules: &str) -> Result<(), RoundError> {
    let table = format!(
        "table inet torture {{}}\ndelete table inet torture\ntable inet torture {{\n chain harm {{ type filter hook input \
         priority 0; policy accept; {rules} }}\n}}\n"
    );
    let path = std::env::temp_dir().join(format!("outvote-torture-{}.nft", std::process::id()));
    fs::write(&path, table)?;
    let done = Command::new("nft").arg("-f").arg(&path).output()?;
    let _ = fs::remove_file(&path);
    if done.status.success() {
        return Ok(());
    }
    Err(RoundError::failed(format!("nft: {}", String::from_utf8_lossy(&done.stderr))))
}
