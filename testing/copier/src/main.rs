//! Runs a replica, and copies its feed into a SQLite database until the process is killed.

use outvote::prelude::*;
use outvote::replica::{Feed, FeedError, Node, NodeDir};
use outvote_copier::{Database, Diary, ENTRIES, Row};
use std::error::Error;
use std::path::PathBuf;

#[tokio::main(worker_threads = 2)]
async fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<PathBuf> = std::env::args_os().skip(1).map(PathBuf::from).collect();
    let [dir, database] = &arguments[..] else { return Err("usage: REPLICA_DIRECTORY DATABASE".into()) };
    let node = Node::open(NodeDir::new(dir), Diary.into_application())?.start().await?;
    let mut copy = Database::open(database)?;
    let mut feed = Feed::<Diary>::new(node.handle(), copy.cursor()?);
    loop {
        let rows = match feed.next().await {
            Ok(event) => Ok(vec![Row { number: event.output, text: event.command, is_event: true }]),
            Err(FeedError::Gap) => {
                let first = copy.rows()?.last().map_or(0, |row| row.number + 1);
                let row = |(number, text)| Row { number, text, is_event: false };
                feed.load_state(move |state| ENTRIES.range(state, first..).map(row).collect()).await
            }
            Err(error) => Err(error),
        };
        match rows {
            Ok(rows) => copy.append(rows, feed.cursor())?,
            Err(FeedError::Waiting(_) | FeedError::NotAMember) => {}
            Err(error) => return Err(error.into()),
        }
    }
}
