//! `outvote completions`: prints a script that makes a shell complete commands and options.

use crate::failure::Failure;
use crate::output::{Output, line};
use clap::{Args, Command};
use clap_complete::Shell;
use serde_json::json;

/// Prints the tab completion script for a shell.
#[derive(Debug, Args)]
#[command(after_help = "Example: source <(outvote completions bash)")]
pub(crate) struct Completions {
    /// The shell that will load the script.
    shell: Shell,
}

impl Completions {
    pub(crate) fn run(self, mut program: Command, output: Output) -> Result<(), Failure> {
        // The generator panics if writing fails, so it must not write to a pipe.
        let mut script = Vec::new();
        clap_complete::generate(self.shell, &mut program, "outvote", &mut script);
        let script = String::from_utf8_lossy(&script);
        match output {
            Output::Text => line(&script),
            Output::Json => output.print(&json!({"script": script}), |_| String::new()),
        }
    }
}
