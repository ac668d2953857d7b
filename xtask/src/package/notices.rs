//! Collects the licences of all third-party code in a released program.

use super::{Release, Target, VERSION, output_of, read};
use crate::process::cargo;
use crate::tree::walk;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

/// How the names of licence files start, in lower case.
const LICENCE_NAMES: [&str; 6] = ["license", "licence", "copying", "copyright", "notice", "unlicense"];

/// Returns the content of the file `THIRD-PARTY-NOTICES`.
pub(super) fn text(release: &Release<'_>, target: Target) -> io::Result<String> {
    let mut text =
        format!("Outvote {VERSION} for {} contains the following third-party software.\n", target.name());
    if target.is_linux() {
        text += &glibc(target)?;
    } else if target.is_windows() {
        text +=
            &section("The MinGW-w64 runtime", &read("/usr/share/doc/mingw-w64-common/copyright".as_ref())?);
        text += &section("Parts of libgcc", "Licensed under the GCC Runtime Library Exception 3.1.");
    }
    let version = output_of(Command::new("rustc").arg("--version"))?;
    let standard_library = "Copyright (c) The Rust Project Contributors. Licensed under MIT OR Apache-2.0.\n\
        Source and further notices: https://github.com/rust-lang/rust/blob/HEAD/COPYRIGHT";
    text += &section(&format!("The standard library of {}", version.trim()), standard_library);
    text += &section("Libraries in the web app", &read(&release.tree.path("apps/chat/dist/licences.txt"))?);
    Ok(text + &crates(release, target)?)
}

fn section(title: &str, body: &str) -> String {
    let rule = "=".repeat(80);
    format!("\n{rule}\n{title}\n{rule}\n\n{}\n", body.trim_end())
}

/// The LGPL requires a notice, the licence, the library's source and a way to relink the program.
fn glibc(target: Target) -> io::Result<String> {
    let package = if target.is_cross() {
        format!("libc6-dev-{}-cross", target.architecture())
    } else {
        "libc6-dev".into()
    };
    let version =
        output_of(Command::new("dpkg-query").args(["--show", "--showformat=${Version}", &package]))?;
    let system = read("/etc/os-release".as_ref())?;
    let system = system.lines().find_map(|line| line.strip_prefix("PRETTY_NAME=")).unwrap_or("Debian");
    let body = format!(
        "This program is statically linked with the GNU C Library (glibc), which is licensed under the\n\
         GNU Lesser General Public License, version 2.1 or later. The library is the unmodified package\n\
         {package} {version} of {system}.\n\
         Run `apt-get source glibc` on that system for its source, or see https://sourceware.org/glibc/.\n\n\
         You may modify the library and relink this program with it. To do so, install your glibc and run\n\
         `cargo xtask package` in the source of Outvote {VERSION}, which the distributor of this\n\
         program provides.\n\n\
         The program also contains parts of libgcc, under the GCC Runtime Library Exception 3.1.\n\n{}\n{}",
        read(&Path::new("/usr/share/doc").join(&package).join("copyright"))?,
        read("/usr/share/common-licenses/LGPL-2.1".as_ref())?,
    );
    Ok(section("The GNU C Library", &body))
}

/// Lists the crates that are linked into the program, followed by each distinct licence text.
fn crates(release: &Release<'_>, target: Target) -> io::Result<String> {
    let run = |arguments: &str, more: &[&str]| {
        output_of(cargo(release.tree, &[]).args(arguments.split(' ')).args(more).arg(target.triple()))
    };
    let linked = run(
        "tree --locked --package outvote-cli --no-default-features --edges normal,no-proc-macro --prefix none",
        &["--features", &release.options.features, "--target"],
    )?;
    let linked: BTreeSet<&str> = linked.lines().map(|line| line.trim_end_matches(" (*)")).collect();
    let metadata = run("metadata --locked --format-version 1 --all-features", &["--filter-platform"])?;
    let metadata: Value = serde_json::from_str(&metadata)?;
    let mut list = String::new();
    let mut texts = BTreeMap::<String, BTreeSet<String>>::new();
    for package in metadata["packages"].as_array().into_iter().flatten() {
        let field = |name: &str| package[name].as_str().unwrap_or_default();
        let name = field("name");
        let version = field("version");
        // Cargo prints our own crates with their paths, so they do not match.
        if !linked.contains(format!("{name} v{version}").as_str()) {
            continue;
        }
        list +=
            &format!("{name} {version} ({}): https://crates.io/crates/{name}/{version}\n", field("license"));
        let files = licence_files(Path::new(field("manifest_path")).parent().unwrap_or(Path::new(".")));
        if files.is_empty() {
            let authors = package["authors"].as_array().into_iter().flatten().filter_map(Value::as_str);
            let credit: String = authors.map(|author| format!(" Author: {author}.")).collect();
            list +=
                &format!("    The crate includes no licence file, so the standard text applies.{credit}\n");
        }
        for file in files {
            texts.entry(read(&file)?.trim().into()).or_default().insert(name.into());
        }
    }
    let sections = texts.iter().map(|(text, names)| {
        section(&format!("A licence of: {}", Vec::from_iter(names.iter().cloned()).join(", ")), text)
    });
    Ok(section("Rust crates, and where to get their source", &list) + &sections.collect::<String>())
}

/// Returns the licence files of a crate, including those of the C libraries that it bundles.
#[must_use]
pub fn licence_files(directory: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    walk(directory, directory, &mut files);
    files.sort();
    let is_licence = |file: &String| {
        let file = file.to_lowercase();
        let is_source = [".rs", ".c", ".h", ".py"].iter().any(|ending| file.ends_with(ending));
        !is_source && file.split('/').any(|part| LICENCE_NAMES.iter().any(|name| part.starts_with(name)))
    };
    files.into_iter().filter(is_licence).map(|file| directory.join(file)).collect()
}
