//! `cargo xtask`: see `cargo xtask help`.

use std::process::ExitCode;

fn main() -> ExitCode {
    xtask::compile_for_cargo().unwrap_or_else(|| {
        let arguments: Vec<String> = std::env::args().skip(1).collect();
        xtask::main_with(&arguments)
    })
}
