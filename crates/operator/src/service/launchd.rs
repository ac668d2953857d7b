//! Services on macOS, as launchd agents and daemons.

use super::{Installed, MARKER, Manager, Scope, Service, delete, escape_xml, run, user_home};
use crate::common::failure::{Failure, USAGE};
use crate::common::program_name;
use outvote_util::os;
use outvote_util::shell::shell_word;
use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::Duration;

/// The pause between two attempts while launchd removes a job.
const PAUSE: Duration = Duration::from_millis(500);
/// How long a replica may take to stop before launchd kills it. The default can be as short as five
/// seconds, in which a replica may not finish its pending blocks.
const EXIT_TIMEOUT_SECONDS: u32 = 60;
/// The number of attempts, which together take longer than that.
const ATTEMPTS: u32 = 2 * (EXIT_TIMEOUT_SECONDS + 10);

/// Runs `launchctl` with these arguments.
type Launchctl<'a> = &'a mut dyn FnMut(&[&str]) -> Result<String, Failure>;

pub(super) struct Launchd;

impl Manager for Launchd {
    fn check_running(&self, scope: Scope) -> Result<(), Failure> {
        run("launchctl", &["print", &domain(scope)]).map(drop).map_err(|failure| {
            Failure::failed(format!(
                "cannot reach launchd ({failure}). Log in on this Mac's desktop, or use a system \
                 service with --system"
            ))
        })
    }

    fn path(&self, scope: Scope) -> Result<PathBuf, Failure> {
        let directory = match scope {
            Scope::User => user_home()?.join("Library/LaunchAgents"),
            Scope::System => "/Library/LaunchDaemons".into(),
        };
        Ok(directory.join(format!("{}.plist", label())))
    }

    fn definition(&self, service: &Service) -> Result<String, Failure> {
        // Launchd can only restart a job after every failure or after none. A replica must stay
        // down after a usage error, which includes a second process with the same keys. The shell
        // therefore turns that exit code into success and all others into failure, and forwards
        // SIGTERM. It also opens the log, because launchd would do so before the disk is mounted.
        let script = format!(
            r#"{}; exec 2>>{}; trap 'kill $!; wait; exit 1' TERM; "$0" "$@" & wait $!; [ $? -eq {USAGE} ]"#,
            service.mount_check(),
            shell_word(log_file(service))
        );
        let command = ["/bin/sh", "-c", &script, &service.program, "start", "--home", &service.home];
        let command: String = command.iter().map(|word| format!("    {}\n", string(word))).collect();
        let account = match service.scope {
            Scope::User => String::new(),
            Scope::System => format!("  <key>UserName</key>{}\n", string(&service.owner_name())),
        };
        Ok(format!(
            r#"<?xml version="1.0" encoding="UTF-8"?>
<!DOCTYPE plist PUBLIC "-//Apple//DTD PLIST 1.0//EN" "http://www.apple.com/DTDs/PropertyList-1.0.dtd">
<!-- {MARKER}, which overwrites this file. -->
<plist version="1.0">
<dict>
  <key>Label</key>{label}
{account}  <key>ProgramArguments</key>
  <array>
{command}  </array>
  <key>RunAtLoad</key><true/>
  <key>KeepAlive</key><dict><key>SuccessfulExit</key><false/></dict>
  <key>ExitTimeOut</key><integer>{EXIT_TIMEOUT_SECONDS}</integer>
  <key>ProcessType</key><string>Interactive</string>
  <key>Umask</key><integer>63</integer>
</dict>
</plist>
"#,
            label = string(&label()),
        ))
    }

    fn runs_home(&self, definition: &str, home: &str) -> bool {
        definition.contains(&string(home))
    }

    fn start(&self, service: &Service, path: PathBuf) -> Result<Installed, Failure> {
        reload_job(service.scope, &path, &mut |arguments| run("launchctl", arguments), PAUSE)?;
        let note = match service.scope {
            Scope::User => {
                "The replica runs while you are logged in. To start it at boot instead, use --system. \
                 Also use --system if other replicas are on your local network, because macOS 15 and later \
                 may block that network for a user's service."
            }
            Scope::System => "The replica starts at boot.",
        };
        Ok(Installed {
            path,
            logs: format!("tail -f {}", shell_word(log_file(service))),
            notes: vec![note.into()],
        })
    }

    fn remove(&self, scope: Scope, path: &Path) -> Result<(), Failure> {
        unload(scope, &mut |arguments| run("launchctl", arguments), PAUSE)?;
        delete(path)
    }
}

/// Stops the launchd job if it is loaded, and loads it from the file at `path`.
pub fn reload_job(
    scope: Scope,
    path: &Path,
    launchctl: Launchctl<'_>,
    pause: Duration,
) -> Result<(), Failure> {
    // Launchd may refuse the job's label for some seconds after it has removed the job.
    let attempts = if unload(scope, launchctl, pause)? { ATTEMPTS } else { 1 };
    let mut load = || launchctl(&["bootstrap", &domain(scope), &path.to_string_lossy()]).map(drop);
    for _ in 1..attempts {
        if load().is_ok() {
            return Ok(());
        }
        sleep(pause);
    }
    load()
}

/// Stops the job, and waits until launchd has removed it. Returns false if it was not loaded.
fn unload(scope: Scope, launchctl: Launchctl<'_>, pause: Duration) -> Result<bool, Failure> {
    let job = format!("{}/{}", domain(scope), label());
    if launchctl(&["print", &job]).is_err() {
        return Ok(false);
    }
    // `bootout` returns while the job is still stopping, and may report that as an error.
    let requested = launchctl(&["bootout", &job]);
    for _ in 0..ATTEMPTS {
        if launchctl(&["print", &job]).is_err() {
            return Ok(true);
        }
        sleep(pause);
    }
    requested?;
    Err(Failure::failed(format!("the job {job} has not stopped yet. Wait a moment, and repeat this command")))
}

fn domain(scope: Scope) -> String {
    match scope {
        Scope::User => format!("gui/{}", os::user_id().unwrap_or_default()),
        Scope::System => "system".into(),
    }
}

fn label() -> String {
    format!("local.{}.replica", program_name::get())
}

fn log_file(service: &Service) -> String {
    format!("{}/service.log", service.home)
}

/// Formats a string element of a property list.
fn string(text: &str) -> String {
    format!("<string>{}</string>", escape_xml(text))
}
