//! The socket beneath TLS. It sets TCP options, buffers reads, and limits the bytes accepted before
//! authentication.

use crate::carrier::Carrier;
use crate::connector::Connector;
use crate::error::TransportError;
use crate::limits::{BACKLOG, Limits, MAX_UNAUTHENTICATED_BYTES};
use socket2::{Domain, Protocol, Type};
use std::io::{self, ErrorKind, IoSlice};
use std::net::{Ipv4Addr, Ipv6Addr, Shutdown, SocketAddr, TcpListener};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

/// The read buffer size before authentication.
const UNAUTHENTICATED_READ_BYTES: usize = 4 * 1024;
/// The idle time before the first TCP keepalive probe. A replica has dozens of idle connections,
/// and its peers' periodic messages reveal a dead peer sooner anyway.
const KEEPALIVE_IDLE: Duration = Duration::from_secs(25);
/// The interval between unanswered probes.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(5);

/// A socket with a read buffer. TLS reads 4 KiB at a time, and an extra copy is cheaper than a
/// system call for each read.
#[derive(Debug)]
pub struct Socket {
    inner: Carrier,
    buffer: Box<[u8]>,
    start: usize,
    end: usize,
    /// The number of bytes still accepted before authentication, or `None` afterwards.
    allowance: Option<usize>,
    /// Whether a read was already attempted after the allowance ran out.
    is_used_up: bool,
}

impl Socket {
    /// Wraps a connected socket that is not authenticated yet.
    ///
    /// # Errors
    /// Fails if a socket option cannot be set, because the connection has already ended.
    pub fn new(inner: TcpStream, limits: &Limits) -> io::Result<Self> {
        Self::over(Carrier::Tcp(inner), limits)
    }

    /// Like [`Self::new`], for either carrier.
    pub(crate) fn over(inner: Carrier, limits: &Limits) -> io::Result<Self> {
        if let Carrier::Tcp(tcp) = &inner {
            Self::set_options(tcp, limits)?;
        }
        let buffer = vec![0; UNAUTHENTICATED_READ_BYTES].into_boxed_slice();
        let allowance = Some(MAX_UNAUTHENTICATED_BYTES);
        Ok(Self { inner, buffer, start: 0, end: 0, allowance, is_used_up: false })
    }

    fn set_options(tcp: &TcpStream, limits: &Limits) -> io::Result<()> {
        // Disable Nagle's algorithm, so that a vote does not wait for the previous one's
        // acknowledgement.
        tcp.set_nodelay(true)?;
        let options = socket2::SockRef::from(tcp);
        let keepalive =
            socket2::TcpKeepalive::new().with_time(KEEPALIVE_IDLE).with_interval(KEEPALIVE_INTERVAL);
        options.set_tcp_keepalive(&keepalive)?;
        // F-N11: time out unacknowledged data, because a network that drops packets sends no reset.
        // Other systems lack this option, and rely on `PeerSender::redial`.
        #[cfg(target_os = "linux")]
        options.set_tcp_user_timeout(Some(limits.user_timeout))?;
        #[cfg(not(target_os = "linux"))]
        let _ = limits;
        Ok(())
    }

    pub(crate) const fn is_tcp(&self) -> bool {
        matches!(self.inner, Carrier::Tcp(_))
    }

    /// Marks this connection as part of a link, and puts an urgent one ahead of others that share
    /// its path. Each TCP connection has its own queue anyway.
    pub(crate) fn carry_link(&self, is_urgent: bool) {
        if let Carrier::Stream(stream) = &self.inner {
            stream.carry_link(is_urgent);
        }
    }

    /// Marks the handshake as complete, which lifts the byte limit and enlarges the read buffer.
    pub fn trust(&mut self, read_bytes: usize) {
        self.allowance = None;
        let mut buffer = vec![0; read_bytes.max(self.end - self.start)].into_boxed_slice();
        buffer[..self.end - self.start].copy_from_slice(&self.buffer[self.start..self.end]);
        self.end -= self.start;
        self.start = 0;
        self.buffer = buffer;
    }

    /// Configures the socket for a client. Limits the kernel's buffers in each direction, which use
    /// twice that size with overhead, and lets the client pause for as long as a write may take.
    ///
    /// # Errors
    /// Fails if the connection has already ended.
    pub fn bound(&self, limits: &Limits) -> io::Result<()> {
        // The overlay bounds its own buffers.
        let Carrier::Tcp(tcp) = &self.inner else { return Ok(()) };
        let options = socket2::SockRef::from(tcp);
        // TCP treats a peer that stops reading as dead, but a client may just be a sleeping laptop
        // or be busy writing to its database. The data queued for it is bounded (F-N13).
        #[cfg(target_os = "linux")]
        options.set_tcp_user_timeout(Some(limits.stall_timeout))?;
        options.set_recv_buffer_size(limits.client_socket_bytes)?;
        options.set_send_buffer_size(limits.client_socket_bytes)
    }

    /// Moves the socket to the current tokio runtime.
    ///
    /// # Errors
    /// Fails if no file descriptor is available.
    pub fn rehome(&mut self) -> io::Result<()> {
        if let Carrier::Tcp(tcp) = &mut self.inner {
            let twin = socket2::SockRef::from(&*tcp).try_clone()?;
            twin.set_nonblocking(true)?;
            *tcp = TcpStream::from_std(twin.into())?;
        }
        Ok(())
    }

    fn poll_fill(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let max = self.allowance.unwrap_or(usize::MAX).min(self.buffer.len());
        if max == 0 {
            return self.poll_used_up(cx);
        }
        let mut room = ReadBuf::new(&mut self.buffer[..max]);
        ready!(Pin::new(&mut self.inner).poll_read(cx, &mut room))?;
        self.start = 0;
        self.end = room.filled().len();
        if let Some(allowance) = self.allowance.as_mut() {
            *allowance -= self.end;
        }
        Poll::Ready(Ok(()))
    }

    /// Handles a read after the unauthenticated allowance has run out.
    ///
    /// TLS keeps reading after the handshake while data is available, and the first application
    /// record may exceed the allowance. Returning `Pending` once lets TLS report the finished
    /// handshake, which lifts the limit. A second attempt means that the handshake itself is too
    /// long.
    fn poll_used_up(&mut self, cx: &Context<'_>) -> Poll<io::Result<()>> {
        if self.is_used_up {
            let reason = "too much data was sent before authentication";
            return Poll::Ready(Err(io::Error::new(ErrorKind::InvalidData, reason)));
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

/// Listens on an address. `[::]` covers all IPv6 and IPv4 addresses, regardless of the system's
/// default.
///
/// # Errors
/// Fails if the port is in use or the operating system refuses it.
pub fn bind(address: SocketAddr) -> Result<TcpListener, TransportError> {
    let listening = match listen(address) {
        // Fall back to IPv4 on a machine without IPv6.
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
    // Allow a restart to bind while old connections are still in TIME_WAIT. Windows allows that
    // anyway, and there the option would let two replicas listen on one port.
    #[cfg(unix)]
    socket.set_reuse_address(true)?;
    socket.set_nonblocking(true)?;
    socket.bind(&address.into())?;
    socket.listen(BACKLOG)?;
    Ok(socket.into())
}

/// A listener that frees its port on drop. Closing the socket is not enough, because a child
/// process holds copies of all sockets between fork and exec.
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
        // On systems that cannot shut down a listener, closing it has to suffice.
        let _ = socket2::SockRef::from(&self.0).shutdown(Shutdown::Both);
    }
}

/// The place where a replica accepts connections: a TCP port, a transport, or both. It stays open
/// across membership changes, so connections that arrive between two epochs wait instead of being
/// refused. Dropping this value frees the port.
#[derive(Debug)]
pub struct Port {
    pub(crate) tcp: Option<TcpListener>,
    pub(crate) connector: Connector,
}

impl Port {
    /// Accepts the connections of `tcp` and the streams of `connector`, which also dials the peers.
    #[must_use]
    pub const fn new(tcp: Option<TcpListener>, connector: Connector) -> Self {
        Self { tcp, connector }
    }
}

impl From<TcpListener> for Port {
    fn from(listener: TcpListener) -> Self {
        Self::new(Some(listener), Connector::default())
    }
}

impl Drop for Port {
    fn drop(&mut self) {
        if let Some(tcp) = &self.tcp {
            // Shut down explicitly, for the same reason as in `ListenerGuard`.
            let _ = socket2::SockRef::from(tcp).shutdown(Shutdown::Both);
        }
    }
}
