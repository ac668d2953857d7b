//! Tests the list of the slowest tests.

use xtask::{print_slowest, times};

#[test]
fn the_twenty_slowest_tests_are_listed_in_order() {
    let mut output = String::from("test skipped ... ignored, slow\ntest broken ... FAILED <99.500s>\n");
    output.extend((1..=30).map(|seconds| format!("test takes_{seconds} ... ok <{seconds}.000s>\n")));
    let mut out = Vec::new();
    print_slowest(times(&output).into_iter().map(|time| ("slow", time)).collect(), &mut out).unwrap();
    let text = String::from_utf8(out).unwrap();
    let lines: Vec<&str> = text.lines().map(str::trim).collect();
    assert_eq!(lines.len(), 21, "{text}");
    assert_eq!(
        lines[..3],
        ["The slowest tests:", "99.5 s   slow       broken", "30.0 s   slow       takes_30"]
    );
    assert_eq!(lines[20], "12.0 s   slow       takes_12");
}
