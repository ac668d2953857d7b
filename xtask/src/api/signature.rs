//! Prints types and signatures in a form that harmless edits do not change.
//!
//! Type aliases are expanded, parameter names are left out, and generic parameters are numbered.
//! Our own types and traits appear as `«path»`, so that the comparison can follow a rename.

use super::index::{Index, Item, elements, tagged, text};
use serde_json::Value;
use std::cell::RefCell;
use std::collections::BTreeMap;

/// The types and traits that printed signatures have mentioned, by their path.
pub(super) type Mentioned<'a> = RefCell<BTreeMap<String, Item<'a>>>;

/// Prints the signatures of one item.
#[derive(Clone)]
pub(super) struct Printer<'a, 'm> {
    index: &'a Index,
    document: &'a Value,
    mentioned: &'m Mentioned<'a>,
    /// The text for each generic parameter in scope, and for `Self`.
    names: BTreeMap<String, String>,
}

impl<'a, 'm> Printer<'a, 'm> {
    pub(super) fn new(index: &'a Index, item: Item<'a>, mentioned: &'m Mentioned<'a>) -> Self {
        Self { index, document: item.document, mentioned, names: BTreeMap::new() }.within(item)
    }

    /// A printer that also knows the generic parameters of `item`.
    pub(super) fn within(&self, item: Item<'a>) -> Self {
        let mut printer = self.clone();
        for parameter in parameters(item) {
            let prefix = if tagged(&parameter["kind"]).0 == "lifetime" { "'l" } else { "T" };
            let number = printer.names.keys().filter(|name| *name != "Self").count();
            printer.names.insert(text(&parameter["name"]).to_owned(), format!("{prefix}{number}"));
        }
        if item.kind() == "impl" {
            printer.names.insert("Self".to_owned(), printer.of_type(&item.inner()["for"]));
        }
        printer
    }

    /// A type or trait with its own generic parameters.
    pub(super) fn of_definition(&self, item: Item<'a>) -> String {
        let names = parameters(item).map(|parameter| self.name(&parameter["name"]));
        format!("{}{}", self.mention(item), angled(names.collect()))
    }

    fn mention(&self, item: Item<'a>) -> String {
        self.mentioned.borrow_mut().insert(item.path(), item);
        format!("«{}»", item.path())
    }

    fn name(&self, name: &Value) -> String {
        self.names.get(text(name)).map_or_else(|| text(name).to_owned(), String::clone)
    }

    pub(super) fn of_type(&self, value: &Value) -> String {
        let (kind, data) = tagged(value);
        let inner = || self.of_type(&data["type"]);
        let mutable = if data["is_mutable"] == true { "mut " } else { "" };
        match kind {
            "" => "()".to_owned(),
            "primitive" => text(data).to_owned(),
            "generic" => self.name(data),
            "resolved_path" => self.of_path(data),
            "tuple" => format!("({})", self.of_types(data)),
            "slice" => format!("[{}]", self.of_type(data)),
            "array" => format!("[{}; {}]", inner(), self.name(&data["len"])),
            "raw_pointer" => format!("*{mutable}{}", inner()),
            "borrowed_ref" => match self.name(&data["lifetime"]).as_str() {
                "" | "'_" => format!("&{mutable}{}", inner()),
                lifetime => format!("&{lifetime} {mutable}{}", inner()),
            },
            "impl_trait" => format!("impl {}", self.of_bounds(data)),
            "dyn_trait" => {
                let traits = elements(&data["traits"]).map(|bound| self.of_path(&bound["trait"]));
                let lifetime = Some(self.name(&data["lifetime"])).filter(|name| !name.is_empty());
                format!("dyn {}", traits.chain(lifetime).collect::<Vec<_>>().join(" + "))
            }
            "function_pointer" => format!("fn{}", self.of_call(&data["sig"])),
            "qualified_path" => format!("{}::{}", self.of_type(&data["self_type"]), text(&data["name"])),
            _ => value.to_string(),
        }
    }

    fn of_types(&self, types: &Value) -> String {
        elements(types).map(|one| self.of_type(one)).collect::<Vec<_>>().join(", ")
    }

    /// A reference to a type or trait, with its generic arguments.
    pub(super) fn of_path(&self, path: &Value) -> String {
        let (kind, data) = tagged(&path["args"]);
        let mut arguments: Vec<String> = elements(&data["args"]).map(|one| self.of_term(one)).collect();
        let name = match self.index.resolve(self.document, &path["id"]) {
            Some(alias) if alias.kind() == "type_alias" => return self.expand(alias, arguments),
            Some(item) => self.mention(item),
            None => self.third_party_name(path),
        };
        if kind == "parenthesized" {
            return format!(
                "{name}({}) -> {}",
                self.of_types(&data["inputs"]),
                self.of_type(&data["output"])
            );
        }
        arguments.extend(elements(&data["constraints"]).map(|constraint| {
            match tagged(&constraint["binding"]) {
                ("equality", term) => format!("{} = {}", text(&constraint["name"]), self.of_term(term)),
                (_, bounds) => format!("{}: {}", text(&constraint["name"]), self.of_bounds(bounds)),
            }
        }));
        arguments.retain(|argument| argument != "'_");
        format!("{name}{}", angled(arguments))
    }

    /// Only the crate and the last segment, because the private modules between them may change.
    fn third_party_name(&self, path: &Value) -> String {
        let segments: Vec<&str> =
            elements(&self.document["paths"][path["id"].to_string()]["path"]).map(text).collect();
        match segments[..] {
            // These modules use the same names for different things.
            ["std" | "core" | "alloc", module @ ("io" | "fmt"), .., name] => format!("{module}::{name}"),
            ["std" | "core" | "alloc", .., name] => name.to_owned(),
            [package, .., name] => format!("{package}::{name}"),
            _ => text(&path["path"]).to_owned(),
        }
    }

    fn expand(&self, alias: Item<'a>, arguments: Vec<String>) -> String {
        let mut printer = Self { document: alias.document, names: BTreeMap::new(), ..*self };
        let mut arguments = arguments.into_iter();
        for parameter in parameters(alias) {
            let default = || printer.of_type(&parameter["kind"]["type"]["default"]);
            let argument = arguments.next().unwrap_or_else(default);
            printer.names.insert(text(&parameter["name"]).to_owned(), argument);
        }
        printer.of_type(&alias.inner()["type"])
    }

    fn of_term(&self, term: &Value) -> String {
        match tagged(term) {
            ("type", data) => self.of_type(data),
            ("lifetime", data) => self.name(data),
            (_, data) => self.name(&data["expr"]),
        }
    }

    pub(super) fn of_bounds(&self, bounds: &Value) -> String {
        let bounds = elements(bounds).map(|bound| match tagged(bound) {
            ("trait_bound", data) if data["modifier"] == "maybe" => {
                format!("?{}", self.of_path(&data["trait"]))
            }
            ("trait_bound", data) => self.of_path(&data["trait"]),
            ("use", data) => {
                let captured: Vec<String> = elements(data).map(|one| self.name(tagged(one).1)).collect();
                format!("use<{}>", captured.join(", "))
            }
            (_, data) => self.name(data),
        });
        bounds.collect::<Vec<_>>().join(" + ")
    }

    /// The bounds on the generic parameters of `item`, as a `where` clause.
    pub(super) fn of_predicates(&self, item: Item<'a>) -> String {
        let inline = parameters(item).map(|one| (self.name(&one["name"]), &one["kind"]["type"]["bounds"]));
        let clauses = elements(&item.inner()["generics"]["where_predicates"]).map(|clause| {
            (self.of_type(&clause["bound_predicate"]["type"]), &clause["bound_predicate"]["bounds"])
        });
        let bounded = inline.chain(clauses).filter(|(_, bounds)| elements(bounds).next().is_some());
        let all: Vec<String> =
            bounded.map(|(name, bounds)| format!("{name}: {}", self.of_bounds(bounds))).collect();
        if all.is_empty() { String::new() } else { format!(" where {}", all.join(", ")) }
    }

    fn of_call(&self, signature: &Value) -> String {
        let inputs = elements(&signature["inputs"]).map(|input| {
            format!("{}{}", if input[0] == "self" { "self: " } else { "" }, self.of_type(&input[1]))
        });
        format!("({}) -> {}", inputs.collect::<Vec<_>>().join(", "), self.of_type(&signature["output"]))
    }

    /// The signature of a function, the type of a constant, or the value of an associated type.
    pub(super) fn of_member(&self, item: Item<'a>) -> String {
        let (printer, inner) = (self.within(item), item.inner());
        match item.kind() {
            "function" => {
                let qualifiers = [("is_async", "async "), ("is_unsafe", "unsafe ")].into_iter();
                let qualifiers: String = qualifiers
                    .filter(|(flag, _)| inner["header"][flag] == true)
                    .map(|(_, word)| word)
                    .collect();
                let generics = angled(parameters(item).map(|one| printer.name(&one["name"])).collect());
                format!(
                    "{qualifiers}fn{generics}{}{}",
                    printer.of_call(&inner["sig"]),
                    printer.of_predicates(item)
                )
            }
            "assoc_type" if inner["type"].is_null() => {
                format!("type: {}", printer.of_bounds(&inner["bounds"]))
            }
            "assoc_type" | "type_alias" => format!("type {}", printer.of_type(&inner["type"])),
            "assoc_const" | "constant" | "static" => format!("const {}", printer.of_type(&inner["type"])),
            other => other.to_owned(),
        }
    }
}

/// The declared generic parameters, without those that stand for an `impl Trait` argument.
fn parameters(item: Item<'_>) -> impl Iterator<Item = &Value> {
    elements(&item.inner()["generics"]["params"]).filter(|one| one["kind"]["type"]["is_synthetic"] != true)
}

fn angled(arguments: Vec<String>) -> String {
    if arguments.is_empty() { String::new() } else { format!("<{}>", arguments.join(", ")) }
}
