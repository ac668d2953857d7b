//! Services on Windows, as a task that Task Scheduler starts at logon. A user needs neither a
//! password nor an administrator's rights to register such a task.

use super::{Installed, MARKER, Manager, Scope, Service, delete, escape_xml, run, supervisor, user_home};
use crate::common::failure::Failure;
use crate::common::{files, program_name};
use outvote_util::shell::shell_word;
use std::path::{Path, PathBuf};

pub(super) struct TaskScheduler;

impl Manager for TaskScheduler {
    fn check_running(&self, scope: Scope) -> Result<(), Failure> {
        // Task Scheduler is a part of Windows that always runs.
        check_scope(scope)
    }

    fn path(&self, scope: Scope) -> Result<PathBuf, Failure> {
        check_scope(scope)?;
        Ok(directory()?.join("task.xml"))
    }

    fn definition(&self, service: &Service) -> Result<String, Failure> {
        check_scope(service.scope)?;
        if let Some(path) = [&service.program, &service.home].into_iter().find(|path| path.contains('%')) {
            return Err(Failure::usage(format!(
                "Task Scheduler would read the % in {path} as a variable. Rename it"
            )));
        }
        // By default, a task needs mains power, ends after three days, and has a low priority.
        Ok(format!(
            r#"<Task version="1.3" xmlns="http://schemas.microsoft.com/windows/2004/02/mit/task">
  <RegistrationInfo>
    <Description>Runs a replica. {MARKER}, which overwrites this task.</Description>
  </RegistrationInfo>
  <Triggers>
    <LogonTrigger><UserId>{user}</UserId></LogonTrigger>
  </Triggers>
  <Principals>
    <Principal id="Owner">
      <UserId>{user}</UserId>
      <LogonType>InteractiveToken</LogonType>
      <RunLevel>LeastPrivilege</RunLevel>
    </Principal>
  </Principals>
  <Settings>
    <DisallowStartIfOnBatteries>false</DisallowStartIfOnBatteries>
    <StopIfGoingOnBatteries>false</StopIfGoingOnBatteries>
    <ExecutionTimeLimit>PT0S</ExecutionTimeLimit>
    <Priority>4</Priority>
  </Settings>
  <Actions Context="Owner">
    <Exec>
      <Command>{program}</Command>
      <Arguments>service run --detach --home {home}</Arguments>
    </Exec>
  </Actions>
</Task>
"#,
            user = escape_xml(&format!(r"{}\{}", variable("USERDOMAIN")?, variable("USERNAME")?)),
            program = quoted(&service.program),
            home = quoted(&service.home),
        ))
    }

    fn runs_home(&self, definition: &str, home: &str) -> bool {
        definition.to_lowercase().contains(&quoted(home).to_lowercase())
    }

    fn start(&self, service: &Service, path: PathBuf) -> Result<Installed, Failure> {
        // `schtasks` reads Unicode only as little-endian UTF-16 with a byte order mark.
        let text =
            format!("\u{feff}<?xml version=\"1.0\" encoding=\"UTF-16\"?>\n{}", self.definition(service)?);
        let import = path.with_file_name("import.xml");
        let name = task_name()?;
        files::replace_public(&import, &text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>())?;
        let created = run("schtasks", &["/Create", "/F", "/TN", &name, "/XML", &import.to_string_lossy()]);
        created.and(delete(&import))?;
        supervisor::stop(&directory()?)?;
        run("schtasks", &["/Run", "/TN", &name])?;
        Ok(Installed {
            path,
            logs: format!(
                "Get-Content -Wait -LiteralPath {}",
                shell_word(supervisor::log_file(service.home.as_ref()))
            ),
            notes: vec!["The replica starts when you log on, and runs until you log off.".into()],
        })
    }

    fn remove(&self, _: Scope, path: &Path) -> Result<(), Failure> {
        let name = task_name()?;
        // The user may have deleted the task already.
        if run("schtasks", &["/Query", "/TN", &name]).is_ok() {
            run("schtasks", &["/Delete", "/F", "/TN", &name])?;
        }
        supervisor::stop(&directory()?)?;
        delete(path)
    }
}

/// Runs the task's command, `service run`.
pub(crate) fn run_task(home: &Path, detach: bool) -> Result<(), Failure> {
    let result = if detach { supervisor::detach(home) } else { supervisor::run(&directory()?, home) };
    result.inspect_err(|failure| supervisor::log_error(home, failure))
}

fn check_scope(scope: Scope) -> Result<(), Failure> {
    match scope {
        Scope::User => Ok(()),
        Scope::System => Err(Failure::usage(
            "on Windows, a replica can only start at logon. Repeat the command without --system",
        )),
    }
}

/// Returns the directory of the task's definition and the supervisor's locks.
fn directory() -> Result<PathBuf, Failure> {
    Ok(user_home()?.join(format!(r"AppData\Local\{}-service", program_name::get())))
}

/// All users of a machine share one list of task names.
fn task_name() -> Result<String, Failure> {
    Ok(format!("{} replica ({})", program_name::get(), variable("USERNAME")?))
}

fn variable(name: &str) -> Result<String, Failure> {
    std::env::var(name)
        .map_err(|_| Failure::usage(format!("cannot find your account. Set the environment variable {name}")))
}

/// Quotes a path for a command line in XML. A path contains no quotation marks, but the backslash
/// of `D:\` would escape the closing one.
fn quoted(path: &str) -> String {
    format!("\"{}{}\"", escape_xml(path), if path.ends_with('\\') { "\\" } else { "" })
}
