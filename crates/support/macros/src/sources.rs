//! Finds and hashes the source files of a crate.
//!
//! A file too many only causes a needless switch of the logic, but a missing one could let two
//! versions run side by side. Whole folders are therefore read, whatever the active `cfg` options.

use sha2::{Digest as _, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The folders in which Cargo looks for crates.
const CRATE_FOLDERS: [&str; 4] = ["src", "examples", "tests", "benches"];

/// A crate's source files, by their canonical paths.
pub(crate) struct Sources {
    package: PathBuf,
    files: BTreeMap<PathBuf, String>,
    /// The folders that have been read. Symbolic links can lead to one several times.
    folders: BTreeSet<PathBuf>,
}

impl Sources {
    /// Reads the sources of the crate in `package` that contains the file `caller`.
    pub(crate) fn of(package: &Path, caller: Option<&Path>) -> Result<Self, String> {
        let package = package.canonicalize().map_err(|error| unreadable(package, &error))?;
        let mut sources = Self { package: package.clone(), files: BTreeMap::new(), folders: BTreeSet::new() };
        let caller = caller.and_then(|caller| caller.canonicalize().ok());
        let is_callers = |folder: &PathBuf| caller.as_ref().is_some_and(|caller| caller.starts_with(folder));
        // If the package has its own layout, any of its folders may belong to the crate.
        let folder = CRATE_FOLDERS.map(|name| package.join(name)).into_iter().find(is_callers);
        sources.add_folder(folder.as_ref().unwrap_or(&package))?;
        sources.add_folder(&package.join("src"))?;
        sources.add_file(&package.join("build.rs"))?;
        caller.iter().try_for_each(|caller| sources.add_file(caller))?;
        Ok(sources)
    }

    pub(crate) fn paths(&self) -> impl Iterator<Item = &PathBuf> {
        self.files.keys()
    }

    /// Hashes the files' names and lines. A new format would make every cluster switch its logic.
    pub(crate) fn digest(&self) -> [u8; 32] {
        let digest_of = |(path, text): (&PathBuf, &String)| -> [u8; 32] {
            let lines: Vec<&str> = text.trim_start_matches('\u{feff}').lines().collect();
            Sha256::digest([self.name_of(path), lines.join("\n")].join("\0")).into()
        };
        let mut digests: Vec<_> = self.files.iter().map(digest_of).collect();
        digests.sort_unstable();
        Sha256::digest(digests.concat()).into()
    }

    /// Returns a name for the file that is the same on every machine.
    fn name_of(&self, path: &Path) -> String {
        let outside = Path::new(path.file_name().unwrap_or_default());
        let parts = path.strip_prefix(&self.package).unwrap_or(outside).iter();
        parts.map(|part| part.to_string_lossy()).collect::<Vec<_>>().join("/")
    }

    fn add_folder(&mut self, folder: &Path) -> Result<(), String> {
        let Some(folder) = folder.canonicalize().ok().filter(|folder| folder.is_dir()) else { return Ok(()) };
        if !self.folders.insert(folder.clone()) {
            return Ok(());
        }
        for entry in fs::read_dir(&folder).map_err(|error| unreadable(&folder, &error))? {
            let entry = entry.map_err(|error| unreadable(&folder, &error))?;
            let path = entry.path();
            if entry.file_name().to_string_lossy().starts_with('.') || self.is_foreign(&path) {
                continue;
            }
            self.add_folder(&path)?;
            if path.extension().is_some_and(|extension| extension == "rs") {
                self.add_file(&path)?;
            }
        }
        Ok(())
    }

    /// Returns true if `path` holds build output or another package.
    fn is_foreign(&self, path: &Path) -> bool {
        *path == self.package.join("target")
            || path.ends_with("node_modules")
            || ["CACHEDIR.TAG", "Cargo.toml"].iter().any(|marker| path.join(marker).is_file())
    }

    /// Adds the file if it exists, and the files that it may refer to.
    fn add_file(&mut self, path: &Path) -> Result<(), String> {
        let Some(file) = path.canonicalize().ok().filter(|file| file.is_file()) else { return Ok(()) };
        if self.files.contains_key(&file) {
            return Ok(());
        }
        let bytes = fs::read(&file).map_err(|error| unreadable(&file, &error))?;
        let text = String::from_utf8_lossy(&bytes).into_owned();
        self.files.insert(file, text.clone());
        let folder = path.parent().unwrap_or(path);
        for module in modules_in(&text) {
            self.add_file(&folder.join(format!("{module}.rs")))?;
            self.add_folder(&folder.join(module))?;
            self.add_folder(&path.with_extension(""))?;
        }
        paths_in(&text).try_for_each(|other| self.add_file(&folder.join(other)))
    }
}

/// Returns the names in declarations such as `mod rules;`.
fn modules_in(text: &str) -> impl Iterator<Item = &str> {
    let names = text.split("mod ").skip(1).filter_map(|rest| Some(rest.split_once(';')?.0.trim()));
    let is_name = |name: &&str| !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || c == '_');
    names.map(|name| name.trim_start_matches("r#")).filter(is_name)
}

/// Returns the relative paths in `#[path = "..."]` and `include!("...")`.
fn paths_in(text: &str) -> impl Iterator<Item = &str> {
    let after = move |word: &'static str, sign: char| {
        text.split(word).skip(1).filter_map(move |rest| rest.trim_start().strip_prefix(sign))
    };
    let literals = after("#[path", '=').chain(after(", path", '=')).chain(after("include!", '('));
    let paths = literals.filter_map(|rest| Some(rest.trim_start().strip_prefix('"')?.split_once('"')?.0));
    paths.filter(|path| Path::new(path).is_relative())
}

fn unreadable(path: &Path, error: &io::Error) -> String {
    format!("`logic!` cannot read {}: {error}. Make it readable, or move it out of the crate", path.display())
}

#[cfg(test)]
mod tests {
    use super::*;

    const MAIN: &str = "mod rules;\n#[path = \"../../shared/limits.rs\"]\nmod limits;\n";
    const CRATE: [(&str, &str); 7] = [
        ("app/src/main.rs", MAIN),
        ("app/src/rules.rs", "include!(\"../table.in\");\n"),
        ("app/src/target/mod.rs", "\n"),
        ("app/table.in", "\n"),
        ("app/build.rs", "\n"),
        ("shared/limits.rs", "pub mod sizes;\n"),
        ("shared/sizes.rs", "\n"),
    ];

    /// Returns the digest of the crate in a new directory, after `changes` have been written.
    fn digest_with(caller: &str, changes: &[(&str, &str)]) -> [u8; 32] {
        let root = tempfile::tempdir().unwrap();
        for (name, text) in CRATE.iter().chain(changes) {
            let path = root.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        Sources::of(&root.path().join("app"), Some(&root.path().join(caller))).unwrap().digest()
    }

    fn digest(changes: &[(&str, &str)]) -> [u8; 32] {
        digest_with("app/src/rules.rs", changes)
    }

    #[test]
    fn every_source_file_changes_the_digest() {
        for (name, text) in CRATE {
            assert_ne!(digest(&[(name, &format!("{text}// A fix."))]), digest(&[]), "{name}");
        }
        assert_ne!(digest(&[("app/src/deep/new.rs", "")]), digest(&[]));
        assert_ne!(
            digest(&[("app/src/a.rs", "1"), ("app/src/b.rs", "2")]),
            digest(&[("app/src/a.rs", "2"), ("app/src/b.rs", "1")])
        );
    }

    #[test]
    fn the_location_line_endings_and_other_files_do_not_change_the_digest() {
        let windows = format!("\u{feff}{}", MAIN.replace('\n', "\r\n"));
        assert_eq!(digest(&[("app/src/main.rs", &windows)]), digest(&[]));
        let others = [
            "app/src/.#rules.rs",
            "app/src/rules.rs~",
            "app/src/.history/rules.rs",
            "app/src/page.html",
            "app/target/debug/out.rs",
            "app/tests/rules.rs",
            "shared/unused.rs",
        ];
        assert_eq!(digest(&others.map(|name| (name, "other"))), digest(&[]));
    }

    #[test]
    fn a_crate_outside_src_is_covered_without_build_output_and_other_packages() {
        for (caller, module) in
            [("app/examples/one/rules.rs", "app/examples/one/main.rs"), ("app/code/rules.rs", "app/lib.rs")]
        {
            let with = |name| {
                digest_with(
                    caller,
                    &[(caller, ""), (module, ""), ("app/other/Cargo.toml", ""), (name, "edited")],
                )
            };
            let unchanged = with("app/README.md");
            assert_ne!(with(module), unchanged, "{caller}");
            assert_ne!(with("app/src/rules.rs"), unchanged, "{caller}");
            assert_eq!(with("app/target/out.rs"), unchanged, "{caller}");
            assert_eq!(with("app/other/src/lib.rs"), unchanged, "{caller}");
        }
    }
}
