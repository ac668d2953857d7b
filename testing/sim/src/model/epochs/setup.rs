//! The committee configurations that the model checker explores.

use outvote_types::Mode;

/// One epoch of a setup.
#[derive(Clone, Copy, Debug)]
pub struct Epoch {
    /// The fault tolerance mode.
    pub mode: Mode,
    /// The number of liars.
    pub liars: usize,
    /// The maximum number of views.
    pub views: u8,
    /// The maximum number of blocks in the first view. Each later view has one.
    pub slots: u8,
    /// Whether requests may come before the change. In the last epoch they always do.
    pub has_requests: bool,
}

/// A sequence of committees and faults to search.
#[derive(Clone, Copy, Debug)]
pub struct Setup {
    /// A short description.
    pub name: &'static str,
    /// The two or three epochs.
    pub epochs: &'static [Epoch],
    /// For each honest machine, the epochs in which it is a member, such as `"01"`. Equal entries
    /// must be adjacent.
    pub correct: &'static [&'static str],
    /// The maximum number of lost disks.
    pub wipes: u8,
    /// The maximum number of rollbacks to a disk copy from the previous epoch.
    pub copies: u8,
    /// Whether processes restart.
    pub restarts: bool,
    /// Whether each member that has entered remembers all votes, not only those that it committed.
    pub remembers_all: bool,
    /// Whether all interleavings are explored.
    pub free: bool,
}

impl Setup {
    /// Looks up a setup by name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        SETUPS.iter().find(|setup| setup.name == name).copied()
    }

    const fn wiped(self) -> Self {
        Self { wipes: 1, restarts: false, ..self }
    }

    const fn copied(self, remembers_all: bool) -> Self {
        Self { copies: 1, restarts: false, remembers_all, ..self }
    }

    const fn free(self) -> Self {
        Self { free: true, ..self }
    }
}

const fn setup(name: &'static str, epochs: &'static [Epoch], correct: &'static [&'static str]) -> Setup {
    Setup { name, epochs, correct, wipes: 0, copies: 0, restarts: true, remembers_all: false, free: false }
}

const fn byzantine(liars: usize, views: u8) -> Epoch {
    Epoch { mode: Mode::Byzantine, liars, views, slots: 1, has_requests: false }
}

const fn federated(views: u8, slots: u8) -> Epoch {
    Epoch { mode: Mode::Federated, liars: 0, views, slots, has_requests: true }
}

const STAY: &[&str] = &["01", "01", "01"];
const ONE_OF_THREE: &[&str] = &["01", "01", "0", "1"];
const WITH_REQUESTS: Epoch = Epoch { slots: 2, has_requests: true, ..byzantine(1, 2) };
const SHORT: Epoch = Epoch { has_requests: false, ..federated(2, 1) };

/// All setups. Each is within the protocol's assumptions, so the search must find no failure.
pub const SETUPS: &[Setup] = &[
    setup("small byzantine", &[byzantine(1, 2), byzantine(1, 2)], STAY).wiped(),
    setup("small federated", &[SHORT, SHORT], ONE_OF_THREE).wiped(),
    setup("small, two changes", &[federated(1, 1), SHORT, byzantine(1, 1)], &["012", "12", "12"]).wiped(),
    setup("small byzantine, every order", &[byzantine(1, 2), byzantine(1, 1)], STAY).free(),
    setup("small federated, every order", &[SHORT, SHORT], ONE_OF_THREE).free(),
    setup("a liar is replaced by a liar", &[byzantine(1, 3), byzantine(1, 2)], STAY),
    setup("a correct member is replaced", &[byzantine(1, 2), byzantine(1, 2)], ONE_OF_THREE),
    setup("requests before the change", &[WITH_REQUESTS, byzantine(1, 1)], STAY),
    setup("three empty blocks", &[byzantine(1, 4), byzantine(1, 1)], STAY),
    setup("a disk of four is lost", &[byzantine(0, 2), byzantine(0, 1)], &["01", "01", "01", "0", "1"])
        .wiped(),
    setup("one becomes three", &[federated(3, 2), federated(3, 1)], &["01", "1", "1"]).wiped(),
    setup("one of two is replaced", &[federated(3, 2), federated(3, 1)], &["01", "0", "1"]),
    setup("one of three is replaced", &[federated(3, 2), federated(3, 1)], ONE_OF_THREE).wiped(),
    setup("three become two", &[federated(3, 2), federated(3, 1)], &["01", "01", "0"]).wiped(),
    setup("two become one", &[federated(3, 2), federated(3, 1)], &["01", "0"]),
    setup("three become four with a liar", &[federated(3, 2), byzantine(1, 2)], STAY).wiped(),
    setup("the liar of four leaves", &[byzantine(1, 3), federated(3, 1)], STAY).wiped(),
    setup("one of four leaves", &[byzantine(0, 2), federated(2, 1)], &["01", "01", "01", "0"]).wiped(),
    setup("one, three, four", &[federated(2, 1), federated(2, 2), byzantine(1, 2)], &["012", "12", "12"])
        .wiped(),
    setup("two of three are replaced", &[federated(2, 1); 3], &["012", "01", "0", "12", "2"]).wiped(),
    setup("three liars in turn", &[byzantine(1, 3), byzantine(1, 3), byzantine(1, 2)], &["012"; 3]),
    setup("four, three, four", &[byzantine(1, 2), federated(2, 1), byzantine(1, 2)], &["012"; 3]),
    setup("an old copy among four", &[byzantine(0, 1), byzantine(0, 2)], &["01"; 4]).copied(false),
    setup("an old copy and a liar", &[byzantine(1, 1), byzantine(1, 2)], STAY).copied(true),
    setup("an old copy among three", &[Epoch { views: 1, ..SHORT }, federated(3, 1)], STAY).copied(true),
];
