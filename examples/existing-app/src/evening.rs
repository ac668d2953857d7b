//! Ada and Ben talk while the other two voters are offline.

use super::story::{expect_banner, print, start, stop_all, until_all_have};
use crate::Result;

/// The pairs of four devices that all know each other's address.
pub(super) const EVERYBODY: [(usize, usize); 6] = [(0, 1), (0, 2), (0, 3), (1, 2), (1, 3), (2, 3)];

pub(crate) async fn talk() -> Result<()> {
    let root = tempfile::tempdir()?;
    let directories = [0, 1, 2, 3].map(|device| root.path().join(device.to_string()));
    let (apps, screens) = start(&directories, &EVERYBODY).await?;
    let [_, ada, ben, cy] = &apps[..] else { return Err("expected four devices".into()) };
    let cards: Vec<_> = apps.iter().map(|app| app.peer.card()).collect();
    // The peers of Mallory and Cy take no part until they have the invitation.
    let invitation = ada.peer.found(&cards).await?;
    ben.join(&invitation).await?;

    ada.write(1, Some("Awake?".into())).await?;
    until_all_have(&directories[1..3], "Awake? (unconfirmed)").await?;
    ben.write(2, Some("Yes.".into())).await?;
    print(&until_all_have(&directories[1..3], "Yes. (unconfirmed)").await?, &screens[1]);
    expect_banner(&screens[1], "writes are paused until 1 of Mallory, Cy can be reached").await?;

    println!("  Cy opens her laptop.");
    cy.join(&invitation).await?;
    print(&until_all_have(&directories[1..], "Yes.").await?, &screens[1]);
    stop_all(apps).await
}
