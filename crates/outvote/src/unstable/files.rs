//! An application's own files in the replica directory, which are not replicated.
//!
//! | Constructor | Folder | Backup and restore | Successor cluster | Retired copy |
//! | --- | --- | --- | --- | --- |
//! | [`AppFile::secret`] | `keys/` | Copied | Kept | |
//! | [`AppFile::cache`] | `data/` | Omitted | Retired | Kept |
//! | [`AppFile::cache_of_commands`] | `data/` | Omitted | Retired | Deleted when old |
//!
//! Call [`register_files`] at the start of `main`. The registration applies to the whole process,
//! because commands such as `restore` change the directory without creating the application.
//!
//! ```
//! use outvote::unstable::files::{AppFile, register_files};
//!
//! const API_KEY: AppFile = AppFile::secret("exchange.key");
//! const PRICES: AppFile = AppFile::cache("prices");
//!
//! register_files(&[API_KEY, PRICES]);
//! assert!(PRICES.path("ada".as_ref()).ends_with("ada/data/prices"));
//! ```

pub use outvote_node::extension::{AppFile, register_files};
