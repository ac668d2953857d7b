//! Creates the committee file of a new cluster.

use super::{PublicIdentity, Refusal, SetupError};
use crate::cluster::salt;
use crate::peer::Invitation;
use outvote_ledger::{Application, InitialState};
use outvote_session::{CommitteeFile, MemberEntry};
use outvote_types::{Mode, Parameters, closed_salt, salt_with_rules_version};

/// The members and settings of a new cluster. [The module](super) has an example.
#[derive(Clone, Debug)]
#[must_use = "nothing is created until you call `found`"]
pub struct NewCluster {
    members: Vec<PublicIdentity>,
    mode: Mode,
    parameters: Parameters,
    /// Whether the replicas can be made to lie.
    pub(crate) is_demo: bool,
    /// Whether the cluster starts with an empty list of the keys that may read and write.
    pub(crate) starts_closed: bool,
}

impl NewCluster {
    /// Describes a cluster in Byzantine mode, which needs at least four members. They take turns as
    /// leader in this order.
    pub fn new(members: &[PublicIdentity]) -> Self {
        Self {
            members: members.to_vec(),
            mode: Mode::Byzantine,
            parameters: Parameters::default(),
            is_demo: false,
            starts_closed: false,
        }
    }

    /// Sets the fault tolerance mode. A crash-tolerant cluster may start with a single member.
    pub fn mode(self, mode: Mode) -> Self {
        Self { mode, ..self }
    }

    /// Sets the parameters that all members must share, such as the checkpoint interval.
    pub fn parameters(self, parameters: Parameters) -> Self {
        Self { parameters, ..self }
    }

    /// Returns the invitation, which every member passes to [`join`](super::join).
    /// Each call founds another cluster, so only one member calls this, and only once.
    ///
    /// The cluster starts with the newest rules version that all members support.
    ///
    /// # Errors
    /// Fails if the mode needs more members, or if two members share a key or an address.
    pub fn found(self, application: &dyn Application) -> Result<Invitation, SetupError> {
        self.found_with(&InitialState::of(application))?.parse()
    }

    /// Like `found`, for an application with this initial state. Returns the invitation's text.
    ///
    /// # Errors
    /// See [`NewCluster::found`].
    #[doc(hidden)]
    pub fn found_with(self, state: &InitialState) -> Result<String, SetupError> {
        let Self { members, mode, parameters, is_demo, starts_closed } = self;
        // G1: every member must be able to run the first block.
        let rules = members.iter().map(|one| one.rules).min().unwrap_or(1);
        let salt = state.mark_salt(salt_with_rules_version(salt()?, rules));
        let salt = if starts_closed { closed_salt(salt) } else { salt };
        let entry =
            |one: &PublicIdentity| MemberEntry { member: one.member(), address: one.learner.address.clone() };
        let file =
            CommitteeFile::create_in(mode, members.iter().map(entry).collect(), salt, is_demo, parameters)
                .map_err(|error| SetupError::Refused(Refusal::InvalidInput, error.to_string()))?;
        for (index, address) in file.addresses.iter().enumerate() {
            if file.addresses[..index].iter().any(|earlier| earlier.eq_ignore_ascii_case(address)) {
                let message = format!("two members have the address {address}; give each replica its own");
                return Err(SetupError::Refused(Refusal::InvalidInput, message));
            }
        }
        let names: Vec<String> = members.iter().map(|one| one.name().into()).collect();
        Ok(file.with_http(members.into_iter().map(|one| one.learner.http)).to_toml_with_names(&names))
    }
}
