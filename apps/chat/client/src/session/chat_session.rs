//! A chat session: the user, the directory and the connections to the replicas.

use super::early_responses::EarlyResponses;
use super::frontend::Frontend;
use super::mark_sender::MarkSender;
use super::profile_cache::Profiles;
use super::quorum::RollCall;
use super::reader::{DecryptionContext, Reader};
use crate::error::{Error, ErrorKind, Remedy};
use crate::store::{DEVICES, KEYRING, Keyring, PER_CLUSTER, RoomNames, UNSENT, UPLOADS};
use outvote_chat_core::Invitation;
use outvote_chat_core::devices::Chain;
use outvote_chat_core::view::MessageId;
use outvote_sdk::protocol::{WallTime, decode};
use outvote_sdk::unstable::directory::{ClientDir, Identity, Sender, cluster_now_us, files};
use outvote_sdk::{Client, Digest, KeyPair, PublicKey};
use outvote_util::clock::now_us;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::atomic::AtomicU16;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Instant;
use tokio::sync::OnceCell;

/// The number of the last device list that the user reviewed on this device, and the time of that
/// review.
pub(crate) type LastReview = (u32, u64);

/// U35: for each room and device, the time of its latest mark, and when that mark first arrived.
type MarksSeen = BTreeMap<(String, PublicKey), (WallTime, Instant)>;

/// U34: for a room, a withdrawal index and the start of a search, the index that the message has
/// got, or else the index at which the search continues.
type ConfirmedIndices = BTreeMap<(String, u64, u64), ControlFlow<u64, u64>>;

/// A user's chat session. All of its requests and queries share one set of connections, which it
/// opens when they are first needed.
pub struct ChatSession {
    pub(crate) dir: ClientDir,
    /// The user's name, or `None` for the directory's default user.
    pub(crate) name: Option<String>,
    pub(crate) frontend: Arc<dyn Frontend>,
    pub(super) connection: OnceCell<Client>,
    pub(crate) early: Arc<EarlyResponses>,
    pub(super) sender: OnceLock<Arc<Sender>>,
    keyring: OnceLock<Arc<Keyring>>,
    decryption: Arc<Mutex<DecryptionContext>>,
    profile_cache: Arc<tokio::sync::Mutex<Profiles>>,
    /// The keys that names resolved to. Rejections mention keys, which are translated back into
    /// these names.
    pub(crate) resolved_names: Mutex<BTreeMap<PublicKey, String>>,
    /// Set once the rosters of all encrypted rooms have been verified for a name lookup.
    pub(crate) rosters_verified: OnceCell<()>,
    /// Room names that could not be resolved because the replicas did not respond.
    pub(crate) unresolved_rooms: Mutex<BTreeSet<String>>,
    /// Held while the device's encryption key is renewed. Replicas reject the second of two
    /// concurrent renewals.
    pub(crate) key_renewal: tokio::sync::Mutex<()>,
    pub(crate) last_roll_call: tokio::sync::Mutex<RollCall>,
    /// The highest rules version that the replicas have reported, or 0.
    pub(super) rules_seen: Arc<AtomicU16>,
    pub(super) marks: MarkSender,
    pub(crate) marks_seen: Mutex<MarksSeen>,
    pub(crate) confirmed_indices: Mutex<ConfirmedIndices>,
    /// The withdrawal indices of the unconfirmed messages that this session has returned.
    pub(crate) withdrawal_indices: Mutex<BTreeMap<MessageId, u64>>,
}

impl ChatSession {
    /// Creates a session for the user `name`, or for the directory's default user. It reads no file
    /// and opens no connection yet.
    pub fn new(dir: ClientDir, name: Option<String>, frontend: Arc<dyn Frontend>) -> Self {
        Self {
            dir,
            name,
            frontend,
            connection: OnceCell::new(),
            early: Arc::default(),
            sender: OnceLock::new(),
            keyring: OnceLock::new(),
            decryption: Arc::default(),
            profile_cache: Arc::default(),
            resolved_names: Mutex::default(),
            rosters_verified: OnceCell::new(),
            unresolved_rooms: Mutex::default(),
            key_renewal: tokio::sync::Mutex::new(()),
            last_roll_call: tokio::sync::Mutex::default(),
            rules_seen: Arc::default(),
            marks: MarkSender::default(),
            marks_seen: Mutex::default(),
            confirmed_indices: Mutex::default(),
            withdrawal_indices: Mutex::default(),
        }
    }

    /// Creates a session for another user of the same directory.
    #[must_use]
    pub fn for_user(&self, name: &str) -> Self {
        Self::new(self.dir.clone(), Some(name.into()), Arc::clone(&self.frontend))
    }

    /// Returns a new session on the same connections. It reloads the user's key, which may have
    /// been replaced.
    pub(crate) async fn reopen(&self) -> Result<Self, Error> {
        let session = Self {
            connection: OnceCell::new_with(Some(self.client().await?.clone())),
            decryption: Arc::clone(&self.decryption),
            early: Arc::clone(&self.early),
            rules_seen: Arc::clone(&self.rules_seen),
            ..Self::new(self.dir.clone(), self.name.clone(), Arc::clone(&self.frontend))
        };
        // The same file need not be decoded again.
        if let Some(keyring) = self.keyring.get()
            && session.user_file_if_any(KEYRING)?.is_some_and(|path| keyring.is_stored_at(&path))
        {
            let _ = session.keyring.set(Arc::clone(keyring));
        }
        Ok(session)
    }

    /// Returns the name that the session was created with, or `None` for the default user.
    pub fn chosen_name(&self) -> Option<&str> {
        self.name.as_deref()
    }

    pub(crate) fn identity(&self) -> Result<Identity, Error> {
        Ok(self.dir.identities().load(self.name.as_deref())?)
    }

    /// Returns a reader that signs queries as the current user. In a demo or a replica directory,
    /// public rooms can be read without a user.
    pub async fn reader(&self) -> Result<Reader, Error> {
        let me = self.dir.identities().key_if_any(self.name.as_deref())?;
        let mut reader = self.bare_reader(me.map(|(_, keys)| keys)).await?;
        reader.clusters = self.clusters()?.into();
        reader.keyring = self.keyring()?;
        reader.decryption = Arc::clone(&self.decryption);
        reader.early = Arc::clone(&self.early);
        reader.profile_cache = Arc::clone(&self.profile_cache);
        if reader.keys.is_none() && reader.is_invitation_only().await? {
            let committee = &reader.client.committee().committee;
            reader.replica_key = self.frontend.replica_key(&self.dir, committee).map(Arc::new);
        }
        Ok(reader)
    }

    /// Returns a reader that signs with another key, such as a recovery code's.
    pub(crate) async fn reader_with(&self, keys: &KeyPair) -> Result<Reader, Error> {
        Ok(self.bare_reader(None).await?.signed_by(keys))
    }

    async fn bare_reader(&self, keys: Option<Arc<KeyPair>>) -> Result<Reader, Error> {
        Ok(Reader::new(self.client().await?.clone(), keys, &self.dir, Arc::clone(&self.frontend)))
    }

    /// Loads the user's verified device lists. Unreadable ones are fetched and verified again.
    pub(crate) fn stored_device_lists(&self) -> Option<(Chain, LastReview)> {
        decode(&files::read_cache(&self.user_file_if_any(DEVICES).ok()??)?).ok()
    }

    /// Returns the user's identity key from the locally stored device lists, if there are any.
    pub fn stored_person(&self) -> Option<PublicKey> {
        self.stored_device_lists().map(|(chain, _)| chain.person())
    }

    /// Returns a client for queries, which consume no nonces.
    pub async fn client(&self) -> Result<&Client, Error> {
        Ok(match self.sender.get() {
            Some(sender) => sender.client().await?,
            None => self.connection.get_or_try_init(|| self.dir.connect(None)).await?,
        })
    }

    /// Returns the key that identifies the user, which is the same on all their devices.
    pub async fn person(&self) -> Result<PublicKey, Error> {
        let key = self.sender()?.key();
        match self.require_keyring()?.person().or_else(|| self.stored_person()) {
            Some(person) => Ok(person),
            None => Ok(self.reader().await?.person().await?.unwrap_or(key)),
        }
    }

    /// Returns the user's keyring for encrypted rooms, or `None` if there is no user.
    pub fn keyring(&self) -> Result<Option<Arc<Keyring>>, Error> {
        if self.keyring.get().is_none()
            && let Some(path) = self.user_file_if_any(KEYRING)?
        {
            let cluster = self.dir.committee()?.committee.cluster_id();
            let frontend = Arc::clone(&self.frontend);
            let _ = self
                .keyring
                .set(Arc::new(Keyring::open(path, cluster, move |notice| frontend.notice(notice))?));
        }
        Ok(self.keyring.get().cloned())
    }

    /// Like `keyring`, but fails if there is no user.
    pub fn require_keyring(&self) -> Result<Arc<Keyring>, Error> {
        self.sender()?;
        self.keyring()?.ok_or_else(no_identity)
    }

    /// Returns the local names of the user's encrypted rooms.
    pub fn room_names(&self) -> RoomNames {
        self.keyring.get().map(|keyring| keyring.room_names()).unwrap_or_default()
    }

    /// Returns true if this device knows that the room is encrypted.
    pub fn is_encrypted(&self, room: &str) -> bool {
        self.keyring.get().is_some_and(|keyring| keyring.is_encrypted(room))
    }

    /// Returns true if this session has connected to the cluster or prepared to send to it.
    pub fn is_connected(&self) -> bool {
        self.connection.initialized() || self.sender.get().is_some()
    }

    /// Returns the IDs of this cluster and of the earlier clusters whose state it took over.
    pub(crate) fn clusters(&self) -> Result<Vec<Digest>, Error> {
        Ok(self.dir.cluster_ids()?)
    }

    /// The replicas' time in microseconds since 1970, or the local time if they are unreachable.
    pub async fn cluster_now_us(&self) -> u64 {
        match self.client().await {
            Ok(client) => cluster_now_us(client).await,
            Err(_) => now_us(),
        }
    }

    /// Returns the path of the user's file with the extension `extension`. Fails if there is no
    /// user.
    pub(crate) fn user_file(&self, extension: &str) -> Result<PathBuf, Error> {
        self.user_file_if_any(extension)?.ok_or_else(no_identity)
    }

    /// Returns the path of the user's file for this cluster with the extension `extension`, or
    /// `None` if there is no user.
    pub(crate) fn user_file_if_any(&self, extension: &str) -> Result<Option<PathBuf>, Error> {
        let cluster = self.dir.committee()?.committee.cluster_id();
        let Ok(me) = self.identity() else { return Ok(None) };
        match self.prepare_pending(&me, &cluster) {
            Ok(()) => me.migrate_files(&PER_CLUSTER, &cluster, &self.dir),
            Err(error) if [Identity::OUTBOX, UNSENT, UPLOADS].contains(&extension) => return Err(error),
            // A full disk keeps the user from sending, but not from opening their other files.
            Err(_) => me.migrate_files(&[extension], &cluster, &self.dir),
        }
        Ok(Some(me.data_file(&cluster, extension)))
    }
}

pub(crate) fn no_identity() -> Error {
    Error::new(
        ErrorKind::Directory,
        "no user is selected. Choose one of the users whose keys are in this directory",
    )
    .with_remedy(Remedy::ChooseUser)
}

/// Rejects an invitation link that was given in place of a name, because its secret would be
/// published in a block.
pub fn check_name(name: &str) -> Result<(), Error> {
    if Invitation::is_part(name) {
        let message = "this is an invitation link or a part of one, not a name. Use the whole link to join";
        return Err(Error::invalid_input(message).with_remedy(Remedy::JoinWithLink));
    }
    Ok(())
}
