//! Reads and changes profiles.

use crate::error::{Error, ErrorKind};
use crate::picture::strip_metadata;
use crate::session::{ChatSession, Reader, check_name, unexpected_response};
use outvote_chat_core::{
    ChatAnswer, ChatOperation, ChatQuestion, MAX_PROFILE_PICTURE_BYTES, MAX_PROFILE_PICTURE_PIXELS, composed,
    is_display_name,
};
use outvote_sdk::protocol::Blob;
use outvote_sdk::{Digest, PublicKey};

/// A user's profile. Every user of the chat and every replica's operator can see it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Profile {
    /// The name that is unique in the chat and never changes.
    pub name: String,
    /// The name that the user chose for display. Anybody can choose almost any, so show it only
    /// together with `name`, as in `Tom Miller (@tom)`.
    pub display_name: Option<String>,
    /// True if the user has set a picture.
    pub has_picture: bool,
    /// False if the user has switched read marks off.
    pub shares_read_marks: bool,
}

/// A change for [`ChatClient::set_profile`](crate::ChatClient::set_profile). The default changes
/// nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[must_use]
pub struct ProfileChange {
    display_name: Option<String>,
    picture: Option<Vec<u8>>,
    shares_read_marks: Option<bool>,
}

impl ProfileChange {
    /// Sets the display name. An empty one removes it.
    pub fn display_name(self, name: impl Into<String>) -> Self {
        Self { display_name: Some(name.into()), ..self }
    }

    /// Sets the picture to the contents of a JPEG, PNG or WebP file, whose metadata is removed. It
    /// can have 32 KiB without that metadata, and 512 by 512 pixels. No bytes remove the picture.
    pub fn picture(self, file: impl Into<Vec<u8>>) -> Self {
        Self { picture: Some(file.into()), ..self }
    }

    /// Switches read marks on or off. A user who switches them off sees nobody else's.
    pub fn share_read_marks(self, is_on: bool) -> Self {
        Self { shares_read_marks: Some(is_on), ..self }
    }
}

impl Reader {
    /// Returns a user's profile.
    #[doc(hidden)]
    pub async fn profile(&self, user: &PublicKey) -> Result<Profile, Error> {
        if let Some(view) = self.profiles().await?.by_user.remove(user) {
            return Ok(Profile {
                name: view.name,
                display_name: Some(view.display_name).filter(|name| !name.is_empty()),
                has_picture: view.picture.is_some(),
                shares_read_marks: view.shares_reading,
            });
        }
        let ChatAnswer::Identity { identity } = self.query(&ChatQuestion::Identity { key: *user }).await?.0
        else {
            return Err(unexpected_response());
        };
        Ok(Profile { name: identity.name, display_name: None, has_picture: false, shares_read_marks: true })
    }

    /// G86: returns a user's picture, unless there is none or it has too many pixels.
    #[doc(hidden)]
    pub async fn picture(&self, user: &PublicKey) -> Result<Option<Vec<u8>>, Error> {
        let Some(digest) = self.profiles().await?.by_user.get(user).and_then(|view| view.picture) else {
            return Ok(None);
        };
        let ChatAnswer::Picture { bytes } =
            self.query_signed(&ChatQuestion::Picture { person: *user }).await?
        else {
            return Err(unexpected_response());
        };
        if Digest::of(&bytes) != digest {
            let message = "the picture does not match the profile, which may have just changed. Try again";
            return Err(Error::new(ErrorKind::Unavailable, message));
        }
        Ok(Some(bytes).filter(|bytes| has_allowed_size(bytes)))
    }
}

impl ChatSession {
    /// G83: checks a change of the user's profile, and waits until the replicas have committed it.
    #[doc(hidden)]
    pub async fn set_profile(&self, change: &ProfileChange) -> Result<(), Error> {
        let display_name = change.display_name.as_deref().map(checked_display_name).transpose()?;
        let picture = change.picture.as_deref().map(prepared_picture).transpose()?;
        let picture = picture.map(|bytes| Blob::new(bytes).ok_or_else(picture_too_large)).transpose()?;
        self.require_newest_rules().await?;
        let operation =
            ChatOperation::SetProfile { display_name, picture, shares_reading: change.shares_read_marks };
        self.with_deadline(self.submit(None, &operation)).await.map(drop)
    }
}

fn checked_display_name(typed: &str) -> Result<String, Error> {
    check_name(typed)?;
    let name = composed(typed.trim());
    if typed.is_empty() || is_display_name(&name) {
        return Ok(name);
    }
    Err(Error::invalid_input(
        "the display name is not valid: use 1 to 64 bytes, without control characters or an at sign",
    ))
}

/// G86: removes a picture's metadata, and checks that other clients will show it.
fn prepared_picture(file: &[u8]) -> Result<Vec<u8>, Error> {
    if file.is_empty() {
        return Ok(Vec::new());
    }
    let picture = strip_metadata(file).filter(|picture| imagesize::blob_size(&picture.bytes).is_ok());
    let picture = picture.ok_or_else(|| {
        Error::invalid_input(
            "the picture is not an intact JPEG, PNG or WebP file. Convert it to one of those",
        )
    })?;
    let fits = picture.bytes.len() <= MAX_PROFILE_PICTURE_BYTES && has_allowed_size(&picture.bytes);
    if fits { Ok(picture.bytes) } else { Err(picture_too_large()) }
}

fn has_allowed_size(picture: &[u8]) -> bool {
    let allowed = 1..=MAX_PROFILE_PICTURE_PIXELS as usize;
    imagesize::blob_size(picture)
        .is_ok_and(|size| allowed.contains(&size.width) && allowed.contains(&size.height))
}

/// Returns the error for a profile picture with too many bytes or pixels.
#[doc(hidden)]
pub fn picture_too_large() -> Error {
    Error::invalid_input(
        "a profile picture can have at most 32 KiB and 512 by 512 pixels. Shrink it, or set it in the web app, \
         which shrinks it for you",
    )
}
