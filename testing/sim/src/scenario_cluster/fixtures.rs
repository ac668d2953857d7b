//! Data shared by all scenarios of one cluster size: the committee, its keys and signed requests.
//! The data is built once and used by every thread.

use crate::keys;
use crate::plan::{Network, Plan};
use outvote_crypto::{RequestChecker, Scheme, sign_body, sign_request};
use outvote_types::{
    Blob, BoundedVec, Committee, Domain, Message, Mode, Nonce, Operation, Quorum, ReplicaId, Request,
    RequestBody, Suspect, TimeoutCertificate, Verified, View, encode,
};
use std::sync::Arc;

/// How long a message takes.
const HOP_US: u64 = 50;
/// The number of the first client's key.
const FIRST_CLIENT: u64 = 1_000;
/// All scenarios use the keys of this seed, because the choice of keys does not affect them.
const KEY_SEED: u64 = 0x7477_696e_7321;

/// Keys and requests of one committee.
pub struct Fixtures {
    /// The committee.
    pub committee: Committee,
    /// The quorum sizes.
    pub quorum: Quorum,
    /// The plan from which all scenarios start.
    pub plan: Plan,
    /// Per client, in the order of their nonces.
    requests: Vec<Vec<Verified<Request>>>,
    domain: Domain,
}

impl Fixtures {
    /// Creates a committee, and clients that have each signed `requests_each` requests.
    ///
    /// # Errors
    /// Fails with a description if the size is invalid.
    pub fn new(
        replicas: usize,
        clients: usize,
        requests_each: u64,
        checkpoint_interval: u64,
    ) -> Result<Self, String> {
        Quorum::of(Mode::Byzantine, replicas).map_err(|error| error.to_string())?;
        let plan = Plan {
            network: Network { delay_min_us: HOP_US, delay_max_us: HOP_US, ..Network::calm() },
            disk_us: 0,
            execute_us: 0,
            gives_up_blocks: false,
            ..Plan::with_checkpoints(KEY_SEED, replicas, checkpoint_interval)
        };
        let (committee, quorum) = plan.committee();
        let clients = 0..clients as u64;
        let requests = clients.map(|client| requests(&committee, client, requests_each)).collect();
        Ok(Self { quorum, plan, requests, domain: committee.domain(), committee })
    }

    /// A member's key.
    #[must_use]
    pub fn scheme(&self, id: ReplicaId) -> Arc<dyn Scheme> {
        keys::scheme(KEY_SEED, u64::from(id.0), false)
    }

    /// Returns a client's request by its index.
    #[must_use]
    pub fn request(&self, client: usize, place: u64) -> Option<&Verified<Request>> {
        self.requests.get(client)?.get(usize::try_from(place).ok()?)
    }

    /// The certificate that ends `view`: a quorum's suspicions, as they would sign them.
    #[must_use]
    pub fn timeout(&self, view: View) -> Vec<u8> {
        let signer = |replica: ReplicaId| {
            let suspect = Suspect { view, replica };
            (replica, sign_body(&*self.scheme(replica), &self.domain, suspect).signature)
        };
        let votes = self.quorum.members().take(self.quorum.quorum()).map(signer).collect();
        let timeout = TimeoutCertificate { view, votes: BoundedVec::truncated(votes) };
        encode(&Message::Timeout(timeout))
    }
}

fn requests(committee: &Committee, client: u64, count: u64) -> Vec<Verified<Request>> {
    let scheme = keys::scheme(KEY_SEED, FIRST_CLIENT + client, false);
    let domain = Domain::clients(&committee.cluster_id());
    let signed = (1..=count).map(|nonce| {
        let payload = Blob::new(format!("{client}/{nonce}").into_bytes()).unwrap_or_default();
        let operations = BoundedVec::truncated(vec![Operation { author: None, query: false, payload }]);
        let body = RequestBody { session: scheme.public_key(), nonce: Nonce(nonce), salt: None, operations };
        sign_request(&*scheme, &domain, body)
    });
    let checker = RequestChecker::new(committee.clone(), Arc::clone(&scheme));
    checker.check(signed.collect()).into_iter().filter_map(Result::ok).collect()
}
