//! A shuttle-based replacement for the `sync` module of the crate under test.

pub use crate::tasks;
pub use shuttle::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError, atomic, mpsc};

/// Threads whose panics stay contained, as in a real process. Under shuttle, a panic would
/// otherwise abort the whole test.
pub mod thread {
    use std::io;
    use std::panic::{AssertUnwindSafe, catch_unwind};

    /// Like `std::thread::Result`.
    pub type Result<T> = std::thread::Result<T>;

    /// Like `std::thread::Builder`.
    #[derive(Debug, Default)]
    pub struct Builder(Option<String>);

    impl Builder {
        /// Creates a builder for an unnamed thread.
        #[must_use]
        pub const fn new() -> Self {
            Self(None)
        }

        /// Sets the thread's name.
        #[must_use]
        pub fn name(self, name: String) -> Self {
            Self(Some(name))
        }

        /// Starts the thread.
        ///
        /// # Errors
        /// Never fails.
        pub fn spawn<T: Send + 'static>(
            self,
            body: impl FnOnce() -> T + Send + 'static,
        ) -> io::Result<JoinHandle<T>> {
            let mut builder = shuttle::thread::Builder::new();
            if let Some(name) = self.0 {
                builder = builder.name(name);
            }
            builder.spawn(move || catch_unwind(AssertUnwindSafe(body))).map(JoinHandle)
        }
    }

    /// Starts a thread without a name.
    pub fn spawn<T: Send + 'static>(body: impl FnOnce() -> T + Send + 'static) -> JoinHandle<T> {
        JoinHandle(shuttle::thread::spawn(move || catch_unwind(AssertUnwindSafe(body))))
    }

    /// A handle to a running thread.
    #[derive(Debug)]
    pub struct JoinHandle<T>(shuttle::thread::JoinHandle<Result<T>>);

    impl<T> JoinHandle<T> {
        /// Waits for the thread to finish.
        ///
        /// # Errors
        /// Fails if the thread panicked.
        pub fn join(self) -> Result<T> {
            self.0.join().and_then(|ended| ended)
        }
    }
}
