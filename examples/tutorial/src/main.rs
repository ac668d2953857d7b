//! One program for the chat's users and for the operators of its replicas.
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "the program prints its results")]

use clap::Parser;
use my_chat::{Chat, Command};
use outvote::keys::{KeyFile, KeyPair, KeyRole};
use outvote::prelude::*;
use outvote_operator::Program;
use std::{error::Error, path::Path, process::ExitCode, sync::Arc};

/// A messaging app that outvotes a lying server.
#[derive(Parser)]
#[command(name = "my-chat")]
enum Arguments {
    /// Registers a name, and saves its key in USER.key.
    Join { user: String },
    /// Sends a message to a room.
    Send { user: String, room: String, text: String },
    /// Prints a room's latest messages, and then each new one.
    Watch { room: String },
    #[command(flatten)]
    Operator(outvote_operator::Command),
}

#[tokio::main]
async fn main() -> ExitCode {
    let result = match Arguments::parse() {
        Arguments::Join { user } => execute(&user, Command::Join { name: user.clone() }).await,
        Arguments::Send { user, room, text } => execute(&user, Command::Send { room, text }).await,
        Arguments::Watch { room } => watch(room).await,
        Arguments::Operator(command) => {
            return Program::new("my-chat", || Chat.into_application()).run(command);
        }
    };
    if let Err(error) = result {
        eprintln!("my-chat: {error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

fn load_or_create_key(user: &str) -> Result<KeyPair, Box<dyn Error>> {
    let path = Path::new(user).with_extension("key");
    if !path.exists() {
        KeyFile::save(&path, KeyRole::Client, &KeyPair::generate()?)?;
    }
    Ok(KeyFile::load(&path, KeyRole::Client)?)
}

async fn connect(key: KeyPair) -> Result<TypedClient<Chat>, Box<dyn Error>> {
    let committee = outvote::load_committee(Path::new("committee.toml"))?;
    Ok(Client::builder(committee).identity(Arc::new(key)).connect().await?.typed())
}

async fn execute(user: &str, command: Command) -> Result<(), Box<dyn Error>> {
    let chat = connect(load_or_create_key(user)?).await?;
    let mut result = chat.execute(command).await;
    while let Err(CallError::TimedOut(pending)) = result {
        eprintln!("Still waiting for the replicas...");
        result = pending.resume().await;
    }
    match result? {
        Some(message) => println!("{message}"),
        None => println!("Welcome, {user}."),
    }
    Ok(())
}

async fn watch(room: String) -> Result<(), Box<dyn Error>> {
    // A temporary key leaves the user's own key free for `send`.
    let chat = connect(KeyPair::generate()?).await?;
    let mut events = chat.subscribe(chat.latest_cursor().await?);
    let mut last_printed = 0;
    for message in chat.query(room.clone()).await? {
        println!("{message}");
        last_printed = message.number;
    }
    while let Some(event) = events.next().await {
        let Some(message) = event?.output else { continue };
        if message.room == room && message.number > last_printed {
            println!("{message}");
        }
    }
    Ok(())
}
