//! Checks that no statement packs several bindings into a tuple or an array, only to unpack them.

use crate::rust_source::{located, offsets};

/// The starts of such a statement in Rust and in TypeScript. Each ends with the pattern's bracket.
const STARTS: &[&str] = &["let (", "let [", "const ["];

/// Reports statements such as `let (a, b) = (x, y);` and `const [a, b] = [x, y];`. Unpacking the
/// result of a call is allowed, and so is a match that can fail.
#[must_use]
pub fn packed(code: &str) -> Vec<String> {
    let patterns =
        STARTS.iter().flat_map(|start| offsets(code, start).into_iter().map(|at| at + start.len() - 1));
    let found = patterns.filter(|at| after_value(&code[*at..]).is_some_and(|rest| rest.starts_with(';')));
    located(code, found, "write one binding a line")
}

/// If `code` starts with a list of names that is set to a list of values, returns the rest.
fn after_value(code: &str) -> Option<&str> {
    let (annotation, value) = after_list(code)?.split_once('=')?;
    let is_binding = annotation.trim().is_empty() || annotation.starts_with(':');
    let value = value.trim_start();
    // A spread hides the number of values.
    after_list(value).filter(|rest| is_binding && !value[..value.len() - rest.len()].contains("..."))
}

/// If `code` starts with brackets that contain a comma of their own, returns the code after them.
fn after_list(code: &str) -> Option<&str> {
    if !code.starts_with(['(', '[']) {
        return None;
    }
    let mut depth = 0;
    let mut has_comma = false;
    for (at, byte) in code.bytes().enumerate() {
        match byte {
            b'(' | b'[' | b'{' => depth += 1,
            b')' | b']' | b'}' if depth == 1 => return has_comma.then(|| &code[at + 1..]),
            b')' | b']' | b'}' => depth -= 1,
            b',' if depth == 1 => has_comma = true,
            _ => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::packed;

    #[test]
    fn packed_bindings_are_refused() {
        for code in [
            "let (a, b) = (x, y);",
            "let (mut a, b): (u8, u8) =\n    (f(x, y), g());",
            "let [a, b] = [x, y];",
            "export const [a, b] = [x, y];",
            "run(|| { let (a, b) = (x, y); a + b })",
        ] {
            assert_eq!(packed(code), ["1: write one binding a line"], "{code}");
        }
    }

    #[test]
    fn real_pairs_and_swaps_are_allowed() {
        for code in [
            "let (sender, receiver) = channel(x, y);",
            "let [a, b] = [x, y].map(f);",
            "let (Some(a), Some(b)) = (x, y) else { return };",
            "(a, b) = (b, a);",
            "const [first, second] = [...sorted, last];",
            "for (const [a, b] of pairs) sum = [a, b];",
        ] {
            assert!(packed(code).is_empty(), "{code}");
        }
    }
}
