//! `committee.toml`: the public file that every member and every client has.

use crate::committee_fields::Fields;
use crate::{borders, committee_parameters, handovers};
use outvote_crypto::{CommitteeError, Lineage, check_committee};
use outvote_types::{
    BoundedVec, Committee, Digest, Epoch, Member, Mode, Parameters, PublicKey, QuorumError, ReplicaId,
};
use std::fmt::Write as _;
use toml::de::{DeTable, DeValue};

/// Characters of a committee file at most; 128 members take a quarter of it.
const MAX_FILE_CHARACTERS: usize = 256 * 1024;
const TOP_KEYS: &[&str] = &[
    "cluster",
    "mode",
    "demo",
    "epoch",
    "genesis_salt",
    "rules",
    "checkpoint_interval",
    "checkpoint_bytes",
    "tenure_blocks",
    "tenure_ms",
    handovers::KEY,
    borders::KEY,
    "member",
];
const MEMBER_KEYS: &[&str] = &["name", "consensus_key", "link_key", "address", "http"];
/// Bytes of a machine's name at most.
const MAX_NAME_BYTES: usize = 64;

/// Why a committee file cannot be used. Each message names the line, the key and the cure.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CommitteeFileError {
    /// Not TOML.
    #[error(
        "committee file, line {line}: {message}; it must be TOML as `outvote committee create` writes it"
    )]
    Syntax {
        /// Where.
        line: usize,
        /// What the parser said.
        message: String,
    },
    /// A key that this program does not know.
    #[error("committee file, line {line}: unknown key `{key}`; {cure}")]
    UnknownKey {
        /// Where.
        line: usize,
        /// Which.
        key: String,
        /// The most similar known key, or all of them.
        cure: String,
    },
    /// A key that must be there.
    #[error(
        "committee file, line {line}: `{key}` is missing; get the file again from whoever created the committee"
    )]
    Missing {
        /// The line of the table that should hold it.
        line: usize,
        /// Which.
        key: &'static str,
    },
    /// A value of the wrong type or form.
    #[error("committee file, line {line}: `{key}` {problem}")]
    BadValue {
        /// Where.
        line: usize,
        /// Which.
        key: String,
        /// What is wrong, and what belongs there.
        problem: String,
    },
    /// A size that the mode cannot serve.
    #[error("committee file: {0}")]
    Size(#[from] QuorumError),
    /// A member's key that cannot be used.
    #[error("committee file{}: {problem}", at(*line))]
    Member {
        /// Where the member begins; 0 when the committee does not come from a file.
        line: usize,
        /// Which.
        member: ReplicaId,
        /// What is wrong with which member, and the cure.
        problem: String,
    },
    /// The committee as a whole is unsound.
    #[error("committee file: {0}")]
    Unsound(String),
    /// The cluster's name does not fit the rest of the file.
    #[error(
        "committee file, line {line}: `cluster` says {written}, but the members and settings give {computed}; \
         the file was changed: get it again from whoever created the committee"
    )]
    OtherCluster {
        /// Where.
        line: usize,
        /// What the file says.
        written: String,
        /// What follows from its other fields.
        computed: String,
    },
    /// What earlier versions say of a mode that they do not run. This one runs both.
    #[error("committee file: mode \"federated\" is not part of this version")]
    FederatedNotAvailable,
}

/// The place of a finding, if there is a file yet.
fn at(line: usize) -> String {
    if line == 0 { String::new() } else { format!(", line {line}") }
}

/// One member's lines.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MemberEntry {
    /// Its public keys.
    pub member: Member,
    /// Where it listens, `host:port`.
    pub address: String,
}

/// A checked committee and where its members listen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommitteeFile {
    /// The committee.
    pub committee: Committee,
    /// The members' addresses, in the members' order. They may change without a new committee.
    pub addresses: Vec<String>,
    /// Where the members' pages are, `host:port`, in the members' order; empty for a member without
    /// one.
    pub http: Vec<String>,
}

impl CommitteeFile {
    /// A file for a new committee of these members, of whom some may lie.
    ///
    /// # Errors
    /// When there are too few or too many, or their keys cannot be used.
    pub fn create(
        members: Vec<MemberEntry>,
        genesis_salt: [u8; 32],
        demo: bool,
        parameters: Parameters,
    ) -> Result<Self, CommitteeFileError> {
        Self::create_in(Mode::Byzantine, members, genesis_salt, demo, parameters)
    }

    /// The same for either kind of trust among the members.
    ///
    /// # Errors
    /// See [`CommitteeFile::create`].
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
        let http = vec![String::new(); count];
        Ok(Self { committee, addresses, http })
    }

    /// Reads the text of a committee file.
    ///
    /// # Errors
    /// See [`CommitteeFileError`].
    pub fn parse(text: &str) -> Result<Self, CommitteeFileError> {
        Ok(Self::parse_with_lineage(text)?.0)
    }

    /// The same, with all committees that its proofs lead through.
    ///
    /// # Errors
    /// See [`CommitteeFileError`].
    pub fn parse_with_lineage(text: &str) -> Result<(Self, Lineage), CommitteeFileError> {
        let is_long = text.len() > MAX_FILE_CHARACTERS;
        if is_long && (text.len() > borders::MAX_CHARACTERS || !borders::has_borders(text)) {
            let message = "the file is longer than any committee".into();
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
        let ((line, written), epoch) = (top.digest("cluster")?, committee.epoch);
        let committee = committee.in_epoch(epoch, written);
        // First: the size may suit the other mode alone.
        let is_first = committee.epoch == Epoch(0);
        if is_first && written == (Committee { mode: mode.other(), ..committee.clone() }).cluster_id() {
            let (here, made) = (mode.name(), mode.other().name());
            let problem = format!(
                "says \"{here}\", and this cluster was made as \"{made}\": put that back. A cluster keeps its mode, and a new one \
                 can have the other"
            );
            return Err(top.bad("mode", &problem));
        }
        check(&committee, &lines)?;
        let computed = committee.cluster_id();
        if written != computed {
            let (written, computed) = (written.to_hex(), computed.to_hex());
            return Err(CommitteeFileError::OtherCluster { line, written, computed });
        }
        let rules = committee.initial_rules();
        if top.get("rules").is_some() && top.number("rules")? != u64::from(rules) {
            let problem = format!(
                "must be {rules}, as this cluster began. Newer rules begin by themselves after an upgrade"
            );
            return Err(top.bad("rules", &problem));
        }
        let lineage = borders::check(&top, &committee)?;
        handovers::check(&top, lineage.first())?;
        Ok((Self { committee, addresses, http }, lineage))
    }

    /// The same file with the addresses of the members' pages; missing ones stay as they are.
    #[must_use]
    pub fn with_http(mut self, http: impl IntoIterator<Item = String>) -> Self {
        for (own, address) in self.http.iter_mut().zip(http) {
            *own = address;
        }
        self
    }

    /// The file's text.
    #[must_use]
    pub fn to_toml(&self) -> String {
        self.to_toml_with_names(&[])
    }

    /// The file's text, with whose machine each member is: the committee's identity does not cover
    /// that.
    #[must_use]
    pub fn to_toml_with_names(&self, names: &[String]) -> String {
        let committee = &self.committee;
        let mut text = String::from(
            "# The committee: public, the same for every member and client. `cluster` covers all of it but the addresses.\n",
        );
        let mode = committee.mode.name();
        // Writing to a string cannot fail.
        let _ = writeln!(text, "cluster = \"{}\"", committee.cluster_id());
        let _ = writeln!(text, "mode = \"{mode}\"\ndemo = {}\nepoch = {}", committee.demo, committee.epoch());
        let _ = writeln!(text, "genesis_salt = \"{}\"", Digest(committee.genesis_salt));
        // The salt says this, too. But a program that cannot read it there would follow other rules
        // than its peers, and such a program refuses a key that it does not know.
        if let rules @ 2.. = committee.initial_rules() {
            let _ =
                writeln!(text, "# The generation of the application's rules with which the cluster began.");
            let _ = writeln!(text, "rules = {rules}");
        }
        text.push_str(&committee_parameters::written(&committee.parameters));
        let names = names.iter().map(String::as_str).chain(std::iter::repeat(""));
        let members = committee.members.iter().zip(&self.addresses).zip(&self.http).zip(names);
        for (((member, address), http), name) in members {
            let address = toml::Value::String(address.clone());
            let (consensus, link) = (member.consensus_key.to_hex(), member.link_key.to_hex());
            text.push_str("\n[[member]]\n");
            if is_machine_name(name) {
                let _ = writeln!(text, "name = {}", toml::Value::String(name.into()));
            }
            let _ = writeln!(text, "consensus_key = \"{consensus}\"");
            let _ = writeln!(text, "link_key = \"{link}\"\naddress = {address}");
            if !http.is_empty() {
                let _ = writeln!(text, "http = {}", toml::Value::String(http.clone()));
            }
        }
        text
    }

    /// A member's address.
    #[must_use]
    pub fn address(&self, id: ReplicaId) -> Option<&str> {
        self.addresses.get(id.index()).map(String::as_str)
    }
}

/// Whose machine each member is, as a committee file says, in the members' order; empty for a
/// member of which it does not, and nothing at all for a text that is no committee file.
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

/// Whether a machine can have this name: one line, and not long.
#[must_use]
pub fn is_machine_name(name: &str) -> bool {
    (1..=MAX_NAME_BYTES).contains(&name.len()) && !name.chars().any(char::is_control)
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

/// The members, their pages' addresses, and the lines at which they begin.
type Members = (Vec<MemberEntry>, Vec<String>, Vec<usize>);

fn members(text: &str, top: &Fields<'_>) -> Result<Members, CommitteeFileError> {
    // How many it takes depends on the mode.
    let Some(value) = top.get("member") else { return Ok(Members::default()) };
    let DeValue::Array(tables) = value.get_ref() else {
        return Err(top.bad("member", "must be written as [[member]], once for each member"));
    };
    let (mut entries, mut pages, mut lines) = (Vec::new(), Vec::new(), Vec::new());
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
            return Err(fields.bad("http", "must be host:port, such as 127.0.0.1:4000, or be left out"));
        }
        if fields.get("name").is_some() && !is_machine_name(&fields.text("name")?.1) {
            return Err(fields.bad("name", "must be one line of at most 64 bytes, or be left out"));
        }
        entries.push(MemberEntry { member, address });
        pages.push(http);
        lines.push(line);
    }
    Ok((entries, pages, lines))
}

/// Whether this is `host:port`.
#[must_use]
pub fn is_address(text: &str) -> bool {
    text.rsplit_once(':').is_some_and(|(host, port)| {
        !host.is_empty()
            && port.parse::<u16>().is_ok()
            && !text.chars().any(|character| character.is_whitespace() || character.is_control())
    })
}

/// Whether this is `host:port`, with nothing in it that could end a line of a file or of a header.
/// For addresses that others announce.
#[must_use]
pub fn is_plain_address(text: &str) -> bool {
    is_address(text) && text.chars().all(|sign| sign.is_ascii_alphanumeric() || ".-_:[]".contains(sign))
}

/// Stands for an address that nobody has told yet. Nobody listens there.
pub const NOWHERE: &str = "0.0.0.0:0";
