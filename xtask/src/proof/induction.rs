//! The inductive proof: the invariant holds initially, every step preserves it, and it implies
//! safety.

use super::model::{Claim, Model};
use super::script::Script;
use super::z3::Z3;

/// A description of a proof obligation, and Z3's answer for its negation: `unsat` proves the
/// obligation, and `sat` refutes it.
pub(crate) type Verdict = (String, String);

/// Checks every proof obligation.
pub(crate) fn prove(z3: &Z3, model: &Model) -> Result<Vec<Verdict>, String> {
    let mut asked = Vec::new();
    let mut script = Script::new(model, None, false);
    script.first_moment(true);
    ask(&mut script, "at the beginning", &model.invariant, 0, &mut asked);
    script.append("(reset)");
    let mut text = script.text;
    let mut script = assume_invariant(model);
    ask(&mut script, "safety", &model.safety, 0, &mut asked);
    for step in &model.steps {
        script.append("(push)");
        script.step(step, 0);
        script.append("(assert taken@0)");
        ask(&mut script, &step.guard.name, &model.invariant, 1, &mut asked);
        script.append("(pop)");
    }
    text += &script.text;
    let answers = z3.ask(&text)?;
    if answers.len() != asked.len() {
        return Err(format!("Z3 gave {} answers to {} questions", answers.len(), asked.len()));
    }
    Ok(asked.into_iter().zip(answers).map(|(place, answer)| (place, answer.word().to_owned())).collect())
}

/// Starts a script in an arbitrary state that satisfies the invariant.
fn assume_invariant(model: &Model) -> Script<'_> {
    let mut script = Script::new(model, None, false);
    script.first_moment(false);
    model.invariant.iter().for_each(|(_, formula)| script.assert(formula, 0));
    script
}

fn ask(script: &mut Script<'_>, place: &str, claims: &[Claim], moment: usize, asked: &mut Vec<String>) {
    for (words, formula) in claims {
        script.append(&format!("(push)(assert (not {}))(check-sat)(pop)", script.formula(formula, moment)));
        asked.push(format!("{place}: {words}"));
    }
}
