//! Carries messages over TCP. Each message is sent as a four-byte length and that many bytes.
//!
//! The protocol resends every message that matters, so this file simply drops a message that it
//! cannot deliver. Every connection has its own thread, so a slow peer delays nobody else.

use std::io::{self, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread;
use std::time::Duration;
use tiny_bft::cluster::Cluster;
use tiny_bft::crypto::encode;
use tiny_bft::message::{Message, Outgoing};
use tiny_bft::verify::{MAX_MESSAGE_BYTES, Verified, verify};

/// Members send several heartbeats a second, so a connection that is stuck for this long is dead.
const IO_TIMEOUT: Duration = Duration::from_secs(5);

/// How long to wait after the operating system has refused a connection.
const ERROR_PAUSE: Duration = Duration::from_millis(50);

/// The number of messages that can wait in each queue.
const QUEUE_LENGTH: usize = 1000;

/// Listens on an address, and returns the queue of valid messages that arrive there.
pub fn listen(address: SocketAddr, cluster: Cluster) -> Result<Receiver<Verified>, String> {
    let listener = TcpListener::bind(address).map_err(|error| {
        format!(
            "cannot listen on {address}: {error}; stop the program that uses the port, \
             or change the address in cluster/members.txt"
        )
    })?;
    let (sender, inbox) = sync_channel(QUEUE_LENGTH);
    thread::spawn(move || {
        for stream in listener.incoming() {
            let Ok(stream) = stream else {
                thread::sleep(ERROR_PAUSE);
                continue;
            };
            let cluster = cluster.clone();
            let sender = sender.clone();
            // `thread::spawn` would panic if there were no threads left. This drops the connection.
            let _ = thread::Builder::new().spawn(move || read_messages(stream, &cluster, &sender));
        }
    });
    Ok(inbox)
}

/// Reads from a connection until it ends, goes quiet, or carries something that is not a message.
fn read_messages(
    stream: TcpStream,
    cluster: &Cluster,
    inbox: &SyncSender<Verified>,
) -> io::Result<()> {
    stream.set_read_timeout(Some(IO_TIMEOUT))?;
    let mut stream = BufReader::new(stream);
    loop {
        if let Some(message) = verify(read_message(&mut stream)?, cluster) {
            inbox.send(message).map_err(io::Error::other)?;
        }
    }
}

fn read_message(mut stream: impl Read) -> io::Result<Message> {
    let mut length = [0; 4];
    stream.read_exact(&mut length)?;
    let length = u32::from_be_bytes(length) as usize;
    // The length comes from a stranger, so it is checked before any memory is allocated.
    if length > MAX_MESSAGE_BYTES {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let mut bytes = vec![0; length];
    stream.read_exact(&mut bytes)?;
    borsh::from_slice(&bytes)
}

/// The outgoing connections, one to each member.
pub struct Peers {
    queues: Vec<SyncSender<Message>>,
}

impl Peers {
    /// Starts a thread for each address, which connects again whenever its connection fails.
    pub fn new(addresses: &[SocketAddr]) -> Self {
        let mut queues = Vec::new();
        for &address in addresses {
            let (sender, queue) = sync_channel(QUEUE_LENGTH);
            thread::spawn(move || keep_connected(address, &queue));
            queues.push(sender);
        }
        Self { queues }
    }

    /// Queues messages without ever waiting. A message is dropped if its recipient's queue is full.
    pub fn send(&self, outbox: Vec<Outgoing>) {
        for outgoing in outbox {
            if let Some(queue) = self.queues.get(outgoing.to) {
                let _ = queue.try_send(outgoing.message);
            }
        }
    }
}

fn keep_connected(address: SocketAddr, queue: &Receiver<Message>) {
    while write_messages(address, queue).is_err() {
        // The peer is unreachable, and the waiting messages will be stale when it returns.
        thread::sleep(ERROR_PAUSE);
        queue.try_iter().for_each(drop);
    }
}

fn write_messages(address: SocketAddr, queue: &Receiver<Message>) -> io::Result<()> {
    let mut stream = TcpStream::connect_timeout(&address, IO_TIMEOUT)?;
    stream.set_write_timeout(Some(IO_TIMEOUT))?;
    // By default TCP holds small writes back, which would delay every round of votes.
    stream.set_nodelay(true)?;
    for message in queue {
        let bytes = encode(&message);
        let length = (bytes.len() as u32).to_be_bytes();
        stream.write_all(&[&length[..], &bytes].concat())?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_excessive_length_is_refused_before_the_message_is_read() {
        let error = |length: usize| {
            let bytes = (length as u32).to_be_bytes();
            read_message(&bytes[..]).unwrap_err().kind()
        };
        assert_eq!(error(MAX_MESSAGE_BYTES), io::ErrorKind::UnexpectedEof);
        assert_eq!(error(MAX_MESSAGE_BYTES + 1), io::ErrorKind::InvalidData);
    }
}
