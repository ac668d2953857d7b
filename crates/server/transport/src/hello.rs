//! The greeting that two replicas exchange after the TLS handshake. It identifies the wire version,
//! the cluster and the connection's class.

use crate::identity::{ClusterIdentity, PARTS_BYTES};
use std::io;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

/// The size of a greeting after its version byte: the class, the cluster digest, and the digests of
/// the committee's parts.
const HELLO_BYTES: usize = 1 + 32 + PARTS_BYTES;

/// The purpose of a connection between two replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Class {
    /// The priority connection, for votes and other messages that consensus waits for.
    Urgent = 0,
    /// The connection for fetched data, such as blocks and state.
    Bulk = 1,
    /// A short connection on which the non-dialling replica announces that it is running, so that
    /// its peer dials it.
    CallbackRequest = 2,
}

impl Class {
    /// The two lasting connections that make up a link between replicas.
    pub const BOTH: [Self; 2] = [Self::Urgent, Self::Bulk];
    const ALL: [Self; 3] = [Self::Urgent, Self::Bulk, Self::CallbackRequest];

    pub(crate) const fn is_urgent(self) -> bool {
        matches!(self, Self::Urgent)
    }
}

/// The reason why a greeting was rejected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HelloRejection {
    /// The greeting has a different version or an unknown connection class.
    OtherVersion,
    /// The committees differ, in the parts with these names.
    OtherCluster(Vec<&'static str>),
    /// The wrong replica of the pair dialled or requested a callback.
    WrongDirection,
}

const WELCOME: u8 = 1;
const OTHER_VERSION: u8 = 2;
/// This code is followed by the responder's part digests, so that both sides can report the
/// difference.
const OTHER_CLUSTER: u8 = 3;
const WRONG_DIRECTION: u8 = 4;

impl HelloRejection {
    /// Describes the rejection in a way that either side can log.
    pub(crate) fn describe(&self) -> String {
        match self {
            Self::OtherVersion => {
                "it runs a release of Outvote with another wire version, so the two connect only once both \
                 are upgraded (`Health` names the machines that must act)"
                    .into()
            }
            Self::OtherCluster(parts) if parts.contains(&"epoch") && parts.contains(&"genesis_salt") => {
                "it is in another epoch, because one of the two nodes has not applied a membership \
                 change yet"
                    .into()
            }
            Self::OtherCluster(parts) => {
                let parts: Vec<String> = parts.iter().map(|part| format!("`{part}`")).collect();
                let parts = if parts.is_empty() { "unspecified fields".into() } else { parts.join(", ") };
                format!("it belongs to another cluster: its committee file and ours differ in {parts}")
            }
            Self::WrongDirection => {
                "the connection was opened in the wrong direction: the member with the lower index must \
                 dial, and the other may only ask it to"
                    .into()
            }
        }
    }
}

/// Sends the greeting and returns the peer's verdict.
///
/// # Errors
/// Fails if the connection ends or the response is invalid.
pub async fn greet<S: AsyncRead + AsyncWrite + Unpin>(
    stream: &mut S,
    class: Class,
    ours: &ClusterIdentity,
) -> io::Result<Result<(), HelloRejection>> {
    let mut hello = vec![ours.wire_version, class as u8];
    hello.extend(ours.cluster.0);
    hello.extend(ours.to_bytes());
    stream.write_all(&hello).await?;
    stream.flush().await?;
    match stream.read_u8().await? {
        WELCOME => Ok(Ok(())),
        OTHER_VERSION => Ok(Err(HelloRejection::OtherVersion)),
        OTHER_CLUSTER => {
            let mut theirs = [0; PARTS_BYTES];
            stream.read_exact(&mut theirs).await?;
            Ok(Err(HelloRejection::OtherCluster(ours.differing(&theirs))))
        }
        WRONG_DIRECTION => Ok(Err(HelloRejection::WrongDirection)),
        _ => Err(io::Error::new(io::ErrorKind::InvalidData, "the handshake response is not recognised")),
    }
}

/// Reads a greeting and responds to it. The inner `Err` is the rejection that was sent.
///
/// # Errors
/// Fails if the connection ends.
pub async fn answer<S: AsyncRead + AsyncWrite + Unpin>(
    stream: &mut S,
    ours: &ClusterIdentity,
    is_theirs_to_dial: bool,
) -> io::Result<Result<Class, HelloRejection>> {
    let verdict = check_hello(stream, ours, is_theirs_to_dial).await?;
    let mut bytes = match &verdict {
        Ok(_) => vec![WELCOME],
        Err(HelloRejection::OtherVersion) => vec![OTHER_VERSION],
        Err(HelloRejection::OtherCluster(_)) => vec![OTHER_CLUSTER],
        Err(HelloRejection::WrongDirection) => vec![WRONG_DIRECTION],
    };
    if bytes == [OTHER_CLUSTER] {
        bytes.extend(ours.to_bytes());
    }
    stream.write_all(&bytes).await?;
    stream.flush().await?;
    Ok(verdict)
}

async fn check_hello<S: AsyncRead + Unpin>(
    stream: &mut S,
    ours: &ClusterIdentity,
    is_theirs_to_dial: bool,
) -> io::Result<Result<Class, HelloRejection>> {
    // M18: check the version before reading more, because another version's greeting may differ.
    if stream.read_u8().await? != ours.wire_version {
        return Ok(Err(HelloRejection::OtherVersion));
    }
    let mut hello = [0; HELLO_BYTES];
    stream.read_exact(&mut hello).await?;
    let mut theirs = [0; PARTS_BYTES];
    theirs.copy_from_slice(&hello[33..]);
    let class = Class::ALL.into_iter().find(|class| *class as u8 == hello[0]);
    Ok(match class {
        None => Err(HelloRejection::OtherVersion),
        Some(_) if hello[1..33] != ours.cluster.0 => {
            Err(HelloRejection::OtherCluster(ours.differing(&theirs)))
        }
        // In each pair, one replica may only dial and the other may only request a callback.
        Some(class) if (class == Class::CallbackRequest) == is_theirs_to_dial => {
            Err(HelloRejection::WrongDirection)
        }
        Some(class) => Ok(class),
    })
}
