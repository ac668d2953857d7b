//! A TCP socket under TLS: tuned, counted until its other end is authenticated, and read in large
//! pieces.

use crate::error::TransportError;
use crate::limits::{BACKLOG, Limits, MAX_UNAUTHENTICATED_BYTES};
use socket2::{Domain, Protocol, Type};
use std::io::{self, ErrorKind, IoSlice};
use std::net::{Ipv4Addr, Ipv6Addr, Shutdown, SocketAddr, TcpListener};
use std::os::fd::AsFd as _;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

/// What is read at once while nobody is authenticated.
const STRANGER_READ_BYTES: usize = 4 * 1024;
/// TCP asks whether a silent other end still lives after this long, and then as often.
const KEEPALIVE: Duration = Duration::from_secs(5);

/// A socket with its read buffer. TLS asks for 4 KiB at a time, and a system call for each would
/// cost more than the copy.
#[derive(Debug)]
pub struct Socket {
    inner: TcpStream,
    buffer: Box<[u8]>,
    start: usize,
    end: usize,
    /// How much may still come in before authentication; `None` once that is done.
    allowance: Option<usize>,
    /// Whether it was used up, and somebody wanted more.
    is_used_up: bool,
}

impl Socket {
    /// Takes a connected socket, whose other end is a stranger.
    ///
    /// # Errors
    /// When the system refuses an option, because the connection has ended already.
    pub fn new(inner: TcpStream, limits: &Limits) -> io::Result<Self> {
        // A vote must not wait for the acknowledgement of the one before it.
        inner.set_nodelay(true)?;
        let options = socket2::SockRef::from(&inner);
        let keepalive = socket2::TcpKeepalive::new().with_time(KEEPALIVE).with_interval(KEEPALIVE);
        options.set_tcp_keepalive(&keepalive)?;
        // F-N11: what is not acknowledged for this long ends the connection; a black hole sends no
        // reset.
        #[cfg(target_os = "linux")]
        options.set_tcp_user_timeout(Some(limits.user_timeout))?;
        #[cfg(not(target_os = "linux"))]
        let _ = limits;
        let buffer = vec![0; STRANGER_READ_BYTES].into_boxed_slice();
        let allowance = Some(MAX_UNAUTHENTICATED_BYTES);
        Ok(Self { inner, buffer, start: 0, end: 0, allowance, is_used_up: false })
    }

    /// The other end is known now: no more counting, and larger reads.
    pub fn trust(&mut self, read_bytes: usize) {
        self.allowance = None;
        let mut buffer = vec![0; read_bytes.max(self.end - self.start)].into_boxed_slice();
        buffer[..self.end - self.start].copy_from_slice(&self.buffer[self.start..self.end]);
        (self.end, self.start, self.buffer) = (self.end - self.start, 0, buffer);
    }

    /// The other end is a client. Bounds what the system holds of this connection in each direction
    /// (twice as much, with what it costs to hold it), and lets the client pause for as long as a
    /// write may take.
    ///
    /// # Errors
    /// When the connection has ended already.
    pub fn bound(&self, limits: &Limits) -> io::Result<()> {
        let options = socket2::SockRef::from(&self.inner);
        // A peer that does not read lets nothing in, and to TCP that is as good as dead. A laptop
        // that sleeps is not, nor is a follower that writes to its database. What waits for it has
        // a bound (F-N13).
        #[cfg(target_os = "linux")]
        options.set_tcp_user_timeout(Some(limits.stall_timeout))?;
        options.set_recv_buffer_size(limits.client_socket_bytes)?;
        options.set_send_buffer_size(limits.client_socket_bytes)
    }

    /// Has this runtime, and no longer the one that made it, watch the socket.
    ///
    /// # Errors
    /// When the system has no file descriptor left.
    pub fn rehome(&mut self) -> io::Result<()> {
        let twin = self.inner.as_fd().try_clone_to_owned()?;
        self.inner = TcpStream::from_std(twin.into())?;
        Ok(())
    }

    fn poll_fill(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let most = self.allowance.unwrap_or(usize::MAX).min(self.buffer.len());
        if most == 0 {
            return self.poll_used_up(cx);
        }
        let mut room = ReadBuf::new(&mut self.buffer[..most]);
        ready!(Pin::new(&mut self.inner).poll_read(cx, &mut room))?;
        (self.start, self.end) = (0, room.filled().len());
        if let Some(allowance) = self.allowance.as_mut() {
            *allowance -= self.end;
        }
        Poll::Ready(Ok(()))
    }

    /// Nothing more is read of a stranger. Behind a handshake that is done TLS reads on for as long
    /// as there is something, up to a whole record of what the other end says next, which may be
    /// longer than the allowance. So it hears once that there is nothing: then it ends the
    /// handshake, and the rest is read after that. If it asks again, there is no end to the
    /// handshake.
    fn poll_used_up(&mut self, cx: &Context<'_>) -> Poll<io::Result<()>> {
        if self.is_used_up {
            let why = "too much was sent before authentication";
            return Poll::Ready(Err(io::Error::new(ErrorKind::InvalidData, why)));
        }
        self.is_used_up = true;
        cx.waker().wake_by_ref();
        Poll::Pending
    }
}

impl AsyncRead for Socket {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, out: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        if this.start == this.end {
            ready!(this.poll_fill(cx))?;
        }
        let count = out.remaining().min(this.end - this.start);
        out.put_slice(&this.buffer[this.start..this.start + count]);
        this.start += count;
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Socket {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.get_mut().inner).poll_write(cx, bytes)
    }
    fn poll_write_vectored(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.get_mut().inner).poll_write_vectored(cx, slices)
    }
    fn is_write_vectored(&self) -> bool {
        self.inner.is_write_vectored()
    }
    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().inner).poll_flush(cx)
    }
    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.get_mut().inner).poll_shutdown(cx)
    }
}

/// Listens at an address. `[::]` is every address of this machine, IPv4 ones among them, whatever
/// the system's default is.
///
/// # Errors
/// When the port is in use, or the system does not let us.
pub fn bind(address: SocketAddr) -> Result<TcpListener, TransportError> {
    let listening = match listen(address) {
        // A machine without IPv6.
        Err(error) if address.ip() == Ipv6Addr::UNSPECIFIED && error.kind() != ErrorKind::AddrInUse => {
            listen(SocketAddr::from((Ipv4Addr::UNSPECIFIED, address.port())))
        }
        done => done,
    };
    listening.map_err(|source| match source.kind() {
        ErrorKind::AddrInUse => TransportError::PortInUse { address },
        _ => TransportError::Bind { address, source },
    })
}

fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = socket2::Socket::new(Domain::for_address(address), Type::STREAM, Some(Protocol::TCP))?;
    if address.is_ipv6() {
        socket.set_only_v6(false)?;
    }
    // A restart does not wait until the system has forgotten the connections of before.
    socket.set_reuse_address(true)?;
    socket.set_nonblocking(true)?;
    socket.bind(&address.into())?;
    socket.listen(BACKLOG)?;
    Ok(socket.into())
}

/// A listener whose port is free once this is dropped. To close it is not enough: a program that
/// another thread starts just then has copies of all open sockets until it runs.
#[derive(Debug)]
pub struct ListenerGuard(tokio::net::TcpListener);

impl From<tokio::net::TcpListener> for ListenerGuard {
    fn from(listener: tokio::net::TcpListener) -> Self {
        Self(listener)
    }
}

impl std::ops::Deref for ListenerGuard {
    type Target = tokio::net::TcpListener;
    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

impl Drop for ListenerGuard {
    fn drop(&mut self) {
        // Where the system does not end a listener so, closing it has to do.
        let _ = socket2::SockRef::from(&self.0).shutdown(Shutdown::Both);
    }
}

/// A port that stays open from the links of one epoch to those of the next: who connects in between
/// waits, and is not refused. It is free once this is dropped.
#[derive(Debug)]
pub struct Port(pub(crate) TcpListener);

impl From<TcpListener> for Port {
    fn from(listener: TcpListener) -> Self {
        Self(listener)
    }
}

impl Drop for Port {
    fn drop(&mut self) {
        // As for a `ListenerGuard`.
        let _ = socket2::SockRef::from(&self.0).shutdown(Shutdown::Both);
    }
}
