//! Tests shell quoting of paths in commands that users copy and paste.

#![cfg(unix)]

use outvote_util::shell::shell_word;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt as _;

#[test]
fn an_argument_is_quoted_if_a_shell_would_interpret_it() {
    for (word, quoted) in [
        (&b"net/replica-0"[..], "net/replica-0"),
        (b"", "''"),
        (b"my disk", "'my disk'"),
        (b"~/ada", "'~/ada'"),
        (b"$HOME", "'$HOME'"),
        (b"it's", r"'it'\''s'"),
        (b"caf\xe9 1", r"$'caf\351\0401'"),
        (b"a\nb", r"$'a\012b'"),
    ] {
        assert_eq!(shell_word(OsStr::from_bytes(word)), quoted);
    }
}
