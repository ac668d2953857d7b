//! Hosts made of Linux namespaces, joined by a bridge that has no route to anywhere else.
//!
//! Each host is one shell with its own network, processes, host name and system directories. When
//! the test ends, the shell's input closes, and the kernel removes the host with all its processes.

use outvote_testkit::{ended, show_end};
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};
use tempfile::TempDir;

const SYSTEM_PATH: &str = "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
pub(crate) const HOST_NAMESPACES: [&str; 7] =
    ["--net", "--mount", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc"];
/// Gives a host a private, writable layer over each directory that an installation changes.
const PRIVATE_SYSTEM: &str = "mkdir .system && mount -t tmpfs tmpfs .system && mount -t tmpfs tmpfs /run
for d in /etc /var/lib /var/log /usr/local/bin; do mkdir -p .system$d/upper .system$d/work && \
mount -t overlay overlay -o lowerdir=$d,upperdir=$PWD/.system$d/upper,workdir=$PWD/.system$d/work $d || return 1; done";

pub(crate) struct Network {
    hosts: BTreeMap<String, Host>,
    _switch: Host,
    _directory: TempDir,
}

pub(crate) struct Host {
    /// The user's home and working directory.
    pub(crate) directory: PathBuf,
    shell: Child,
    statuses: BufReader<ChildStdout>,
}

/// The error names what this machine lacks for creating hosts that run these programs.
pub(crate) fn check_requirements(programs: &[&str]) -> Result<(), String> {
    let succeeds = |script: &str| {
        let output = Command::new("sh").args(["-c", script]).env("PATH", SYSTEM_PATH).output();
        output.is_ok_and(|output| ended(output).code == 0)
    };
    let mut needed = ["ip", "unshare", "bash"].iter().chain(programs);
    if let Some(missing) = needed.find(|program| !succeeds(&format!("command -v {program}"))) {
        return Err(format!("the program {missing}"));
    }
    if !succeeds(&format!("[ $(id -u) = 0 ] && unshare {} true", HOST_NAMESPACES.join(" "))) {
        return Err("root's right to create namespaces".into());
    }
    Ok(())
}

impl Network {
    /// Creates a host `NAME.example.org` for each name. The error names what this machine lacks.
    pub(crate) fn create(names: &[&str], programs: &[&str]) -> Result<Self, String> {
        check_requirements(programs)?;
        let directory = tempfile::tempdir().unwrap();
        let mut switch = Host::new(&directory.path().join("switch"), &["--net"]);
        let bridge = "ip link add bridge0 type bridge\nip link set bridge0 up\nip link add probe type veth";
        switch.try_run(bridge).map_err(|_| "bridge and veth devices")?;
        let address = |index: usize| format!("192.0.2.{}", index + 1);
        let mut hosts_file = String::from("127.0.0.1 localhost\\n");
        for (index, name) in names.iter().enumerate() {
            write!(hosts_file, "{} {name}.example.org {name}\\n", address(index)).unwrap();
        }
        let mut hosts = BTreeMap::new();
        for (index, name) in names.iter().enumerate() {
            let mut host = Host::new(&directory.path().join(name), &HOST_NAMESPACES);
            host.try_run(PRIVATE_SYSTEM).map_err(|_| "overlay file systems")?;
            let pid = host.shell.id();
            let address = address(index);
            switch.run(&format!(
                "ip link add to-{name} type veth peer name eth0 netns {pid}\nip link set to-{name} master bridge0 up"
            ));
            host.run(&format!(
                "echo {name} > /proc/sys/kernel/hostname\nprintf '{hosts_file}' > /etc/hosts\nip link set lo up\n\
                 ip address add {address}/24 dev eth0\nip link set eth0 up\n\
                 ip route add 224.0.0.0/4 dev eth0"
            ));
            hosts.insert(name.to_string(), host);
        }
        Ok(Self { hosts, _switch: switch, _directory: directory })
    }

    pub(crate) fn host(&mut self, name: &str) -> &mut Host {
        self.hosts.get_mut(name).unwrap_or_else(|| panic!("there is no host {name}"))
    }
}

impl Host {
    pub(crate) fn new(directory: &Path, namespaces: &[&str]) -> Self {
        fs::create_dir(directory).unwrap();
        let mut command = Command::new("unshare");
        command.args(namespaces).args(["bash", "--norc"]).current_dir(directory).env_clear();
        command
            .env("HOME", directory)
            .env("PATH", format!("{}/.cargo/bin:{SYSTEM_PATH}", directory.display()));
        // By default, a replica refuses files if the test machine has less than 2 GiB free.
        command.env("OUTVOTE_BLOBS__MIN_FREE", "0 KiB");
        let mut shell = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let statuses = BufReader::new(shell.stdout.take().unwrap());
        Self { directory: directory.into(), shell, statuses }
    }

    /// The ID of a process in this host's network namespace.
    #[allow(dead_code, reason = "only the laboratory's network tests, which include this file, use it")]
    pub(crate) fn process_id(&self) -> u32 {
        self.shell.id()
    }

    /// Runs one command per line, expects each to succeed, and returns their combined output.
    pub(crate) fn run(&mut self, code: &str) -> String {
        self.try_run(code)
            .unwrap_or_else(|output| panic!("in {}:\n{code}\n{output}", self.directory.display()))
    }

    pub(crate) fn try_run(&mut self, code: &str) -> Result<String, String> {
        self.write_script(".script", code);
        writeln!(self.shell.stdin.as_ref().unwrap(), ". ~/.script >~/.output 2>&1 </dev/null; echo $?")
            .unwrap();
        let mut status = String::new();
        self.statuses.read_line(&mut status).unwrap();
        let output = fs::read_to_string(self.directory.join(".output")).unwrap();
        if status == "0\n" { Ok(output) } else { Err(output) }
    }

    /// Runs commands in the background, as if in a terminal of their own.
    pub(crate) fn start(&mut self, code: &str) {
        self.write_script(".background", code);
        self.run("(. ~/.background) >~/.background-output 2>&1 &");
    }

    /// Runs commands in the background on a pseudo-terminal, for `type_line`.
    pub(crate) fn start_in_terminal(&mut self, code: &str) {
        self.write_script(".terminal", code);
        self.run("touch ~/.keys");
        self.start("tail -f -s 0.1 ~/.keys | SHELL=bash script -qfc '. ~/.terminal' /dev/null");
    }

    pub(crate) fn type_line(&mut self, line: &str) {
        self.run(&format!("echo '{line}' >> ~/.keys"));
    }

    pub(crate) fn background_output(&self) -> String {
        fs::read_to_string(self.directory.join(".background-output")).unwrap_or_default()
    }

    fn write_script(&self, name: &str, code: &str) {
        let checked: String = code.lines().map(|line| format!("{line}\n[ $? = 0 ] || return 1\n")).collect();
        fs::write(self.directory.join(name), checked).unwrap();
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let log = self.directory.join(".background-output");
            show_end(&log.display().to_string(), &log);
        }
        drop(self.shell.stdin.take());
        let _ = self.shell.wait();
    }
}
