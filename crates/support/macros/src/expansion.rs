//! The code that `logic!()` expands to.

use crate::sources::Sources;
use proc_macro::{Span, TokenStream};
use std::path::Path;

pub(crate) fn expand(input: &TokenStream) -> TokenStream {
    let code = if input.is_empty() { expression() } else { Err("`logic!` takes no arguments".into()) };
    let code = code.unwrap_or_else(|message| format!("::core::compile_error!({message:?})"));
    code.parse().unwrap_or_default()
}

fn expression() -> Result<String, String> {
    let package = std::env::var_os("CARGO_MANIFEST_DIR").ok_or(
        "`logic!` cannot find the source files. Build with Cargo, or set CARGO_MANIFEST_DIR to the \
         directory that contains `src`",
    )?;
    let sources = Sources::of(Path::new(&package), Span::call_site().local_file().as_deref())?;
    // These unused constants make Cargo compile the crate again after any of the files has changed.
    let watched: String = sources
        .paths()
        .map(|path| format!("const _: &[u8] = ::core::include_bytes!({:?});", path.to_string_lossy()))
        .collect();
    // The caller may know `Logic` under any path, so the type is left to inference.
    Ok(format!("{{ {watched} <_ as ::core::convert::From<[u8; 32]>>::from({:?}) }}", sources.digest()))
}
