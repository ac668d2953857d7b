//! A minimal plain-HTTP client for a replica's own routes.

use std::io;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

/// Sends `GET path` to `host` (`HOST:PORT`), and returns at most `bytes_max` bytes of the response,
/// including its headers. The caller sets the timeout.
pub async fn get(host: &str, path: &str, bytes_max: u64) -> io::Result<String> {
    let mut stream = TcpStream::connect(host).await?;
    stream
        .write_all(format!("GET {path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n").as_bytes())
        .await?;
    let mut bytes = Vec::new();
    stream.take(bytes_max).read_to_end(&mut bytes).await?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
