//! Searches for example runs with four replicas, to show that the model can reach a decision and
//! how each injected bug breaks safety.

use super::model::{Model, Step};
use super::script::Script;
use super::term::Term;
use super::z3::Z3;

/// In a round, each correct member may take each step once, in the model's order.
const ROUNDS: usize = 3;
const CORRECT: [&str; 3] = ["ada", "ben", "cy"];

/// Searches for a run in which one of `goals` ends with the value `wanted`. If `is_short` is set,
/// minimises the run and describes it line by line.
pub(crate) fn find(
    z3: &Z3,
    model: &Model,
    bug: Option<&str>,
    goals: &[&Term],
    wanted: bool,
    is_short: bool,
) -> Result<Option<Vec<String>>, String> {
    for rounds in 2..=ROUNDS {
        let mut script = Script::new(model, bug, true);
        script.first_moment(true);
        model.world.iter().for_each(|fact| script.assert(fact, 0));
        let turns = take_turns(&mut script, rounds);
        let goals = goals.iter().map(|goal| format!("(= {wanted} {})", script.formula(goal, turns.len())));
        script.append(&format!("(assert (or {}))", goals.collect::<String>()));
        let mut text = script.text;
        if z3.ask(&format!("{text}(check-sat)"))?.first().map(Term::word) != Some("sat") {
            continue;
        }
        if !is_short {
            return Ok(Some(Vec::new()));
        }
        text.extend((0..turns.len()).map(|turn| format!("(assert-soft (not taken@{turn}))")));
        return describe_run(z3, text + "(check-sat)", &turns).map(Some);
    }
    Ok(None)
}

fn take_turns<'a>(script: &mut Script<'a>, rounds: usize) -> Vec<&'a Step> {
    let mut turns = Vec::new();
    for step in (0..rounds).flat_map(|_| &script.model.steps) {
        let is_members = step.guard.parameters.iter().any(|parameter| parameter == "?m");
        for member in &CORRECT[..if is_members { CORRECT.len() } else { 1 }] {
            script.step(step, turns.len());
            if is_members {
                script.append(&format!("(assert (= ?m@{} Member.{member}))", turns.len()));
            }
            turns.push(step);
        }
    }
    turns
}

/// Describes the run that Z3 finds. Consecutive identical actions of several replicas share a line.
fn describe_run(z3: &Z3, mut text: String, turns: &[&Step]) -> Result<Vec<String>, String> {
    for (turn, step) in turns.iter().enumerate() {
        let names: String = step.guard.parameters.iter().map(|name| format!(" {name}@{turn}")).collect();
        text += &format!("(get-value (taken@{turn}{names}))");
    }
    let blocks = ["A", "B", "C"];
    for b in blocks {
        let on = ["base", "A", "B", "C"].map(|a| format!("(parent@0 Block.{a} Block.{b})")).concat();
        text += &format!("(get-value ((view Block.{b}) (changes Block.{b}) (empty Block.{b}) {on}))");
    }
    let answers = z3.ask(&text)?;
    let mut rows = answers.iter().skip(1).map(values);
    let mut lines: Vec<(String, String)> = Vec::new();
    for (step, row) in turns.iter().zip(&mut rows).filter(|(_, row)| row.first() == Some(&"true")) {
        let named = step.guard.parameters.iter().zip(&row[1..]);
        let words = named.fold(step.words.clone(), |words, (name, value)| words.replace(name, value));
        let (replica, what) = words.split_once(": ").unwrap_or(("all", &words));
        match lines.last_mut() {
            Some((all, last)) if last == what => *all += &format!(", {replica}"),
            _ => lines.push((replica.to_owned(), what.to_owned())),
        }
    }
    let mut description = Vec::new();
    for (block, row) in blocks.into_iter().zip(rows) {
        let [view, changes, empty, on @ ..] = row.as_slice() else { continue };
        let parent = ["the base", "A", "B", "C"].into_iter().zip(on).find(|(_, is)| **is == "true");
        let holds = match (*changes, *empty) {
            ("true", _) => "a change",
            (_, "true") => "nothing",
            _ => "requests",
        };
        let is_named = lines.iter().any(|(_, what)| what.split(' ').any(|word| word == block));
        if let Some((parent, _)) = parent.filter(|_| is_named) {
            description.push(format!("block {block} of view {view} is built on {parent} and holds {holds}"));
        }
    }
    description
        .extend(lines.into_iter().map(|(replica, what)| format!("{replica}: {what}").replace("all: ", "")));
    Ok(description)
}

/// The values of an answer to `get-value`, without their sorts.
fn values(answer: &Term) -> Vec<&str> {
    let values = answer.items().iter().filter_map(|pair| pair.items().last());
    values.filter_map(|value| value.word().rsplit('.').next()).collect()
}
