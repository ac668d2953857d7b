//! Tests the encryption of blobs, and the byte-exact vectors of rules version 6 for other clients.

use super::blobs::{approvals, post_operation};
use super::subscriptions::{example, set_push};
use super::town::Town;
use crate::views::kept;
use outvote_chat::sealed::{BlobLayout, FileKey, primitives};
use outvote_chat::{
    BlobAttachment, ChatAnswer, ChatOperation, ChatQuestion, Content, MAX_BLOB_FILE_BYTES, PushLevel,
};
use outvote_sdk::Digest;
use outvote_sdk::blobs::{BlobId, MAX_BLOB_BYTES};
use outvote_sdk::protocol::Sequence;
use serde_json::{Value, json};

const KEY: FileKey = FileKey([9; 32]);
const ID: BlobId = BlobId::new(Sequence(258), 3, Digest([0xab; 32]));
/// The plaintext bytes in one encrypted chunk.
const CHUNK: u32 = 262_128;

fn plaintext(length: u32) -> Vec<u8> {
    (0..=250).cycle().take(length as usize).collect()
}

fn encode(layout: BlobLayout, plaintext: &[u8]) -> Vec<Vec<u8>> {
    let encode = |chunk| layout.encode_chunk(chunk, plaintext[layout.plaintext_range(chunk)].to_vec());
    (0..layout.chunk_count()).map(|chunk| encode(chunk).unwrap()).collect()
}

#[test]
fn every_length_survives_encoding_with_and_without_a_key() {
    for key in [None, Some(KEY)] {
        for length in [0, 1, 256, CHUNK, CHUNK + 1, 256 << 10, 2 * CHUNK + 5] {
            let layout = BlobLayout::new(key, length);
            let plaintext = plaintext(length);
            let chunks = encode(layout, &plaintext);
            assert_eq!(chunks.concat().len() as u64, layout.stored_size());
            assert!(chunks.iter().rev().skip(1).all(|chunk| chunk.len() == 256 << 10));
            let decoded =
                (0..).zip(chunks).map(|(chunk, stored)| layout.decode_chunk(chunk, stored).unwrap());
            assert!(decoded.collect::<Vec<_>>().concat() == plaintext, "{length} bytes");
        }
    }
}

#[test]
fn reordered_truncated_or_modified_ciphertext_fails() {
    let layout = BlobLayout::new(Some(KEY), 2 * CHUNK + 5);
    let chunks = encode(layout, &plaintext(2 * CHUNK + 5));
    assert_eq!(layout.decode_chunk(0, chunks[1].clone()), None);
    assert_eq!(layout.decode_chunk(3, chunks[2].clone()), None);
    assert_eq!(layout.decode_chunk(2, chunks[2][1..].to_vec()), None);
    let mut modified = chunks[0].clone();
    modified[7] ^= 1;
    assert_eq!(layout.decode_chunk(0, modified), None);
    // Only the final chunk decrypts as a final chunk, so a blob cannot end early.
    let as_final = |chunk: u8| {
        let nonce = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, chunk, 1];
        primitives::decrypt(&KEY.0, nonce, &[], &chunks[usize::from(chunk)]).is_some()
    };
    assert_eq!([0, 1, 2].map(as_final), [false, false, true]);
}

#[test]
fn the_largest_file_fits_into_a_blob_and_larger_ones_have_no_layout() {
    let mut file = BlobAttachment::new(ID, MAX_BLOB_FILE_BYTES, String::new(), String::new());
    file.key = Some(KEY);
    file.preview_size = 1 << 20;
    assert!(file.layout().unwrap().stored_size() <= MAX_BLOB_BYTES);
    for sizes in [(MAX_BLOB_FILE_BYTES + 1, 0), (0, (1 << 20) + 1), (u32::MAX, u32::MAX)] {
        (file.size, file.preview_size) = sizes;
        assert_eq!(file.layout(), None);
    }
}

fn stream(length: u32) -> Value {
    let layout = BlobLayout::new(Some(KEY), length);
    let digests: Vec<_> = encode(layout, &plaintext(length)).iter().map(|chunk| Digest::of(chunk)).collect();
    let size = layout.stored_size();
    let manifest: Vec<u8> =
        size.to_le_bytes().into_iter().chain(digests.iter().flat_map(|digest| digest.0)).collect();
    json!({
        "key": hex::encode(KEY.0),
        "length": length,
        "stored_size": size,
        "chunks": digests.iter().map(Digest::to_hex).collect::<Vec<_>>(),
        "manifest_digest": Digest::of(&manifest).to_hex(),
    })
}

#[test]
fn a_long_waveform_is_cut_to_256_levels_as_in_the_web_app() {
    let mut voice = BlobAttachment::new(ID, 70_000, "voice.m4a".into(), "audio/mp4".into());
    voice.waveform = (0..=255).chain([7]).collect();
    voice.text = "hi".into();
    let content = Content::Blob(voice.clone()).encode();
    voice.waveform.pop();
    assert_eq!(Content::read(&content), Some(Content::Blob(voice)));
}

#[test]
fn blobs_and_push_match_the_test_vectors() {
    let named = |name: &str, bytes: Vec<u8>| json!({"name": name, "bytes": hex::encode(bytes)});
    let mut file = BlobAttachment::new(ID, 70_000, "voice.m4a".into(), "audio/mp4".into());
    file.key = Some(KEY);
    file.preview_size = 300;
    file.width = 640;
    file.height = 480;
    file.duration_ms = 6500;
    file.waveform = vec![0, 128, 255];
    file.text = "hi".into();
    file.reply = Some(7);
    let mut subscription = example();
    subscription.rooms = vec![("attic".into(), PushLevel::Never)];
    let content = Content::Blob(file).encode();
    let approvals = approvals(&Town::before(), ID, &[0, 1, 3]);
    let made = json!({
        "id": ID.to_string(),
        "approval_statement": ID.approval_statement().to_hex(),
        "content": hex::encode(&content),
        "operations": [
            named("SetPush", set_push(subscription).encode()),
            named("SetPush (remove)", ChatOperation::SetPush { subscription: None }.encode()),
            named("ReserveBlob", ChatOperation::ReserveBlob { room: "attic".into(), digest: ID.digest(), size: 73_744 }.encode()),
            named("PostBlob", post_operation("attic", content.clone(), ID, approvals.clone()).encode()),
        ],
        "queries": [
            named("Blob", ChatQuestion::Blob { id: ID }.encode()),
            named("Storage", ChatQuestion::Storage {}.encode()),
            named("MessageBlob", ChatQuestion::MessageBlob { room: "attic".into(), index: 7 }.encode()),
        ],
        "answers": [
            named("PushSet", ChatAnswer::PushSet {}.encode()),
            named("BlobReserved", ChatAnswer::BlobReserved { sequence: 258, position: 3, expires_us: 9 }.encode()),
            named("Blob", ChatAnswer::Blob { size: 73_744, index: Some(7), expires_us: 0 }.encode()),
            named("Storage", ChatAnswer::Storage { quota: 2, used: 1, capacities: vec![4, 3, 2, 1] }.encode()),
            named("MessageBlob", ChatAnswer::MessageBlob { id: ID, approvals }.encode()),
        ],
        "streams": ([0, 1, 257, 70_300, CHUNK, 2 * CHUNK + 5].map(stream)),
    });
    assert_eq!(kept("blobs.json", &made), made);
}
