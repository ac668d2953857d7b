//! How `outvote gather` adapts to its machine: a service, a privileged port and a battery. Commands
//! that could install a service run as an ordinary user, in namespaces of their own.

use crate::PROGRAM;
use crate::gather::answer;
use crate::service::{UNIT, machine};
use outvote_testkit::{Running, Stage, Terminal, cannot_be_done_here, ended};
use std::fs;
use std::process::{Command, Stdio};

const GATHER: &str = "gather --home net/replica-0";
const SYSTEM_SERVICE: &str = "/outvote service install --system --home ";
const KEEP_RUNNING: &str = "The replica runs until you stop this command.";
/// The ordinary user has either no capability, or the one that `setcap` would grant.
const NO_PERMISSION: &str = "-all";
const PERMISSION: &str = "-all,+net_bind_service";

/// Runs the program as user 1000, with only a loopback interface, the power supplies in `power`,
/// and the recording scripts in `bin`.
fn as_user(stage: &Stage, capabilities: &str, arguments: &str) -> Command {
    let script = format!(
        r#"ip link set lo up && mount --bind power /sys/class/power_supply &&
        exec setpriv --ambient-caps={capabilities} env -i HOME="$PWD" PATH="$PWD/bin" "$0" {arguments}"#
    );
    let mut command = Command::new("unshare");
    command.args(["--map-user=1000", "--keep-caps", "--net", "--mount", "sh", "-c", &script, PROGRAM]);
    command.current_dir(stage.folder.path()).stdin(Stdio::null());
    command
}

/// Returns `None`, and reports the test as skipped, if this host cannot run [`as_user`].
fn users_machine(test: &str) -> Option<Stage> {
    let stage = machine("net", &["systemctl", "loginctl"]);
    fs::create_dir(stage.path("power")).unwrap();
    if as_user(&stage, PERMISSION, "--version").output().is_ok_and(|output| output.status.success()) {
        return Some(stage);
    }
    cannot_be_done_here(test, "user namespaces and the programs unshare, setpriv and ip");
    None
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn a_member_is_offered_a_service_and_may_decline() {
    let stage = machine("unused", &["systemctl"]);
    stage.testnet("net");
    let path = stage.path("bin");
    let arguments: Vec<_> = GATHER.split(' ').collect();
    let environment = [("PATH", path.to_str().unwrap())];
    let terminal = Terminal::start_with(&stage, Some((100, 400)), &arguments, &environment);
    answer(&terminal, "Keep the replica running after you log out, and start it at boot? [Y/n]", "n");
    terminal.until_shown(KEEP_RUNNING);
    assert!(!fs::read_to_string(stage.path("calls")).unwrap().contains("enable"));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn an_ordinary_user_gets_a_user_service_unless_https_needs_port_443() {
    let Some(stage) = users_machine("an_ordinary_user_gets_a_user_service_unless_https_needs_port_443")
    else {
        return;
    };
    let issued = rcgen::generate_simple_self_signed(["chat.test".into()]).unwrap();
    fs::write(stage.path("chat.crt"), issued.cert.pem()).unwrap();
    fs::write(stage.path("chat.key"), issued.signing_key.serialize_pem()).unwrap();
    let https = format!("{GATHER} --https chat.test --cert chat.crt --key chat.key");
    let run =
        |capabilities, arguments: &str| ended(as_user(&stage, capabilities, arguments).output().unwrap());

    let refused = run(NO_PERMISSION, &https);
    let program = fs::canonicalize(PROGRAM).unwrap();
    let setcap = format!("sudo setcap cap_net_bind_service=+ep {}\n", program.display());
    assert!(refused.code == 2 && refused.err.contains(&setcap), "{refused:?}");

    let permitted = Running::of(as_user(&stage, PERMISSION, &https), &stage, "net/replica-0");
    permitted.says(&[KEEP_RUNNING]);
    permitted.says(&[SYSTEM_SERVICE, "net/replica-0"]);
    drop(permitted);
    let refused = run(PERMISSION, &format!("{https} --service"));
    assert!(refused.code == 2 && refused.err.contains(SYSTEM_SERVICE), "{refused:?}");
    assert!(!stage.path(UNIT).exists());

    let installed = run(NO_PERMISSION, &format!("{https} --https-listen 127.0.0.1:8443 --service"));
    assert!(installed.code == 0 && installed.err.contains("Installed and started"), "{installed:?}");
    assert!(fs::read_to_string(stage.path(UNIT)).unwrap().contains("net/replica-0\n"));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
fn a_laptops_battery_causes_a_warning_but_that_of_a_mouse_does_not() {
    let Some(stage) = users_machine("a_laptops_battery_causes_a_warning_but_that_of_a_mouse_does_not") else {
        return;
    };
    fs::create_dir(stage.path("power/BAT0")).unwrap();
    fs::write(stage.path("power/BAT0/type"), "Battery\n").unwrap();
    for (scope, is_laptop) in [("Device\n", false), ("System\n", true)] {
        fs::write(stage.path("power/BAT0/scope"), scope).unwrap();
        // The founder stops right after starting, because a script must expect a new machine.
        let prepare = as_user(&stage, NO_PERMISSION, "gather --print-code --address 127.0.0.1:4100").output();
        let gather = format!("gather --expect {}", ended(prepare.unwrap()).out.trim());
        let done = ended(as_user(&stage, NO_PERMISSION, &gather).output().unwrap());
        assert!(done.err.contains("--expect lists only members"), "{done:?}");
        assert_eq!(done.err.contains("so it may be a laptop"), is_laptop, "{done:?}");
    }
}
