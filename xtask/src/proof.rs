//! Uses Z3 to check the proof in `testing/proof/` that honest replicas never decide differently.

mod example_run;
mod induction;
mod model;
mod script;
mod term;
mod z3;

use crate::priority::use_idle_time;
use crate::report::Report;
use crate::rule_citations::{PROTOCOL_RULES, read_rules};
use crate::tree::Tree;
use model::Model;
use std::io::{self, Write};
use term::Term;
use z3::Z3;

const MODEL: &str = "testing/proof/epoch.model";
const QUORUMS: &str = "testing/proof/quorums.smt2";

/// The CI step.
pub(crate) fn run(tree: &Tree) -> Report {
    match Z3::install(tree) {
        Ok(z3) => {
            // The download must not be slowed down, because it could time out.
            use_idle_time();
            check(tree, &z3).unwrap_or_else(Report::one_failed)
        }
        Err(reason) => Report::one_skipped(reason),
    }
}

fn check(tree: &Tree, z3: &Z3) -> Result<Report, String> {
    let model = read(tree)?;
    let mut report = Report::default();
    let rule_set = read_rules(&tree.read(PROTOCOL_RULES).unwrap_or_default());
    let unknown = model.rules.iter().filter(|rule| !rule_set.rules.contains_key(*rule));
    report.check(unknown.map(|rule| format!("{MODEL} cites {rule}, which {PROTOCOL_RULES} lacks")).collect());
    let sizes = z3.ask(&tree.read(QUORUMS).ok_or(format!("{QUORUMS} is missing"))?)?;
    let mut verdicts = induction::prove(z3, &model)?;
    verdicts.extend(sizes.iter().map(|answer| (QUORUMS.to_owned(), answer.word().to_owned())));
    for (place, answer) in verdicts {
        report.check((answer != "unsat").then(|| format!("not proven, {place}")).into_iter().collect());
    }
    // A proof about a model in which nothing can happen would be worthless.
    for (words, goal) in &model.examples {
        let run = example_run::find(z3, &model, None, &[goal], true, false)?;
        report.check(
            run.is_none()
                .then(|| format!("the model cannot reach this example: {words}"))
                .into_iter()
                .collect(),
        );
    }
    for (name, _) in &model.bugs {
        let run = example_run::find(z3, &model, Some(name), &safety(&model), false, false)?;
        report.check(
            run.is_none()
                .then(|| format!("the injected bug {name} does not break safety"))
                .into_iter()
                .collect(),
        );
    }
    Ok(report)
}

/// `cargo xtask proof [BUG]`: prints a shortest run in which each injected bug breaks safety.
pub(crate) fn counterexamples(tree: &Tree, only: Option<&str>, out: &mut impl Write) -> io::Result<()> {
    let model = read(tree).map_err(io::Error::other)?;
    let z3 = Z3::install(tree).map_err(io::Error::other)?;
    let names: Vec<&str> = model.bugs.iter().map(|(name, _)| name.as_str()).collect();
    if only.is_some_and(|name| !names.contains(&name)) {
        return Err(io::Error::other(format!("{MODEL} has no such bug; it has {}", names.join(", "))));
    }
    writeln!(out, "There are four replicas. Replica dee lies, and has signed every possible message.")?;
    for (name, words) in model.bugs.iter().filter(|(name, _)| only.is_none_or(|only| only == name)) {
        writeln!(out, "\n{name}: {words}")?;
        let run = example_run::find(&z3, &model, Some(name), &safety(&model), false, true);
        let run = run.and_then(|run| run.ok_or(format!("the injected bug {name} does not break safety")));
        run.map_err(io::Error::other)?.iter().try_for_each(|line| writeln!(out, "    {line}"))?;
    }
    Ok(())
}

fn read(tree: &Tree) -> Result<Model, String> {
    Model::read(&tree.read(MODEL).ok_or(format!("{MODEL} is missing"))?)
        .map_err(|reason| format!("{MODEL}, {reason}"))
}

fn safety(model: &Model) -> Vec<&Term> {
    model.safety.iter().map(|(_, formula)| formula).collect()
}
