//! Generate and store the keys that identify users and replicas.
//!
//! A user is identified by a [`PublicKey`]. Get the user's [`KeyPair`] from
//! [`KeyFile::load_or_create`], which generates it on the first run, and pass it to
//! [`ClientBuilder::identity`](crate::client::ClientBuilder::identity). Only one client may use a
//! key at a time.

pub use outvote_client::SessionKey;
pub use outvote_crypto::{KeyFile, KeyFileError, KeyPair, KeyRole, Sign, sign_author, sign_request};
pub use outvote_types::{PublicKey, Signature};
