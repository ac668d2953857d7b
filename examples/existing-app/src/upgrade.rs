//! The steps that the users take once, on the day on which they install the version with Outvote.

use super::{history::History, messenger::Messenger};
use crate::Result;
use outvote::peer::Card;
use std::path::PathBuf;

/// The first four devices belong to the four friends.
pub(super) async fn form_group(devices: &[Messenger], directories: &[PathBuf]) -> Result<()> {
    let friends = &devices[..4];
    let contacts: Vec<_> = friends.iter().map(|friend| friend.peer.key()).collect();
    let founder = &friends[1].peer;

    // Each friend sends a card to the founder, who sends the invitation back.
    let cards: Vec<Card> = friends.iter().map(|friend| friend.peer.card()).collect();
    let invitation = founder.found(&cards).await?;
    for device in devices {
        device.peer.join(&invitation, contacts.clone()).await?;
    }

    for (friend, directory) in friends.iter().zip(directories).skip(1) {
        share_old_messages(friend, directory.clone()).await?;
    }
    Ok(())
}

async fn share_old_messages(app: &Messenger, directory: PathBuf) -> Result<()> {
    let old = tokio::task::spawn_blocking(move || History::open(&directory)?.messages()).await??;
    let own = old.into_iter().filter(|((_, author), _)| *author == app.peer.key().0);
    let own: Vec<_> = own.map(|((time, _), text)| (time, Some(text))).collect();
    // A command may have 68 KiB, and a message has at most 4 KiB.
    for batch in own.chunks(16) {
        app.peer.send(batch.to_vec()).await?;
    }
    Ok(())
}
