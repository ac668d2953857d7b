//! A replica's page, over plain HTTP: whether it answers, and what time it has.

use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

/// How long a page may take to answer.
const TIMEOUT: Duration = Duration::from_secs(2);
/// Bytes of the answer that are looked at.
const ANSWER_BYTES_MAX: u64 = 4096;

/// What the page at this address answers to `/livez`, head and all; nothing if it does not answer.
pub(crate) async fn livez(page: &str) -> Option<String> {
    get(page, "/livez").await
}

/// The same for any path.
pub(crate) async fn get(page: &str, path: &str) -> Option<String> {
    let answer = tokio::time::timeout(TIMEOUT, ask(page, path, ANSWER_BYTES_MAX)).await;
    answer.ok()?.ok().filter(|answer| !answer.is_empty())
}

/// So many bytes of what the page answers, however long that takes.
pub(crate) async fn ask(page: &str, path: &str, bytes_max: u64) -> io::Result<String> {
    let mut stream = TcpStream::connect(page).await?;
    stream
        .write_all(format!("GET {path} HTTP/1.1\r\nHost: {page}\r\nConnection: close\r\n\r\n").as_bytes())
        .await?;
    let mut bytes = Vec::new();
    stream.take(bytes_max).read_to_end(&mut bytes).await?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
