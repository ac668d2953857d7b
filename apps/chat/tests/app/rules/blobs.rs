//! Tests how blobs are reserved, posted, read and released.

use super::town::{DAY_US, Town, committee, member, person, refused, text};
use outvote_chat::{
    Access, BlobAttachment, Chat, ChatAnswer, ChatOperation, ChatQuestion, Content, GivenApproval,
    Restriction,
};
use outvote_sdk::blobs::{BlobAccess, BlobId, KeptBlob};
use outvote_sdk::committee::{Committee, Epoch, ReplicaId};
use outvote_sdk::protocol::{Blob, BoundedVec, Sequence, WallTime};
use outvote_sdk::unstable::statements::Members;
use outvote_sdk::{Application as _, Digest, KeyPair};

pub(crate) fn reserve(town: &mut Town, who: &KeyPair, room: &str, size: u64) -> Result<BlobId, String> {
    let digest = Digest::of(b"manifest");
    match town.act(who, &ChatOperation::ReserveBlob { room: room.into(), digest, size })? {
        ChatAnswer::BlobReserved { sequence, position, .. } => {
            Ok(BlobId::new(Sequence(sequence), position, digest))
        }
        other => panic!("expected a reservation, got {other:?}"),
    }
}

pub(super) fn approvals(town: &Town, id: BlobId, replicas: &[u16]) -> Vec<GivenApproval> {
    replicas.iter().map(|replica| town.approval(*replica, WallTime(1), id.approval_statement())).collect()
}

pub(super) fn file(id: BlobId) -> Content {
    Content::Blob(BlobAttachment::new(id, 5, "walk.mp4".into(), "video/mp4".into()))
}

pub(super) fn post_operation(
    room: &str,
    content: Vec<u8>,
    id: BlobId,
    approvals: Vec<GivenApproval>,
) -> ChatOperation {
    let content = Blob::new(content).unwrap();
    let approvals = BoundedVec::new(approvals).unwrap();
    ChatOperation::PostBlob { room: room.into(), notify: BoundedVec::default(), content, id, approvals }
}

/// Posts a blob with valid approvals, and returns the message's index.
pub(crate) fn post(town: &mut Town, who: &KeyPair, room: &str, id: BlobId) -> Result<u64, String> {
    let operation = post_operation(room, file(id).encode(), id, approvals(town, id, &[0, 1, 3]));
    match town.act(who, &operation)? {
        ChatAnswer::Posted { index, .. } => Ok(index),
        other => panic!("expected a message, got {other:?}"),
    }
}

pub(super) fn kept(town: &Town) -> Vec<KeptBlob> {
    town.sandbox.read(|state| Chat.blobs(BlobId::MIN, usize::MAX, state))
}

fn signed_query(town: &Town, who: &KeyPair, id: BlobId) -> Vec<u8> {
    let clients = Members::of(&town.committee).clients;
    ChatQuestion::Blob { id }.signed(who, &clients, town.sandbox.context.time).encode()
}

fn access_with(town: &Town, query: &[u8], id: BlobId) -> BlobAccess {
    town.sandbox.read(|state| Chat.may_access(query, id, state))
}

pub(super) fn access(town: &Town, who: &KeyPair, id: BlobId) -> BlobAccess {
    access_with(town, &signed_query(town, who, id), id)
}

/// Returns a chat in which Ada and Ben are members of the private room `attic`, and Eve is not.
fn attic() -> (Town, [KeyPair; 3]) {
    let mut town = Town::new();
    let people = [1, 2, 3].map(person);
    town.invite(&people[0], "attic", &people[1]).unwrap();
    (town, people)
}

// G58
#[test]
fn only_users_who_may_write_can_reserve() {
    let (mut town, [ada, ben, eve]) = attic();
    assert_eq!(refused(reserve(&mut town, &eve, "attic", 5)), "not-a-member");
    assert_eq!(refused(reserve(&mut town, &person(9), "lobby", 5)), "not-registered");
    assert_eq!(refused(reserve(&mut town, &ada, "cellar", 5)), "no-such-room");
    assert_eq!(refused(reserve(&mut town, &ada, "attic", (128 << 20) + 1)), "blob-too-large");
    let id = reserve(&mut town, &ben, "attic", 128 << 20).unwrap();
    let room = "attic".into();
    let person = ben.public_key();
    let until = WallTime(u64::MAX);
    town.act(&ada, &ChatOperation::Restrict { room, person, what: Restriction::Mute, until }).unwrap();
    assert_eq!(refused(reserve(&mut town, &ben, "attic", 5)), "muted");
    assert_eq!(refused(post(&mut town, &ben, "attic", id)), "muted");
}

// G58
#[test]
pub(super) fn a_reservation_expires_after_a_day() {
    let (mut town, [ada, ..]) = attic();
    let expires = WallTime(town.sandbox.context.time.0 + DAY_US);
    let [late, timely] = [5, 0].map(|size| reserve(&mut town, &ada, "attic", size).unwrap());
    assert_eq!(kept(&town)[0], KeptBlob::reserved(late, 5, expires));
    town.sandbox.context.time = WallTime(expires.0 - 1);
    post(&mut town, &ada, "attic", timely).unwrap();
    assert_eq!(refused(post(&mut town, &ada, "attic", late)), "no-such-blob");
    town.wait(DAY_US);
    town.say(&ada, "lobby", &text("any operation cleans up")).unwrap();
    assert_eq!(kept(&town), [KeptBlob::posted(timely, 0)]);
    assert_eq!(access(&town, &ada, late), BlobAccess::Denied);
}

// G58
#[test]
fn one_operation_removes_a_bounded_number_of_reservations() {
    let (mut town, [ada, ..]) = attic();
    let ids: Vec<_> = (0..100).map(|_| reserve(&mut town, &ada, "attic", 1).unwrap()).collect();
    let page = town.sandbox.read(|state| Chat.blobs(ids[10], 3, state));
    assert_eq!(page.iter().map(|blob| blob.id).collect::<Vec<_>>(), ids[10..13]);
    for left in [36, 0] {
        town.wait(2 * DAY_US);
        town.say(&ada, "lobby", &text("later")).unwrap();
        assert_eq!(kept(&town).len(), left);
        // The remaining reservations have expired too, so they no longer allow an upload.
        assert_eq!(access(&town, &ada, ids[99]), BlobAccess::Denied);
    }
}

// G61
#[test]
pub(super) fn duplicate_foreign_and_forged_approvals_are_rejected() {
    let (mut town, [ada, ..]) = attic();
    let [id, other] = [5, 5].map(|size| reserve(&mut town, &ada, "attic", size).unwrap());
    let valid = approvals(&town, id, &[0, 1, 2, 3]);
    let signed_for =
        |committee| GivenApproval::by(&committee, &member(2), WallTime(1), id.approval_statement()).unwrap();
    let invalid = [
        valid[1],
        approvals(&town, other, &[2])[0],
        signed_for(Committee { genesis_salt: [8; 32], ..committee() }),
        signed_for(Committee { epoch: Epoch(1), ..committee() }),
        GivenApproval { replica: ReplicaId(2), ..valid[3] },
        GivenApproval { replica: ReplicaId(4), ..valid[3] },
        GivenApproval { time: WallTime(2), ..valid[2] },
    ];
    let with_invalid = invalid.map(|third| vec![valid[0], valid[1], third]);
    for approvals in with_invalid.into_iter().chain([Vec::new(), valid[..2].to_vec()]) {
        let operation = post_operation("attic", file(id).encode(), id, approvals);
        assert_eq!(refused(town.act(&ada, &operation)), "bad-approvals", "{operation:?}");
    }
    assert_eq!(town.entries(&ada, "attic").unwrap().len(), 1, "only the invitation's notice");
    town.act(&ada, &post_operation("attic", file(id).encode(), id, valid)).unwrap();
}

// G61
#[test]
pub(super) fn a_blob_belongs_to_exactly_one_message() {
    let (mut town, [ada, ben, _]) = attic();
    let [id, other] = [5, 5].map(|size| reserve(&mut town, &ada, "attic", size).unwrap());
    assert_eq!(refused(post(&mut town, &ben, "attic", id)), "no-such-blob");
    assert_eq!(refused(post(&mut town, &ada, "lobby", id)), "no-such-blob");
    let encrypted = [vec![4], vec![0; 200]].concat();
    for content in [text("hello").encode(), file(other).encode(), encrypted, vec![8], vec![129], Vec::new()] {
        let operation = post_operation("attic", content, id, approvals(&town, id, &[0, 1, 2]));
        assert_eq!(refused(town.act(&ada, &operation)), "bad-operation");
    }
    assert_eq!(refused(town.say(&ada, "attic", &file(id))), "bad-operation");
    post(&mut town, &ada, "attic", id).unwrap();
    assert_eq!(refused(post(&mut town, &ada, "attic", id)), "blob-posted");
    assert_eq!(kept(&town)[0], KeptBlob::posted(id, 5));
    let summary = town.rooms(&ben, &[("attic", 0)]).remove(0);
    assert_eq!((summary.unread, Content::read(&summary.latest.unwrap().content)), (1, Some(file(id))));
}

// G62
#[test]
pub(super) fn deleting_a_message_releases_its_blob_and_editing_does_not() {
    let (mut town, [ada, ben, _]) = attic();
    for deleter in [&ben, &ada] {
        let id = reserve(&mut town, &ben, "attic", 1 << 20).unwrap();
        let index = post(&mut town, &ben, "attic", id).unwrap();
        town.say(&ben, "attic", &Content::Edit { index, text: "a caption".into() }).unwrap();
        town.say(&ben, "attic", &Content::Edit { index, text: "another".into() }).unwrap();
        town.hide(&ben, "attic", index + 1).unwrap();
        assert_eq!(kept(&town), [KeptBlob::posted(id, 1 << 20)]);
        for _ in 0..2 {
            town.hide(deleter, "attic", index).unwrap();
            assert_eq!((kept(&town), access(&town, &ben, id)), (Vec::new(), BlobAccess::Denied));
            assert!(matches!(town.ask(&ChatQuestion::Storage {}), Ok(ChatAnswer::Storage { used: 0, .. })));
        }
        assert_eq!(refused(post(&mut town, &ben, "attic", id)), "no-such-blob");
    }
}

// G63
#[test]
pub(super) fn only_the_author_uploads_and_only_readers_download() {
    use BlobAccess::{Denied, Download, Upload};
    let (mut town, [ada, ben, eve]) = attic();
    let of_all = |town: &Town, id| [&ada, &ben, &eve, &person(9)].map(|who| access(town, who, id));
    let [private, public] = ["attic", "lobby"].map(|room| reserve(&mut town, &ben, room, 5).unwrap());
    for id in [private, public] {
        assert_eq!(of_all(&town, id), [Denied, Upload, Denied, Denied]);
    }
    post(&mut town, &ben, "attic", private).unwrap();
    post(&mut town, &ben, "lobby", public).unwrap();
    assert_eq!(of_all(&town, private), [Download, Download, Denied, Denied]);
    assert_eq!(of_all(&town, public), [Download, Download, Download, Denied]);

    let valid = signed_query(&town, &ada, private);
    let mut forged = signed_query(&town, &ada, private);
    *forged.last_mut().unwrap() ^= 1;
    let unsigned = ChatQuestion::Blob { id: private }.encode();
    for query in [signed_query(&town, &eve, public), forged, unsigned, Vec::new()] {
        assert_eq!(access_with(&town, &query, private), Denied);
    }
    let unfinished = reserve(&mut town, &ben, "attic", 5).unwrap();
    town.wait(DAY_US / 24);
    town.remove(&ada, "attic", &ben).unwrap();
    assert_eq!(of_all(&town, private), [Download, Denied, Denied, Denied]);
    assert_eq!(access(&town, &ben, unfinished), Denied);
    assert_eq!(access_with(&town, &valid, private), Denied, "the signature has expired");
}

// G63
#[test]
fn readers_can_reconstruct_the_operation_for_a_receipt() {
    let (mut town, [ada, ben, eve]) = attic();
    let id = reserve(&mut town, &ada, "attic", 5).unwrap();
    let operation = post_operation("attic", file(id).encode(), id, approvals(&town, id, &[1, 2, 3]));
    town.act(&ada, &operation).unwrap();
    let entry = town.entries(&ben, "attic").unwrap().pop().unwrap();
    let query = ChatQuestion::MessageBlob { room: "attic".into(), index: entry.index };
    let Ok(ChatAnswer::MessageBlob { id, approvals }) = town.ask_as(&ben, &query) else { panic!() };
    assert_eq!(entry.blob_payload("attic", id, approvals), operation.encode());
    assert_eq!(refused(town.ask_as(&eve, &query)), "no-such-room");
}

// G3
#[test]
fn earlier_rules_treat_a_blob_message_as_unknown_content() {
    let mut town = Town::with_rules(5);
    let ada = person(1);
    town.create(&ada, "garden", Access::Public).unwrap();
    town.say(&ada, "garden", &file(BlobId::MIN)).unwrap();
    let history =
        ChatQuestion::History { room: "garden".into(), before: None, after: None, limit: 0, reader: None };
    let shown = |town: &Town| {
        let Ok(ChatAnswer::History { mut messages, .. }) = town.ask_as(&ada, &history) else { panic!() };
        (messages.remove(0).text, town.rooms(&ada, &[]).remove(0).latest.unwrap().content)
    };
    assert_eq!(shown(&town), ("(this takes a newer version of this program)".into(), vec![8]));
    town.upgrade_through(6..=6);
    assert_eq!(shown(&town), ("(file walk.mp4)".into(), file(BlobId::MIN).encode()));
}

fn cancel(town: &mut Town, who: &KeyPair, author: &KeyPair, id: BlobId) -> Result<ChatAnswer, String> {
    town.act(
        who,
        &ChatOperation::DropFile { room: "attic".into(), author: author.public_key(), file: id.digest() },
    )
}

// G71
#[test]
fn cancelling_frees_only_the_authors_unposted_reservations_in_that_room() {
    let (mut town, [ada, ben, _]) = attic();
    let others = [(&ben, "attic"), (&ben, "lobby"), (&ada, "attic")]
        .map(|(who, room)| reserve(&mut town, who, room, 5).unwrap());
    post(&mut town, &ben, "attic", others[0]).unwrap();
    let before = (kept(&town), town.ask(&ChatQuestion::Storage {}));
    // Together, these reservations would exceed the cap on unfinished uploads.
    for _ in 0..5 {
        let id = reserve(&mut town, &ben, "attic", 128 << 20).unwrap();
        assert_eq!(refused(cancel(&mut town, &ada, &ben, id)), "no-such-file");
        cancel(&mut town, &ben, &ben, id).unwrap();
        assert_eq!(refused(cancel(&mut town, &ben, &ben, id)), "no-such-file");
        assert_eq!(refused(post(&mut town, &ben, "attic", id)), "no-such-blob");
    }
    let id = reserve(&mut town, &ben, "attic", 5).unwrap();
    town.act(&ben, &ChatOperation::Leave { room: "attic".into() }).unwrap();
    cancel(&mut town, &ben, &ben, id).unwrap();
    assert_eq!((kept(&town), town.ask(&ChatQuestion::Storage {})), before);
}

// G3, G71
#[test]
fn a_reservation_from_rules_version_7_cannot_be_cancelled() {
    let mut town = Town::with_rules(7);
    let ada = person(1);
    let id = reserve(&mut town, &ada, "attic", 5).unwrap();
    assert_eq!(refused(cancel(&mut town, &ada, &ada, id)), "no-such-file");
    town.upgrade_through(8..=8);
    assert_eq!(refused(cancel(&mut town, &ada, &ada, id)), "no-such-file");
    post(&mut town, &ada, "attic", id).unwrap();
}
