//! Ada, Ben, Cy and Mallory arrange a meeting. Mallory is two-faced: she runs two copies of the app
//! with the same keys. One copy talks only to Ada, and the other only to Ben and Cy.

use super::history::{History, Message};
use super::messenger::{Contact, Group, Messenger};
use crate::{Result, network};
use iroh::SecretKey;
use iroh::address_lookup::MemoryLookup;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::task::JoinSet;

const NAMES: [&str; 4] = ["Mallory", "Ada", "Ben", "Cy"];
const MALLORY: usize = 0;
/// The user of each device. Devices 0 and 4 are Mallory's two faces.
const USERS: [usize; 5] = [MALLORY, 1, 2, 3, MALLORY];
/// The pairs of devices that know each other's address.
const NEIGHBOURS: [(usize, usize); 6] = [(1, 2), (1, 3), (2, 3), (0, 1), (4, 2), (4, 3)];
const TIMEOUT: Duration = Duration::from_secs(60);

pub(crate) async fn tell() -> Result<()> {
    let root = tempfile::tempdir()?;
    let directories = [0, 1, 2, 3, 4].map(|device| root.path().join(device.to_string()));
    let keys = NAMES.map(|_| SecretKey::generate());
    let devices = start_devices(&directories, &keys).await?;
    let [first_face, ada, ben, _, second_face] = &devices[..] else {
        return Err("expected five devices".into());
    };
    let honest = &directories[1..4];
    let is_by = |user: usize, (author, _): &Message| author == keys[user].public().as_bytes();

    ada.send("Where do we meet?").await?;
    until_all_have(honest, |message| is_by(1, message)).await?;

    let lies = async {
        // Mallory does not care whether her messages are confirmed.
        let _ = tokio::join!(first_face.send("At the station."), second_face.send("At the harbour."));
        std::future::pending().await
    };
    tokio::select! {
        heard = until_all_have(honest, |message| is_by(MALLORY, message)) => heard?,
        never = lies => never,
    };

    ben.start_typing().await?;
    let mut typing = ada.typing.clone();
    tokio::time::timeout(TIMEOUT, typing.wait_for(|friend| *friend == Some(keys[2].public()))).await??;
    println!("  Ada sees that Ben is typing.");
    ben.send("See you there.").await?;
    let histories = until_all_have(honest, |message| is_by(2, message)).await?;

    for (name, history) in NAMES[1..].iter().zip(&histories) {
        let line = |message: &Message| {
            let author = (0..NAMES.len()).find(|user| is_by(*user, message)).map_or("?", |user| NAMES[user]);
            format!("<{author}> {}", message.1)
        };
        println!("  {name:3} reads: {}", history.iter().map(line).collect::<Vec<_>>().join("  "));
    }
    let is_split = histories.iter().any(|history| *history != histories[0]);
    println!("  {}", if is_split { "Their histories differ." } else { "They all have the same history." });
    devices.into_iter().map(Messenger::stop).collect::<JoinSet<_>>().join_all().await.into_iter().collect()
}

async fn start_devices(directories: &[PathBuf; 5], keys: &[SecretKey; 4]) -> Result<Vec<Messenger>> {
    let contacts = directories.iter().zip(keys).map(|(directory, key)| Contact::create(directory, key));
    let contacts = contacts.collect::<Result<Vec<_>>>()?;
    let group = Group::found(&contacts)?;
    copy_directory(&directories[0], &directories[4])?;

    let address_books = USERS.map(|_| MemoryLookup::new());
    let mut endpoints = Vec::new();
    for (user, addresses) in USERS.into_iter().zip(&address_books) {
        endpoints.push(network::bind(keys[user].clone(), addresses.clone()).await?);
    }
    for (one, other) in NEIGHBOURS {
        address_books[one].add_endpoint_info(endpoints[other].addr());
        address_books[other].add_endpoint_info(endpoints[one].addr());
    }
    let mut devices = Vec::new();
    for (directory, endpoint) in directories.iter().zip(endpoints) {
        devices.push(Messenger::start(directory, endpoint, &contacts, &group).await?);
    }
    Ok(devices)
}

/// Waits until each of these devices has stored such a message, and returns their histories up to
/// that message. A later message may not have reached every device yet.
async fn until_all_have(
    devices: &[PathBuf],
    is_wanted: impl Fn(&Message) -> bool,
) -> Result<Vec<Vec<Message>>> {
    let databases = devices.iter().map(|directory| History::open(directory)).collect::<Result<Vec<_>>>()?;
    let poll = async {
        loop {
            let histories = databases.iter().map(History::messages).collect::<Result<Vec<_>>>()?;
            let cut =
                |history: &Vec<Message>| Some(history[..=history.iter().position(&is_wanted)?].to_vec());
            if let Some(histories) = histories.iter().map(cut).collect() {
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
