//! Reads the few fields of an X.509 certificate (RFC 5280) that renewal and error messages need.
//! No trust decision depends on them. A complete X.509 library would double this crate's build
//! time, while `yasna` is needed for certificate requests anyway.

use crate::clock;
use std::net::IpAddr;
use yasna::tags::TAG_UTCTIME;
use yasna::{ASN1Result, BERReader, BERReaderSeq, Tag};

const SUBJECT_ALT_NAME: [u64; 4] = [2, 5, 29, 17];
const AUTHORITY_KEY_IDENTIFIER: [u64; 4] = [2, 5, 29, 35];
/// The context tags of `dNSName` and `iPAddress` in a `GeneralName`.
const DNS_NAME: u64 = 2;
const IP_ADDRESS: u64 = 7;

/// Selected fields of a certificate.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Fields {
    /// The start of the validity period, in seconds since 1970.
    pub not_before: u64,
    /// The end of the validity period, in seconds since 1970.
    pub not_after: u64,
    /// The DNS names and IP addresses in `subjectAltName`.
    pub names: Vec<String>,
    /// The content bytes of the serial number.
    pub serial: Vec<u8>,
    /// The identifier of the issuer's key. With the serial number, it names the certificate in ACME
    /// renewal information (RFC 9773).
    pub authority_key: Option<Vec<u8>>,
}

impl Fields {
    /// Parses a DER certificate. Returns `None` if it is malformed.
    #[must_use]
    pub fn parse(der: &[u8]) -> Option<Self> {
        let certificate = |parts: &mut BERReaderSeq<'_, '_>| {
            let fields = parts.next().read_sequence(Self::read_signed_part)?;
            // The signature's algorithm and value.
            skip(parts, 2)?;
            Ok(fields)
        };
        yasna::parse_der(der, |reader| reader.read_sequence(certificate)).ok()
    }

    /// Returns the length of the validity period in seconds.
    #[must_use]
    pub const fn lifetime(&self) -> u64 {
        self.not_after.saturating_sub(self.not_before)
    }

    fn read_signed_part(parts: &mut BERReaderSeq<'_, '_>) -> ASN1Result<Self> {
        let _version = parts.read_optional(|it| it.read_tagged(Tag::context(0), |it| it.read_u8()))?;
        let serial = parts.next().read_tagged_der()?.value().to_vec();
        // The signature's algorithm and the issuer.
        skip(parts, 2)?;
        let (not_before, not_after) =
            parts.next().read_sequence(|times| Ok((read_time(times.next())?, read_time(times.next())?)))?;
        // The subject and its public key.
        skip(parts, 2)?;
        let mut fields = Self { not_before, not_after, serial, ..Self::default() };
        parts.read_optional(|it| {
            it.read_tagged(Tag::context(3), |it| {
                it.read_sequence_of(|it| it.read_sequence(|extension| fields.read_extension(extension)))
            })
        })?;
        Ok(fields)
    }

    fn read_extension(&mut self, parts: &mut BERReaderSeq<'_, '_>) -> ASN1Result<()> {
        let id = parts.next().read_oid()?;
        let _is_critical = parts.read_optional(|it| it.read_bool())?;
        let value = parts.next().read_bytes()?;
        let items = || yasna::parse_der(&value, |it| it.collect_sequence_of(|item| item.read_tagged_der()));
        if *id.components() == SUBJECT_ALT_NAME {
            self.names = items()?.iter().filter_map(|item| host_name(item.tag(), item.value())).collect();
        } else if *id.components() == AUTHORITY_KEY_IDENTIFIER {
            let key = items()?.into_iter().find(|item| item.tag() == Tag::context(0));
            self.authority_key = key.map(|key| key.value().to_vec());
        }
        Ok(())
    }
}

fn skip(parts: &mut BERReaderSeq<'_, '_>, count: usize) -> ASN1Result<()> {
    (0..count).try_for_each(|_| parts.next().read_der().map(drop))
}

fn read_time(reader: BERReader<'_, '_>) -> ASN1Result<u64> {
    Ok(clock::seconds(if reader.lookahead_tag()? == TAG_UTCTIME {
        *reader.read_utctime()?.datetime()
    } else {
        *reader.read_generalized_time()?.datetime()
    }))
}

fn host_name(tag: Tag, value: &[u8]) -> Option<String> {
    if tag == Tag::context(DNS_NAME) {
        return Some(value.escape_ascii().to_string());
    }
    let ip = <[u8; 4]>::try_from(value)
        .map(IpAddr::from)
        .or_else(|_| <[u8; 16]>::try_from(value).map(IpAddr::from));
    ip.ok().filter(|_| tag == Tag::context(IP_ADDRESS)).map(|ip| ip.to_string())
}
