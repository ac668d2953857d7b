//! Records which application a replica directory belongs to. This program contains two
//! applications, and neither can interpret the other's state.

use crate::failure::Failure;
use crate::files;
use clap::ValueEnum;
use outvote::{Application, NodeDir, NodeError};
use outvote_node::ReplicaFile;
use outvote_operator::snapshot_source::SnapshotSource;
use std::io::ErrorKind;
use std::path::Path;

/// The applications in this program.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum App {
    /// The group chat.
    Chat,
    /// The key-value store.
    Kv,
    /// The key-value store with a public log, which some benchmarks need.
    #[cfg(feature = "laboratory")]
    PublicKv,
}

impl App {
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Chat => "chat",
            Self::Kv => "kv",
            #[cfg(feature = "laboratory")]
            Self::PublicKv => outvote_bench::PublicKv::NAME,
        }
    }

    /// Returns the built-in application with this name, if there is one.
    pub(crate) fn named(name: &str) -> Option<Self> {
        Self::value_variants().iter().copied().find(|app| app.word() == name)
    }

    /// Creates an instance of the application.
    pub(crate) fn boxed(self) -> Box<dyn Application> {
        match self {
            Self::Chat => Box::new(outvote_chat::Chat),
            Self::Kv => Box::new(outvote_kv::Kv),
            #[cfg(feature = "laboratory")]
            Self::PublicKv => Box::new(outvote_bench::PublicKv),
        }
    }

    /// Returns the application that a replica directory belongs to. For a new directory this is
    /// `wanted`, or else the chat. Fails if `wanted` differs from the recorded application.
    pub(crate) fn of_home(home: &Path, wanted: Option<Self>) -> Result<Self, Failure> {
        let home = NodeDir::new(home);
        let shown = home.root().display();
        let path = home.application_file();
        let owner = match home.application() {
            // This program records the application's name before creating any state, so unnamed
            // state comes from another program.
            Ok(None) if wanted.is_none() && home.root().join(ReplicaFile::State).exists() => {
                return Err(Failure::usage(format!(
                    "{shown} contains the state of another program's application, so start it with that \
                     program. If the directory does contain the chat or the key-value store, pass --app"
                )));
            }
            Ok(None) => return Ok(wanted.unwrap_or(Self::Chat)),
            Ok(Some(name)) => name,
            Err(NodeError::Read { source, .. }) if source.kind() == ErrorKind::PermissionDenied => {
                return Err(files::access_denied(&path));
            }
            Err(NodeError::NotText { .. }) => "?".into(),
            Err(error) => return Err(error.into()),
        };
        let known = Self::named(&owner);
        match (known, wanted) {
            (None, _) => Err(Failure::usage(format!(
                "{shown} belongs to the application `{owner}`, which this program does not include. \
                 Start it with that application's program, or choose another --home. If the directory \
                 does contain the chat or the key-value store, write chat or kv into {}",
                path.display()
            ))),
            (Some(known), Some(wanted)) if known != wanted => Err(Failure::usage(format!(
                "{shown} runs the application {}, not {}. Omit --app, or choose another --home",
                known.word(),
                wanted.word()
            ))),
            (Some(known), _) => Ok(known),
        }
    }

    /// Fails if the snapshot belongs to an application that this program does not include.
    pub(crate) fn check_snapshot(source: &SnapshotSource) -> Result<(), Failure> {
        let name = source.application();
        if Self::named(&name).is_some() {
            return Ok(());
        }
        Err(Failure::usage(format!(
            "{} contains the state of the application `{name}`, which this program does not include. \
             Use `outvote testnet --from` to create replica directories for that application's program",
            source.path().display()
        )))
    }

    /// Like [`App::of_home`], but also records the application in the directory, so that later
    /// starts do not need `--app`.
    pub(crate) fn claim(home: &Path, wanted: Option<Self>) -> Result<Self, Failure> {
        let app = Self::of_home(home, wanted)?;
        let home = NodeDir::new(home);
        if home.application()?.is_none() {
            home.set_application(app.word())?;
        }
        Ok(app)
    }
}
