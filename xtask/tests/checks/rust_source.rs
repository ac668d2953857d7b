//! Tests the lexer that separates code from comments and string literals.

use xtask::{only_tests, split, without_tests};

fn code(source: &str) -> String {
    split(source).code
}

#[test]
fn string_and_character_literals_are_blanked() {
    assert_eq!(
        code(r#"let a = "x } \" // y"; let c = '{'; let d = '\'';"#),
        r#"let a = ""; let c = '; let d = ';"#
    );
}

#[test]
fn a_raw_string_ends_at_its_own_hashes() {
    assert_eq!(code("let a = r#\"x \" }\"#; b(r\"\\\"); br##\"\"#\"##;"), "let a = \"\"; b(\"\"); b\"\";");
}

#[test]
fn a_multiline_string_keeps_the_line_count() {
    assert_eq!(code("a(\"x \\\n y\n z\");\nb();"), "a(\"\n\n\");\nb();");
}

#[test]
fn lifetimes_are_code() {
    assert_eq!(code("fn f<'a>(x: &'a str) -> Foo<'_> {}"), "fn f<'a>(x: &'a str) -> Foo<'_> {}");
}

#[test]
fn comments_nest() {
    let parts = split("a /* b /* c */ d */ e // f");
    assert_eq!(parts.code, "a  e ");
    assert_eq!(parts.comments, " b /* c */ d  f");
}

#[test]
fn code_and_comments_both_keep_every_line_break() {
    let parts = split("a /* b\nc */ / \"d\né\" 'é' // f\ng\n");
    assert_eq!(parts.code, "a \n / \"\n\" ' \ng\n");
    assert_eq!(parts.comments, " b\nc \n f\n\n");
}

#[test]
fn unit_tests_are_separated_from_production_code_and_keep_their_line_numbers() {
    let source = "fn a() {}\n#[cfg(test)]\nmod tests {\n}\n";
    assert_eq!(without_tests("src/a.rs", source), "fn a() {}\n");
    assert_eq!(only_tests("src/a.rs", source).unwrap(), "\n#[cfg(test)]\nmod tests {\n}\n");
    for path in ["src/a/tests.rs", "src/a/tests/model.rs", "tests/a.rs"] {
        assert_eq!(only_tests(path, source).unwrap(), source, "{path}");
    }
    assert_eq!(only_tests("src/a.rs", "mod b;\n#[cfg(test)]\nmod tests;\nfn a() {}\n"), None);
}
