//! Translates a model into Z3's input language. State relations get their step number as a suffix,
//! as in `lock@3`.

use super::model::{Function, Model, Step};
use super::term::Term;

/// Builds the input for Z3.
pub(crate) struct Script<'a> {
    pub(crate) model: &'a Model,
    bug: Option<&'a str>,
    /// True if each sort has only its listed example values. Otherwise sorts are unbounded.
    is_small: bool,
    pub(crate) text: String,
}

impl<'a> Script<'a> {
    /// Declares the sorts and the constant functions.
    pub(crate) fn new(model: &'a Model, bug: Option<&'a str>, is_small: bool) -> Self {
        let mut script = Self { model, bug, is_small, text: String::new() };
        for sort in &model.sorts {
            let example_values: Vec<String> =
                sort.example_values.iter().map(|one| format!("({}.{one})", sort.name)).collect();
            script.append(&if is_small {
                format!("(declare-datatype {} ({}))", sort.name, example_values.join(" "))
            } else {
                format!("(declare-sort {} 0)", sort.name)
            });
        }
        for given in &model.givens {
            script.declare(&given.name, &given.parameters, given.body.word());
        }
        script
    }

    pub(crate) fn append(&mut self, line: &str) {
        self.text.push_str(line);
        self.text.push('\n');
    }

    pub(crate) fn assert(&mut self, formula: &Term, moment: usize) {
        self.append(&format!("(assert {})", self.formula(formula, moment)));
    }

    /// Declares state 0, which is either the initial state or an arbitrary one.
    pub(crate) fn first_moment(&mut self, is_beginning: bool) {
        for state in &self.model.states {
            if is_beginning {
                self.define(state, 0, &self.formula(&state.body, 0));
            } else {
                self.declare(&format!("{}@0", state.name), &state.parameters, "Bool");
            }
        }
        self.define_all(0);
        self.model.assumptions.iter().for_each(|formula| self.assert(formula, 0));
    }

    /// Defines the next state, which results from this step if `taken@moment` holds. Z3 chooses the
    /// step's parameters.
    pub(crate) fn step(&mut self, step: &Step, moment: usize) {
        let next = moment + 1;
        self.declare(&format!("taken@{moment}"), &[], "Bool");
        for parameter in &step.guard.parameters {
            self.declare(&format!("{parameter}@{moment}"), &[], self.sort(parameter));
        }
        self.append(&format!("(assert (=> taken@{moment} {}))", self.formula(&step.guard.body, moment)));
        for state in &self.model.states {
            let at = state.parameters.join(" ");
            let old = format!("({}@{moment} {at})", state.name);
            let Some(set) = step.sets.iter().find(|set| set.name == state.name) else {
                self.define(state, next, &old);
                continue;
            };
            // A step parameter selects the entry to update, while a variable matches all entries.
            let mut here = format!("taken@{moment}");
            let mut names = String::from("(unused true)");
            for (given, own) in set.parameters.iter().zip(&state.parameters) {
                if given.starts_with('?') {
                    here += &format!(" (= {own} {given}@{moment})");
                } else {
                    names += &format!(" ({given} {own})");
                }
            }
            let new = format!("(ite (and {here}) (let ({names}) {}) {old})", self.formula(&set.body, moment));
            if self.is_small {
                // With a definition, each state would inline the formulas of all earlier states.
                self.declare(&format!("{}@{next}", state.name), &state.parameters, "Bool");
                let is_new = format!("(= ({}@{next} {at}) {new})", state.name);
                self.append(&format!("(assert {})", self.quantified("all", &state.parameters, &is_new)));
            } else {
                self.define(state, next, &new);
            }
        }
        self.define_all(next);
    }

    pub(crate) fn formula(&self, term: &Term, moment: usize) -> String {
        let Term::List(items) = term else { return self.word(term.word(), moment) };
        let is_enabled = |name: &Term| self.bug == Some(name.word());
        match (items.first().map_or("", Term::word), items.as_slice()) {
            (which @ ("all" | "some"), [_, variables, body]) => {
                self.quantified(which, &variables.words(), &self.formula(body, moment))
            }
            ("made", [_, name]) => is_enabled(name).to_string(),
            ("unless", [_, name, _]) if is_enabled(name) => true.to_string(),
            ("unless", [_, _, rule]) => self.formula(rule, moment),
            _ => {
                let items: Vec<String> = items.iter().map(|item| self.formula(item, moment)).collect();
                format!("({})", items.join(" "))
            }
        }
    }

    fn word(&self, word: &str, moment: usize) -> String {
        let mut changing = self.model.states.iter().chain(&self.model.defines);
        if word.starts_with('?') || changing.any(|function| function.name == word) {
            format!("{word}@{moment}")
        } else {
            word.to_owned()
        }
    }

    fn quantified(&self, which: &str, variables: &[String], body: &str) -> String {
        if !self.is_small {
            let which = if which == "all" { "forall" } else { "exists" };
            return format!("({which} ({}) {body})", self.typed(variables));
        }
        variables.iter().fold(body.to_owned(), |body, variable| {
            let example_values = self.model.sort_of(variable).map_or(&[][..], |sort| &sort.example_values);
            let case = |one| format!("(let (({variable} {}.{one})) {body})", self.sort(variable));
            let cases: Vec<String> = example_values.iter().map(case).collect();
            format!("({} {})", if which == "all" { "and" } else { "or" }, cases.join(" "))
        })
    }

    fn define_all(&mut self, moment: usize) {
        for define in &self.model.defines {
            self.define(define, moment, &self.formula(&define.body, moment));
        }
    }

    fn define(&mut self, function: &Function, moment: usize, body: &str) {
        let parameters = self.typed(&function.parameters);
        self.append(&format!("(define-fun {}@{moment} ({parameters}) Bool {body})", function.name));
    }

    fn declare(&mut self, name: &str, parameters: &[String], sort: &str) {
        let sorts: Vec<&str> = parameters.iter().map(|parameter| self.sort(parameter)).collect();
        self.append(&format!("(declare-fun {name} ({}) {sort})", sorts.join(" ")));
    }

    fn typed(&self, variables: &[String]) -> String {
        variables.iter().map(|variable| format!("({variable} {})", self.sort(variable))).collect()
    }

    /// An unknown letter yields an undeclared sort, which Z3 reports as an error.
    fn sort(&self, variable: &str) -> &'a str {
        self.model.sort_of(variable).map_or("UnknownLetter", |sort| &sort.name)
    }
}
