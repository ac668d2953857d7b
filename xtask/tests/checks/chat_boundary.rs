//! Tests the checks that keep the chat and the library apart.

use xtask::tidy::chat_words;
use xtask::{HiddenItems, internal_dependencies};

#[test]
fn the_chat_may_depend_only_on_public_crates_and_in_tests_on_the_test_kit() {
    let allowed = r#"
        [dependencies]
        outvote = { workspace = true, features = ["unstable"] }
        outvote-text.workspace = true
        outvote-chat-core.workspace = true
        serde.workspace = true
        [dev-dependencies]
        outvote-testkit.workspace = true
    "#;
    assert_eq!(internal_dependencies(allowed), Vec::<String>::new());
    for forbidden in [
        "[dependencies]\noutvote-types.workspace = true",
        "[dependencies]\noutvote-testkit.workspace = true",
        "[dependencies]\noutvote-node = { workspace = true, optional = true }",
        "[dependencies]\nengine = { package = \"outvote-ledger\", version = \"1\" }",
        "[dev-dependencies]\noutvote-ledger.workspace = true",
        "[build-dependencies]\noutvote-crypto.workspace = true",
        "[target.'cfg(windows)'.dependencies]\noutvote-transport.workspace = true",
    ] {
        assert_eq!(internal_dependencies(forbidden).len(), 1, "{forbidden}");
    }
}

#[test]
fn the_chat_may_name_no_internal_crate_and_no_hidden_item() {
    let mut hidden = HiddenItems::default();
    hidden.read("crates/operator/src/lib.rs", "//! A.\n#[doc(hidden)]\npub mod common;\npub mod unstable;\n");
    hidden.read("crates/sdk/src/client.rs", "//! B.\n#[doc(hidden)]\npub use crate::typed::{one, two};\n");
    hidden.read(
        "crates/client/client/src/a.rs",
        "//! C.\n#[doc(hidden)]\n#[must_use]\npub async fn peek() {}\n",
    );
    for forbidden in [
        "use outvote_types::Digest;",
        "use outvote_operator::common::files;",
        "use outvote_operator::{Program, common::files};",
        "use outvote_sdk::client::{Client, two};",
        "fn f() { outvote::client::one(); }",
        "use outvote_sdk::unstable::requests::peek;",
    ] {
        assert_eq!(hidden.named_in(forbidden).len(), 1, "{forbidden}");
    }
    for allowed in [
        "use outvote_operator::unstable::common;",
        "use outvote_sdk::client::Client;",
        "use outvote_chat_core::peek;",
        "use outvote_testkit::until;",
        "// outvote_types::Digest",
    ] {
        assert_eq!(hidden.named_in(allowed), Vec::<String>::new(), "{allowed}");
    }
    assert!(hidden.named_in("\n\nuse outvote_node::Node;")[0].starts_with("3: outvote_node::Node"));
}

#[test]
fn the_library_names_no_concept_of_the_chat() {
    let named = |text| chat_words::named("crates/server/node/src/a.rs", text);
    for forbidden in [
        "struct PushConfig;",
        "fn read_marks() {}",
        "const RECOVERY_CODE: u8 = 1;",
        "use outvote_chat::Chat;",
        "/// Only the chat's routes need this.",
        "/// Sent through a push\n/// service.",
    ] {
        assert_eq!(named(forbidden).len(), 1, "{forbidden}");
    }
    for allowed in
        ["// There is no room.", "out.push(service);", "// the chatty peer", "thread_marker", "my-chat"]
    {
        assert_eq!(named(allowed), Vec::<String>::new(), "{allowed}");
    }
    assert!(named("one\n\nvapid\n")[0].starts_with("3: "));
    for path in ["crates/cli/src/main.rs", "apps/chat/src/lib.rs"] {
        assert_eq!(chat_words::named(path, "struct PushConfig;"), Vec::<String>::new());
    }
}
