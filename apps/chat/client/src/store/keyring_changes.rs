//! Notices when a task or another process has changed the keyring.

use super::keyring::KeyringData;
use super::keyring_handle::Keyring;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::sleep;

/// How often the keyring is compared. This involves no replica.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

impl Keyring {
    /// Returns a future that ends once the keyring differs from its contents at this call. Without
    /// a keyring, it never ends.
    #[doc(hidden)]
    pub fn changed(keyring: Option<Arc<Self>>) -> impl Future<Output = ()> {
        let before = keyring.as_ref().map(|keyring| Box::new(keyring.read(KeyringData::clone)));
        async move {
            let Some((keyring, before)) = keyring.zip(before) else { return std::future::pending().await };
            loop {
                sleep(CHECK_INTERVAL).await;
                // The next change of the file reports a failure.
                let _ = keyring.reload();
                if keyring.read(|data| *data != *before) {
                    return;
                }
            }
        }
    }
}
