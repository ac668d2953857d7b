//! `outvote manual`: generates manual pages from the help texts.

use crate::failure::Failure;
use crate::files;
use crate::output::Output;
use clap::{Args, Command};
use clap_mangen::Man;
use serde_json::json;
use std::fs;
use std::path::{Path, PathBuf};

/// Writes a manual page for each command, for use with `man`.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote manual -o ~/.local/share/man/man1")]
pub(crate) struct Manual {
    /// The directory to write the pages to. It is created if necessary.
    #[arg(short = 'o', long = "folder")]
    folder: PathBuf,
}

impl Manual {
    pub(crate) fn run(self, program: Command, output: Output) -> Result<(), Failure> {
        fs::create_dir_all(&self.folder).map_err(|error| files::cannot("create", &self.folder, &error))?;
        let mut program = program.disable_help_subcommand(true);
        program.build();
        let mut pages = Vec::new();
        write_pages(&program, &self.folder, &mut pages)?;
        output.print(&json!({"pages": pages}), |_| {
            format!("Wrote {} manual pages to {}", pages.len(), self.folder.display())
        })
    }
}

/// Writes the pages of a command and its visible subcommands, and adds their paths to `pages`.
fn write_pages(command: &Command, directory: &Path, pages: &mut Vec<String>) -> Result<(), Failure> {
    let page = Man::new(command.clone()).source(concat!("outvote ", env!("CARGO_PKG_VERSION")));
    let path = directory.join(page.get_filename());
    page.generate_to(directory).map_err(|error| files::cannot("write", &path, &error))?;
    pages.push(path.display().to_string());
    let mut visible = command.get_subcommands().filter(|subcommand| !subcommand.is_hide_set());
    visible.try_for_each(|subcommand| write_pages(subcommand, directory, pages))
}
