//! Programs that tests need from the operating system. Missing ones are installed with `apt-get`.

use crate::process::{command, output, run};
use crate::tree::Tree;
use std::path::Path;
use std::sync::{Mutex, PoisonError};

/// Steps run concurrently, and `apt-get` fails while another instance holds its lock.
static INSTALLING: Mutex<()> = Mutex::new(());

/// A Debian package, and the names under which systems install its program. A package without
/// a program is identified by the absolute path of one of its files.
pub(crate) struct SystemPackage {
    pub(crate) name: &'static str,
    pub(crate) programs: &'static [&'static str],
}

impl SystemPackage {
    /// Returns the program's path. If it is missing and this process is root, installs it first.
    pub(crate) fn find_or_install(&self, tree: &Tree) -> Result<String, String> {
        install_missing(tree, std::slice::from_ref(self))?;
        self.find(tree).ok_or_else(|| format!("{} was installed, but its program cannot be found", self.name))
    }

    pub(crate) fn find(&self, tree: &Tree) -> Option<String> {
        self.programs.iter().find_map(|program| {
            // An ordinary user's PATH often omits this directory.
            let in_sbin = Some(Path::new("/usr/sbin").join(program)).filter(|path| path.is_file());
            let in_path = run(tree.root(), "which", &[program]).ok().filter(|found| found.success);
            in_path
                .map(|found| found.stdout.trim().to_owned())
                .or(in_sbin.map(|path| path.display().to_string()))
        })
    }
}

/// Installs those of the packages that are missing, in one run of `apt-get`. Without root, the
/// error contains the command to run.
pub(crate) fn install_missing(tree: &Tree, packages: &[SystemPackage]) -> Result<(), String> {
    let missing: Vec<&str> =
        packages.iter().filter(|package| package.find(tree).is_none()).map(|package| package.name).collect();
    if missing.is_empty() {
        return Ok(());
    }
    let names = missing.join(" ");
    if !run(tree.root(), "id", &["-u"]).is_ok_and(|finished| finished.stdout.trim() == "0") {
        return Err(format!(
            "packages are missing: run `apt-get install --no-install-recommends {names}` as root"
        ));
    }
    let _turn = INSTALLING.lock().unwrap_or_else(PoisonError::into_inner);
    let install = [&["install", "--yes", "--no-install-recommends"][..], missing.as_slice()].concat();
    for arguments in [&["update"][..], install.as_slice()] {
        let mut apt = command(tree.root(), "apt-get", arguments);
        output(
            apt.env("DEBIAN_FRONTEND", "noninteractive"),
            &format!("apt-get {} failed", arguments.join(" ")),
        )
        .map_err(|error| format!("{error}\nInstall {names} manually"))?;
    }
    Ok(())
}
