//! The messenger's network: friend `n` has the key with the seed `n`, and listens on loopback at
//! the first port plus `n`. A stream starts with its sender's number.

use outvote::transport::Transport;
use outvote::{KeyPair, PublicKey, peer};
use std::io;
use std::net::Ipv4Addr;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;

const FRIENDS_MAX: u8 = 10;

pub(crate) fn key_pair(friend: u8) -> KeyPair {
    KeyPair::from_seed([friend; 32])
}

pub(crate) fn number_of(key: &PublicKey) -> Option<u8> {
    (0..FRIENDS_MAX).find(|friend| key_pair(*friend).public_key() == *key)
}

pub(crate) async fn listen(me: u8, first_port: u16) -> io::Result<impl Transport> {
    let address = move |friend: u8| (Ipv4Addr::LOCALHOST, first_port + u16::from(friend));
    let listener = TcpListener::bind(address(me)).await?;
    let (streams, incoming) = mpsc::channel(16);
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let streams = streams.clone();
            tokio::spawn(async move {
                if let (Ok(()), Ok(friend)) = (stream.set_nodelay(true), stream.read_u8().await) {
                    drop(streams.send((key_pair(friend).public_key().0, stream)).await);
                }
            });
        }
    });
    let open = move |key: [u8; 32]| async move {
        let friend = number_of(&PublicKey(key)).ok_or(io::ErrorKind::NotFound)?;
        let mut stream = TcpStream::connect(address(friend)).await?;
        stream.set_nodelay(true)?;
        stream.write_u8(me).await?;
        Ok::<_, io::Error>(stream)
    };
    Ok(peer::transport(open, incoming))
}
