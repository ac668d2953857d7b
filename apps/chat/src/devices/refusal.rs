//! Why something about devices is refused. Refusals stand in blocks, so none names anybody.

/// See [`crate::Refusal::Device`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DeviceRefusal {
    /// The operation lacks its author's own signature.
    #[error("this takes its author's own signature, also in the author's session: use a matching program")]
    Unsigned,
    /// The key is on its person's list no more.
    #[error("this device was removed: add it anew from another device, or use your recovery code")]
    StruckOff,
    /// A code does something else than sign a list.
    #[error("a recovery code only adds and removes devices: add this device with it first")]
    IsCode,
    /// See [`super::DeviceList::is_sound`]; or it changes a key that is known.
    #[error(
        "this is no list of devices: it takes a device, each key once and in order, short labels, and encryption keys for new keys alone"
    )]
    BadList,
    /// It does not follow the present list.
    #[error("the list of devices has changed meanwhile: look at it again")]
    ListChanged,
    /// This takes a vote, and a signer has none.
    #[error("this takes a recovery code or two devices that were on the list for seven days")]
    NoVote,
    /// A key was struck off for good.
    #[error(
        "a device or code of this was removed more than 90 days ago, or by older ones: it does not come back"
    )]
    Outvoted,
    /// A new device did not ask to be listed.
    #[error("a new device must answer your offer first, or send the list itself")]
    NotProposed,
    /// The key is somebody's, or that of a link or an offer.
    #[error("this key is in use already: make a new one")]
    KeyTaken,
    /// The offer takes no answer.
    #[error("this code is mistyped, used or older than ten minutes: have your other device show a new one")]
    OfferOver,
    /// An encryption key is not the next one, which is this.
    #[error("the next encryption key of this device has the version {0}")]
    NextVersion(u32),
}

impl DeviceRefusal {
    /// The stable word for programs.
    #[must_use]
    pub const fn code(self) -> &'static str {
        match self {
            Self::Unsigned => "signature-missing",
            Self::StruckOff | Self::OfferOver => "revoked",
            Self::IsCode | Self::NoVote | Self::Outvoted | Self::NotProposed => "not-allowed",
            Self::BadList => "bad-operation",
            Self::ListChanged => "list-changed",
            Self::KeyTaken => "key-taken",
            Self::NextVersion(_) => "key-outdated",
        }
    }
}
