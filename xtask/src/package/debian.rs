//! Builds a Debian package with `dpkg-deb`.

use super::layout::DOCUMENTS;
use super::{
    Release, Target, VERSION, copy, entries, normalise_permissions, output_of, read, recreate, write,
};
use crate::tree::walk;
use std::path::Path;
use std::process::Command;
use std::{fs, io};

pub(super) fn build(release: &Release<'_>, target: Target, prefix: &Path) -> io::Result<()> {
    let root = release.work.join(target.name()).join("debian");
    recreate(&root)?;
    let usr = root.join("usr");
    let templates = release.tree.path("packaging/debian");
    output_of(Command::new("cp").arg("-R").args([prefix, &usr]))?;
    // Debian's zsh reads `site-functions` only below /usr/local.
    fs::rename(usr.join("share/zsh/site-functions"), usr.join("share/zsh/vendor-completions"))?;
    copy(&templates.join("lintian-overrides"), &usr.join("share/lintian/overrides/outvote"))?;

    // Debian keeps a package's licences in the file `copyright`.
    let documents = usr.join(DOCUMENTS);
    let copyright = read(&templates.join("copyright"))? + &read(&documents.join("LICENSE-MIT"))?;
    write(&documents.join("copyright"), copyright)?;
    fs::remove_file(documents.join("LICENSE-MIT"))?;
    fs::remove_file(documents.join("LICENSE-APACHE"))?;

    let kibibytes = output_of(Command::new("du").args(["-sk", "--apparent-size"]).arg(&usr))?;
    let date = output_of(Command::new("date").arg("--rfc-email"))?;
    let fill = |name: &str| -> io::Result<String> {
        Ok(read(&templates.join(name))?
            .replace("@VERSION@", &debian_version())
            .replace("@ARCHITECTURE@", target.architecture())
            .replace("@MAINTAINER@", &maintainer(release)?)
            .replace("@DATE@", date.trim())
            .replace("@SIZE@", kibibytes.split_whitespace().next().unwrap_or_default()))
    };
    write(&root.join("DEBIAN/control"), fill("control")?)?;
    write(&documents.join("changelog"), fill("changelog")?)?;
    let pages = entries(&usr.join("share/man/man1"))?;
    output_of(Command::new("gzip").arg("-9n").args(pages).arg(documents.join("changelog")))?;

    let mut files = Vec::new();
    walk(&root, &usr, &mut files);
    files.sort();
    write(&root.join("DEBIAN/md5sums"), output_of(Command::new("md5sum").args(files).current_dir(&root))?)?;
    normalise_permissions(&root)?;
    let file = release.output.join(format!("outvote_{}_{}.deb", debian_version(), target.architecture()));
    output_of(
        Command::new("dpkg-deb").args(["--root-owner-group", "-Zgzip", "-z6", "--build"]).args([root, file]),
    )
    .map(drop)
}

/// Returns the name and address of the person who builds the package, from the variables that
/// Debian's tools use, or else from git.
pub(super) fn maintainer(release: &Release<'_>) -> io::Result<String> {
    let setting = |variable: &str, key: &str| {
        let from_git =
            || output_of(Command::new("git").args(["config", key]).current_dir(release.tree.root()));
        let value = std::env::var(variable).or_else(|_| from_git()).ok()?;
        Some(value.trim().to_owned()).filter(|value| !value.is_empty())
    };
    match (setting("DEBFULLNAME", "user.name"), setting("DEBEMAIL", "user.email")) {
        (Some(name), Some(address)) => Ok(format!("{name} <{address}>")),
        _ => Err(io::Error::other(
            "a Debian package needs a maintainer. Put your name in DEBFULLNAME and your address in DEBEMAIL",
        )),
    }
}

/// Debian sorts a pre-release such as `1.0.0~rc.1` before `1.0.0` only if it has a tilde.
fn debian_version() -> String {
    VERSION.replace('-', "~")
}
