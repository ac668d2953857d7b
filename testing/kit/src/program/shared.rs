//! Runs the cluster that the tests of one test program share.
//!
//! The cluster lives in a static variable, which is never dropped. Pipes clean up instead, and they
//! also work if the test program is killed. Each replica exits when its standard input closes, and
//! a helper process removes the directory once the test program and all replicas have exited.

use super::{Stage, all_reach_each_other};
use std::fs::{self, File};
use std::io::{self, PipeWriter};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Four replicas of the chat, which run until this process exits.
pub(super) struct SharedCluster {
    stage: Stage,
    /// The first replica's HTTP port.
    pub(super) port: u16,
    next_test: AtomicUsize,
    _replicas: [Child; 4],
    _cleaner: Child,
    /// The cleaner waits until every copy of this pipe is closed.
    _in_use: PipeWriter,
}

impl SharedCluster {
    /// Returns the cluster, and starts it on the first call. If that start fails, only the calling
    /// test fails, and the next call starts another cluster.
    pub(super) fn get(program: &str) -> &'static Self {
        static CLUSTER: OnceLock<SharedCluster> = OnceLock::new();
        let cluster = CLUSTER.get_or_init(|| Self::start(program));
        assert_eq!(cluster.stage.program, Path::new(program), "the shared cluster runs another program");
        cluster
    }

    fn start(program: &str) -> Self {
        let stage = Stage::new(program);
        let (released, in_use) = io::pipe().unwrap();
        let mut cleaner = cleaner(stage.folder.path());
        let cleaner = cleaner.stdin(released).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        let port = stage.testnet("demo");
        let replicas = [0, 1, 2, 3].map(|id| {
            let home = stage.path(&format!("demo/replica-{id}"));
            let log = File::create(home.join("log.txt")).unwrap();
            let mut command = stage.command(&["start", "--with-parent", "--home"]);
            command.arg(home);
            command.stdin(Stdio::piped()).stdout(in_use.try_clone().unwrap()).stderr(log).spawn().unwrap()
        });
        all_reach_each_other(&stage, "demo");
        let next_test = AtomicUsize::new(1);
        Self { stage, port, next_test, _replicas: replicas, _cleaner: cleaner, _in_use: in_use }
    }

    /// Returns the directory that holds the replica directories.
    pub(super) fn home(&self) -> PathBuf {
        self.stage.path("demo")
    }

    /// Returns a number that no other test has.
    pub(super) fn next_test(&self) -> usize {
        self.next_test.fetch_add(1, Ordering::Relaxed)
    }

    /// Creates a stage whose directory `demo` is a new client directory of this cluster. It is
    /// inside the cluster's directory, so that the cleaner removes it too.
    pub(super) fn client_stage(&self) -> Stage {
        let folder = tempfile::tempdir_in(self.stage.folder.path()).unwrap();
        let stage = Stage { folder, program: self.stage.program.clone(), variables: Vec::new() };
        fs::create_dir(stage.path("demo")).unwrap();
        fs::copy(self.home().join("committee.toml"), stage.path("demo/committee.toml")).unwrap();
        stage
    }
}

/// Returns a command that removes the directory when its standard input ends. It has its own
/// process group, so that it survives Ctrl-C and any other signal to the test program's group.
#[cfg(unix)]
fn cleaner(folder: &Path) -> Command {
    use std::os::unix::process::CommandExt as _;
    let mut command = Command::new("sh");
    command.args(["-c", r#"cat; rm -rf "$0""#]).arg(folder).process_group(0);
    command
}

#[cfg(windows)]
fn cleaner(folder: &Path) -> Command {
    use std::os::windows::process::CommandExt as _;
    const CREATE_NEW_PROCESS_GROUP: u32 = 0x200;
    let mut command = Command::new("cmd");
    command.raw_arg(r#"/c more & rmdir /s /q "%FOLDER%""#).env("FOLDER", folder);
    command.creation_flags(CREATE_NEW_PROCESS_GROUP);
    command
}
