//! `generate typescript`: writes a JavaScript module with the shapes of the application's types,
//! and its type declarations. The package `outvote-client` encodes values from those shapes.

use crate::common::failure::Failure;
use crate::common::files::{cannot, replace_public};
use crate::common::output::{Output, note};
use crate::hooks::Hooks;
use clap::Subcommand;
use outvote::NodeDir;
use outvote_node::shapes::{Definitions, Schema, Shape, resolved, undescribed};
use serde_json::json;
use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};

/// The first line of both files. A file without it is never overwritten.
const HEADER: &str =
    "// Written by `generate typescript`. Run that command again instead of editing this file.\n";

/// The line that marks a module which `dev` has written.
const DEV_MARK: &str = "// This module is for a development cluster, and `dev` rewrites it.";

/// Returns true if the module at `path` names a cluster that is not for development. `own` is the
/// committee file of the development cluster, whose modules had no mark before release 0.2.
pub(super) fn is_deployed(path: &Path, own: &Path) -> bool {
    let Ok(text) = fs::read_to_string(path) else { return false };
    let is_own = outvote_node::load_committee(own)
        .is_ok_and(|own| text.contains(&own.committee.config_digest().to_hex()));
    text.contains("\nexport const cluster") && !text.contains(DEV_MARK) && !is_own
}

#[derive(Debug, Subcommand)]
pub(crate) enum Generate {
    /// Writes a JavaScript module that describes the commands, queries and results, and a
    /// TypeScript declaration file beside it.
    ///
    /// The module imports nothing, and works in browsers and in Node without a build step.
    Typescript {
        /// The module to write. Its name must end in .js or .mjs.
        #[arg(short = 'o', long, default_value = "types.js")]
        file: PathBuf,
        /// Also exports the digest of the committee in this file as `cluster`, which clients trust.
        #[arg(long, value_name = "FILE")]
        committee: Option<PathBuf>,
        /// Decodes times as `Date` instead of microseconds. A copied `Date` loses its microseconds.
        #[arg(long)]
        dates: bool,
        #[arg(skip)]
        is_for_dev: bool,
    },
}

impl Generate {
    pub(super) fn run(self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        let Self::Typescript { file, committee, dates, is_for_dev } = self;
        let declarations_file = match file.extension().and_then(OsStr::to_str) {
            Some("js") => file.with_extension("d.ts"),
            Some("mjs") => file.with_extension("d.mts"),
            _ => {
                return Err(Failure::usage("the file's name must end in .js or .mjs, as in -o web/types.js"));
            }
        };
        // A user's program has one application, whatever the directory is.
        let schema = hooks.application(&NodeDir::new("."), None)?.schema().ok_or_else(|| {
            Failure::usage(
                "this program's application works with bytes. Implement `StateMachine` to give it types",
            )
        })?;
        for part in schema.interface.iter().flat_map(|(name, shape)| undescribed(name, shape, &schema.types))
        {
            note(&format!("warning: {part}. JavaScript clients cannot send or receive it"));
        }
        let mut files = [(&file, module(&schema, dates)), (&declarations_file, declarations(&schema, dates))];
        if let Some(path) = committee {
            // The cluster's ID would name the first committee, which may be the founder alone.
            let id =
                outvote_node::load_committee(&newest_committee(path))?.committee.config_digest().to_hex();
            files[0].1 += &["\nexport const cluster = '", &id, "';\n"].concat();
            if is_for_dev {
                files[0].1 += &[DEV_MARK, "\n"].concat();
            }
            files[1].1 += "\nexport declare const cluster: string;\n";
        } else if fs::read_to_string(&file)
            .is_ok_and(|old| old.starts_with(HEADER) && old.contains("\nexport const cluster"))
        {
            note(
                "warning: the module no longer exports `cluster`, so a page that imports it cannot load. \
                 To keep it, run this command again with --committee FILE",
            );
        }
        for (path, _) in &files {
            if fs::read(path).is_ok_and(|old| !old.starts_with(HEADER.trim_end().as_bytes())) {
                let path = path.display();
                return Err(Failure::usage(format!(
                    "{path} was not written by this command. Choose another name with -o, or give `dev` \
                     another directory with --modules"
                )));
            }
        }
        if let Some(directory) = file.parent() {
            fs::create_dir_all(directory).map_err(|error| cannot("create", directory, &error))?;
        }
        files.iter().try_for_each(|(path, text)| replace_public(path, text.as_bytes()))?;
        let [module, declarations] = [&file, &declarations_file].map(|path| path.display().to_string());
        output.print(&json!({"module": module, "declarations": declarations}), |_| {
            format!("Wrote {module} and {declarations}.")
        })
    }
}

/// A replica's `config/committee.toml` does not follow membership changes, so this replaces that
/// path with the replica's current file.
fn newest_committee(path: PathBuf) -> PathBuf {
    let home = path.ancestors().nth(2).map(NodeDir::new).filter(|home| home.committee() == path);
    home.map_or(path, |home| home.present_committee())
}

fn module(schema: &Schema, dates: bool) -> String {
    let mut lines = vec![format!("{HEADER}export const app = {{")];
    lines.extend(schema.interface.iter().map(|(name, shape)| format!("  {name}: {},", json!(shape))));
    if schema.query_version > 1 {
        lines.push(format!("  queryVersion: {},", schema.query_version));
    }
    if !dates {
        lines.push("  microseconds: true,".into());
    }
    lines.push("  types: {".into());
    lines.extend(schema.types.iter().map(|(name, shape)| format!("    {name}: {},", json!(shape))));
    lines.join("\n") + "\n  },\n};\n"
}

fn declarations(Schema { interface, types, .. }: &Schema, dates: bool) -> String {
    // The names of the application's own types never start with a lower-case letter.
    let time = format!("export type time = {};\n", if dates { "Date" } else { "bigint" });
    let mut lines = vec![HEADER.to_owned(), time];
    for (name, shape) in types {
        let definition = match shape {
            Shape::Enum(variants) if variants.len() > 1 => {
                format!("\n  | {}", variant_types(variants, types).join("\n  | "))
            }
            other => format!(" {}", typescript(other, types)),
        };
        lines.push(format!("export type {name} ={definition};\n"));
    }
    lines.push("export declare const app: {".into());
    lines.extend(interface.iter().map(|(name, _)| format!("  readonly {name}: unknown;")));
    lines.push(
        "  readonly types: unknown;\n  /** Exists only for the type checker. */\n  readonly values?: {"
            .into(),
    );
    lines.extend(interface.iter().map(|(name, shape)| format!("    {name}: {};", typescript(shape, types))));
    lines.join("\n") + "\n  };\n};\n"
}

fn typescript(shape: &Shape, types: &Definitions) -> String {
    let of = |inner: &Shape| typescript(inner, types);
    match shape {
        Shape::Unit => "null".into(),
        Shape::Bool => "boolean".into(),
        Shape::U8
        | Shape::U16
        | Shape::U32
        | Shape::I8
        | Shape::I16
        | Shape::I32
        | Shape::F32
        | Shape::F64 => "number".into(),
        Shape::U64 | Shape::U128 | Shape::I64 | Shape::I128 => "bigint".into(),
        Shape::Char | Shape::String | Shape::PublicKey | Shape::Digest | Shape::BlobId => "string".into(),
        Shape::Bytes | Shape::ByteArray(_) => "Uint8Array".into(),
        Shape::Time => "time".into(),
        Shape::Ref(name) => name.clone(),
        Shape::Newtype(inner) => of(inner),
        // `Some(None)` must differ from `None`.
        Shape::Option(inner) if matches!(resolved(inner, types), Shape::Option(_) | Shape::Unit) => {
            format!("{{ Some: {} }} | null", of(inner))
        }
        Shape::Option(inner) => format!("{} | null", of(inner)),
        Shape::List(item) if matches!(**item, Shape::Option(_)) => format!("({})[]", of(item)),
        Shape::List(item) => format!("{}[]", of(item)),
        Shape::Map(key, value) => format!("Map<{}, {}>", of(key), of(value)),
        Shape::Tuple(items) => format!("[{}]", items.iter().map(of).collect::<Vec<_>>().join(", ")),
        Shape::Struct(fields) => {
            let fields: Vec<_> = fields.iter().map(|(name, field)| property(name, &of(field))).collect();
            format!("{{ {} }}", fields.join("; "))
        }
        Shape::Enum(variants) if !variants.is_empty() => variant_types(variants, types).join(" | "),
        _ => "never".into(),
    }
}

fn variant_types(variants: &[(String, Shape)], types: &Definitions) -> Vec<String> {
    let variant = |(name, fields): &(String, Shape)| match fields {
        Shape::Unit => json!(name).to_string(),
        fields => format!("{{ {} }}", property(name, &typescript(fields, types))),
    };
    variants.iter().map(variant).collect()
}

fn property(name: &str, its_type: &str) -> String {
    let is_identifier = name.starts_with(|first: char| first.is_ascii_alphabetic())
        && name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_');
    if is_identifier { format!("{name}: {its_type}") } else { format!("{}: {its_type}", json!(name)) }
}
