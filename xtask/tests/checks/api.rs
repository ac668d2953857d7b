//! The API check, tried on a small library and on the internal crate that it re-exports.

use std::fs;
use std::process::Command;
use std::sync::LazyLock;
use xtask::Tree;
use xtask::api::{Index, compare, list};

const LIBRARY: &str = "pub use internal::{Application, Client, Outcome};";
/// `Proof` and `Vote` are reachable from the library, but it does not export them.
const INTERNAL: &str = "
    pub struct Client { retries: u8 }
    impl Client { pub fn submit(&self, payload: &[u8]) -> Outcome { loop {} } }
    pub enum Outcome { Done(Proof), Pending }
    pub struct Proof { pub votes: Vec<Vote> }
    pub enum Vote { Yes, No }
    pub trait Application { fn apply(&self, block: u64); }
    pub struct Unreachable { pub a: u8 }
";
static RELEASED: LazyLock<String> = LazyLock::new(|| listing(LIBRARY, INTERNAL));

fn listing(library: &str, internal: &str) -> String {
    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join("internal.rs"), internal).unwrap();
    fs::write(directory.path().join("library.rs"), library).unwrap();
    let rustdoc = Tree::own().path("xtask/scripts/rustdoc-json");
    for (program, arguments) in [
        ("rustc".into(), "internal.rs --emit metadata"),
        (rustdoc.clone(), "internal.rs"),
        (rustdoc, "library.rs --extern internal=libinternal.rmeta"),
    ] {
        let mut command = Command::new(program);
        command.args(arguments.split(' ')).args(["--edition", "2024", "--crate-type", "lib"]);
        let output = command.current_dir(directory.path()).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    }
    list(&Index::read(&directory.path().join("doc")).unwrap(), &["library"], &[])
}

fn problems_after(edits: &[(&str, &str)]) -> Vec<String> {
    let source = edits.iter().fold(INTERNAL.to_owned(), |source, (old, new)| {
        assert!(source.contains(old), "{old}");
        source.replace(old, new)
    });
    compare(std::slice::from_ref(&RELEASED), &listing(LIBRARY, &source))
}

#[track_caller]
fn assert_reported(old: &str, new: &str, expected: &str) {
    let problems = problems_after(&[(old, new)]);
    assert!(problems.iter().any(|problem| problem.contains(expected)), "{problems:#?}");
}

#[test]
fn a_new_variant_is_reported_even_if_the_enum_is_not_exported() {
    assert_reported("Yes, No", "Yes, No, Maybe", "but is now `variants [Maybe, No, Yes]`");
}

#[test]
fn a_new_field_is_reported_whether_it_is_public_or_private() {
    assert_reported("Vec<Vote>", "Vec<Vote>, pub view: u64", "but is now `fields [view, votes]`");
    assert_reported("Vec<Vote>", "Vec<Vote>, view: u64", "«internal::Proof» is exhaustive");
}

#[test]
fn marking_a_released_type_non_exhaustive_is_reported() {
    assert_reported("pub enum Vote", "#[non_exhaustive] pub enum Vote", "«internal::Vote» is exhaustive");
}

#[test]
fn a_changed_signature_is_reported() {
    assert_reported("&[u8]", "&str", "«internal::Client»::submit: released as");
    assert_reported("-> Outcome", "-> Proof", "«internal::Client»::submit: released as");
    assert_reported("block: u64", "block: u32", "«internal::Application»::apply: released as");
}

#[test]
fn a_new_required_trait_method_is_reported() {
    assert_reported("u64);", "u64); fn query(&self);", "but is now `items [apply, query]`");
}

#[test]
fn a_type_that_is_no_longer_send_is_reported() {
    assert_reported("retries: u8", "retries: std::rc::Rc<u8>", "«internal::Client» as Send");
}

#[test]
fn a_new_exhaustive_type_is_reported_once_it_is_reachable() {
    let method = "impl Client { pub fn status(&self) -> Unreachable { loop {} }";
    assert_reported("impl Client {", method, "«internal::Unreachable»: this new public type");
}

#[test]
fn renames_and_compatible_additions_are_accepted() {
    let problems = problems_after(&[
        ("Vote", "Ballot"),
        ("pub enum Outcome", "pub type Outcome = Reply; pub enum Reply"),
        ("payload", "command"),
        ("retries: u8", "retries: u8, timeout: u64"),
        ("u64);", "u64); fn query(&self) {}"),
        ("pub struct Unreachable", "#[non_exhaustive] pub struct Status"),
        ("impl Client {", "impl Client { pub fn status(&self) -> Status { loop {} }"),
    ]);
    assert_eq!(problems, [""; 0]);
}

#[test]
fn a_constant_argument_may_move_but_not_be_replaced() {
    let field = |constant: &str| format!("library::Keys.sealed => Blob<{{ {constant} }}>\n");
    let released = [field("crate::sealed::MAX_BYTES")];
    assert_eq!(compare(&released, &field("super::MAX_BYTES")), [""; 0]);
    assert_eq!(compare(&released, &field("super::MIN_BYTES")).len(), 1);
}

#[test]
fn a_hidden_earlier_name_is_still_checked() {
    let names = "pub mod original_names { pub use internal::Client as Caller; } pub use original_names::*;";
    let released = [listing(names, INTERNAL)];
    let library = names.replace("pub ", "#[doc(hidden)] pub ");
    let internal = INTERNAL.replace("impl Client", "#[doc(hidden)] impl Client");
    assert_eq!(compare(&released, &listing(&library, &internal)), [""; 0]);

    let problems = compare(&released, &listing(&library.replace(" as Caller", ""), &internal));
    for path in ["library::Caller:", "library::original_names::Caller:"] {
        assert!(problems.iter().any(|problem| problem.starts_with(path)), "{problems:#?}");
    }
}

#[test]
fn a_hidden_method_of_a_trait_promises_none_of_its_types() {
    let library = "pub trait Link { #[doc(hidden)] fn inner(&self, _: internal::Client) {} }";
    assert!(listing(&library.replace("#[doc(hidden)]", ""), INTERNAL).contains("Client"));
    assert!(!listing(library, INTERNAL).contains("Client"));
}

#[test]
fn other_hidden_modules_are_not_listed() {
    assert_eq!(listing("#[doc(hidden)] pub mod hooks { pub use internal::Client; }", INTERNAL), "");
    let moved = "mod folder { #[doc(hidden)] pub mod hooks { pub struct Hook; } } pub use folder::hooks;";
    assert_ne!(listing(moved, INTERNAL), "");
    assert_eq!(listing(&moved.replace("pub use", "#[doc(hidden)] pub use"), INTERNAL), "");
}
