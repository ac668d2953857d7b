//! `cargo xtask package`: builds the files of a release, which users install without a compiler.

mod build;
mod debian;
mod image;
mod layout;
mod notices;
mod options;
mod target;
mod windows;

pub use notices::licence_files;
pub use options::Options;
pub use target::Target;

use crate::process::output;
use crate::system_package::SystemPackage;
use crate::tree::Tree;
use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

const VERSION: &str = env!("CARGO_PKG_VERSION");
/// The files in `packaging/` that are released unchanged.
const COPIED: [&str; 3] = ["install.sh", "compose.yaml", "kubernetes.yaml"];
const QEMU: SystemPackage = SystemPackage { name: "qemu-user", programs: &["qemu-aarch64"] };
/// The tools that `packaging/check` runs.
const CHECK_TOOLS: [SystemPackage; 4] = [
    QEMU,
    SystemPackage { name: "lintian", programs: &["lintian"] },
    SystemPackage { name: "iproute2", programs: &["ip"] },
    SystemPackage { name: "python3-yaml", programs: &["/usr/share/doc/python3-yaml/copyright"] },
];

/// One run of the command.
struct Release<'a> {
    tree: &'a Tree,
    options: Options,
    /// The directory of the finished files.
    output: PathBuf,
    /// The directory of intermediate files.
    work: PathBuf,
    started: Instant,
}

pub(crate) fn run(tree: &Tree, arguments: &[&str]) -> io::Result<bool> {
    let options = Options::parse(arguments).map_err(io::Error::other)?;
    let target_directory = std::path::absolute(tree.target())?;
    let output = target_directory.join("artifacts");
    let work = target_directory.join("artifacts-work");
    let release = Release { tree, options, output, work, started: Instant::now() };
    let is_complete = !release.options.builds || release.build_all()?;
    Ok((!release.options.checks || release.check()?) && is_complete)
}

impl Release<'_> {
    /// Builds every target that can be built, and returns false if any had to be left out.
    fn build_all(&self) -> io::Result<bool> {
        let mut programs = Vec::new();
        for program in &self.options.programs {
            programs.push((Target::of_program(program)?, std::path::absolute(program)?));
        }
        let mut targets = self.options.targets.clone();
        let mut failed = Vec::new();
        let mut succeeds = |target: Target, result: io::Result<()>| {
            let Err(error) = result else { return true };
            self.progress(&format!("{} is left out: {error}", target.name()));
            failed.push(target.name());
            false
        };
        // Report missing tools and settings before the first long build.
        programs.retain(|(target, _)| succeeds(*target, self.prepare(*target)));
        targets.retain(|&target| {
            succeeds(target, build::standard_library(self, target).and_then(|_| self.prepare(target)))
        });
        recreate(&self.work)?;
        for target in targets {
            self.progress(&format!("building {} with the profile {}", target.triple(), self.options.profile));
            succeeds(target, build::program(self, target).map(|program| programs.push((target, program))));
        }
        if !programs.is_empty() {
            recreate(&self.output)?;
        }
        programs.retain(|(target, program)| succeeds(*target, self.package_or_discard(*target, program)));
        if programs.is_empty() {
            return Err(io::Error::other("no target could be packaged. See the messages above"));
        }
        if programs.iter().any(|(target, _)| target.is_linux()) {
            for name in COPIED {
                copy(&self.tree.path("packaging").join(name), &self.output.join(name))?;
            }
        }
        self.write_checksums()?;
        if !failed.is_empty() {
            self.progress(&format!("these targets failed and are missing: {}", failed.join(", ")));
        }
        Ok(failed.is_empty())
    }

    fn prepare(&self, target: Target) -> io::Result<()> {
        self.require(target.tools())?;
        if target.is_linux() {
            debian::maintainer(self)?;
        }
        Ok(())
    }

    /// Packages a program. After a failure, deletes the target's files, which may be incomplete.
    fn package_or_discard(&self, target: Target, program: &Path) -> io::Result<()> {
        let earlier = entries(&self.output)?;
        self.package(target, program).or_else(|error| {
            for file in entries(&self.output)?.iter().filter(|file| !earlier.contains(file)) {
                at(file, fs::remove_file(file))?;
            }
            Err(error)
        })
    }

    fn package(&self, target: Target, program: &Path) -> io::Result<()> {
        if target.is_windows() {
            self.progress(&format!("{}: archive", target.name()));
            return windows::archive(self, target, program);
        }
        self.progress(&format!("{}: program, completions, manual pages and licences", target.name()));
        let prefix = layout::create(self, target, program)?;
        self.progress(&format!("{}: archive", target.name()));
        layout::archive(&prefix, &self.output.join(format!("outvote-{}.tar.gz", target.name())))?;
        if target.is_linux() {
            self.progress(&format!("{}: Debian package", target.name()));
            debian::build(self, target, &prefix)?;
            self.progress(&format!("{}: container image", target.name()));
            image::build(self, target, &prefix)?;
        }
        Ok(())
    }

    fn write_checksums(&self) -> io::Result<()> {
        let files = entries(&self.output)?;
        let (program, options) =
            if cfg!(target_os = "macos") { ("shasum", &["-a", "256"][..]) } else { ("sha256sum", &[][..]) };
        let names = files.iter().filter_map(|file| file.file_name());
        let sums = output_of(Command::new(program).args(options).args(names).current_dir(&self.output))?;
        write(&self.output.join("SHA256SUMS"), sums)?;
        self.progress(&format!("finished in {}", self.output.display()));
        for file in entries(&self.output)? {
            let name = file.file_name().unwrap_or_default().display();
            let bytes = fs::metadata(&file)?.len();
            writeln!(io::stdout(), "{:>9} KiB  {name}", bytes.div_ceil(1024))?;
        }
        Ok(())
    }

    fn check(&self) -> io::Result<bool> {
        if !self.output.join("SHA256SUMS").is_file() {
            return Err(io::Error::other("there are no artifacts to check. Run `cargo xtask package` first"));
        }
        self.require(&CHECK_TOOLS)?;
        self.progress("checking the artifacts");
        // Only the system's interpreter sees the modules that apt installs.
        let mut check = Command::new("/usr/bin/python3");
        Ok(check.arg("-B").arg(self.tree.path("packaging/check")).arg(&self.output).status()?.success())
    }

    /// Installs the missing packages, or says how to.
    fn require(&self, packages: &[SystemPackage]) -> io::Result<()> {
        for package in packages.iter().filter(|package| package.find(self.tree).is_none()) {
            self.progress(&format!("installing {}", package.name));
            package.find_or_install(self.tree).map_err(io::Error::other)?;
        }
        Ok(())
    }

    fn progress(&self, message: &str) {
        let seconds = self.started.elapsed().as_secs();
        // A closed terminal is no reason to abandon a long build.
        let _ = writeln!(io::stderr(), "[{:>2}:{:02}] {message}", seconds / 60, seconds % 60);
    }
}

/// Runs a program that must succeed, and returns its standard output.
fn output_of(command: &mut Command) -> io::Result<String> {
    let problem = format!("{command:?} failed");
    output(command, &problem).map_err(io::Error::other)
}

/// Adds the path to an error.
fn at<T>(path: &Path, result: io::Result<T>) -> io::Result<T> {
    result.map_err(|error| io::Error::other(format!("{}: {error}", path.display())))
}

fn read(path: &Path) -> io::Result<String> {
    at(path, fs::read(path)).map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
}

/// Writes a file, creating its directory.
fn write(path: &Path, content: impl AsRef<[u8]>) -> io::Result<()> {
    at(path, fs::create_dir_all(path.parent().unwrap_or(path)).and_then(|()| fs::write(path, content)))
}

fn copy(from: &Path, to: &Path) -> io::Result<()> {
    write(to, at(from, fs::read(from))?)
}

/// Returns the sorted paths in a directory.
fn entries(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let listed = at(directory, fs::read_dir(directory))?;
    let mut paths = listed.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    paths.sort();
    Ok(paths)
}

/// Creates an empty directory, so that no file of an earlier run is released.
fn recreate(directory: &Path) -> io::Result<()> {
    if directory.exists() {
        at(directory, fs::remove_dir_all(directory))?;
    }
    at(directory, fs::create_dir_all(directory))
}

/// Makes all files readable by everybody, whatever the umask was.
fn normalise_permissions(directory: &Path) -> io::Result<()> {
    output_of(Command::new("chmod").args(["-R", "u=rwX,go=rX"]).arg(directory)).map(drop)
}
