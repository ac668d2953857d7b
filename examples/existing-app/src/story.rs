//! Ada, Ben, Cy and Mallory arrange a meeting. Mallory is two-faced: she runs two copies of the app
//! with the same keys. One copy talks only to Ada, and the other only to Ben and Cy.

use super::history::{History, Id};
use super::messenger::Messenger;
use crate::{Result, Screen, network};
use iroh::SecretKey;
use iroh::address_lookup::MemoryLookup;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::task::JoinSet;

const NAMES: [&str; 4] = ["Mallory", "Ada", "Ben", "Cy"];
/// The user of each device. Devices 0 and 4 are Mallory's two faces.
const USERS: [usize; 5] = [0, 1, 2, 3, 0];
/// The pairs of devices that know each other's address.
const NEIGHBOURS: [(usize, usize); 6] = [(1, 2), (1, 3), (2, 3), (0, 1), (4, 2), (4, 3)];
const TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) async fn tell() -> Result<()> {
    let root = tempfile::tempdir()?;
    let directories = [0, 1, 2, 3, 4].map(|device| root.path().join(device.to_string()));
    let (devices, screens) = start(&directories, &NEIGHBOURS).await?;
    // Only Cy has this message, because the others were offline when she wrote it.
    rusqlite::Connection::open(directories[3].join("history.sqlite"))?
        .execute("INSERT INTO messages VALUES (0, ?, 'Lunch?')", [screens[3].friends()[3]])?;
    super::form_group(&devices, &directories).await?;
    let [first_face, ada, ben, _, second_face] = &devices[..] else {
        return Err("expected five devices".into());
    };
    let honest = &directories[1..4];
    ada.write(1, Some("Where?".into())).await?;
    let lies = async {
        // Mallory does not care whether her messages are confirmed.
        let station = first_face.write(2, Some("At the station.".into()));
        let _ = tokio::join!(station, second_face.write(2, Some("At the harbour.".into())));
        std::future::pending().await
    };
    tokio::select! {
        heard = until_all_have(honest, &[1, 2]) => drop(heard?),
        never = lies => never,
    }
    ben.start_typing().await?;
    ben.write(3, Some("See you.".into())).await?;
    let histories = until_all_have(honest, &[1, 2, 3]).await?;

    for (name, history) in NAMES[1..].iter().zip(&histories) {
        let lines = history.iter().map(|((_, author), text)| format!("<{}> {text}", screens[1].name(author)));
        println!("  {name:3} reads: {}", lines.collect::<Vec<_>>().join("  "));
    }
    let is_split = histories.iter().any(|history| *history != histories[0]);
    println!("  {}", if is_split { "Their histories differ." } else { "They all have the same history." });
    expect_banner(&screens[1], "Ben is typing").await?;
    stop_all(devices).await
}

/// Starts a device in each directory. A fifth one is a copy of the first.
pub(super) async fn start(
    directories: &[PathBuf],
    neighbours: &[(usize, usize)],
) -> Result<(Vec<Messenger>, Vec<Screen>)> {
    let keys = NAMES.map(|_| SecretKey::generate());
    let contacts: Vec<_> = keys.iter().map(|key| *key.public().as_bytes()).zip(NAMES).collect();
    let screens: Vec<_> = directories.iter().map(|_| Screen::new(&contacts)).collect();
    let address_books: Vec<_> = directories.iter().map(|_| MemoryLookup::new()).collect();
    let mut endpoints = Vec::new();
    for (user, addresses) in USERS.into_iter().zip(&address_books) {
        endpoints.push(network::bind(keys[user].clone(), addresses.clone()).await?);
    }
    for &(one, other) in neighbours {
        address_books[one].add_endpoint_info(endpoints[other].addr());
        address_books[other].add_endpoint_info(endpoints[one].addr());
    }
    let mut devices = Vec::new();
    for ((directory, endpoint), screen) in directories.iter().zip(endpoints).zip(&screens) {
        if devices.len() < NAMES.len() {
            std::fs::create_dir(directory)?;
        } else {
            copy_directory(&directories[0], directory)?;
        }
        devices.push(Messenger::start(directory, endpoint, screen.clone()).await?);
    }
    Ok((devices, screens))
}

pub(super) async fn stop_all(devices: Vec<Messenger>) -> Result<()> {
    devices.into_iter().map(Messenger::stop).collect::<JoinSet<_>>().join_all().await.into_iter().collect()
}

pub(super) async fn expect_banner(adas_screen: &Screen, expected: &str) -> Result<()> {
    let mut banners = adas_screen.banners.subscribe();
    let shown = banners.wait_for(|banners| banners.iter().any(|banner| banner == expected));
    tokio::time::timeout(TIMEOUT, shown).await.map_err(|_| format!("no banner says {expected:?}"))??;
    println!("  Ada's banner: {expected}");
    Ok(())
}

/// Waits until each of these devices has messages with all these times, and returns their
/// histories.
async fn until_all_have(devices: &[PathBuf], times: &[i64]) -> Result<Vec<Vec<(Id, String)>>> {
    let databases = devices.iter().map(|directory| History::open(directory)).collect::<Result<Vec<_>>>()?;
    let has_all =
        |history: &Vec<(Id, String)>| times.iter().all(|time| history.iter().any(|(id, _)| id.0 == *time));
    let poll = async {
        loop {
            let histories = databases.iter().map(History::messages).collect::<Result<Vec<_>>>()?;
            if histories.iter().all(has_all) {
                return Ok(histories);
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(TIMEOUT, poll).await.map_err(|_| "a message did not arrive within a minute")?
}

fn copy_directory(from: &Path, to: &Path) -> std::io::Result<()> {
    std::fs::create_dir(to)?;
    std::fs::set_permissions(to, from.metadata()?.permissions())?;
    for entry in std::fs::read_dir(from)? {
        let entry = entry?;
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            copy_directory(&entry.path(), &target)?;
        } else {
            std::fs::copy(entry.path(), target)?;
        }
    }
    Ok(())
}
