//! Keeps a session's copy of all profiles up to date.

use super::reader::Reader;
use super::responses::unexpected_response;
use crate::error::{Error, ErrorKind};
use outvote_chat_core::view::People;
use outvote_chat_core::{ChatAnswer, ChatQuestion, ProfileView};
use outvote_sdk::PublicKey;
use std::collections::BTreeMap;

/// The profiles of the users who have ever changed theirs, up to a revision.
#[derive(Clone, Default)]
pub(crate) struct Profiles {
    revision: u64,
    pub(crate) by_user: BTreeMap<PublicKey, ProfileView>,
    /// The users whose names already looked alike when the rules began to refuse such names. That
    /// list never changes.
    twins: Option<Vec<PublicKey>>,
}

impl Profiles {
    /// U29: read marks are on by default.
    pub(crate) fn shares_reading(&self, user: &PublicKey) -> bool {
        self.by_user.get(user).is_none_or(|profile| profile.shares_reading)
    }
}

impl Reader {
    /// G84: fetches the profiles that have changed since the last call, and returns all of them.
    pub(crate) async fn profiles(&self) -> Result<Profiles, Error> {
        let mut known = self.profile_cache.lock().await;
        loop {
            let after = known.revision;
            let ChatAnswer::Profiles { profiles, newest } =
                self.query_signed(&ChatQuestion::Profiles { after }).await?
            else {
                return Err(unexpected_response());
            };
            let names = self.verified_names();
            for mut profile in profiles {
                names.correct(&profile.key, &mut profile.name);
                known.revision = known.revision.max(profile.revision);
                known.by_user.insert(profile.key, profile);
            }
            if known.revision >= newest || known.revision == after {
                return Ok(known.clone());
            }
        }
    }

    /// Returns a query with a short response that changes with every profile.
    #[doc(hidden)]
    pub const fn profile_changes() -> ChatQuestion {
        ChatQuestion::Profiles { after: u64::MAX }
    }

    /// U29: returns true if this user's marks may be shared.
    pub(crate) async fn may_share_marks(&self, user: &PublicKey) -> Result<bool, Error> {
        match self.profiles().await {
            Err(error) if error.kind() == ErrorKind::Unsupported => Ok(false),
            profiles => Ok(profiles?.shares_reading(user)),
        }
    }

    /// Makes `people` tag every user who has a twin, even where that twin does not appear. After a
    /// failure, it tags only the look-alikes that it knows.
    #[doc(hidden)]
    pub async fn note_twins(&self, people: &mut People) {
        let mut known = self.profile_cache.lock().await;
        if known.twins.is_none()
            && let Ok(ChatAnswer::Twins { people }) = self.query_signed(&ChatQuestion::Twins {}).await
        {
            known.twins = Some(people);
        }
        people.note_twins(known.twins.clone().unwrap_or_default());
    }

    /// Adds everybody's current display name to `people`. G85: after a failure, `people` stays as
    /// it is, because the unique names are enough.
    #[doc(hidden)]
    pub async fn note_profiles(&self, people: &mut People) {
        self.note_twins(people).await;
        for profile in self.profiles().await.unwrap_or_default().by_user.values() {
            people.note(profile.key, &profile.name);
            people.note_display_name(profile.key, &profile.display_name);
        }
    }

    /// Like [`Reader::known_people`], but with display names.
    #[doc(hidden)]
    pub async fn people_with_profiles(&self) -> People {
        let mut people = self.known_people();
        self.note_profiles(&mut people).await;
        people
    }
}
