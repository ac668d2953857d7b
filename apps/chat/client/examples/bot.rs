//! A bot that rolls a die for everybody who writes `!roll`.
//!
//! Create an invitation link with `outvote chat invite ROOM`, and then run:
//!
//! ```sh
//! INVITATION='https://...' cargo run -p outvote-chat-client --example bot
//! ```

use outvote_chat_client::{ChatClient, Event};

/// Joins the chat, and answers until it is stopped.
#[tokio::main]
pub(crate) async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let invitation = std::env::var("INVITATION").map_err(|_| "set INVITATION to an invitation link")?;
    let chat = ChatClient::open_or_join("bot-data", &invitation, "dice").await?;
    let mut events = chat.events();
    while let Some(event) = events.next().await {
        if let Event::Message(message) = event?
            && message.text() == "!roll"
        {
            message.reply(rand::random_range(1..=6).to_string()).await?;
        }
    }
    Ok(())
}
