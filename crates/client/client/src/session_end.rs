//! E29: ends a session whose requests in flight must not execute any more.

use crate::client::Client;
use crate::error::ClientError;
use outvote_crypto::sign_request;
use outvote_session::{Outcome, SessionKey};
use outvote_types::{Domain, session_end};

impl Client {
    /// Ends the session of `signer` for good. After this call, none of its requests is executed,
    /// and the key can send no new ones. Repeating the call is harmless.
    ///
    /// # Errors
    /// Fails with [`ClientError::Deadline`] if the replicas have not confirmed the end in time.
    #[doc(hidden)]
    pub async fn end_session(&self, signer: SessionKey) -> Result<(), ClientError> {
        let domain = Domain::clients(&self.committee().committee.cluster_id());
        // The request has no salt, so that a repeated call gets the first one's result.
        let request = sign_request(&*signer, &domain, session_end::request(signer.public_key()));
        let session = self.open(signer, Some(session_end::NONCE)).await?;
        let finished = session.start_signed(request).finished().await;
        session.close();
        match finished?.outcome {
            Outcome::Rejected(rejected) if rejected.code == session_end::CODE => Ok(()),
            _ => Err(ClientError::Deadline),
        }
    }
}
