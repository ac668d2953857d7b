//! Finds unit tests that Cargo would silently skip. A crate without unit tests sets `test = false`,
//! so that it is compiled and linted only once.

use crate::rust_source::{located, offsets, split};
use toml::{Table, Value};

const TEST_CODE: &str = "#[cfg(test)]";

/// Reports the tests in a source file whose crate has switched off its unit tests. `read`
/// returns the text of a file in the repository.
pub fn switched_off(path: &str, text: &str, read: impl Fn(&str) -> Option<String>) -> Vec<String> {
    let Some((package, _)) = path.split_once("/src/") else { return Vec::new() };
    if !text.contains(TEST_CODE) {
        return Vec::new();
    }
    let manifest_path = format!("{package}/Cargo.toml");
    let manifest: Table = read(&manifest_path).and_then(|text| text.parse().ok()).unwrap_or_default();
    let is_off = |target: &Value| target.get("test").and_then(Value::as_bool) == Some(false);
    // In a package with a library, the binaries only call it.
    let has_library = manifest.contains_key("lib") || read(&format!("{package}/src/lib.rs")).is_some();
    let is_skipped = if has_library {
        manifest.get("lib").is_some_and(is_off)
    } else {
        manifest.get("bin").and_then(Value::as_array).is_some_and(|binaries| binaries.iter().any(is_off))
    };
    if !is_skipped {
        return Vec::new();
    }
    let code = split(text).code;
    let problem = format!("these tests never run; remove `test = false` from {manifest_path}");
    located(&code, offsets(&code, TEST_CODE), &problem)
}
