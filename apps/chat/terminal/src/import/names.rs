//! Assigns a chat name and a key to each nick in the imported logs.

use super::keys::NickKeys;
use crate::error::CommandError;
use crate::parsers::log_name;
use outvote::{KeyPair, PublicKey};
use outvote_chat::{ChatAnswer, ChatQuestion, MAX_PAGE, confusable_forms};
use outvote_chat_client::session::{Reader, unexpected_response};
use outvote_sdk::unstable::directory::Identities;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::task::JoinSet;

/// The maximum number of concurrent name lookups.
const CONCURRENT_LOOKUPS: usize = 64;
/// The maximum number of alternative names to try for one nick.
const ATTEMPTS_MAX: u32 = 100;

/// The chat names assigned to the nicks in the logs.
#[derive(Default)]
pub(super) struct NickNames {
    /// The chat name of each nick.
    pub(super) of_nicks: BTreeMap<String, String>,
    /// The names that are already registered to a key in this directory.
    pub(super) registered: BTreeSet<String>,
    /// The keys of local users who registered one of these names themselves.
    pub(super) own: BTreeMap<String, Arc<KeyPair>>,
}

impl NickNames {
    /// Finds a name for each nick: the nick itself if it is available, and otherwise a variant such
    /// as `oak (log)`.
    pub(super) async fn find(
        reader: &Reader,
        identities: &Identities,
        keys: &NickKeys,
        nicks: BTreeSet<String>,
    ) -> Result<Self, CommandError> {
        let mut names = Self::default();
        let mut given = BTreeSet::new();
        let mut taken = taken_forms(reader).await?;
        let mut open: Vec<(String, u32)> = nicks.into_iter().rev().map(|nick| (nick, 0)).collect();
        while !open.is_empty() {
            let mut lookups = JoinSet::new();
            for (nick, attempt) in open.split_off(open.len().saturating_sub(CONCURRENT_LOOKUPS)) {
                let name = if attempt == 0 { nick.clone() } else { log_name(&nick, attempt) };
                let reader = reader.clone();
                lookups.spawn(async move { (holder_of(&reader, &name).await, name, nick, attempt) });
            }
            // Process the responses in nick order, so that the same logs always produce the same
            // names.
            let mut answers = lookups.join_all().await;
            answers.sort_by(|one, other| one.2.cmp(&other.2));
            for (holder, name, nick, attempt) in answers {
                let holder = holder?;
                let mut own = own_key(identities, &name)?;
                if let Some(keys) = &own
                    && holder.is_some()
                    && reader.signed_by(keys).person().await? != holder
                {
                    own = None;
                }
                let forms = confusable_forms(&name);
                let is_free = match holder {
                    // G89: the replicas refuse a new name that looks like another one.
                    None => forms.iter().all(|form| !taken.contains(form)),
                    Some(_) => own.is_some() || keys.public_key(&name) == holder,
                };
                if is_free && given.insert(name.clone()) {
                    taken.extend(forms);
                    names.own.extend(own.map(|key| (name.clone(), key)));
                    names.registered.extend(holder.map(|_| name.clone()));
                    names.of_nicks.insert(nick, name);
                } else if attempt < ATTEMPTS_MAX {
                    open.push((nick, attempt + 1));
                } else {
                    return Err(CommandError::failed(format!(
                        "cannot find an unused name for `{nick}`: `{name}` is also taken"
                    )));
                }
            }
        }
        Ok(names)
    }
}

/// Returns the confusable forms of all users' names and display names.
async fn taken_forms(reader: &Reader) -> Result<BTreeSet<String>, CommandError> {
    let profiles = reader.people_with_profiles().await;
    let mut forms = BTreeSet::new();
    let mut after = None;
    loop {
        let query = ChatQuestion::Directory { starts_with: String::new(), after, limit: MAX_PAGE };
        let (ChatAnswer::Directory { people, next }, _) = reader.query(&query).await? else {
            return Err(unexpected_response().into());
        };
        for user in &people {
            forms.extend(
                profiles.display_name(&user.key).into_iter().chain([&*user.name]).flat_map(confusable_forms),
            );
        }
        if next.is_none() {
            return Ok(forms);
        }
        after = next;
    }
}

/// Returns the key of the local identity with this name, if there is one.
fn own_key(identities: &Identities, name: &str) -> Result<Option<Arc<KeyPair>>, CommandError> {
    if !identities.path(name).exists() {
        return Ok(None);
    }
    Ok(identities.key_if_any(Some(name))?.map(|(_, key)| key))
}

/// Returns the key to which a name is registered, if any.
async fn holder_of(reader: &Reader, name: &str) -> Result<Option<PublicKey>, CommandError> {
    match reader.query(&ChatQuestion::IdentityByName { name: name.into() }).await {
        Ok((ChatAnswer::Identity { identity }, _)) => Ok(Some(identity.key)),
        Ok(_) => Err(unexpected_response().into()),
        Err(failure) if failure.is_rejection() => Ok(None),
        Err(failure) => Err(failure.into()),
    }
}
