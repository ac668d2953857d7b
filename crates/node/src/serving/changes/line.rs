//! A connection to another node's port for clients, on which one thing is asked at a time.

use outvote_transport::{FrameReader, FrameWriter, Limits, connect_anybody};
use outvote_types::{PublicKey, ToClient, ToReplica, decode, encode};
use std::time::Duration;

/// How long connecting may take.
const CONNECT_PATIENCE: Duration = Duration::from_secs(2);

/// It is made when it is needed, and again after it broke.
#[derive(Debug, Default)]
pub(crate) struct Line(Option<Connection>);

#[derive(Debug)]
struct Connection {
    address: String,
    reader: FrameReader,
    writer: FrameWriter,
    /// The link key of who is there.
    shown: PublicKey,
}

impl Line {
    /// Says this to the holder of a link key, and waits for the answer to the last of it.
    pub(crate) async fn ask_of(
        &mut self,
        address: &str,
        key: PublicKey,
        messages: &[ToReplica],
        patience: Duration,
    ) -> Result<ToClient, String> {
        Ok(self.ask((address, Some(key)), messages, patience).await?.0)
    }

    /// Without a key to whoever is at the address, whose link key is told. An error is in words.
    pub(crate) async fn ask(
        &mut self,
        (address, expected): (&str, Option<PublicKey>),
        messages: &[ToReplica],
        patience: Duration,
    ) -> Result<(ToClient, PublicKey), String> {
        let frames: Vec<Vec<u8>> = messages.iter().map(encode).collect();
        let asking = async {
            // Taken out, so that no late answer is mistaken for the next one's. It may have ended
            // long ago: all do at a border.
            if let Some(mut connection) = self.0.take().filter(|connection| connection.address == address)
                && let Ok(answer) = connection.ask(&frames).await
            {
                return Ok((answer, self.0.insert(connection).shown));
            }
            let limits = Limits { handshake_timeout: CONNECT_PATIENCE, ..Limits::default() };
            let (reader, writer, shown) =
                connect_anybody(address, &limits).await.map_err(|error| error.to_string())?;
            if expected.is_some_and(|expected| expected != shown) {
                return Err(format!("somebody else answers at {address}"));
            }
            let mut connection = Connection { address: address.into(), reader, writer, shown };
            let answer = connection.ask(&frames).await?;
            Ok((answer, self.0.insert(connection).shown))
        };
        tokio::time::timeout(patience, asking)
            .await
            .unwrap_or_else(|_| Err(format!("{address} does not answer")))
    }
}

impl Connection {
    async fn ask(&mut self, frames: &[Vec<u8>]) -> Result<ToClient, String> {
        self.writer.send(frames).await.map_err(|error| error.to_string())?;
        loop {
            let frame = self.reader.next().await.map_err(|error| error.to_string())?;
            let frame =
                frame.ok_or_else(|| format!("{} has hung up, as an older program does", self.address))?;
            match decode(&frame).map_err(|error| error.to_string())? {
                // Every client is told these.
                ToClient::Welcome { .. } | ToClient::NotYet(_) => {}
                answer => return Ok(answer),
            }
        }
    }
}
