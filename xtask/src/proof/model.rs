//! Parses a protocol model in the format that `testing/proof/README.md` describes.

use super::term::{Term, read};
use std::collections::BTreeSet;

/// An SMT sort (a type), the letters that name its variables, and its values in example runs.
pub(crate) struct Sort {
    pub(crate) name: String,
    pub(crate) letters: Vec<String>,
    pub(crate) example_values: Vec<String>,
}

/// A name with parameters. The body is a sort, an initial value, a definition or an updated value.
pub(crate) struct Function {
    pub(crate) name: String,
    pub(crate) parameters: Vec<String>,
    pub(crate) body: Term,
}

/// A state transition, which is enabled when its guard holds.
pub(crate) struct Step {
    pub(crate) guard: Function,
    pub(crate) words: String,
    pub(crate) sets: Vec<Function>,
}

/// A description and the formula that it describes.
pub(crate) type Claim = (String, Term);

#[derive(Default)]
pub(crate) struct Model {
    pub(crate) sorts: Vec<Sort>,
    pub(crate) givens: Vec<Function>,
    pub(crate) states: Vec<Function>,
    pub(crate) defines: Vec<Function>,
    pub(crate) assumptions: Vec<Term>,
    pub(crate) steps: Vec<Step>,
    pub(crate) invariant: Vec<Claim>,
    pub(crate) safety: Vec<Claim>,
    pub(crate) world: Vec<Term>,
    pub(crate) examples: Vec<Claim>,
    /// The name and description of each injected bug.
    pub(crate) bugs: Vec<(String, String)>,
    /// The protocol rules that the model cites.
    pub(crate) rules: BTreeSet<String>,
}

impl Model {
    pub(crate) fn read(text: &str) -> Result<Self, String> {
        let mut model = Self::default();
        for (line, term) in read(text)? {
            model
                .add(&term)
                .ok_or(format!("line {line}: this is none of the forms in testing/proof/README.md"))?;
        }
        Ok(model)
    }

    fn add(&mut self, term: &Term) -> Option<()> {
        let (form, rest) = term.items().split_first()?;
        let text = |term: &Term| term.word().to_owned();
        match (form.word(), rest) {
            ("sort", [name, letters, example_values]) => {
                self.sorts.push(Sort {
                    name: text(name),
                    letters: letters.words(),
                    example_values: example_values.words(),
                });
            }
            ("given", _) => self.givens.push(function(rest)?),
            ("state", _) => self.states.push(function(rest)?),
            ("define", _) => self.defines.push(function(rest)?),
            ("assume", [_, rules, formula]) => {
                self.rules.extend(rules.words().into_iter().skip(1));
                self.assumptions.push(formula.clone());
            }
            ("step", [name, parameters, words, rules, guard, sets @ ..]) => {
                self.rules.extend(rules.words().into_iter().skip(1));
                let guard = function(&[name.clone(), parameters.clone(), guard.clone()])?;
                let sets =
                    sets.iter().map(|set| function(set.items().get(1..)?)).collect::<Option<Vec<_>>>()?;
                // A misspelt name would silently leave the state unchanged, and make the proof
                // meaningless.
                let is_known = |set: &Function| self.states.iter().any(|state| state.name == set.name);
                sets.iter().all(is_known).then_some(())?;
                self.steps.push(Step { guard, words: text(words), sets });
            }
            ("invariant", [words, formula]) => self.invariant.push((text(words), formula.clone())),
            ("safety", [words, formula]) => self.safety.push((text(words), formula.clone())),
            ("example", [words, formula]) => self.examples.push((text(words), formula.clone())),
            ("world", [formula]) => self.world.push(formula.clone()),
            ("mistake", [name, words]) => self.bugs.push((text(name), text(words))),
            _ => return None,
        }
        Some(())
    }

    /// Returns the sort of a variable, which its letter determines.
    pub(crate) fn sort_of(&self, variable: &str) -> Option<&Sort> {
        let letter = variable.trim_start_matches('?');
        self.sorts.iter().find(|sort| sort.letters.iter().any(|known| known == letter))
    }
}

fn function(terms: &[Term]) -> Option<Function> {
    let [name, parameters, body] = terms else { return None };
    Some(Function { name: name.word().to_owned(), parameters: parameters.words(), body: body.clone() })
}
