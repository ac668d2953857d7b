//! The methods of [`ChatClient`] for profiles.

use super::chat_client::ChatClient;
use crate::error::Error;
use crate::{Profile, ProfileChange};

impl ChatClient {
    /// Returns the profile of the user with this unique name.
    ///
    /// # Errors
    /// Fails if there is no such user, if too few replicas respond, or if the chat does not support
    /// profiles yet.
    pub async fn profile(&self, name: &str) -> Result<Profile, Error> {
        let session = &self.handle.session;
        session.reader().await?.profile(&session.find_person(name).await?).await
    }

    /// Returns a user's picture as the contents of a JPEG, PNG or WebP file. Returns `None` if
    /// there is none, or if it is larger than 512 by 512 pixels.
    ///
    /// # Errors
    /// Fails like [`ChatClient::profile`].
    pub async fn profile_picture(&self, name: &str) -> Result<Option<Vec<u8>>, Error> {
        let session = &self.handle.session;
        session.reader().await?.picture(&session.find_person(name).await?).await
    }

    /// Changes the user's profile, which every user and every replica's operator can see. A user
    /// can set a display name or a picture 20 times a day.
    ///
    /// # Errors
    /// Fails if the display name or the picture is invalid, or if the chat does not support
    /// profiles yet. A display name that looks like a name of another user has the
    /// [rejection code](Error::rejection_code) `name-too-similar`.
    pub async fn set_profile(&self, change: &ProfileChange) -> Result<(), Error> {
        self.handle.session.set_profile(change).await
    }
}
