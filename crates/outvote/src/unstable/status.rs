//! An application's own part of the replica's status, and its notes in `doctor`.
//!
//! The replica publishes a [`StatusPart`], which becomes a field of the status that clients get.
//! Call [`register_status_part`] at the start of `main`, so that the commands `status` and `doctor`
//! show it. The HTTP route `/status` omits it.
//!
//! ```
//! use outvote::unstable::status::{Note, StatusPart, register_status_part, status_part};
//!
//! #[derive(Default, serde::Serialize, serde::Deserialize)]
//! #[serde(default)]
//! struct Prices {
//!     failed_downloads: u64,
//! }
//!
//! impl StatusPart for Prices {
//!     const NAME: &'static str = "prices";
//!
//!     fn notes(&self) -> Vec<Note> {
//!         let note = || Note {
//!             message: format!("{} downloads have failed", self.failed_downloads),
//!             remedy: "check that the replica can reach the exchange".into(),
//!         };
//!         (self.failed_downloads > 0).then(note).into_iter().collect()
//!     }
//! }
//!
//! fn on_failure(replica: &outvote::NodeHandle, failed_downloads: u64) {
//!     outvote::unstable::status::publish_status_part(replica, &Prices { failed_downloads });
//! }
//!
//! register_status_part::<Prices>();
//! let status = outvote::replica::Status::from_json(r#"{"prices": {"failed_downloads": 2}}"#);
//! assert_eq!(status_part::<Prices>(&status.unwrap()).unwrap().failed_downloads, 2);
//! ```

pub use outvote_node::extension::{Note, StatusPart, publish_status_part, register_status_part, status_part};
