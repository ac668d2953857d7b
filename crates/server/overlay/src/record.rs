//! A replica's signed statement of how it can be reached.

use crate::peers::is_dialable;
use crate::relay_list::parse_relay;
use data_encoding::BASE64URL_NOPAD;
use iroh::{EndpointId, SecretKey, Signature};
use outvote_types::PublicKey;
use std::net::SocketAddr;

/// Separates these signatures from those that the link key makes for TLS and for relays.
const CONTEXT: &str = "outvote address record v1\n";
/// Every address makes a link to the cluster longer.
const ADDRESSES_MAX: usize = 4;
const TEXT_BYTES_MAX: usize = 700;
/// The most records that a list or a file holds.
pub(crate) const RECORDS_MAX: usize = 256;

/// The text is `KEY;VERSION;RELAY;ADDRESS;...;SIGNATURE`, with the link key and its signature in
/// URL-safe base64. A parsed record is not verified yet.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Record {
    pub(crate) key: PublicKey,
    /// The highest version of a replica's record applies.
    pub(crate) version: u64,
    pub(crate) routes: Routes,
    pub(crate) text: String,
}

/// The contents of a record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Routes {
    /// The relay that the replica itself serves.
    pub(crate) relay: Option<String>,
    pub(crate) addresses: Vec<SocketAddr>,
}

/// Records are copied into links and files, so they must not contain the separators of those.
fn is_plain(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.:/[]".contains(&byte))
}

impl Routes {
    /// Leaves out unusable values. A relay needs HTTPS, so that a liar cannot direct plain HTTP
    /// requests at a server in somebody's home network.
    pub(crate) fn new(relay: &str, addresses: impl Iterator<Item = SocketAddr>) -> Self {
        let usable = addresses.filter(|address| is_dialable(address) && is_plain(&address.to_string()));
        Self {
            relay: parse_relay(relay).ok().filter(|url| url.starts_with("https://") && is_plain(url)),
            addresses: usable.take(ADDRESSES_MAX).collect(),
        }
    }
}

impl Record {
    pub(crate) fn sign(secret: &SecretKey, version: u64, routes: Routes) -> Self {
        let key = PublicKey(*secret.public().as_bytes());
        let mut fields = vec![
            BASE64URL_NOPAD.encode(&key.0),
            version.to_string(),
            routes.relay.clone().unwrap_or_default(),
        ];
        fields.extend(routes.addresses.iter().map(ToString::to_string));
        let signature = secret.sign(format!("{CONTEXT}{}", fields.join(";")).as_bytes());
        fields.push(BASE64URL_NOPAD.encode(&signature.to_bytes()));
        Self { key, version, routes, text: fields.join(";") }
    }

    /// Parses one record per line, and skips all other lines.
    pub(crate) fn parse_all(text: &str) -> impl Iterator<Item = Self> {
        text.lines().filter_map(Self::parse).take(RECORDS_MAX)
    }

    fn parse(text: &str) -> Option<Self> {
        if text.len() > TEXT_BYTES_MAX || !text.split(';').all(is_plain) {
            return None;
        }
        let mut fields = text.rsplit_once(';')?.0.split(';');
        let key = PublicKey(from_base64(fields.next()?)?);
        let version = fields.next()?.parse().ok()?;
        let routes = Routes::new(fields.next()?, fields.filter_map(|field| field.parse().ok()));
        Some(Self { key, version, routes, text: text.into() })
    }

    pub(crate) fn is_signed(&self) -> bool {
        let verify = || {
            let (body, signature) = self.text.rsplit_once(';')?;
            let signature = Signature::from_bytes(&from_base64(signature)?);
            let key = EndpointId::from_bytes(&self.key.0).ok()?;
            key.verify(format!("{CONTEXT}{body}").as_bytes(), &signature).ok()
        };
        verify().is_some()
    }
}

fn from_base64<const N: usize>(text: &str) -> Option<[u8; N]> {
    BASE64URL_NOPAD.decode(text.as_bytes()).ok()?.try_into().ok()
}
