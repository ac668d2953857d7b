//! A query for the code with which the replicas execute commands. A client with other code learns
//! from it that the replicas may be unable to decode a command until they are updated.

use outvote_application::Logic;

/// The whole query. No variant, length, option or boolean starts with these bytes.
pub const QUERY: &[u8] = b"\xff\xff\xff\xff\xffoutvote-logic/1";

/// Returns the response of a replica with this logic, while this rules version is active.
pub(crate) fn response(logic: Logic, rules: u16) -> Vec<u8> {
    [&rules.to_le_bytes()[..], name_of(logic).as_bytes()].concat()
}

/// Returns true if the replicas that gave `response` accept every command of a program with this
/// logic and this newest rules version.
#[must_use]
pub fn includes(response: &[u8], logic: Logic, rules: u16) -> bool {
    response.split_first_chunk().is_some_and(|(active, name)| {
        u16::from_le_bytes(*active) >= rules && name == name_of(logic).as_bytes()
    })
}

fn name_of(logic: Logic) -> String {
    logic.name().map(|name| name.to_string()).unwrap_or_default()
}
