//! The server side of a connection.

use crate::frame::{Frame, READ_BYTES, write};
use std::future::Future;
use std::io;
use tokio::io::BufReader;
use tokio::net::TcpListener;
use tokio::sync::mpsc;

/// Serves all connections, handling each request in its own task.
///
/// # Errors
/// Fails if accepting a connection fails.
pub async fn serve<Answer, Answered>(listener: TcpListener, answer: Answer) -> io::Result<()>
where
    Answer: Fn(Frame) -> Answered + Clone + Send + 'static,
    Answered: Future<Output = (u8, Vec<u8>)> + Send + 'static,
{
    loop {
        let (stream, _) = listener.accept().await?;
        stream.set_nodelay(true)?;
        let (read, half) = stream.into_split();
        let (frames, outgoing) = mpsc::unbounded_channel();
        tokio::spawn(write(half, outgoing));
        let answer = answer.clone();
        tokio::spawn(async move {
            let mut read = BufReader::with_capacity(READ_BYTES, read);
            while let Ok(request) = Frame::read(&mut read).await {
                let frames = frames.clone();
                let id = request.id;
                let answered = answer(request);
                tokio::spawn(async move {
                    let (kind, body) = answered.await;
                    // The connection may have closed.
                    let _ = frames.send(Frame { id, kind, body });
                });
            }
        });
    }
}
