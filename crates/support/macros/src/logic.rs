//! The macro `logic!`. Use it through the crate `outvote` or `outvote-sdk`.

mod expansion;
mod sources;

use proc_macro::TokenStream;

/// Returns a `Logic` that is named after all Rust source files of the calling crate.
///
/// ```text
/// fn logic(&self) -> Logic {
///     outvote::logic!()
/// }
/// ```
///
/// Every edit of those files gives a new name, so replicas never run two versions side by side.
/// The same files give the same name on every machine, whatever their location and line endings.
/// The name is computed by the compiler, so your program does not contain its source.
///
/// The name covers `build.rs`, the `.rs` files in `src`, and the files that those refer to with
/// `#[path]` or `include!`. In an example, a test or a benchmark, it also covers that folder. It
/// does not cover other crates or data files, so edit a comment after you have changed a dependency
/// that can affect a command's outcome.
///
/// Keep your rules in a small crate of their own if a change to your screens should not make the
/// cluster switch its logic.
#[proc_macro]
pub fn logic(input: TokenStream) -> TokenStream {
    expansion::expand(&input)
}
