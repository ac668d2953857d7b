//! Checks `examples/tiny-bft` and its guide: format, lints, tests, excerpts and exercises.
//!
//! Cargo runs in a copy of the crate, because the exercises edit the source.

mod copy;
mod guide;

use crate::process::{capture, output};
use crate::report::Report;
use crate::tree::Tree;
use copy::CrateCopy;
use guide::{Excerpt, Guide, RUN_STORY, Transcript};

const CRATE: &str = "examples/tiny-bft";
const GUIDE: &str = "examples/tiny-bft/README.md";

const FRONT_PAGE: &str = "README.md";

const CARGO_CHECKS: &[&[&str]] = &[
    &["fmt", "--check"],
    &["clippy", "--locked", "--all-targets", "--", "-D", "warnings"],
    &["test", "--locked"],
];

pub(crate) fn run(tree: &Tree) -> Report {
    check(tree).unwrap_or_else(Report::one_failed)
}

fn check(tree: &Tree) -> Result<Report, String> {
    let text = tree.read(GUIDE).ok_or(format!("cannot read {GUIDE}; restore it"))?;
    let guide = Guide::parse(&text).map_err(|problem| format!("{GUIDE}:{problem}"))?;
    let front_page = tree.read(FRONT_PAGE).unwrap_or_default();
    let story = Transcript::of_front_page(&front_page)
        .ok_or(format!("{FRONT_PAGE} must quote the story in a `text` block after `{RUN_STORY}`"))?;
    let mut report = Report::default();
    for excerpt in &guide.excerpts {
        report.add(Report::of(check_excerpt(tree, excerpt)));
    }

    let copy = CrateCopy::create(tree, CRATE)?;
    let mut cargo_report = Report::default();
    for arguments in CARGO_CHECKS {
        let problem = format!("`cargo {}` failed in {CRATE}", arguments.join(" "));
        cargo_report.add(Report::of(output(&mut copy.cargo(arguments), &problem)));
    }
    // An exercise proves nothing unless its test passes without the edit.
    if cargo_report.is_good() {
        for transcript in &guide.transcripts {
            report.add(Report::of(check_transcript(&copy, GUIDE, transcript)));
        }
        report.add(Report::of(check_transcript(&copy, FRONT_PAGE, &story)));
    }
    report.add(cargo_report);
    Ok(report)
}

fn check_excerpt(tree: &Tree, excerpt: &Excerpt<'_>) -> Result<(), String> {
    let Excerpt { line, path, .. } = excerpt;
    match tree.read(&format!("{CRATE}/{path}")) {
        Some(source) if excerpt.is_in(&source) => Ok(()),
        Some(_) => Err(format!("{GUIDE}:{line}: this excerpt is not in {path}; copy it again")),
        None => Err(format!("{GUIDE}:{line}: cannot read {path}; give a path relative to the guide")),
    }
}

/// Runs a command of a page. It must fail if it belongs to an exercise, and otherwise succeed.
fn check_transcript(copy: &CrateCopy, page: &str, transcript: &Transcript<'_>) -> Result<(), String> {
    let place = format!("{page}:{}", transcript.line);
    let run = || capture(&mut copy.cargo(&transcript.arguments));
    let finished = match &transcript.edit {
        Some(edit) => copy.with_edit(edit, run).map_err(|problem| format!("{place}: {problem}"))?,
        None => run()?,
    };
    let problem = if transcript.edit.is_some() && finished.success {
        "the test passes despite the edit; make the test's attack exploit the edit".to_owned()
    } else if transcript.edit.is_none() && !finished.success {
        "the command failed; fix the command or the program".to_owned()
    } else if let Some(missing) = transcript.first_missing_line(&finished.stdout) {
        format!("the command did not print `{missing}` at this point; update the story")
    } else {
        return Ok(());
    };
    Err(format!("{place}: {problem}\n{}", finished.tail()))
}
