//! Creates and reads the folder `cluster`. It holds the list of members, which is public, and one
//! secret key file for each member.

use crate::print;
use ed25519_dalek::{SigningKey, VerifyingKey};
use std::fs;
use std::io::Write;
use std::net::SocketAddr;
use tiny_bft::cluster::{Cluster, Id, name};
use tiny_bft::crypto::Identity;

const FOLDER: &str = "cluster";

/// Each line of this file has a member's address and public key.
const MEMBERS: &str = "cluster/members.txt";

const DEFAULT_ADDRESSES: [&str; 4] = [
    "127.0.0.1:7101",
    "127.0.0.1:7102",
    "127.0.0.1:7103",
    "127.0.0.1:7104",
];

/// Creates a random key for each address.
pub fn create(addresses: &[&str]) -> Result<(), String> {
    let addresses = match addresses {
        [] => &DEFAULT_ADDRESSES,
        given => given,
    };
    let mut keys = Vec::new();
    let mut members = String::new();
    for (id, address) in addresses.iter().enumerate() {
        if addresses[..id].contains(address) {
            return Err(format!(
                "{address} is given twice; give each member its own port"
            ));
        }
        let mut secret = [0; 32];
        getrandom::fill(&mut secret).map_err(|error| format!("cannot create a key: {error}"))?;
        let key = SigningKey::from_bytes(&secret);
        let public = hex::encode(key.verifying_key());
        members += &format!("{} {public}\n", parse_address(address)?);
        keys.push(key);
    }
    let cluster = Cluster::new(keys.iter().map(SigningKey::verifying_key).collect())?;

    fs::create_dir(FOLDER).map_err(|error| {
        format!("cannot create ./{FOLDER}: {error}; to start again, delete that folder first")
    })?;
    write_private(MEMBERS, &members)?;
    for (id, key) in keys.iter().enumerate() {
        write_private(&key_path(id), &hex::encode(key.to_bytes()))?;
    }
    print(&format!(
        "Created {} members in ./{FOLDER}, of which {} may lie. Start each in its own terminal:",
        cluster.size(),
        cluster.max_liars(),
    ))?;
    for id in 0..cluster.size() {
        print(&format!("  cargo run -- chat {}", name(id).to_lowercase()))?;
    }
    Ok(())
}

/// Reads the public keys and the addresses of all members.
pub fn read_members() -> Result<(Cluster, Vec<SocketAddr>), String> {
    let text = fs::read_to_string(MEMBERS).map_err(|error| {
        format!("cannot read {MEMBERS}: {error}; run `cargo run -- init` first")
    })?;
    let mut keys = Vec::new();
    let mut addresses = Vec::new();
    for (number, line) in (1..).zip(text.lines()) {
        if line.trim().is_empty() {
            continue;
        }
        let (address, key) = parse_member(line).ok_or_else(|| {
            format!("line {number} of {MEMBERS} must have an IP:PORT, a space and a public key")
        })?;
        addresses.push(address);
        keys.push(key);
    }
    let cluster = Cluster::new(keys).map_err(|error| format!("cannot use {MEMBERS}: {error}"))?;
    Ok((cluster, addresses))
}

/// Reads the secret key of the member with this name.
pub fn read_identity(wanted: &str, cluster: &Cluster) -> Result<Identity, String> {
    let names: Vec<String> = (0..cluster.size()).map(name).collect();
    let Some(id) = names.iter().position(|it| it.eq_ignore_ascii_case(wanted)) else {
        return Err(format!(
            "`{wanted}` is not a member; use one of {}",
            names.join(", ")
        ));
    };
    let path = key_path(id);
    let advice = "copy it from the folder that `init` created";
    let text = fs::read_to_string(&path)
        .map_err(|error| format!("cannot read {path}: {error}; {advice}"))?;
    match parse_key(&text).map(|secret| SigningKey::from_bytes(&secret)) {
        Some(key) if cluster.key(id) == Some(&key.verifying_key()) => Ok(Identity { id, key }),
        _ => Err(format!("{path} does not match {MEMBERS}; {advice}")),
    }
}

fn parse_address(text: &str) -> Result<SocketAddr, String> {
    match text.parse::<SocketAddr>() {
        Ok(address) if address.port() != 0 => Ok(address),
        _ => Err(format!(
            "cannot use `{text}`; give an IP address and a port, such as 127.0.0.1:7101"
        )),
    }
}

fn parse_member(line: &str) -> Option<(SocketAddr, VerifyingKey)> {
    let (address, key) = line.split_once(' ')?;
    let key = VerifyingKey::from_bytes(&parse_key(key)?).ok()?;
    Some((parse_address(address).ok()?, key))
}

fn parse_key(text: &str) -> Option<[u8; 32]> {
    hex::decode(text.trim()).ok()?.try_into().ok()
}

fn key_path(id: Id) -> String {
    format!("{FOLDER}/{}.key", name(id).to_lowercase())
}

/// Writes a new file. On Unix, only its owner can read it.
fn write_private(path: &str, text: &str) -> Result<(), String> {
    let mut options = fs::OpenOptions::new();
    options.write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options
        .open(path)
        .and_then(|mut file| file.write_all(text.as_bytes()))
        .map_err(|error| format!("cannot write {path}: {error}; delete ./{FOLDER} and try again"))
}
