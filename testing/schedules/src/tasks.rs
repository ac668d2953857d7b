//! Wrappers for tokio's synchronisation types that let the scheduler switch threads before each
//! operation.

use shuttle::sync::atomic::{AtomicBool, Ordering};

pub use tokio::sync::oneshot;

/// Lets the scheduler switch threads. Shuttle treats every atomic load as a scheduling point.
fn yield_point() {
    AtomicBool::new(false).load(Ordering::SeqCst);
}

/// Wraps tokio's `Notify`.
#[derive(Debug, Default)]
pub struct Notify(tokio::sync::Notify);

impl Notify {
    /// Same as in tokio.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Same as in tokio.
    pub fn notify_one(&self) {
        yield_point();
        self.0.notify_one();
    }

    /// Same as in tokio.
    pub async fn notified(&self) {
        yield_point();
        self.0.notified().await;
    }
}

pub use semaphore::{OwnedSemaphorePermit, Semaphore};

mod semaphore {
    use super::yield_point;
    use std::sync::Arc;
    use tokio::sync::{AcquireError, TryAcquireError};

    /// Wraps tokio's `Semaphore`.
    #[derive(Debug)]
    pub struct Semaphore(Arc<tokio::sync::Semaphore>);

    impl Semaphore {
        /// Same as in tokio.
        #[must_use]
        pub fn new(permits: usize) -> Self {
            Self(Arc::new(tokio::sync::Semaphore::new(permits)))
        }

        /// Same as in tokio.
        pub fn add_permits(&self, count: usize) {
            yield_point();
            self.0.add_permits(count);
        }

        /// Same as in tokio.
        ///
        /// # Errors
        /// Fails if the semaphore is closed.
        pub async fn acquire_many_owned(
            self: Arc<Self>,
            count: u32,
        ) -> Result<OwnedSemaphorePermit, AcquireError> {
            yield_point();
            let permit = Arc::clone(&self.0).acquire_many_owned(count).await?;
            Ok(OwnedSemaphorePermit(Some(permit)))
        }

        /// Same as in tokio.
        ///
        /// # Errors
        /// Fails if no permit is available or the semaphore is closed.
        pub fn try_acquire_owned(self: Arc<Self>) -> Result<OwnedSemaphorePermit, TryAcquireError> {
            yield_point();
            let permit = Arc::clone(&self.0).try_acquire_owned()?;
            Ok(OwnedSemaphorePermit(Some(permit)))
        }
    }

    /// Wraps tokio's `OwnedSemaphorePermit`.
    #[derive(Debug)]
    pub struct OwnedSemaphorePermit(Option<tokio::sync::OwnedSemaphorePermit>);

    impl Drop for OwnedSemaphorePermit {
        fn drop(&mut self) {
            yield_point();
            self.0 = None;
        }
    }
}

/// Wraps tokio's unbounded channel.
pub mod mpsc {
    use super::yield_point;
    use tokio::sync::mpsc::{self, error::SendError};

    /// Same as in tokio.
    #[must_use]
    pub fn unbounded_channel<T>() -> (UnboundedSender<T>, UnboundedReceiver<T>) {
        let (sender, receiver) = mpsc::unbounded_channel();
        (UnboundedSender(sender), UnboundedReceiver(receiver))
    }

    /// Wraps tokio's `UnboundedSender`.
    #[derive(Debug)]
    pub struct UnboundedSender<T>(mpsc::UnboundedSender<T>);

    impl<T> Clone for UnboundedSender<T> {
        fn clone(&self) -> Self {
            Self(self.0.clone())
        }
    }

    impl<T> UnboundedSender<T> {
        /// Same as in tokio.
        #[must_use]
        pub fn is_closed(&self) -> bool {
            yield_point();
            self.0.is_closed()
        }

        /// Same as in tokio.
        ///
        /// # Errors
        /// Fails if the receiver was dropped.
        pub fn send(&self, message: T) -> Result<(), SendError<T>> {
            yield_point();
            self.0.send(message)
        }
    }

    /// Wraps tokio's `UnboundedReceiver`.
    #[derive(Debug)]
    pub struct UnboundedReceiver<T>(mpsc::UnboundedReceiver<T>);

    impl<T> UnboundedReceiver<T> {
        /// Same as in tokio.
        pub async fn recv_many(&mut self, messages: &mut Vec<T>, limit: usize) -> usize {
            yield_point();
            self.0.recv_many(messages, limit).await
        }
    }
}
