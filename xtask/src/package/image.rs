//! Builds the container image with `buildah`, which needs no container engine and no registry.

use super::layout::DOCUMENTS;
use super::{
    Release, Target, VERSION, copy, entries, normalise_permissions, output_of, read, recreate, write,
};
use std::path::Path;
use std::process::Command;
use std::{fs, io};

/// Mozilla's root certificates. The bundle in /etc/ssl would add the build machine's private ones.
const ROOT_CERTIFICATES: &str = "/usr/share/ca-certificates/mozilla";

pub(super) fn build(release: &Release<'_>, target: Target, prefix: &Path) -> io::Result<()> {
    let work = release.work.join(target.name()).join("image");
    recreate(&work)?;
    let context = work.join("context");
    let documents = context.join("root/usr").join(DOCUMENTS);
    let root = context.join("root");
    fs::create_dir_all(context.join("data"))?;
    fs::create_dir_all(root.join("usr/bin"))?;
    fs::copy(prefix.join("bin/outvote"), root.join("usr/bin/outvote"))?;
    for licence in entries(&prefix.join(DOCUMENTS))? {
        copy(&licence, &documents.join(licence.file_name().unwrap_or_default()))?;
    }
    let certificates = entries(ROOT_CERTIFICATES.as_ref())?;
    let bundle = certificates.iter().map(|file| read(file)).collect::<io::Result<Vec<_>>>()?.join("\n");
    write(&root.join("etc/ssl/certs/ca-certificates.crt"), bundle)?;
    copy("/usr/share/doc/ca-certificates/copyright".as_ref(), &documents.join("ROOT-CERTIFICATES"))?;
    normalise_permissions(&context)?;

    let file = release.output.join(format!("outvote-image-{}.tar", target.architecture()));
    let mut buildah = Command::new("buildah");
    // Private storage leaves the user's own images alone.
    buildah.args(["--storage-driver", "vfs", "--root"]).arg(work.join("storage"));
    buildah.arg("--runroot").arg(work.join("run"));
    buildah.args(["build", "--quiet", "--pull-never", "--isolation", "chroot", "--format", "docker"]);
    buildah.args(["--platform", &format!("linux/{}", target.architecture())]);
    buildah.args(["--label", &format!("org.opencontainers.image.version={VERSION}")]);
    buildah.args(["--tag", &format!("docker-archive:{}:localhost/outvote:{VERSION}", file.display())]);
    output_of(buildah.arg("--file").arg(release.tree.path("packaging/Containerfile")).arg(context))?;
    output_of(Command::new("gzip").arg("-n").arg(file)).map(drop)
}
