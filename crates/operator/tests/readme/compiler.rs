//! Builds edited copies of the README's example, against the libraries that Cargo has built for
//! this test. Cargo itself would compile all dependencies again.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

const EXAMPLE: &str = include_str!("../../../outvote/examples/notes.rs");
/// Replaces the example's own `main`, which runs all replicas in one process.
const MAIN: &str = r#"fn main() -> std::process::ExitCode {
    outvote_operator::main("notes", || Notes.into_application())
}"#;

/// The source of a program.
#[derive(Clone)]
pub(crate) struct Source {
    main: String,
    /// The module `rules`.
    pub(crate) rules: Option<&'static str>,
}

impl Source {
    /// Returns the example's application, with the `main` that the library guide deploys it with.
    pub(crate) fn of_readme() -> Self {
        let start = EXAMPLE.find("use outvote::prelude").unwrap();
        let end = EXAMPLE.find("#[tokio::main]").unwrap();
        Self { main: [&EXAMPLE[start..end], MAIN].concat(), rules: None }
    }

    pub(crate) fn replacing(mut self, old: &str, new: &str) -> Self {
        assert_eq!(self.main.matches(old).count(), 1, "the example must contain `{old}` once");
        self.main = self.main.replace(old, new);
        self
    }

    /// Compiles a package in the directory `package`. Returns the program or the compiler's errors.
    pub(crate) fn build(&self, package: &Path) -> Result<PathBuf, String> {
        fs::create_dir_all(package.join("src")).unwrap();
        fs::write(package.join("src/main.rs"), &self.main).unwrap();
        self.rules.iter().for_each(|rules| fs::write(package.join("src/rules.rs"), rules).unwrap());
        let mut rustc = Command::new(std::env::var_os("RUSTC").unwrap_or_else(|| "rustc".into()));
        rustc.args(["--edition=2024", "--crate-name=notes", "--emit=link,dep-info", "-Cstrip=debuginfo"]);
        rustc.args(library_arguments()).arg("--out-dir").arg(package).arg(package.join("src/main.rs"));
        let output = rustc.env("CARGO_MANIFEST_DIR", package).output().unwrap();
        output
            .status
            .success()
            .then(|| package.join("notes"))
            .ok_or_else(|| String::from_utf8(output.stderr).unwrap())
    }
}

/// Cargo keeps a library for each set of features, in `build/PACKAGE/HASH/out`. This picks the
/// latest pair that fits.
fn library_arguments() -> Vec<String> {
    let this_test = std::env::current_exe().unwrap();
    let packages = this_test.ancestors().nth(4).unwrap();
    let builds_of = |package: &str| {
        let name = package.replace('-', "_");
        entries(&packages.join(package)).filter_map(move |build| {
            let hash = build.file_name()?.to_str()?.to_owned();
            let library = build.join(format!("out/lib{name}-{hash}.rlib"));
            Some((library.metadata().ok()?.modified().unwrap(), library, hash))
        })
    };
    let (_, operator, _) = builds_of("outvote-operator").max().unwrap();
    // A library's metadata has the file names of its dependencies.
    let metadata = fs::read(operator.with_extension("rmeta")).unwrap();
    let is_used = |hash: &str| metadata.windows(hash.len()).any(|bytes| bytes == hash.as_bytes());
    let (_, outvote, _) = builds_of("outvote").find(|(_, _, hash)| is_used(hash)).unwrap();
    let builds = entries(packages).flat_map(|package| entries(&package));
    let mut arguments: Vec<String> =
        builds.map(|build| format!("-Ldependency={}", build.join("out").display())).collect();
    for (name, library) in [("outvote", outvote), ("outvote_operator", operator)] {
        for extension in ["rlib", "rmeta"] {
            arguments.push(format!("--extern={name}={}", library.with_extension(extension).display()));
        }
    }
    arguments
}

fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path())
}
