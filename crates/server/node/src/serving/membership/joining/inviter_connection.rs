//! The applicant's side of the waiting list: its signed identity, and its connection to the
//! inviter.

use crate::serving::membership::PeerConnection;
use outvote_crypto::Scheme;
use outvote_membership::{Learner, NodeAddress};
use outvote_transport::Connector;
use outvote_types::joining::{Applicant, JoinRequest, JoinResponse, SignedApplicant};
use outvote_types::news::MembershipStatement;
use outvote_types::{Blob, Digest, Domain, PublicKey, ToClient, ToReplica};
use std::time::Duration;

/// The timeout for one request, including the time to connect.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// A connection to the replica that issued a join token. It reconnects when necessary.
#[derive(Debug)]
pub struct InviterConnection {
    address: String,
    link_key: PublicKey,
    connector: Connector,
    connection: PeerConnection,
}

impl InviterConnection {
    /// Refers to the replica with this link key at this address, without connecting yet.
    #[must_use]
    pub fn new(address: String, link_key: PublicKey) -> Self {
        Self { address, link_key, connector: Connector::default(), connection: PeerConnection::default() }
    }

    /// Reaches the inviter through a transport.
    #[must_use]
    pub fn connector(self, connector: Connector) -> Self {
        Self { connector, ..self }
    }

    /// H26: sends a request, but only after the replica has proved that it has the inviter's key.
    ///
    /// # Errors
    /// Returns a sentence that says why no response arrived.
    pub async fn ask(&mut self, request: &JoinRequest) -> Result<JoinResponse, String> {
        let message = [ToReplica::Apply(Box::new(request.clone()))];
        match self
            .connection
            .ask_of(&self.connector, &self.address, self.link_key, &message, REQUEST_TIMEOUT)
            .await?
        {
            ToClient::Applied(response) => Ok(*response),
            _ => Err(format!("{} sent an unexpected response", self.address)),
        }
    }
}

/// Converts a machine's identity to its wire format. Returns `None` if a text is too long.
#[must_use]
pub fn applicant_of(newcomer: &Learner) -> Option<Applicant> {
    let Learner { member, address, http, name } = newcomer.clone();
    let address = Blob::new(address.into())?;
    let http = Blob::new(http.into())?;
    Some(Applicant { member, address, http, name: Blob::new(name.into())? })
}

/// Converts an identity from its wire format. Returns `None` if the name or an address would not be
/// valid in a committee file.
#[must_use]
pub fn newcomer_of(applicant: &Applicant) -> Option<Learner> {
    let NodeAddress { address, http, name } =
        NodeAddress::parse(&applicant.address, &applicant.http, &applicant.name)?;
    Some(Learner { member: applicant.member, address, http, name })
}

/// Signs an application to the replica with the link key `inviter`.
#[must_use]
pub fn sign_application(
    key: &dyn Scheme,
    cluster: &Digest,
    inviter: PublicKey,
    applicant: Applicant,
) -> SignedApplicant {
    SignedApplicant { signature: key.sign(&application_bytes(cluster, inviter, &applicant)), applicant }
}

pub(super) fn application_bytes(cluster: &Digest, inviter: PublicKey, applicant: &Applicant) -> [u8; 65] {
    let statement = MembershipStatement::Application { to: inviter, applicant: applicant.clone() };
    statement.signing_bytes(&Domain::clients(cluster))
}
