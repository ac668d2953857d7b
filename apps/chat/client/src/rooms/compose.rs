//! Builds the operations that post messages.

use super::mentions::mentioned_in;
use crate::error::Error;
use crate::session::{ChatSession, unexpected_response};
use outvote_chat_core::sealed::primitives;
use outvote_chat_core::view::{MessageId, Stamp};
use outvote_chat_core::{ChatAnswer, ChatOperation, Content, direct_name};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::{Blob, BoundedVec, WallTime};
use outvote_util::clock::now_us;
use std::time::Duration;
use tokio::time::timeout;

/// The timeout for looking up mentioned users. After it, the message is sent without mentions.
const MENTION_TIMEOUT: Duration = Duration::from_secs(6);

impl ChatSession {
    /// Builds the operation that posts `content` and notifies the users it mentions as `@NAME`.
    pub async fn compose(&self, room: String, content: &Content) -> Result<ChatOperation, Error> {
        self.compose_encoded(room, content, content.encode()).await
    }

    /// Like `compose`, but takes the encoded `bytes`, which may contain extra fields.
    pub(crate) async fn compose_encoded(
        &self,
        room: String,
        content: &Content,
        bytes: Vec<u8>,
    ) -> Result<ChatOperation, Error> {
        let text = match content {
            Content::Text { text, .. } | Content::Edit { text, .. } => text,
            Content::File(file) => &file.text,
            Content::Blob(file) => &file.text,
            _ => "",
        };
        let mentioned = timeout(MENTION_TIMEOUT, mentioned_in(self, &room, text)).await;
        let notify = BoundedVec::truncated(mentioned.unwrap_or_default());
        let content = Blob::new(bytes)
            .ok_or_else(|| Error::invalid_input("the message is too long. Send it in parts"))?;
        Ok(ChatOperation::PostContent { room, notify, content })
    }

    /// U16: builds the operation that replies to an unconfirmed message, which has no index yet.
    #[doc(hidden)]
    pub async fn compose_quote(
        &self,
        room: String,
        text: String,
        quoted: MessageId,
    ) -> Result<ChatOperation, Error> {
        let mut stamp = Stamp::new(WallTime(now_us()), primitives::random(), &[quoted]);
        stamp.quoted = Some(quoted);
        let content = Content::text(text);
        self.compose_encoded(room, &content, stamp.behind(&content)).await
    }

    /// Builds the operation that posts plain text, and notifies the users that it mentions.
    pub async fn compose_text(&self, room: String, text: String) -> ChatOperation {
        let compose = self.compose(room.clone(), &Content::text(text.clone())).await;
        let has_mentions =
            matches!(&compose, Ok(ChatOperation::PostContent { notify, .. }) if !notify.is_empty());
        match compose {
            Ok(compose) if has_mentions => compose,
            _ => ChatOperation::Post { room, text },
        }
    }

    /// Creates the direct message room with `person` if necessary, and returns its name.
    pub async fn open_direct(&self, person: PublicKey) -> Result<String, Error> {
        match self.execute(&ChatOperation::OpenDirect { person }).await?.0 {
            ChatAnswer::DirectOpened { .. } => Ok(direct_name(&self.person().await?, &person)),
            _ => Err(unexpected_response()),
        }
    }
}
