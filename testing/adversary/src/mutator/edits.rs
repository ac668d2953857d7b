//! The mutations that can be applied to a message field.

use super::fields::{FieldKind, FieldMut};
use crate::rng::SeededRng;
use outvote_types::{BoundedVec, Certificate, Digest, Evidence, Phase, Signature};

/// One way to change a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Edit {
    /// Adds one to a number.
    PlusOne,
    /// Subtracts one from a number.
    MinusOne,
    /// Uses the field's value from an earlier message of the same type.
    Older,
    /// Uses an arbitrary value, which for numbers is often an extreme one.
    Any,
    /// Uses another replica's ID.
    Other,
    /// Switches a flag or voting phase to its other value.
    Flipped,
    /// Removes an optional value.
    Removed,
    /// Empties a list.
    Emptied,
    /// Removes one item from a list.
    Shortened,
    /// Duplicates a list item, or makes both messages in a piece of evidence identical.
    Doubled,
    /// Flips one bit of a signature.
    Forged,
    /// Drops the whole message.
    Unsaid,
    /// Replaces the whole message with an earlier one of the same type.
    Replayed,
}

impl Edit {
    /// Returns the edit's name in reports.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::PlusOne => "plus one",
            Self::MinusOne => "minus one",
            Self::Older => "older",
            Self::Any => "any",
            Self::Other => "other",
            Self::Flipped => "flipped",
            Self::Removed => "removed",
            Self::Emptied => "emptied",
            Self::Shortened => "shortened",
            Self::Doubled => "doubled",
            Self::Forged => "forged",
            Self::Unsaid => "unsaid",
            Self::Replayed => "replayed",
        }
    }
}

impl FieldKind {
    /// Returns the edits that apply to this kind of value.
    #[must_use]
    pub const fn edits(self) -> &'static [Edit] {
        match self {
            Self::Number => &[Edit::PlusOne, Edit::MinusOne, Edit::Older, Edit::Any],
            Self::Epoch => &[Edit::PlusOne, Edit::Any],
            Self::Digest => &[Edit::Older, Edit::Any],
            Self::Mark => &[Edit::Any],
            Self::Member => &[Edit::Other],
            Self::Phase | Self::Flag => &[Edit::Flipped],
            Self::Votes => &[Edit::Shortened, Edit::Emptied, Edit::Doubled, Edit::Forged, Edit::Older],
            Self::Seals => &[Edit::Shortened, Edit::Emptied, Edit::Doubled, Edit::Forged],
            Self::Blocks => &[Edit::Emptied, Edit::Shortened, Edit::Doubled],
            Self::Proof => &[Edit::Removed, Edit::Forged, Edit::Older],
            Self::Heads => &[Edit::Shortened, Edit::Emptied, Edit::Doubled, Edit::Older],
            Self::Echo => &[Edit::Older, Edit::Forged],
            Self::List => &[Edit::Emptied, Edit::Shortened, Edit::Doubled, Edit::Older],
            Self::Requests => &[Edit::Doubled, Edit::Forged, Edit::Older],
            Self::Word => &[Edit::Removed, Edit::Forged, Edit::Older],
            Self::Evidence => &[Edit::Doubled, Edit::Forged, Edit::Older],
        }
    }
}

/// Boundary values that are likely to expose arithmetic bugs.
const EXTREMES: [u64; 6] = [0, 1, u64::MAX, u64::MAX - 1, 1 << 63, 1 << 60];

fn number(value: &mut u64, edit: Edit, rng: &mut SeededRng, older: Option<u64>) {
    *value = match edit {
        Edit::PlusOne => value.saturating_add(1),
        Edit::MinusOne => value.saturating_sub(1),
        Edit::Any if rng.chance(50) => EXTREMES[rng.below(EXTREMES.len() as u64) as usize],
        Edit::Any => value.wrapping_add(rng.below(64)).wrapping_sub(32),
        _ => older.unwrap_or(*value),
    };
}

fn broken(signature: &mut Signature, rng: &mut SeededRng) {
    signature.0[rng.below(64) as usize] ^= 1 << rng.below(8);
}

fn list<T: Clone, const MAX: usize>(
    items: &mut BoundedVec<T, MAX>,
    edit: Edit,
    rng: &mut SeededRng,
    older: Option<BoundedVec<T, MAX>>,
    forge: impl Fn(&mut T, &mut SeededRng),
) {
    let mut all = std::mem::take(items).into_inner();
    let place = rng.below(all.len() as u64) as usize;
    match edit {
        Edit::Emptied => all.clear(),
        Edit::Shortened if place < all.len() => drop(all.remove(place)),
        Edit::Doubled if place < all.len() => all.insert(place, all[place].clone()),
        Edit::Forged => all.iter_mut().skip(place).take(1).for_each(|item| forge(item, rng)),
        Edit::Older => all = older.map_or(all, BoundedVec::into_inner),
        _ => {}
    }
    *items = BoundedVec::truncated(all);
}

fn option<T>(value: &mut Option<T>, edit: Edit, older: Option<Option<T>>, forge: impl FnOnce(&mut T)) {
    match edit {
        Edit::Removed => *value = None,
        Edit::Forged => value.iter_mut().for_each(forge_once(forge)),
        _ => *value = older.unwrap_or(value.take()),
    }
}

fn forge_once<T>(forge: impl FnOnce(&mut T)) -> impl FnMut(&mut T) {
    let mut forge = Some(forge);
    move |value| {
        if let Some(forge) = forge.take() {
            forge(value);
        }
    }
}

fn break_certificate(certificate: &mut Certificate, rng: &mut SeededRng) {
    list(&mut certificate.votes, Edit::Forged, rng, None, |vote, rng| broken(&mut vote.1, rng));
}

fn evidence(value: &mut Evidence, edit: Edit, rng: &mut SeededRng) {
    match (value, edit) {
        (Evidence::Headers(a, b), Edit::Doubled) => b.clone_from(a),
        (Evidence::Votes(a, b), Edit::Doubled) => b.clone_from(a),
        (Evidence::NewViews(a, b), Edit::Doubled) => b.clone_from(a),
        (Evidence::Headers(a, _) | Evidence::Header(a), _) => broken(&mut a.signature, rng),
        (Evidence::Votes(a, _), _) => broken(&mut a.signature, rng),
        (Evidence::NewViews(a, _) | Evidence::NewView(a), _) => broken(&mut a.signature, rng),
        (Evidence::ViewChange(a), _) => broken(&mut a.signature, rng),
    }
}

/// Clones the same field's value from an earlier message, if there is one.
macro_rules! earlier {
    ($older:expr, $kind:ident) => {
        match $older {
            Some(FieldMut::$kind(value)) => Some(value.clone()),
            _ => None,
        }
    };
}

impl FieldMut<'_> {
    /// Returns the kind of value in this field.
    pub(super) const fn kind(&self) -> FieldKind {
        match self {
            Self::Number(_) => FieldKind::Number,
            Self::Epoch(_) => FieldKind::Epoch,
            Self::Digest(_) => FieldKind::Digest,
            Self::Mark(_) => FieldKind::Mark,
            Self::Member(_) => FieldKind::Member,
            Self::Phase(_) => FieldKind::Phase,
            Self::Flag(_) => FieldKind::Flag,
            Self::Votes(_) => FieldKind::Votes,
            Self::Proof(_) => FieldKind::Proof,
            Self::Heads(_) => FieldKind::Heads,
            Self::Echo(_) => FieldKind::Echo,
            Self::Batches(_) | Self::Digests(_) => FieldKind::List,
            Self::Blocks(_) => FieldKind::Blocks,
            Self::Seals(_) => FieldKind::Seals,
            Self::Requests(_) => FieldKind::Requests,
            Self::OldVote(_) | Self::OldHead(_) => FieldKind::Word,
            Self::Evidence(_) => FieldKind::Evidence,
        }
    }

    /// Applies an edit. `members` is the committee size, and `older` is the same field of an
    /// earlier message.
    pub(super) fn change(self, edit: Edit, rng: &mut SeededRng, members: u64, older: Option<FieldMut<'_>>) {
        match self {
            Self::Number(value) => {
                let older = earlier!(older, Number);
                number(value, edit, rng, older);
            }
            Self::Epoch(value) => number(value, edit, rng, None),
            Self::Digest(value) => match edit {
                Edit::Any => *value = Digest::of(&value.0),
                _ => *value = earlier!(older, Digest).unwrap_or(*value),
            },
            Self::Mark(value) => *value = Some(Digest::of(&rng.number().to_le_bytes())),
            Self::Member(value) => {
                let step = 1 + rng.below(members.saturating_sub(1).max(1));
                value.0 = ((u64::from(value.0) + step) % members.max(1)) as u16;
            }
            Self::Phase(value) => {
                *value = if *value == Phase::Prepare { Phase::Commit } else { Phase::Prepare };
            }
            Self::Flag(value) => *value = !*value,
            Self::Votes(value) => {
                list(value, edit, rng, earlier!(older, Votes), |vote, rng| broken(&mut vote.1, rng));
            }
            Self::Proof(value) => {
                option(value, edit, earlier!(older, Proof), |proof| break_certificate(proof, rng));
            }
            Self::Heads(value) => list(value, edit, rng, earlier!(older, Heads), |_, _| ()),
            Self::Echo(value) => match edit {
                Edit::Forged => broken(&mut value.signature, rng),
                _ => *value = earlier!(older, Echo).unwrap_or_else(|| value.clone()),
            },
            Self::Batches(value) => list(value, edit, rng, earlier!(older, Batches), |_, _| ()),
            Self::Digests(value) => list(value, edit, rng, earlier!(older, Digests), |_, _| ()),
            Self::Blocks(value) => list(value, edit, rng, None, |_, _| ()),
            Self::Seals(value) => list(value, edit, rng, None, |vote, rng| broken(&mut vote.1, rng)),
            Self::Requests(value) => {
                let forge = |request: &mut outvote_types::Request, rng: &mut SeededRng| {
                    broken(&mut request.signature, rng);
                };
                list(value, edit, rng, earlier!(older, Requests), forge);
            }
            Self::OldVote(value) => {
                option(value, edit, earlier!(older, OldVote), |vote| broken(&mut vote.signature, rng));
            }
            Self::OldHead(value) => {
                option(value, edit, earlier!(older, OldHead), |head| broken(&mut head.signature, rng));
            }
            Self::Evidence(value) => match edit {
                Edit::Older => *value = earlier!(older, Evidence).unwrap_or_else(|| value.clone()),
                _ => evidence(value, edit, rng),
            },
        }
    }
}
