//! Checks many altered receipts without starting a process for each one. One Python process runs
//! `examples/verify_receipt.py`, and the library stands in for the program.

use crate::receipts::{Verifiers, document};
use outvote::Receipt;
use outvote_operator::common::files::read_proof;
use outvote_operator::proof_file::{unwrap_lines, without_field};
use outvote_session::epoch_changes::lineage_in;
use outvote_session::receipt::MAX_RECEIPT_CHARACTERS;
use outvote_testkit::{Ended, KillOnDrop};
use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};

/// Runs the verifier for each line of input, and prints its exit code and its two outputs. The
/// receipts share most keys and signatures, so the results of two pure functions are cached.
const SERVER: &str = r#"
import contextlib, functools, io, json, sys, verify
verify.is_usable_key = functools.cache(verify.is_usable_key)
verify.is_valid_signature = functools.cache(verify.is_valid_signature)
for _ in sys.stdin:
    out, err = io.StringIO(), io.StringIO()
    with contextlib.redirect_stdout(out), contextlib.redirect_stderr(err):
        code = verify.main(["receipt.json", "committee.toml"])
    print(json.dumps([code, out.getvalue(), err.getvalue()]), flush=True)
"#;

/// Returns the text that `outvote receipt verify` passes to the library after its repairs, or
/// `None` if the program rejects the file while it reads it.
pub(crate) fn as_the_program_reads(file: &Path) -> Option<String> {
    let text = read_proof(file, MAX_RECEIPT_CHARACTERS).ok()?;
    Some(without_field(&unwrap_lines(&text), "secret").0.into_owned())
}

/// A search through altered receipts.
pub(crate) struct Search {
    pub(crate) verifiers: Verifiers,
    python: KillOnDrop,
    has_run_programs: bool,
}

impl Search {
    /// Returns `None` if this machine has no Python that can run the verifier.
    pub(crate) fn new(test: &str) -> Option<Self> {
        let verifiers = Verifiers::new(test)?;
        let mut command = Command::new("python3");
        command.args(["-c", SERVER]).current_dir(verifiers.stage.folder.path());
        let python = KillOnDrop(command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap());
        let mut search = Self { verifiers, python, has_run_programs: false };
        // A verifier that rejected everything would pass every search.
        search.verifiers.write(document("receipt-example.json"));
        assert_eq!(search.python().code, 0);
        assert!(search.library_accepts());
        Some(search)
    }

    fn python(&mut self) -> Ended {
        self.python.0.stdin.as_mut().unwrap().write_all(b"\n").unwrap();
        let mut line = String::new();
        BufReader::new(self.python.0.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
        let (code, out, err) = serde_json::from_str(&line).expect("the Python verifier raises no exception");
        Ended { code, out, err }
    }

    fn library_accepts(&self) -> bool {
        let stage = &self.verifiers.stage;
        let known = lineage_in(&fs::read_to_string(stage.path("committee.toml")).unwrap()).unwrap();
        as_the_program_reads(&stage.path("receipt.json")).is_some_and(|text| {
            Receipt::from_json(&text).and_then(|receipt| receipt.verify_in(&known)).is_ok()
        })
    }

    /// Checks that both verifiers reject the receipt. The first receipt of a search also goes to
    /// both programs, which must report the rejection with their exit codes.
    pub(crate) fn refuse(&mut self, what: &str, receipt: impl AsRef<[u8]>) {
        self.verifiers.write(receipt);
        assert_python_refused(what, &self.python());
        assert!(!self.library_accepts(), "{what}, in the library");
        if !std::mem::replace(&mut self.has_run_programs, true) {
            assert_python_refused(what, &self.verifiers.python());
            let program = self.verifiers.program();
            assert!(program.code == 1 && program.out.is_empty(), "{what}, in the program: {program:?}");
        }
    }
}

fn assert_python_refused(what: &str, python: &Ended) {
    assert!(python.code == 1 && python.out.is_empty(), "{what}, in Python: {python:?}");
    assert!(python.err.starts_with("invalid: "), "{what}, in Python: {python:?}");
}
