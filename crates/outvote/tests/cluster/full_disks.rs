//! Tests full and read-only disks. A replica pauses before its disk is full. If a write fails,
//! the replica stops with the cause and a fix, and restarts without data loss.

use crate::disks::{LAST, copy, data};
use crate::support::{Counter, assert_counts, count_up, own, submit, until, until_caught_up};
use outvote::Cluster;
use outvote::committee::ReplicaId;
use outvote_node::status::{DiskLevel, DiskStatus};
use outvote_testkit::cannot_be_done_here;
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

/// A small in-memory file system for a replica's data. Dropping it unmounts it.
pub(crate) struct SmallDisk(PathBuf);

impl SmallDisk {
    /// Moves the data of the stopped replica in this directory to a new file system. Returns `None`
    /// if this user may not mount.
    fn with_alarm(home: &Path, options: &str) -> Option<Self> {
        let data = home.join("data");
        let aside = home.join("aside");
        copy(&data, &aside);
        let tiny = Self::empty(&data, options)?;
        copy(&aside, &tiny.0);
        Some(tiny)
    }

    /// Like `with_alarm`, but the replica writes until a write fails.
    fn mount(home: &Path, options: &str) -> Option<Self> {
        let config = home.join("config/config.toml");
        let text = std::fs::read_to_string(&config).unwrap_or_default();
        std::fs::write(config, text + "\n[disk]\nmin_free = 0\n").expect("written");
        Self::with_alarm(home, options)
    }

    /// Mounts an empty file system on this directory.
    pub(crate) fn empty(folder: &Path, options: &str) -> Option<Self> {
        let done =
            Command::new("mount").args(["-t", "tmpfs", "-o", options, "tmpfs"]).arg(folder).output().ok()?;
        done.status.success().then(|| Self(folder.into()))
    }

    pub(crate) fn remount(&self, how: &str) -> bool {
        let how = format!("remount,{how}");
        let done = Command::new("mount").args(["-o", &how]).arg(&self.0).output();
        done.is_ok_and(|done| done.status.success())
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("-l").arg(&self.0).output();
    }
}

// Faults: F-S02
// D29: the peers commit more than the disk has room for.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
async fn a_replica_pauses_before_its_disk_is_full_and_resumes_without_a_restart() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    cluster.stop_replica(LAST).await.expect("stopped");
    let Some(tiny) = SmallDisk::with_alarm(&cluster.home(LAST).unwrap(), "size=96m") else {
        let test = "full_disks::a_replica_pauses_before_its_disk_is_full_and_resumes_without_a_restart";
        return cannot_be_done_here(test, "the right to mount a tmpfs");
    };
    cluster.start_replica(LAST).await.expect("started on the small disk");
    assert_counts(&client, 1..=5).await;
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    let filler = data(&cluster).join("filler");
    let free = DiskStatus::measure(&tiny.0, None).expect("measured").free_bytes;
    std::fs::write(&filler, vec![1u8; usize::try_from(free).unwrap() - (5 << 20)]).expect("filled");
    let level = || cluster.handle(LAST).unwrap().status().disk.map(|disk| disk.level);
    until("the replica notices", || level() == Some(DiskLevel::Full)).await;
    for expected in 6..=105 {
        assert_eq!(submit(&client, &[b'x'; 60_000]).await, expected, "the others go on");
    }
    assert!(own(&cluster, LAST).executed < 100);
    std::fs::remove_file(&filler).expect("freed");
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    assert!(!own(&cluster, LAST).observer);
    cluster.stop().await;
}

// Faults: F-S02, F-S18
// D20: a failed write stops the replica with an error that names the cause and the fix. The others
// continue, and it can rejoin.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
async fn a_full_or_read_only_disk_stops_the_replica_with_a_clear_error() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    cluster.stop_replica(LAST).await.expect("stopped");
    let Some(tiny) = SmallDisk::mount(&cluster.home(LAST).unwrap(), "size=24m") else {
        let test = "full_disks::a_full_or_read_only_disk_stops_the_replica_with_a_clear_error";
        return cannot_be_done_here(test, "the right to mount a tmpfs");
    };
    cluster.start_replica(LAST).await.expect("started on the small disk");
    assert_counts(&client, 1..=5).await;
    // Another program fills the disk.
    let filler = data(&cluster).join("filler");
    let _ = std::fs::write(&filler, vec![1u8; 64 << 20]);
    let mut expected = 5;
    let error = loop {
        expected += 1;
        assert_eq!(submit(&client, &[b'x'; 60_000]).await, expected, "the others go on");
        let failed = tokio::time::timeout(Duration::from_millis(20), cluster.failure(LAST)).await;
        if let Ok(error) = failed {
            break error.expect("running").to_string();
        }
        assert!(expected < 600, "the disk is full and nobody noticed");
    };
    assert!(error.contains("the disk is full; free some space and start again"), "{error}");
    cluster.stop_replica(LAST).await.expect("stopped");
    let links: SocketAddr = cluster.committee().address(LAST).expect("a member").parse().expect("an address");
    for port in [links, cluster.http(LAST).expect("there")] {
        let connected = TcpStream::connect(port);
        assert!(connected.is_err(), "a replica that failed and was stopped still listens on {port}");
    }
    std::fs::remove_file(&filler).expect("freed");
    cluster.start_replica(LAST).await.expect("started again");
    expected += 1;
    assert_eq!(count_up(&client).await, expected);
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    assert!(!own(&cluster, LAST).observer);

    cluster.stop_replica(LAST).await.expect("stopped");
    // A process that another test is just starting holds a copy of each open file until it calls
    // `exec`.
    until("nobody writes there, and it is read-only", || tiny.remount("ro")).await;
    let error = cluster.start_replica(LAST).await.expect_err("read-only").to_string();
    assert!(error.contains("read-only"), "{error}");
    drop(tiny);
    cluster.stop().await;
}

// Faults: F-S27
// D20: the disk has free space, but no free inode.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
async fn a_disk_without_free_inodes_stops_the_replica_with_a_clear_error() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let client = cluster.client().await.expect("connected");
    assert_eq!(count_up(&client).await, 1);
    cluster.stop_replica(LAST).await.expect("stopped");
    let Some(tiny) = SmallDisk::mount(&cluster.home(LAST).unwrap(), "size=64m,nr_inodes=64") else {
        let test = "full_disks::a_disk_without_free_inodes_stops_the_replica_with_a_clear_error";
        return cannot_be_done_here(test, "the right to mount a tmpfs");
    };
    let mut fillers = Vec::new();
    while let Ok(file) = std::fs::File::create(data(&cluster).join(format!("filler-{}", fillers.len()))) {
        fillers.push(file);
    }
    // The first write after a start goes into a new file of the log.
    let text = match cluster.start_replica(LAST).await {
        Err(error) => error.to_string(),
        Ok(()) => {
            assert_eq!(count_up(&client).await, 2, "the others go on");
            let text = cluster.failure(LAST).await.expect("running").to_string();
            cluster.stop_replica(LAST).await.expect("stopped");
            text
        }
    };
    assert!(text.contains("the disk is full; free some space and start again"), "{text}");
    // An open file keeps its inode.
    let count = fillers.len();
    drop(fillers);
    for number in 0..count {
        std::fs::remove_file(data(&cluster).join(format!("filler-{number}"))).expect("freed");
    }
    cluster.start_replica(LAST).await.expect("started again");
    until_caught_up(&cluster, LAST, ReplicaId(0)).await;
    assert!(!own(&cluster, LAST).observer);
    cluster.stop().await;
    drop(tiny);
}

// Faults: F-S26
// D20: when all disks are full, all replicas stop with advice, and they restart with every
// acknowledged operation.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
async fn full_disks_on_all_replicas_lose_no_acknowledged_operation() {
    let mut cluster = Cluster::start(4, Counter::default).await.expect("started");
    let all: Vec<ReplicaId> = (0..4).map(ReplicaId).collect();
    let mut disks = Vec::new();
    for id in &all {
        cluster.stop_replica(*id).await.expect("stopped");
        let Some(tiny) = SmallDisk::mount(&cluster.home(*id).unwrap(), "size=24m") else {
            let test = "full_disks::full_disks_on_all_replicas_lose_no_acknowledged_operation";
            return cannot_be_done_here(test, "the right to mount a tmpfs");
        };
        disks.push(tiny);
    }
    for id in &all {
        cluster.start_replica(*id).await.expect("started on the small disk");
    }
    let client = cluster.client().await.expect("connected");
    assert_eq!(count_up(&client).await, 1);
    for id in &all {
        let _ = std::fs::write(cluster.home(*id).unwrap().join("data/filler"), vec![1u8; 64 << 20]);
    }
    let mut answered = 1;
    // The two remaining replicas cannot commit, so the last request gets no result.
    let payload = [b'x'; 60_000];
    while let Ok(count) = tokio::time::timeout(Duration::from_secs(3), submit(&client, &payload)).await {
        answered = count;
        assert!(answered < 600, "the disks are full and nobody noticed");
    }
    for id in &all {
        if let Ok(error) = tokio::time::timeout(Duration::from_millis(200), cluster.failure(*id)).await {
            let text = error.expect("running").to_string();
            assert!(text.contains("the disk is full; free some space and start again"), "{text}");
        }
        cluster.stop_replica(*id).await.expect("stopped");
        std::fs::remove_file(cluster.home(*id).unwrap().join("data/filler")).expect("freed");
    }
    for id in &all {
        cluster.start_replica(*id).await.expect("started again");
    }
    let count = count_up(&client).await;
    // A request without a result may still have been committed.
    assert!(count > answered && count <= answered + 2, "{count} after {answered}");
    for id in &all[1..] {
        until_caught_up(&cluster, *id, all[0]).await;
    }
    assert!(all.iter().all(|id| !own(&cluster, *id).observer));
    cluster.stop().await;
    drop(disks);
}
