//! Lists everything that a program can reach from a set of crates, one fact per line.
//!
//! A line has the form `SUBJECT => FACT`. Compatible changes only add lines, so a set that must not
//! grow, such as the variants of an exhaustive enum, is written as a single line.
//!
//! A hidden item is internal, and is left out. Earlier names are hidden too but must keep working,
//! so hidden re-exports, hidden `impl` blocks and the module `original_names` are listed. A hidden
//! module stays internal behind a hidden re-export.

use super::compare::{EXHAUSTIVE, references};
use super::index::{Index, Item, tagged, text};
use super::signature::{Mentioned, Printer};
use std::collections::BTreeSet;

/// The traits that the compiler implements by itself and that stable programs can name.
const AUTO_TRAITS: &[&str] = &["Send", "Sync", "Unpin", "UnwindSafe", "RefUnwindSafe"];
/// Derives implement these traits too, but stable programs cannot name them.
const UNSTABLE_TRAITS: &[&str] = &["StructuralPartialEq", "TrivialClone"];
const HIDDEN: &str = "#[doc(hidden)]";
/// The hidden module that exports renamed items under their released names.
const ORIGINAL_NAMES: &str = "original_names";
/// The hidden methods of traits that the listings of releases contain.
const RELEASED_HIDDEN_METHODS: &[&str] = &["rules_switch", "schema", "set_write_check", "shape_probe"];

/// Lists everything that is reachable from `crates`, and the `items` with their own members. A
/// missing crate or item contributes no lines, because an earlier release may lack it.
#[must_use]
pub fn list(index: &Index, crates: &[&str], items: &[&str]) -> String {
    let mentioned = Mentioned::default();
    let (lines, described, impls) = (BTreeSet::new(), BTreeSet::new(), index.impls().collect());
    let mut lister = Lister { index, mentioned: &mentioned, lines, described, impls };
    crates.iter().for_each(|name| lister.root(name));
    while lister.describe_mentioned() {}
    items.iter().for_each(|path| lister.root(path));
    lister.describe_mentioned();
    lister.lines.into_iter().map(|line| line + "\n").collect()
}

struct Lister<'a, 'm> {
    index: &'a Index,
    mentioned: &'m Mentioned<'a>,
    lines: BTreeSet<String>,
    /// The paths of the types and traits that are listed.
    described: BTreeSet<String>,
    /// The `impl` blocks that are not listed yet.
    impls: Vec<Item<'a>>,
}

impl<'a, 'm> Lister<'a, 'm> {
    fn printer(&self, item: Item<'a>) -> Printer<'a, 'm> {
        Printer::new(self.index, item, self.mentioned)
    }

    fn add(&mut self, subject: &str, fact: &str) {
        self.lines.insert(format!("{subject} => {fact}"));
    }

    fn root(&mut self, path: &str) {
        let name = path.split("::").next().unwrap_or(path);
        if let Some(module) = self.index.root(name) {
            self.module(module, name, path);
        }
    }

    /// Lists the types and traits that the lines so far mention. Returns false if there were none.
    fn describe_mentioned(&mut self) -> bool {
        let mut pending = self.mentioned.borrow().clone();
        pending.retain(|path, _| self.described.insert(path.clone()));
        pending.values().for_each(|item| self.definition(*item));
        let mut impls = std::mem::take(&mut self.impls);
        impls.retain(|block| !self.try_impl(*block));
        self.impls = impls;
        !pending.is_empty()
    }

    /// Lists the exports of the module at `path` that are `root` or lie below it.
    fn module(&mut self, module: Item<'a>, path: &str, root: &str) {
        for item in self.index.children(module, &module.inner()["items"]) {
            if !item.is_public() {
                continue;
            }
            if item.kind() != "use" {
                if !item.has_attribute(HIDDEN) || item.name() == ORIGINAL_NAMES {
                    self.export(item, &format!("{path}::{}", item.name()), root);
                }
                continue;
            }
            let exported = format!("{path}::{}", text(&item.inner()["name"]));
            let is_hidden = |item: Item<'_>| item.has_attribute(HIDDEN);
            match self.index.resolve(item.document, &item.inner()["id"]) {
                Some(target) if item.inner()["is_glob"] == true => self.module(target, path, root),
                Some(target) if target.kind() == "module" && is_hidden(item) && is_hidden(target) => {}
                Some(target) => self.export(target, &exported, root),
                None if is_within(&exported, root) => self.add(&exported, "third-party item"),
                None => {}
            }
        }
    }

    fn export(&mut self, item: Item<'a>, path: &str, root: &str) {
        if item.kind() == "module" && (is_within(path, root) || is_within(root, path)) {
            return self.module(item, path, root);
        }
        if !is_within(path, root) {
            return;
        }
        let printer = self.printer(item);
        if !["struct", "enum", "trait"].contains(&item.kind()) {
            let printer =
                Printer::new(self.index, Item { value: &serde_json::Value::Null, ..item }, self.mentioned);
            return self.member(path, item, &printer);
        }
        self.add(path, &format!("type {}", printer.of_definition(item)));
        // A type alias cannot stand in for the constructor of a tuple struct.
        let fields = self.fields(item);
        if !fields.is_empty()
            && fields.iter().all(|field| field.is_public() && field.name().parse::<u8>().is_ok())
        {
            self.add(&format!("{path}(..)"), "constructor");
        }
    }

    fn member(&mut self, subject: &str, item: Item<'a>, printer: &Printer<'a, 'm>) {
        self.add(subject, &printer.of_member(item));
        if item.inner()["header"]["is_const"] == true {
            self.add(&format!("{subject} in constants"), "allowed");
        }
    }

    fn definition(&mut self, item: Item<'a>) {
        let (printer, subject) = (self.printer(item), format!("«{}»", item.path()));
        self.add(&subject, &format!("{}{}", item.kind(), printer.of_predicates(item)));
        match item.kind() {
            "struct" => self.struct_or_variant(item, &subject, &printer),
            "enum" => {
                let variants = self.index.children(item, &item.inner()["variants"]);
                if !item.has_attribute("non_exhaustive") {
                    self.add(&format!("{subject}{EXHAUSTIVE}"), &format!("variants {}", names(&variants)));
                }
                for variant in variants {
                    let subject = format!("{subject}::{}", variant.name());
                    self.add(&subject, &format!("{} variant", tagged(&variant.inner()["kind"]).0));
                    self.struct_or_variant(variant, &subject, &printer);
                }
            }
            "trait" => self.trait_definition(item, &subject, &printer),
            _ => {}
        }
    }

    fn fields(&self, item: Item<'a>) -> Vec<Item<'a>> {
        let shape = tagged(&item.inner()["kind"]).1;
        self.index.children(item, shape.get("fields").unwrap_or(shape))
    }

    fn struct_or_variant(&mut self, item: Item<'a>, subject: &str, printer: &Printer<'a, 'm>) {
        let fields = self.fields(item);
        let is_visible = |field: &&Item<'_>| field.is_public() || item.kind() == "variant";
        if fields.iter().all(|field| is_visible(&field)) && !item.has_attribute("non_exhaustive") {
            self.add(&format!("{subject}{EXHAUSTIVE}"), &format!("fields {}", names(&fields)));
        }
        for field in fields.iter().filter(is_visible) {
            self.add(&format!("{subject}.{}", field.name()), &printer.of_type(field.inner()));
        }
    }

    fn trait_definition(&mut self, item: Item<'a>, subject: &str, printer: &Printer<'a, 'm>) {
        let mut members = self.index.children(item, &item.inner()["items"]);
        let is_listed = |member: &&Item<'_>| {
            !member.has_attribute(HIDDEN) || RELEASED_HIDDEN_METHODS.contains(&member.name())
        };
        for member in members.iter().filter(is_listed) {
            self.member(&format!("{subject}::{}", member.name()), *member, printer);
        }
        members.retain(|member| match member.kind() {
            "function" => member.inner()["has_body"] != true,
            "assoc_const" => member.inner()["value"].is_null(),
            _ => true,
        });
        self.add(&format!("{subject} requires"), &format!("items {}", names(&members)));
        self.add(&format!("{subject} extends"), &format!("[{}]", printer.of_bounds(&item.inner()["bounds"])));
        if item.inner()["is_dyn_compatible"] == true {
            self.add(&format!("{subject} as dyn"), "allowed");
        }
    }

    /// Lists an `impl` block if every type and trait in its header is reachable.
    fn try_impl(&mut self, block: Item<'a>) -> bool {
        // An implementation does not make the types in its header reachable.
        let ignored = Mentioned::default();
        let (printer, inner) = (Printer::new(self.index, block, &ignored), block.inner());
        let implemented = inner["trait"].is_object().then(|| printer.of_path(&inner["trait"]));
        let (target, predicates) = (printer.of_type(&inner["for"]), printer.of_predicates(block));
        let header = match &implemented {
            Some(name) => format!("{target} as {name}"),
            None => target,
        };
        if references(&header).next().is_none()
            || !references(&header).all(|path| self.described.contains(path))
        {
            return false;
        }
        let printer = self.printer(block);
        let mut members = self.index.children(block, &inner["items"]);
        if let Some(name) = implemented {
            let is_unstable = inner["is_synthetic"] == true && !AUTO_TRAITS.contains(&name.as_str());
            if inner["is_negative"] == true || is_unstable || UNSTABLE_TRAITS.contains(&name.as_str()) {
                return true;
            }
            self.add(&header, &format!("implemented{predicates}"));
            members.retain(|member| member.kind() == "assoc_type");
        } else {
            members.retain(|member| member.is_public() && !member.has_attribute(HIDDEN));
        }
        for member in members {
            self.member(&format!("{header}::{}{predicates}", member.name()), member, &printer);
        }
        true
    }
}

fn is_within(path: &str, ancestor: &str) -> bool {
    path.strip_prefix(ancestor).is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
}

fn names(items: &[Item<'_>]) -> String {
    let names: BTreeSet<&str> = items.iter().map(|item| item.name()).collect();
    format!("[{}]", Vec::from_iter(names).join(", "))
}
