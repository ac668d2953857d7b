//! S-expressions, the syntax of both the model files and Z3's output.

/// An atom, a quoted string or a list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Term {
    Word(String),
    List(Vec<Term>),
}

impl Term {
    /// Returns the atom or string, or an empty string for a list.
    pub(crate) fn word(&self) -> &str {
        match self {
            Self::Word(word) => word,
            Self::List(_) => "",
        }
    }

    /// Returns the items of a list, or an empty slice for an atom.
    pub(crate) fn items(&self) -> &[Self] {
        match self {
            Self::Word(_) => &[],
            Self::List(items) => items,
        }
    }

    /// Returns the atoms of a list.
    pub(crate) fn words(&self) -> Vec<String> {
        self.items().iter().map(|item| item.word().to_owned()).collect()
    }
}

/// Parses all top-level terms, each with its first line number. `;` starts a line comment.
pub(crate) fn read(text: &str) -> Result<Vec<(usize, Term)>, String> {
    let mut terms = Vec::new();
    let mut open = Vec::<(usize, Vec<Term>)>::new();
    for (line, number) in text.lines().zip(1..) {
        let mut rest = line.trim_start();
        while !rest.is_empty() && !rest.starts_with(';') {
            let (term, after) = if let Some(after) = rest.strip_prefix('(') {
                open.push((number, Vec::new()));
                (None, after)
            } else if let Some(after) = rest.strip_prefix(')') {
                let (first, items) = open.pop().ok_or(format!("line {number}: a `)` too many"))?;
                (Some((first, Term::List(items))), after)
            } else if let Some(after) = rest.strip_prefix('"') {
                let (text, after) = after.split_once('"').ok_or(format!("line {number}: a `\"` is open"))?;
                (Some((number, Term::Word(text.to_owned()))), after)
            } else {
                let (word, after) = rest.split_at(rest.find([' ', '(', ')', ';']).unwrap_or(rest.len()));
                (Some((number, Term::Word(word.to_owned()))), after)
            };
            match (term, open.last_mut()) {
                (Some((_, term)), Some((_, items))) => items.push(term),
                (term, _) => terms.extend(term),
            }
            rest = after.trim_start();
        }
    }
    open.last().map_or(Ok(terms), |(line, _)| Err(format!("line {line}: a `(` is never closed")))
}
