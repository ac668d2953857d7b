//! A request-response connection to another node's client port, with one request at a time.

use outvote_transport::{Connector, FrameReader, FrameWriter, Limits};
use outvote_types::{PublicKey, ToClient, ToReplica, decode, encode};
use std::time::Duration;

/// The timeout for connecting.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// A connection that is opened on demand, and reopened after it fails.
#[derive(Debug, Default)]
pub(crate) struct PeerConnection(Option<Connection>);

#[derive(Debug)]
struct Connection {
    address: String,
    reader: FrameReader,
    writer: FrameWriter,
    /// The link key that the remote node proved in the handshake.
    shown: PublicKey,
}

/// The node to which a request goes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Target<'a> {
    pub(crate) address: &'a str,
    /// The link key that is listed with the address. A transport needs it to find the node.
    pub(crate) listed: Option<PublicKey>,
    /// The link key that the node must prove.
    pub(crate) expected: Option<PublicKey>,
}

impl<'a> Target<'a> {
    pub(crate) const fn pinned(address: &'a str, link_key: PublicKey) -> Self {
        Self { address, listed: Some(link_key), expected: Some(link_key) }
    }
}

impl PeerConnection {
    /// Sends `messages` to the node with link key `key`, and waits for the response to the last
    /// one.
    pub(crate) async fn ask_of(
        &mut self,
        connector: &Connector,
        address: &str,
        key: PublicKey,
        messages: &[ToReplica],
        time_limit: Duration,
    ) -> Result<ToClient, String> {
        Ok(self.ask(connector, Target::pinned(address, key), messages, time_limit).await?.0)
    }

    /// Like `ask_of`, but accepts any node at the address if no key is expected. Also returns the
    /// node's link key. The error is a human-readable message.
    pub(crate) async fn ask(
        &mut self,
        connector: &Connector,
        Target { address, listed, expected }: Target<'_>,
        messages: &[ToReplica],
        time_limit: Duration,
    ) -> Result<(ToClient, PublicKey), String> {
        let frames: Vec<Vec<u8>> = messages.iter().map(encode).collect();
        let asking = async {
            // Take the connection out of `self`, so that after a timeout a late response cannot be
            // mistaken for the next one. The connection may have closed long ago, because all
            // connections close when an epoch ends.
            if let Some(mut connection) = self.0.take().filter(|connection| connection.address == address)
                && let Ok(answer) = connection.ask(&frames).await
            {
                return Ok((answer, self.0.insert(connection).shown));
            }
            let limits = Limits { handshake_timeout: CONNECT_TIMEOUT, ..Limits::default() };
            let (reader, writer, shown) = connector
                .connect_unpinned(address, expected.or(listed), &limits)
                .await
                .map_err(|error| error.to_string())?;
            if expected.is_some_and(|expected| expected != shown) {
                return Err(format!(
                    "a different node answers at {address}: its key is not the expected one"
                ));
            }
            let mut connection = Connection { address: address.into(), reader, writer, shown };
            let answer = connection.ask(&frames).await?;
            Ok((answer, self.0.insert(connection).shown))
        };
        tokio::time::timeout(time_limit, asking)
            .await
            .unwrap_or_else(|_| Err(format!("{address} does not answer")))
    }
}

impl Connection {
    async fn ask(&mut self, frames: &[Vec<u8>]) -> Result<ToClient, String> {
        self.writer.send(frames).await.map_err(|error| error.to_string())?;
        loop {
            let frame = self.reader.next().await.map_err(|error| error.to_string())?;
            let frame = frame.ok_or_else(|| format!("{} closed the connection", self.address))?;
            match decode(&frame).map_err(|error| error.to_string())? {
                // Skip the messages that every client receives unsolicited.
                ToClient::Welcome { .. } | ToClient::NotYet(_) => {}
                answer => return Ok(answer),
            }
        }
    }
}
