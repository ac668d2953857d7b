//! The command line of `cargo xtask package`.

use super::Target;
use std::path::PathBuf;

const USAGE: &str = "Usage: cargo xtask package [OPTIONS]
  --target TRIPLE   build only for this target (repeatable; default: all that this system can build)
  --program FILE    package this program instead of building one (repeatable)
  --profile NAME    the Cargo profile (default: dist)
  --features LIST   the features of outvote-cli (default: overlay)
  --config SETTING  a setting for Cargo, such as profile.dist.lto=false (repeatable)
  --rust-src DIR    build a missing standard library from the `library` directory of rust-src
  --check           also install and run the artifacts in scratch directories (needs root)
  --check-only      check the artifacts of an earlier run";

/// The parsed options.
#[derive(Debug)]
#[non_exhaustive]
pub struct Options {
    /// The targets to compile for.
    pub targets: Vec<Target>,
    /// The programs that are already built.
    pub programs: Vec<PathBuf>,
    /// The Cargo profile.
    pub profile: String,
    /// The features of `outvote-cli`, which replace its default features.
    pub features: String,
    /// The values for Cargo's `--config`.
    pub config: Vec<String>,
    /// The sources of the standard library.
    pub rust_src: Option<PathBuf>,
    /// True if artifacts are to be built.
    pub builds: bool,
    /// True if the artifacts are to be checked.
    pub checks: bool,
}

impl Options {
    /// Parses the arguments after `package`.
    ///
    /// # Errors
    /// Fails with the usage text if an option is unknown or has no valid value.
    pub fn parse(arguments: &[&str]) -> Result<Self, String> {
        let mut options = Self {
            targets: Vec::new(),
            programs: Vec::new(),
            profile: "dist".into(),
            features: "overlay".into(),
            config: Vec::new(),
            rust_src: None,
            builds: true,
            checks: false,
        };
        let mut words = arguments.iter().copied();
        while let Some(option) = words.next() {
            let mut value = || words.next().ok_or_else(|| format!("{option} needs a value\n{USAGE}"));
            match option {
                "--target" => options.targets.push(Target::from_triple(value()?)?),
                "--program" => options.programs.push(value()?.into()),
                "--profile" => options.profile = value()?.into(),
                "--features" => options.features = value()?.into(),
                "--config" => options.config.push(value()?.into()),
                "--rust-src" => options.rust_src = Some(value()?.into()),
                "--check" => options.checks = true,
                "--check-only" => {
                    options.builds = false;
                    options.checks = true;
                }
                "--help" | "-h" => return Err(format!("builds the files of a release\n{USAGE}")),
                _ => return Err(format!("unknown option {option}\n{USAGE}")),
            }
        }
        if options.targets.is_empty() && options.programs.is_empty() {
            options.targets = Target::for_this_system();
        }
        Ok(options)
    }
}
