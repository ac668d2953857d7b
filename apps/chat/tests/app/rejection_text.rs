//! The wording that users see for rejections, whose replicated messages cannot change.

use outvote_chat::devices::DeviceRefusal;
use outvote_chat::sealed::SealRefusal;
use outvote_chat::{InvitationState, Refusal, explain_rejection};
use outvote_sdk::protocol::WallTime;

/// A rejection, and its wording in Rust programs. The web app's tests read the same file.
#[derive(serde::Deserialize)]
struct Vector {
    code: String,
    message: String,
    rust: String,
}

fn vectors() -> Vec<Vector> {
    serde_json::from_str(include_str!("../rejections.json")).unwrap()
}

#[test]
fn rejections_are_worded_as_in_the_shared_vectors() {
    for Vector { code, message, rust } in vectors() {
        assert_eq!(explain_rejection(&code, &message), rust);
    }
}

fn explain(refusal: &Refusal) -> String {
    explain_rejection(refusal.code(), &refusal.to_string())
}

#[test]
fn unclear_rejections_are_translated_and_keep_their_names() {
    let named = [
        Refusal::AlreadyRegistered,
        Refusal::NameTaken,
        Refusal::RoomExists,
        Refusal::NotShown,
        Refusal::NotAMember,
        Refusal::OwnerIsActive,
        Refusal::LastOwner,
        Refusal::BadName,
    ]
    .map(|refusal| refusal("a*b".to_owned()));
    for refusal in &named {
        assert!(explain(refusal).contains("\"a*b\""), "{refusal:?}");
    }
    let devices = [
        DeviceRefusal::Unsigned,
        DeviceRefusal::Revoked,
        DeviceRefusal::BadList,
        DeviceRefusal::ListChanged,
        DeviceRefusal::NoVote,
        DeviceRefusal::Outvoted,
    ];
    let encryption = [
        SealRefusal::NotSealed,
        SealRefusal::TextNotSealed,
        SealRefusal::RosterChanged,
        SealRefusal::NotTheirHistory,
    ];
    let others = [
        Refusal::RoomIsDirect,
        Refusal::InvitationNeeded,
        Refusal::InvitationInvalid(InvitationState::Expired),
        Refusal::TextEmpty,
        Refusal::TextTooLong(20_000),
        Refusal::FileTooLong(0),
        Refusal::QuotaUsedUp,
        Refusal::SignatureMissing,
        Refusal::QueryOutdated(WallTime(7)),
        Refusal::AskAgain,
        Refusal::BadOperation("operation"),
    ];
    let all = named.into_iter().chain(others);
    for refusal in all.chain(devices.map(Refusal::Device)).chain(encryption.map(Refusal::Seal)) {
        assert_ne!(explain(&refusal), refusal.to_string(), "{refusal:?} has no translation");
        let is_listed =
            |vector: &Vector| vector.code == refusal.code() && vector.message == refusal.to_string();
        assert!(vectors().iter().any(is_listed), "rejections.json lacks `{refusal}`");
    }
}

#[test]
fn clear_or_unknown_rejections_are_shown_unchanged() {
    assert_eq!(explain(&Refusal::NoSuchFile), Refusal::NoSuchFile.to_string());
    let message = Refusal::QuotaUsedUp.to_string();
    assert_eq!(explain_rejection("a-newer-code", &message), message);
}
