//! Services on Linux, as systemd units.

use super::{Installed, MARKER, Manager, Scope, Service, delete, run, user_home};
use crate::common::failure::{Failure, USAGE};
use crate::common::program_name;
use outvote_util::shell::shell_word;
use std::path::{Path, PathBuf};

/// The unit that waits for a time server without any limit. Earlier releases enabled it.
const CLOCK_WAITER: &str = "systemd-time-wait-sync";

pub(super) struct Systemd;

impl Manager for Systemd {
    fn check_running(&self, scope: Scope) -> Result<(), Failure> {
        let probe = |scope| systemctl(scope, &["show", "--property=Version"]);
        let Err(failure) = probe(scope) else { return Ok(()) };
        Err(Failure::failed(if scope == Scope::User && probe(Scope::System).is_ok() {
            format!(
                "cannot reach this user's systemd instance ({failure}). Log in as this user directly \
                 instead of through su or sudo, or use a system service with --system"
            )
        } else {
            format!(
                "cannot manage services, because systemd is not running on this machine ({failure}). \
                 Make your init system or container run `outvote start --home DIR`, and restart it \
                 unless it exits with code {USAGE}. In WSL 2, set systemd=true under [boot] in \
                 /etc/wsl.conf"
            )
        }))
    }

    fn check_program(&self, service: &Service) -> Result<(), Failure> {
        // SELinux restricts the system's instance of systemd, but not a user's.
        if service.scope == Scope::User || !run("getenforce", &[]).is_ok_and(|mode| mode == "Enforcing") {
            return Ok(());
        }
        let context = run("stat", &["-L", "-c", "%C", &service.program]).unwrap_or_default();
        let is_runnable = |label: &&str| ["bin_t", "usr_t"].contains(label) || label.ends_with("_exec_t");
        let Some(label) = context.split(':').nth(2).filter(|label| !is_runnable(label)) else {
            return Ok(());
        };
        let target = format!("/usr/local/bin/{}", program_name::get());
        let repair = match service.program == target {
            true => "restorecon".into(),
            false => format!("install -m 755 {}", shell_word(&service.program)),
        };
        Err(Failure::usage(format!(
            "SELinux does not let a system service run {}, which has the label {label}. Run these commands \
             now and after every upgrade:\n  sudo {repair} {target}\n  sudo {target} service install \
             --system --home {}",
            service.program,
            shell_word(&service.home)
        )))
    }

    fn path(&self, scope: Scope) -> Result<PathBuf, Failure> {
        let config = std::env::var_os("XDG_CONFIG_HOME").map(PathBuf::from).filter(|path| path.is_absolute());
        let directory = match (scope, config) {
            (Scope::System, _) => "/etc/systemd/system".into(),
            (Scope::User, Some(config)) => config.join("systemd/user"),
            (Scope::User, None) => user_home()?.join(".config/systemd/user"),
        };
        Ok(directory.join(unit_name()))
    }

    fn definition(&self, service: &Service) -> Result<String, Failure> {
        if service.program.contains(['"', '\'', '\\']) {
            return Err(Failure::usage(format!(
                "systemd cannot run {}, because its path contains a quote or a backslash. Move the \
                 program, for example to /usr/local/bin",
                service.program
            )));
        }
        let (dependencies, account, target) = match service.scope {
            // A user's systemd instance can neither wait for system units nor grant capabilities.
            Scope::User => ("", String::new(), "default.target"),
            // The unit requires no mount, because systemd never retries after a failed dependency.
            // It does not wait for `time-sync.target`, which is never reached without a time
            // server. A replica votes as soon as its clock is right.
            Scope::System => (
                "Wants=network-online.target\nAfter=network-online.target\n",
                format!("User={}\nAmbientCapabilities=CAP_NET_BIND_SERVICE\n", service.owner_name()),
                "multi-user.target",
            ),
        };
        Ok(format!(
            "# {MARKER}, which overwrites this file.\n\
             # To change a setting, use `systemctl edit`.\n\
             [Unit]\nDescription={name} replica\n{dependencies}StartLimitIntervalSec=0\n\n\
             [Service]\nType=exec\n{account}NoNewPrivileges=yes\nUMask=0077\n\
             ExecStartPre=/bin/sh -c {mount_check}\n\
             ExecStart={program}{arguments}\
             Restart=always\nRestartSec=5\nRestartPreventExitStatus={USAGE}\n\n\
             [Install]\nWantedBy={target}\n",
            name = program_name::get(),
            mount_check = argument(&service.mount_check()),
            program = word(&service.program),
            arguments = arguments(&service.home),
        ))
    }

    fn runs_home(&self, definition: &str, home: &str) -> bool {
        definition.contains(&arguments(home))
    }

    fn start(&self, service: &Service, path: PathBuf) -> Result<Installed, Failure> {
        let scope = service.scope;
        let unit = unit_name();
        systemctl(scope, &["daemon-reload"])?;
        systemctl(scope, &["enable", &unit])?;
        systemctl(scope, &["restart", &unit])?;
        let (option, notes) = match scope {
            Scope::User => ("--user-unit", vec![enable_lingering(service)]),
            Scope::System => ("--unit", clock_waiter_warning().into_iter().collect()),
        };
        Ok(Installed { path, logs: format!("journalctl {option} {unit}"), notes })
    }

    fn remove(&self, scope: Scope, path: &Path) -> Result<(), Failure> {
        systemctl(scope, &["disable", "--now", &unit_name()])?;
        delete(path)?;
        systemctl(scope, &["daemon-reload"]).map(drop)
    }
}

/// Makes systemd run the user's units while the user is logged out, and describes the outcome.
fn enable_lingering(service: &Service) -> String {
    let user = service.owner_name();
    match run("loginctl", &["--no-ask-password", "enable-linger", &user]) {
        Ok(_) => "The replica keeps running after you log out, and starts at boot.".into(),
        Err(failure) => format!(
            "Warning: the replica will stop when you log out ({failure}). To keep it running, run \
             `sudo loginctl enable-linger {user}`."
        ),
    }
}

/// Warns about the unit that waits for a time server. It stays enabled, because the machine's
/// owner may want it for other services.
fn clock_waiter_warning() -> Option<String> {
    systemctl(Scope::System, &["is-enabled", CLOCK_WAITER]).is_ok().then(|| {
        format!(
            "The replica does not need {CLOCK_WAITER}, which blocks this machine's timers while no time \
             server answers. Unless another service needs it, run `sudo systemctl disable {CLOCK_WAITER}`."
        )
    })
}

fn unit_name() -> String {
    format!("{}.service", program_name::get())
}

/// Formats the end of the `ExecStart` line.
fn arguments(home: &str) -> String {
    format!(" start --home {}\n", argument(home))
}

/// Quotes one argument of a command. Systemd expands `$` in arguments, but not in the program's
/// path.
fn argument(text: &str) -> String {
    word(text).replace('$', "$$")
}

/// Quotes a path as one word of a unit file, in which `%` starts a specifier.
fn word(path: &str) -> String {
    if path.chars().all(|character| character.is_ascii_alphanumeric() || "/._-".contains(character)) {
        return path.into();
    }
    format!("\"{}\"", path.replace('\\', "\\\\").replace('"', "\\\"").replace('%', "%%"))
}

fn systemctl(scope: Scope, arguments: &[&str]) -> Result<String, Failure> {
    let instance = if scope == Scope::User { "--user" } else { "--system" };
    run("systemctl", &[&[instance], arguments].concat())
}
