//! A minimal client for a replica's HTTP API, which opens one connection per request.

use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

/// How long an answer may take.
const PATIENCE: Duration = Duration::from_secs(10);
/// Bytes of an answer at most.
const ANSWER_BYTES_MAX: u64 = 64 << 20;

/// What a browser says to ask a page for this.
pub(crate) fn question(address: &str, path: &str, more: &str) -> String {
    format!("GET {path} HTTP/1.1\r\nHost: {address}\r\n{more}\r\n")
}

/// The body of what is answered.
///
/// # Errors
/// When no answer comes in time, or not the one that was asked for.
pub async fn get(address: &str, path: &str) -> io::Result<String> {
    let asked = async {
        let mut stream = TcpStream::connect(address).await?;
        stream.write_all(question(address, path, "Connection: close\r\n").as_bytes()).await?;
        let mut answer = String::new();
        stream.take(ANSWER_BYTES_MAX).read_to_string(&mut answer).await?;
        let (head, body) = answer.split_once("\r\n\r\n").unwrap_or_default();
        let refused = || io::Error::other(format!("{address}{path}: {head}"));
        if head.starts_with("HTTP/1.1 200") { Ok(body.to_owned()) } else { Err(refused()) }
    };
    tokio::time::timeout(PATIENCE, asked).await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
}
