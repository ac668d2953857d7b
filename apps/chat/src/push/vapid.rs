//! VAPID tokens (RFC 8292), which prove to a push service that the sender has the right key.

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair};
use data_encoding::BASE64URL_NOPAD;
use outvote_chat_core::PushSubscription;
use outvote_sdk::Digest;
use outvote_sdk::protocol::WallTime;
use serde_json::json;
use std::collections::BTreeMap;

/// How long a token is valid, in seconds. Push services allow at most 24 hours.
const LIFETIME_S: u64 = 12 * 3600;
/// A token is replaced this many seconds before it expires, because clocks differ.
const RENEWAL_MARGIN_S: u64 = 600;
/// B1: the number of cached tokens.
const TOKENS_MAX: usize = 16_384;

/// Returns a digest that identifies a subscription, whatever its notification levels are.
pub(super) fn subscription_id(subscription: &PushSubscription) -> Digest {
    let PushSubscription { endpoint, vapid_private, vapid_public, .. } = subscription;
    Digest::of_parts(&[vapid_private, vapid_public, endpoint.as_bytes()])
}

/// The `Authorization` header of each subscription, and the time at which it was signed. Apple asks
/// senders not to renew a token more than once an hour.
#[derive(Default)]
pub(super) struct Tokens(BTreeMap<Digest, (u64, String)>);

impl Tokens {
    /// Returns the header's value, or `None` if the subscription's key is invalid.
    pub(super) fn authorization(
        &mut self,
        now: WallTime,
        subscription: &PushSubscription,
        audience: &str,
        contact: &str,
    ) -> Option<String> {
        let id = subscription_id(subscription);
        let now_s = now.0 / 1_000_000;
        if let Some((signed_s, header)) = self.0.get(&id)
            && now_s.checked_sub(*signed_s).is_some_and(|age_s| age_s < LIFETIME_S - RENEWAL_MARGIN_S)
        {
            return Some(header.clone());
        }
        let claims = json!({"aud": audience, "exp": now_s + LIFETIME_S, "sub": contact});
        let header = sign(subscription, &claims.to_string())?;
        if self.0.len() >= TOKENS_MAX {
            self.0.pop_first();
        }
        self.0.insert(id, (now_s, header.clone()));
        Some(header)
    }
}

fn sign(subscription: &PushSubscription, claims: &str) -> Option<String> {
    let private = &subscription.vapid_private;
    let public = &subscription.vapid_public;
    let key =
        EcdsaKeyPair::from_private_key_and_public_key(&ECDSA_P256_SHA256_FIXED_SIGNING, private, public)
            .ok()?;
    let encode = |bytes: &[u8]| BASE64URL_NOPAD.encode(bytes);
    let signed = format!("{}.{}", encode(br#"{"typ":"JWT","alg":"ES256"}"#), encode(claims.as_bytes()));
    let signature = key.sign(&SystemRandom::new(), signed.as_bytes()).ok()?;
    Some(format!("vapid t={signed}.{}, k={}", encode(signature.as_ref()), encode(public)))
}
