//! Formats devices and recovery codes for messages.

use outvote::PublicKey;
use outvote_chat::devices::{Chain, DeviceRecord};
use outvote_chat::terminal::escape_name;

/// How many hexadecimal digits of a key are displayed.
const SHORT: usize = 8;

pub(super) fn short_key(key: &PublicKey) -> String {
    key.to_hex()[..SHORT].into()
}

pub(super) fn label(record: &DeviceRecord) -> String {
    match (record.is_code, &*record.label) {
        (true, _) => "Recovery code".into(),
        (false, "") if record.age == 0 => "First device".into(),
        (false, "") => "Device".into(),
        (false, label) => escape_name(label).into(),
    }
}

/// Formats keys for a message. Labels can be chosen freely, so each is followed by its key's first
/// digits.
pub(super) fn describe_keys(chain: &Chain, keys: &[PublicKey]) -> String {
    let one = |key| format!("{} ({})", chain.key(key).map(label).unwrap_or_default(), short_key(key));
    keys.iter().map(one).collect::<Vec<_>>().join(", ")
}
