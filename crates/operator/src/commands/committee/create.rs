//! `outvote committee create`: builds a committee file from public identities, so that operators
//! never share a secret key.

use crate::commands::init::{IdentityFields, shown};
use crate::common::address::{PublicAddress, is_loopback_address, public_web_address};
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::output::{Output, note};
use crate::hooks::Hooks;
use crate::mode_option::ModeOption;
use crate::parameters::Agreed;
use crate::snapshot_source::SnapshotSource;
use clap::Args;
use outvote::committee::Member;
use outvote::membership::Learner;
use outvote::setup::{NewCluster, PublicIdentity};
use outvote::{CommitteeFile, PublicKey};
use outvote_client::MemberEntry;
use outvote_node::joining::is_same_name;
use outvote_session::committee_file::is_machine_name;
use outvote_session::handovers::with_handovers;
use serde_json::json;
use std::io::{IsTerminal as _, stderr, stdin};
use std::num::NonZeroU16;
use std::path::{Path, PathBuf};

/// Creates a committee file, which every operator checks and installs as `config/committee.toml`.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: outvote committee create ada.json ben.json cy.json dee.json -o committee.toml"
)]
pub struct Create {
    /// Each replica's public identity: the output of its `outvote init`, or a file that contains
    /// it. Replicas take turns as leader in this order.
    #[arg(required = true)]
    public_identities: Vec<String>,
    /// The committee file to write. An existing file is never overwritten.
    #[arg(short = 'o', long = "file")]
    file: PathBuf,
    /// The fault tolerance mode of the cluster.
    #[arg(long, value_enum, default_value_t = ModeOption::Byzantine)]
    mode: ModeOption,
    /// The version of the application's rules with which the cluster starts. Defaults to the newest
    /// version that all replicas support.
    #[arg(long, value_name = "N")]
    rules: Option<NonZeroU16>,
    /// Starts the cluster from this snapshot, keeping all of its data.
    #[arg(long, value_name = "FILE", conflicts_with = "rules")]
    from: Option<PathBuf>,
    #[command(flatten)]
    agreed: Agreed,
}

impl Create {
    pub(super) fn run(self, hooks: &dyn Hooks, output: Output) -> Result<(), Failure> {
        let mut create = self;
        if create.file.is_dir() {
            create.file.push("committee.toml");
        }
        let identities = create
            .public_identities
            .iter()
            .map(|text| IdentityFields::read(text))
            .collect::<Result<Vec<_>, _>>()?;
        let members = identities.iter().map(entry).collect::<Result<Vec<_>, _>>()?;
        check_distinct(&create.public_identities, &identities)?;
        let http_addresses = identities
            .iter()
            .map(|identity| public_web_address(&identity.http, &identity.address).unwrap_or_default());
        let names: Vec<String> = create
            .public_identities
            .iter()
            .zip(&identities)
            .map(|(given, identity)| name_of(given, identity))
            .collect();
        let mode = create.mode.into();
        let agreed = create.agreed.parameters();
        let (rules, text) = match &create.from {
            // The snapshot's state determines the rules version.
            Some(from) => {
                let (file, handovers) =
                    SnapshotSource::open(from)?.successor(mode, members, false, agreed)?;
                let text = file.with_http(http_addresses.map(String::from)).to_toml_with_names(&names);
                (None, with_handovers(&text, &handovers))
            }
            None => {
                let rules = initial_rules(create.rules, &identities)?;
                let founder = |((entry, http), name): ((MemberEntry, &str), &String)| {
                    let MemberEntry { member, address } = entry;
                    PublicIdentity::of(
                        Learner { member, address, http: http.into(), name: name.clone() },
                        rules,
                    )
                };
                let founders: Vec<_> =
                    members.into_iter().zip(http_addresses).zip(&names).map(founder).collect();
                let cluster = NewCluster::new(&founders).mode(mode).parameters(agreed);
                (Some(rules), cluster.found_with(&hooks.initial_state())?)
            }
        };
        let file = CommitteeFile::parse(&text).map_err(Failure::usage)?;
        if create.file.exists() {
            let path = create.file.display();
            return Err(Failure::usage(format!(
                "{path} already exists, and a committee file is never overwritten. Choose another file \
                 with -o, or delete this one if no replica uses it"
            )));
        }
        files::replace_public(&create.file, text.as_bytes())?;
        warn_of_loopback_addresses(&file.addresses);
        repeated_name_warning(&names, 0).iter().for_each(|warning| note(&format!("warning: {warning}")));
        let cluster = file.committee.cluster_id().to_hex();
        let result = json!({"cluster": cluster, "file": create.file.to_string_lossy(), "members": identities.len(), "names": names, "rules": rules});
        output.print(&result, |_| {
            let named = names.iter().enumerate().filter(|(_, name)| !name.is_empty());
            let named: Vec<String> = named.map(|(id, name)| format!("{id} {name}")).collect();
            let names =
                if named.is_empty() { String::new() } else { format!("machines: {}\n", named.join(", ")) };
            let restore = create
                .from
                .as_ref()
                .map(|from| format!("`outvote snapshot restore {}`, then ", from.display()));
            format!(
                "cluster {cluster}\n\
                 {names}Wrote {}. Send it to every operator. Each of them checks that the file has \
                 this cluster ID, copies it to config/committee.toml in their replica directory, and \
                 runs {}`outvote start`.",
                create.file.display(),
                restore.unwrap_or_default()
            )
        })
    }
}

/// G1: returns the requested rules version, or else the newest one that all replicas support.
fn initial_rules(wanted: Option<NonZeroU16>, identities: &[IdentityFields]) -> Result<u16, Failure> {
    let known = identities.iter().map(|identity| identity.rules.get()).min().unwrap_or(1);
    match wanted.map(NonZeroU16::get) {
        Some(wanted) if wanted > known => Err(Failure::usage(format!(
            "--rules {wanted} is not supported by every replica's program. Choose a rules version of at \
             most {known}, or upgrade the replicas and ask for their public identities again"
        ))),
        wanted => Ok(wanted.unwrap_or(known)),
    }
}

/// Returns a replica's machine name: the name in its public identity, or else the stem of the
/// identity's file name. If the identity was passed inline, asks the user at a terminal.
pub(super) fn name_of(given: &str, identity: &IdentityFields) -> String {
    if !identity.name.is_empty() {
        return identity.name.clone();
    }
    let path = Path::new(given);
    let stem = path.file_stem().filter(|_| path.is_file()).and_then(|stem| stem.to_str());
    let name = stem.map(String::from).unwrap_or_else(|| ask(&identity.address));
    // A file name without letters, such as `1.json`, does not identify an operator.
    let is_word = name.chars().any(char::is_alphabetic);
    if is_word && is_machine_name(&name) { name } else { String::new() }
}

fn ask(address: &str) -> String {
    let mut name = String::new();
    if stdin().is_terminal() && stderr().is_terminal() {
        note(&format!("Who operates the replica at {address}? Enter a name, or leave it empty:"));
        // If reading fails, the machine stays unnamed.
        let _ = stdin().read_line(&mut name);
    }
    name.trim().into()
}

/// Rejects identities that share a key or an address, which happens when a file is sent twice or a
/// command is copied. The error quotes the arguments, because the user does not know the replicas
/// by number yet.
pub(super) fn check_distinct(given: &[String], identities: &[IdentityFields]) -> Result<(), Failure> {
    for (later, identity) in identities.iter().enumerate() {
        for (earlier, other) in identities[..later].iter().enumerate() {
            let what = if identity.consensus_key == other.consensus_key || identity.link_key == other.link_key
            {
                "the same key. Each operator must run `outvote init` on their own machine, and each \
                 public identity must be listed once"
                    .to_string()
            } else if identity.address.eq_ignore_ascii_case(&other.address) {
                format!(
                    "the same address, {}. Find out which replica has that address, and correct \
                     `address` in the other one's public identity",
                    identity.address
                )
            } else {
                continue;
            };
            let earlier_argument = shown(&given[earlier]);
            let later_argument = shown(&given[later]);
            return Err(Failure::usage(format!(
                "replica {earlier} (`{earlier_argument}`) and replica {later} (`{later_argument}`) have {what}"
            )));
        }
    }
    Ok(())
}

/// Returns a warning if one of the names from index `first_new` on repeats an earlier one.
pub(super) fn repeated_name_warning(names: &[String], first_new: usize) -> Option<String> {
    let mut new = names.iter().enumerate().skip(first_new);
    let (_, name) = new.find(|(at, name)| names[..*at].iter().any(|earlier| is_same_name(earlier, name)))?;
    Some(format!(
        "two replicas are called {}, so people cannot tell them apart. To avoid that, use a public identity with \
         another name, which `outvote init --again --name NAME` prints",
        shown(name)
    ))
}

/// Warns about loopback addresses such as `localhost`, which work only if the whole cluster runs on
/// one machine.
fn warn_of_loopback_addresses(addresses: &[String]) {
    if addresses.iter().all(|address| is_loopback_address(address)) {
        return;
    }
    for (id, address) in addresses.iter().enumerate() {
        if is_loopback_address(address) {
            note(&format!(
                "warning: other machines cannot reach replica {id}, because {address} is a loopback \
                 address. Correct its `address` in the committee file before anybody installs the file"
            ));
        }
    }
}

pub(super) fn entry(identity: &IdentityFields) -> Result<MemberEntry, Failure> {
    let key = |text: &str, which: &str| {
        PublicKey::from_hex(text).ok_or_else(|| {
            Failure::usage(format!(
                "the {which} key `{text}` is not 64 hexadecimal characters. Copy the whole public \
                 identity again"
            ))
        })
    };
    let member = Member {
        consensus_key: key(&identity.consensus_key, "consensus")?,
        link_key: key(&identity.link_key, "link")?,
    };
    let address = PublicAddress::parse(&identity.address).map_err(|error| {
        Failure::usage(format!("the address `{}` cannot be used: {error}", identity.address))
    })?;
    Ok(MemberEntry { member, address: address.as_str().into() })
}
