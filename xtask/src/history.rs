//! `cargo xtask bench history`: measures the command-line client in rooms with a long history.

use crate::nightly::build_program;
use crate::tree::Tree;
use serde_json::Value;
use std::fs;
use std::io::{self, Write as _};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

const USAGE: &str = "usage: cargo xtask bench history [--messages N] [--port PORT] [--program PATH]";
/// How often each `chat show` runs. The median is printed.
const REPEATS: usize = 7;
/// How long the cluster may take to start.
const START_TIMEOUT: Duration = Duration::from_secs(120);
/// How often a command's peak memory is read.
const SAMPLE_EVERY: Duration = Duration::from_millis(5);

/// A demo cluster of four replicas in a scratch folder.
struct Cluster {
    program: PathBuf,
    folder: PathBuf,
    demo: Child,
}

/// Fills an encrypted room with N messages and a public room with twice as many. Prints the time of
/// `chat show` and the peak memory of `chat history` and `chat export` for both.
///
/// # Errors
/// If an argument is invalid or a command fails.
pub(crate) fn measure(tree: &Tree, arguments: &[&str]) -> io::Result<bool> {
    let mut messages = 100_000_u64;
    let mut port = "17000";
    let mut program = None;
    for pair in arguments.chunks(2) {
        match *pair {
            ["--messages", count] => messages = count.parse().map_err(|_| io::Error::other(USAGE))?,
            ["--port", number] => port = number,
            ["--program", path] => program = Some(fs::canonicalize(path)?),
            _ => return Err(io::Error::other(USAGE)),
        }
    }
    let Some(program) = program.map_or_else(|| build_program(tree), |path| Ok(Some(path)))? else {
        return Ok(false);
    };
    let cluster =
        Cluster::start(program, tree.target().join(format!("history-{}", std::process::id())), port)?;
    for (room, flags, count) in [("encrypted", &[][..], messages), ("public", &["--public"], 2 * messages)] {
        writeln!(io::stdout(), "{room} room, {count} messages")?;
        let line =
            |number| format!("[10:00] <ada> Message {number} is about as long as a sentence in a chat.\n");
        fs::write(cluster.folder.join("2026-01-01.log"), (0..count).map(line).collect::<String>())?;
        cluster
            .report("import", &[&["import", "2026-01-01.log", "--room", room, "--yes"], flags].concat())?;
        let latest: Value =
            serde_json::from_str(&cluster.chat(&["history", room, "--limit", "1", "--output", "json"])?)?;
        let newest =
            latest["messages"][0]["index"].as_u64().ok_or_else(|| io::Error::other("the room is empty"))?;
        let oldest = (newest + 11).saturating_sub(count).min(newest).to_string();
        for (label, index) in [("show, old message", &oldest), ("show, recent message", &newest.to_string())]
        {
            let timed = |_| cluster.measure(&["show", room, index]);
            let mut runs = (0..REPEATS).map(timed).collect::<io::Result<Vec<_>>>()?;
            runs.sort();
            print_row(label, runs[REPEATS / 2])?;
        }
        for output in ["text", "json"] {
            let limit = count.to_string();
            cluster.report(
                &format!("history, {output}"),
                &["history", room, "--limit", &limit, "--output", output],
            )?;
        }
        cluster.report("export", &["export", room])?;
    }
    Ok(true)
}

fn print_row(label: &str, (time, peak_kib): (Duration, Option<u64>)) -> io::Result<()> {
    let memory = peak_kib.map_or_else(|| "unknown".into(), |kib| format!("{} MB", kib * 1024 / 1_000_000));
    writeln!(io::stdout(), "  {label:<24} {:>8.3} s   peak memory {memory}", time.as_secs_f64())
}

impl Cluster {
    fn start(program: PathBuf, folder: PathBuf, port: &str) -> io::Result<Self> {
        fs::create_dir_all(&folder)?;
        let mut command = Command::new(&program);
        command.args(["demo", "--home", "demo", "--no-open", "--port", port]).current_dir(&folder);
        let demo = command.stdin(Stdio::null()).stdout(Stdio::null()).spawn()?;
        let cluster = Self { program, folder, demo };
        let started = Instant::now();
        // The lobby exists once the newest rules are in effect.
        while let Err(error) =
            cluster.chat(&["register", "ada"]).and_then(|_| cluster.chat(&["join", "lobby"]))
        {
            if started.elapsed() > START_TIMEOUT {
                return Err(error);
            }
            sleep(Duration::from_millis(200));
        }
        Ok(cluster)
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(&self.program);
        command
            .args(["chat", "--home", "demo"])
            .args(arguments)
            .current_dir(&self.folder)
            .stdin(Stdio::null());
        command
    }

    /// Runs a chat command and returns its output.
    fn chat(&self, arguments: &[&str]) -> io::Result<String> {
        let output = self.command(arguments).output()?;
        if !output.status.success() {
            return Err(io::Error::other(String::from_utf8_lossy(&output.stderr).into_owned()));
        }
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }

    /// Runs a chat command. Returns its duration and, on Linux, its peak resident memory in KiB.
    fn measure(&self, arguments: &[&str]) -> io::Result<(Duration, Option<u64>)> {
        let started = Instant::now();
        let mut peak = None;
        let mut child = self.command(arguments).stdout(Stdio::null()).spawn()?;
        loop {
            let status = fs::read_to_string(format!("/proc/{}/status", child.id())).unwrap_or_default();
            let field = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
            peak = field.and_then(|field| field.split_whitespace().next()?.parse().ok()).or(peak);
            match child.try_wait()? {
                Some(status) if status.success() => return Ok((started.elapsed(), peak)),
                Some(status) => {
                    return Err(io::Error::other(format!("chat {}: {status}", arguments.join(" "))));
                }
                None => sleep(SAMPLE_EVERY),
            }
        }
    }

    fn report(&self, label: &str, arguments: &[&str]) -> io::Result<()> {
        print_row(label, self.measure(arguments)?)
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        // On this signal the demo stops its replicas before it exits.
        if !Command::new("kill").arg(self.demo.id().to_string()).status().is_ok_and(|status| status.success())
        {
            let _ = self.demo.kill();
        }
        let _ = self.demo.wait();
        let _ = fs::remove_dir_all(&self.folder);
    }
}
