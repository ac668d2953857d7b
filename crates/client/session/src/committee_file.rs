//! Parsing and writing `committee.toml`, the public cluster description that every replica and
//! client needs.

use crate::committee_fields::Fields;
use crate::{committee_parameters, epoch_changes, handovers};
use outvote_crypto::{CommitteeChain, CommitteeError, check_committee};
use outvote_types::{
    BoundedVec, Committee, Digest, Epoch, Member, Mode, Parameters, PublicKey, QuorumError, ReplicaId,
};
use std::fmt::Write as _;
use toml::de::{DeTable, DeValue};

/// Maximum length of a committee file without epoch change proofs. A committee of 128 members needs
/// a quarter of this.
const MAX_FILE_CHARACTERS: usize = 256 * 1024;
const TOP_KEYS: &[&str] = &[
    "cluster",
    "mode",
    "demo",
    "epoch",
    "genesis_salt",
    "rules",
    "closed",
    "checkpoint_interval",
    "checkpoint_bytes",
    "tenure_blocks",
    "tenure_ms",
    handovers::KEY,
    epoch_changes::KEY,
    "member",
];
const MEMBER_KEYS: &[&str] = &["name", "consensus_key", "link_key", "address", "http"];
/// The end of every error that results from editing the members or the settings.
pub(crate) const HOW_TO_CHANGE: &str = "Editing the file cannot change a cluster. To change its mode or its members, \
     propose a membership change while it is running. Other settings need a move \
     to a new cluster (docs/members.md)";
/// Maximum length of a replica's display name in bytes.
const MAX_NAME_BYTES: usize = 64;

/// An error in a committee file. Each message gives the line, the key and a suggested fix.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CommitteeFileError {
    /// The file is not valid TOML.
    #[error(
        "committee file, line {line}: {message}. The file must be valid TOML, as written when the \
         cluster was founded"
    )]
    Syntax {
        /// The line number of the error.
        line: usize,
        /// The parser's error message.
        message: String,
    },
    /// The file contains a key that this version does not know.
    #[error("committee file, line {line}: unknown key `{key}`; {cure}")]
    UnknownKey {
        /// The line number of the key.
        line: usize,
        /// The unknown key.
        key: String,
        /// A hint that names the most similar known key, or lists all known keys.
        cure: String,
    },
    /// A required key is missing.
    #[error(
        "committee file, line {line}: `{key}` is missing. Get the file again from the person who created \
         the committee"
    )]
    Missing {
        /// The line number of the table that should contain the key.
        line: usize,
        /// The missing key.
        key: &'static str,
    },
    /// A value has the wrong type or format.
    #[error("committee file, line {line}: `{key}` {problem}")]
    BadValue {
        /// The line number of the value.
        line: usize,
        /// The key with the invalid value.
        key: String,
        /// A description of the problem and of the expected value.
        problem: String,
    },
    /// The number of members is not supported in the committee's mode.
    #[error("committee file: {0}")]
    Size(#[from] QuorumError),
    /// A member's public key is invalid or duplicated.
    #[error("committee file{}: {problem}", at(*line))]
    Member {
        /// The line at which the member's entry starts, or 0 if the committee was not read from a
        /// file.
        line: usize,
        /// The member with the invalid key.
        member: ReplicaId,
        /// A description of the problem, with a suggested fix.
        problem: String,
    },
    /// The committee is invalid for another reason, such as a checkpoint setting of zero.
    #[error("committee file: {0}")]
    Unsound(String),
    /// The cluster ID in the file does not match the rest of the file.
    #[error(
        "committee file, line {line}: `cluster` is {written}, but the members and settings hash to \
         {computed}, so the file was changed. Restore it, or get it again from the person who created the \
         committee. {HOW_TO_CHANGE}"
    )]
    OtherCluster {
        /// The line number of the `cluster` key.
        line: usize,
        /// The cluster ID written in the file.
        written: String,
        /// The cluster ID computed from the file's other fields.
        computed: String,
    },
}

/// Formats the line number for an error message. Line 0 means that there is no file, and yields an
/// empty string.
fn at(line: usize) -> String {
    if line == 0 { String::new() } else { format!(", line {line}") }
}

/// One `[[member]]` entry of a committee file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberEntry {
    /// The replica's public keys.
    pub member: Member,
    /// The `host:port` on which the replica listens.
    pub address: String,
}

/// A validated committee and its members' network addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommitteeFile {
    /// The committee.
    pub committee: Committee,
    /// The replicas' addresses, indexed by replica ID. They may change without a membership change.
    pub addresses: Vec<String>,
    /// The `host:port` of each replica's web app, indexed by replica ID. Empty for a replica that
    /// serves none.
    pub http: Vec<String>,
}

impl CommitteeFile {
    /// Creates the committee file for a new cluster in the given fault tolerance mode.
    ///
    /// # Errors
    /// Fails if there are too few or too many members, if their keys are invalid, or if a
    /// parameter is out of range.
    pub fn create_in(
        mode: Mode,
        members: Vec<MemberEntry>,
        genesis_salt: [u8; 32],
        demo: bool,
        parameters: Parameters,
    ) -> Result<Self, CommitteeFileError> {
        let count = members.len();
        let (keys, addresses) = members.into_iter().map(|entry| (entry.member, entry.address)).unzip();
        let members = BoundedVec::new(keys).ok_or(QuorumError::TooMany(count))?;
        let committee = Committee { genesis_salt, epoch: Epoch(0), mode, demo, parameters, members };
        check(&committee, &[])?;
        committee_parameters::check_parameters(&parameters)?;
        let http = vec![String::new(); count];
        Ok(Self { committee, addresses, http })
    }

    /// Parses and validates the contents of a committee file.
    ///
    /// # Errors
    /// See [`CommitteeFileError`].
    pub fn parse(text: &str) -> Result<Self, CommitteeFileError> {
        Ok(Self::parse_with_lineage(text)?.0)
    }

    /// Like `parse`, but also returns the verified chain of committees since genesis.
    ///
    /// # Errors
    /// See [`CommitteeFileError`].
    pub fn parse_with_lineage(text: &str) -> Result<(Self, CommitteeChain), CommitteeFileError> {
        let is_long = text.len() > MAX_FILE_CHARACTERS;
        if is_long
            && (text.len() > epoch_changes::MAX_CHARACTERS || !epoch_changes::has_epoch_change_proofs(text))
        {
            let message = "the file is too long to be a committee file".into();
            return Err(CommitteeFileError::Syntax { line: 1, message });
        }
        let document = DeTable::parse(text).map_err(|error| CommitteeFileError::Syntax {
            line: error.span().map_or(1, |span| crate::committee_fields::line_at(text, span.start)),
            message: error.message().into(),
        })?;
        let top = Fields::new(text, document.get_ref(), 1, TOP_KEYS)?;
        let mode = Mode::from_name(&top.text("mode")?.1)
            .ok_or_else(|| top.bad("mode", "must be \"byzantine\" or \"federated\""))?;
        let (entries, http, lines) = members(text, &top)?;
        let count = entries.len();
        let (keys, addresses) = entries.into_iter().map(|entry| (entry.member, entry.address)).unzip();
        let committee = Committee {
            genesis_salt: top.digest("genesis_salt")?.1.0,
            epoch: Epoch(top.number("epoch")?),
            mode,
            demo: top.flag("demo")?,
            parameters: committee_parameters::read(&top)?,
            members: BoundedVec::new(keys).ok_or(QuorumError::TooMany(count))?,
        };
        let (line, written) = top.digest("cluster")?;
        let epoch = committee.epoch;
        let committee = committee.in_epoch(epoch, written);
        // Detect an edited `mode` first. Otherwise the size check could fail with a misleading
        // error, because the size may only suit the original mode.
        let is_first = committee.epoch == Epoch(0);
        if is_first && written == (Committee { mode: mode.other(), ..committee.clone() }).cluster_id() {
            let here = mode.name();
            let other_mode = mode.other().name();
            let problem = format!(
                "is \"{here}\", but this cluster was created as \"{other_mode}\". Restore the original value. \
                 {HOW_TO_CHANGE}"
            );
            return Err(top.bad("mode", &problem));
        }
        // The proofs show that a later committee was edited, whatever size its mode now requires.
        let later_lineage = (!is_first).then(|| epoch_changes::check(&top, &committee)).transpose()?;
        check(&committee, &lines)?;
        let computed = committee.cluster_id();
        if written != computed {
            let written = written.to_hex();
            let computed = computed.to_hex();
            return Err(CommitteeFileError::OtherCluster { line, written, computed });
        }
        let rules = committee.initial_rules();
        if top.get("rules").is_some() && top.number("rules")? != u64::from(rules) {
            let problem = format!(
                "must be {rules}, the rules version that this cluster started with. Newer rules are \
                 activated automatically after an upgrade"
            );
            return Err(top.bad("rules", &problem));
        }
        if top.get("closed").is_some() && top.flag("closed")? != committee.starts_closed() {
            return Err(top.bad("closed", "contradicts `genesis_salt`. Remove that line"));
        }
        let lineage = later_lineage.map_or_else(|| epoch_changes::check(&top, &committee), Ok)?;
        handovers::check(&top, lineage.first())?;
        Ok((Self { committee, addresses, http }, lineage))
    }

    /// Sets the addresses of the replicas' web apps, in order of replica ID. If `http` is too
    /// short, the remaining addresses are unchanged.
    #[must_use]
    pub fn with_http(mut self, http: impl IntoIterator<Item = String>) -> Self {
        for (own, address) in self.http.iter_mut().zip(http) {
            *own = address;
        }
        self
    }

    /// Serialises the file as TOML.
    #[must_use]
    pub fn to_toml(&self) -> String {
        self.to_toml_with_names(&[])
    }

    /// Serialises the file as TOML, with a display name for each replica. The committee's digest
    /// does not cover the names.
    #[must_use]
    pub fn to_toml_with_names(&self, names: &[String]) -> String {
        let committee = &self.committee;
        let mut text = String::from(
            "# The cluster's replicas and settings. This file is public, and the same for every replica and client. Only edit the addresses.\n",
        );
        let mode = committee.mode.name();
        // Writing to a string cannot fail.
        let _ = writeln!(text, "cluster = \"{}\"", committee.cluster_id());
        let _ = writeln!(text, "mode = \"{mode}\"\ndemo = {}\nepoch = {}", committee.demo, committee.epoch());
        let _ = writeln!(text, "genesis_salt = \"{}\"", Digest(committee.genesis_salt));
        // The salt also contains the rules version, but an older program would not find it there
        // and would apply different rules than its peers. The explicit key makes such a program
        // reject the file, because it does not know the key.
        if let rules @ 2.. = committee.initial_rules() {
            let _ = writeln!(text, "# The version of the application's rules that the cluster started with.");
            let _ = writeln!(text, "rules = {rules}");
        }
        // For the same reason, a program without the list of members must reject this file.
        if committee.starts_closed() {
            text.push_str("# Only the keys that a voter has added may read and write.\nclosed = true\n");
        }
        text.push_str(&committee_parameters::to_toml(&committee.parameters));
        let names = names.iter().map(String::as_str).chain(std::iter::repeat(""));
        let members = committee.members.iter().zip(&self.addresses).zip(&self.http).zip(names);
        for (((member, address), http), name) in members {
            let address = quoted(address);
            let consensus = member.consensus_key.to_hex();
            let link = member.link_key.to_hex();
            text.push_str("\n[[member]]\n");
            if is_machine_name(name) {
                let _ = writeln!(text, "name = {}", quoted(name));
            }
            let _ = writeln!(text, "consensus_key = \"{consensus}\"");
            let _ = writeln!(text, "link_key = \"{link}\"\naddress = {address}");
            if !http.is_empty() {
                let _ = writeln!(text, "http = {}", quoted(http));
            }
        }
        text
    }

    /// Returns the address of replica `id`.
    #[must_use]
    pub fn address(&self, id: ReplicaId) -> Option<&str> {
        self.addresses.get(id.index()).map(String::as_str)
    }
}

/// Returns the replicas' display names from a committee file, indexed by replica ID. A replica
/// without a name gets an empty string. Returns an empty list if `text` is not a committee file.
#[must_use]
pub fn machine_names(text: &str) -> Vec<String> {
    let Ok(document) = DeTable::parse(text) else { return Vec::new() };
    let Some(DeValue::Array(members)) = document.get_ref().get("member").map(|value| value.get_ref()) else {
        return Vec::new();
    };
    let name = |member: &DeValue<'_>| match member.get("name").map(|name| name.get_ref()) {
        Some(DeValue::String(name)) if is_machine_name(name) => name.to_string(),
        _ => String::new(),
    };
    members.iter().map(|member| name(member.get_ref())).collect()
}

/// Returns true if `name` is a valid display name for a replica: 1 to 64 bytes without control
/// characters.
#[must_use]
pub fn is_machine_name(name: &str) -> bool {
    (1..=MAX_NAME_BYTES).contains(&name.len()) && !name.chars().any(char::is_control)
}

/// Returns `text` as a TOML string. JSON has the same escapes, but allows an unescaped DEL.
fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string().replace('\u{7f}', "\\u007F")
}

fn check(committee: &Committee, lines: &[usize]) -> Result<(), CommitteeFileError> {
    let line_of = |member: ReplicaId| lines.get(member.index()).copied().unwrap_or_default();
    check_committee(committee).map(drop).map_err(|error| match error {
        CommitteeError::Size(error) => CommitteeFileError::Size(error),
        CommitteeError::UnusableKey { member, .. } | CommitteeError::DuplicateKey { member } => {
            CommitteeFileError::Member { line: line_of(member), member, problem: error.to_string() }
        }
        other => CommitteeFileError::Unsound(other.to_string()),
    })
}

/// The member entries, their web app addresses, and the line on which each entry starts.
type Members = (Vec<MemberEntry>, Vec<String>, Vec<usize>);

fn members(text: &str, top: &Fields<'_>) -> Result<Members, CommitteeFileError> {
    // Leave the check of the member count to the caller, because the minimum depends on the mode.
    let Some(value) = top.get("member") else { return Ok(Members::default()) };
    let DeValue::Array(tables) = value.get_ref() else {
        return Err(top.bad("member", "must be written as [[member]], once for each member"));
    };
    let mut entries = Vec::new();
    let mut pages = Vec::new();
    let mut lines = Vec::new();
    for table in tables.iter() {
        let line = crate::committee_fields::line_at(text, table.span().start);
        let DeValue::Table(table) = table.get_ref() else {
            return Err(top.bad("member", "must be written as [[member]], once for each member"));
        };
        let fields = Fields::new(text, table, line, MEMBER_KEYS)?;
        let (_, address) = fields.text("address")?;
        if !is_address(&address) {
            return Err(fields.bad("address", "must be host:port, such as 127.0.0.1:4100"));
        }
        let member = Member {
            consensus_key: PublicKey(fields.digest("consensus_key")?.1.0),
            link_key: PublicKey(fields.digest("link_key")?.1.0),
        };
        let http = if fields.get("http").is_some() { fields.text("http")?.1 } else { String::new() };
        if !http.is_empty() && !is_address(&http) {
            return Err(fields.bad("http", "must be host:port, such as 127.0.0.1:4000, or be omitted"));
        }
        if fields.get("name").is_some() && !is_machine_name(&fields.text("name")?.1) {
            return Err(fields.bad("name", "must be one line of at most 64 bytes, or be omitted"));
        }
        entries.push(MemberEntry { member, address });
        pages.push(http);
        lines.push(line);
    }
    Ok((entries, pages, lines))
}

/// Returns true if `text` has the form `host:port`.
// All releases must accept the same addresses, so this cannot follow the `url` crate's verdicts.
#[must_use]
pub fn is_address(text: &str) -> bool {
    text.rsplit_once(':').is_some_and(|(host, port)| {
        !host.is_empty()
            && port.parse::<u16>().is_ok()
            && !text.chars().any(|character| character.is_whitespace() || character.is_control())
    })
}

/// Returns true if `text` has the form `host:port` and contains only characters that are safe in a
/// file or an HTTP header. Use this for addresses announced by other replicas.
#[must_use]
pub fn is_plain_address(text: &str) -> bool {
    is_address(text) && text.chars().all(|sign| sign.is_ascii_alphanumeric() || ".-_:[]".contains(sign))
}

/// A placeholder for an address that has not been announced yet. Nothing listens there.
pub const NOWHERE: &str = "0.0.0.0:0";
