//! The board's rules. An account is a name, and each of its devices has its own key.

use crate::releases::Release;
use outvote::prelude::*;

#[derive(Serialize, Deserialize)]
pub(crate) enum Command {
    Join(String),
    Post(String),
    /// A new device asks to be added to the account with this name.
    RequestLink(String),
    /// One of the account's devices approves the new device's key.
    ApproveLink(PublicKey),
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Error {
    InvalidName,
    NameTaken,
    AlreadyJoined,
    NotJoined,
    NoSuchUser,
    NotRequested,
    TooLong,
}

const ACCOUNTS: Table<String, ()> = Table::new("accounts");
const DEVICES: Table<PublicKey, String> = Table::new("devices");
const LINK_REQUESTS: Table<PublicKey, String> = Table::new("link-requests");

pub(crate) struct Board<R>(pub(crate) R);

impl<R: Release> StateMachine for Board<R> {
    const RULES: u16 = R::VERSION;
    const QUERY_VERSION: u16 = R::VERSION;

    type Command = Command;
    type Output = ();
    type Query = ();
    type Response = Vec<R::Message>;
    type Error = Error;

    fn apply(&self, at: &Context, command: Command, state: &mut StateWriter<'_>) -> Result<(), Error> {
        match (command, DEVICES.get(state, &at.author)) {
            (Command::Join(_) | Command::RequestLink(_), Some(_)) => return Err(Error::AlreadyJoined),
            (Command::Post(_) | Command::ApproveLink(_), None) => return Err(Error::NotJoined),
            (Command::Join(name), None) => {
                if !(1..=32).contains(&name.len()) || !name.bytes().all(|byte| byte.is_ascii_lowercase()) {
                    return Err(Error::InvalidName);
                }
                if ACCOUNTS.contains_key(state, &name) {
                    return Err(Error::NameTaken);
                }
                ACCOUNTS.insert(state, &name, &());
                add_device(state, &at.author, &name);
            }
            (Command::Post(text), Some(_)) if text.len() > R::MAX_TEXT_BYTES => return Err(Error::TooLong),
            (Command::Post(text), Some(name)) => {
                R::MESSAGES.insert(state, &(at.time, at.position), &R::message(name, text, at.time));
            }
            (Command::RequestLink(name), None) => {
                ACCOUNTS.get(state, &name).ok_or(Error::NoSuchUser)?;
                LINK_REQUESTS.insert(state, &at.author, &name);
            }
            (Command::ApproveLink(key), Some(name)) => {
                // Without the request, a user could pull a stranger's device into their account.
                if LINK_REQUESTS.get(state, &key).as_ref() != Some(&name) {
                    return Err(Error::NotRequested);
                }
                add_device(state, &key, &name);
            }
        }
        Ok(())
    }

    fn query(&self, (): (), state: &StateReader<'_>) -> Result<Self::Response, Error> {
        state.caller().and_then(|key| DEVICES.get(state, &key)).ok_or(Error::NotJoined)?;
        Ok(R::MESSAGES.iter(state).rev().take(50).map(|(_, message)| message).collect())
    }

    fn tables(&self, tables: &mut TableList) {
        tables.add(ACCOUNTS).add(DEVICES).add(LINK_REQUESTS).add(R::MESSAGES);
    }

    fn name(&self) -> Option<&str> {
        Some("board")
    }

    fn logic(&self) -> Logic {
        Logic::named(R::LOGIC)
    }
}

fn add_device(state: &mut StateWriter<'_>, key: &PublicKey, name: &String) {
    DEVICES.insert(state, key, name);
    LINK_REQUESTS.remove(state, key);
}
