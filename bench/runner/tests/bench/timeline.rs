//! Tests reconstructing an operation's timeline from `strace` output.

use outvote_bench::{Syscall, SyscallCounts, SyscallEffect, TimelineReport, parse_syscalls};
use std::collections::BTreeMap;

const TRACE: &str = "\
11    100.000500 recvfrom(32<socket:[41]>, \"\"..., 16384, 0, NULL, NULL) = 360 <0.000010>
11    100.000520 write(20<anon_inode:[eventfd]>, \"\"..., 8) = 8 <0.000010>
12345 100.000600 writev(25<socket:[42]>, [...], 1 <unfinished ...>
13    100.000650 futex(0x557b990a1b18, FUTEX_WAIT_BITSET_PRIVATE, 0, NULL, NULL) = 0 <0.000100>
12345 100.000700 <... writev resumed>) = 748 <0.000100>
12345 100.000710 recvfrom(25<socket:[42]>, 0x55, 65536, 0, NULL, NULL) = -1 EAGAIN (Resource temporarily unavailable) <0.000005>
12345 100.000720 futex(0x557b990a1b18, FUTEX_WAKE_PRIVATE, 1) = 1 <0.000010>
13    100.000800 fdatasync(9</tmp/log-1.segment>) = 0 <0.001000>
strace: Process 14 attached
11    100.002000 writev(32<socket:[41]>, [...], 2) = 99 <0.000500>
";

#[test]
fn effective_syscalls_are_parsed_even_when_split_across_lines() {
    let calls = parse_syscalls(TRACE);
    let deeds: Vec<(u32, SyscallEffect)> = calls.iter().map(|call| (call.thread, call.effect)).collect();
    let expected = [
        (11, SyscallEffect::Reads),
        (11, SyscallEffect::Wakes),
        (12345, SyscallEffect::Writes),
        (12345, SyscallEffect::Wakes),
        (13, SyscallEffect::Syncs),
        (11, SyscallEffect::Writes),
    ];
    assert_eq!(deeds, expected);
    let Syscall { begun, ended, .. } = calls[2];
    assert!((begun - 100.0006).abs() < 1e-6 && (ended - 100.0007).abs() < 1e-6, "{begun} {ended}");
}

#[test]
fn the_timeline_has_ordered_steps_and_syscall_counts_per_thread() {
    let threads = BTreeMap::from([(12345, "core"), (13, "log")]);
    let report = TimelineReport::of(1, 1, &[(100.0, 100.003)], &parse_syscalls(TRACE), &threads);
    let after: Vec<f64> = report.steps.iter().map(|step| step.after_ms).collect();
    assert_eq!(after.len(), 6, "{report:?}");
    assert!(after.is_sorted(), "{after:?}");
    let core = report.threads.iter().find(|asked| asked.thread == "core");
    assert_eq!(
        core,
        Some(&SyscallCounts { thread: "core", writes: 1.0, wakes: 1.0, ..SyscallCounts::default() })
    );
    assert!(report.to_text().contains("the leader proposes"));
}
