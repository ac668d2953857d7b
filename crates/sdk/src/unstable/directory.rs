//! A client's directory on disk, which lets a program continue where its last run ended. This
//! module needs the Cargo feature `directory`.
//!
//! | Job | Start with |
//! | --- | --- |
//! | Find a cluster from a link | [`ClusterLocator`] and [`ClientDir::fetch_committee`] |
//! | Connect, and follow membership changes | [`ClientDir::connect`] |
//! | Keep the users' keys | [`ClientDir::identities`] |
//! | Execute a request once, even across a crash | [`Sender`] |
//! | Keep a file of your own for each user | [`Identity::data_file`] and [`files`] |
//! | Keep one for all users | [`ClientDir::application_path`] |
//! | Follow a cluster that has lost its quorum | [`ClientDir::attendance`] and [`Successor`] |
//!
//! ```no_run
//! use outvote_sdk::unstable::directory::{ClientDir, ClusterLocator, Error, Sender};
//! use outvote_sdk::unstable::directory::{files, settled};
//!
//! async fn order(locator: &ClusterLocator, item: &str) -> Result<(), Error> {
//!     let dir = ClientDir::new("shop-data");
//!     if !dir.has_committee()? {
//!         dir.install_committee(&dir.fetch_committee(locator).await?)?;
//!     }
//!     let (ada, _is_new) = dir.identities().load_or_create("ada")?;
//!
//!     // A file of the application's own, which follows Ada if the cluster moves.
//!     let cluster = dir.committee()?.committee.cluster_id();
//!     ada.migrate_files(&["last-order"], &cluster, &dir);
//!     let last_order = ada.data_file(&cluster, "last-order");
//!
//!     // If the program is killed now, its next run sends this request first.
//!     let sender = Sender::new(&dir, ada, None, |_event| {})?;
//!     settled(sender.submit(item.into()).await?)?;
//!     files::replace(&last_order, item.as_bytes())
//! }
//! ```

#[doc(inline)]
pub use outvote_client_dir::{
    ClientDir, Error,
    clock::cluster_now_us,
    connection::settled,
    discovery::{Attendance, ClusterLocator, Signer, Successor},
    files,
    identities::{Identities, Identity},
    seen::ResponseRecord,
    sending::Sender,
};
