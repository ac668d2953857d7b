//! Receipts for operations of nested requests (M15). Their hashes follow the manual's formulas, and
//! share no code with the verifier.

use super::cases::{Case, Cases};
use super::forge::{Draft, Forge, key, path, walk};
use outvote_session::receipt::{FORMAT, Hex, NESTED_FORMAT, OperationPart, Receipt, Step};
use outvote_types::Digest;

/// Returns the steps from an operation to its request's leaf, and that leaf.
fn climb(operation: &OperationPart) -> (Vec<Step>, Digest) {
    let OperationPart { session, nonce, index, request, author, query, payload } = operation;
    let author = (author != session).then_some(author.0);
    let head = borsh::to_vec(&(2u8, request.0, index, query, author)).unwrap();
    let mut steps = Vec::new();
    let mut node = Digest::of_parts(&[&head, &payload.0]);
    for level in 0..5u8 {
        let position = index / 4u32.pow(level.into()) % 4;
        let mut bytes = vec![3];
        for child in 0..4u8 {
            let sibling = Hex(Digest::of(&[level, child]).0);
            match u32::from(child).cmp(&position) {
                std::cmp::Ordering::Less => steps.push(Step::Left(sibling)),
                std::cmp::Ordering::Equal => {}
                std::cmp::Ordering::Greater => steps.push(Step::Right(sibling)),
            }
            bytes.extend(if u32::from(child) == position { node.0 } else { sibling.0 });
        }
        node = Digest::of(&bytes);
    }
    (steps, Digest::of(&borsh::to_vec(&(4u8, session.0, nonce, request.0, node.0)).unwrap()))
}

/// Returns the draft's receipt in format 3. The draft's path starts at the request's leaf.
pub fn receipt(forge: &Forge, mut draft: Draft) -> Receipt {
    let (steps, leaf) = climb(&draft.operation);
    let root = walk(leaf, &draft.payload_path);
    draft.payload_path.splice(..0, steps);
    Receipt { format: NESTED_FORMAT.into(), ..forge.receipt_with_root(draft, root) }
}

fn flip(step: &mut Step) {
    *step = match *step {
        Step::Left(sibling) => Step::Right(sibling),
        Step::Right(sibling) => Step::Left(sibling),
    };
}

pub fn nested(cases: &mut Cases) {
    let forge = Forge::new(4);
    let sound = || Draft::new().with(|draft| draft.operation.index = 0b01_11_00_10_01);
    let mut draft = |about: &str, holds: bool, change: &dyn Fn(&mut Draft)| {
        cases.add(&format!("nested: {about}"), holds, &forge, &receipt(&forge, sound().with(change)));
    };
    draft("an operation in the middle", true, &|_| {});
    draft("the first index", true, &|draft| draft.operation.index = 0);
    draft("the last index", true, &|draft| draft.operation.index = 1023);
    draft("an index beyond the tree", false, &|draft| draft.operation.index = 1024);
    draft("another author", true, &|draft| draft.operation.author = Hex(key("author").public_key().0));
    draft("a query", true, &|draft| draft.operation.query = true);
    draft("an empty payload", true, &|draft| draft.operation.payload.0.clear());
    draft("the block's only request", true, &|draft| draft.payload_path.clear());
    draft("32 steps", true, &|draft| draft.payload_path = path(17));
    draft("33 steps", false, &|draft| draft.payload_path = path(18));
    let mut altered = |about: &str, change: &dyn Fn(&mut Receipt)| {
        let mut receipt = receipt(&forge, sound());
        change(&mut receipt);
        cases.add(&format!("nested: {about}"), false, &forge, &receipt);
    };
    altered("another payload", &|receipt| receipt.operation.payload.0.push(0));
    altered("another session", &|receipt| receipt.operation.session.0[0] ^= 1);
    altered("another nonce", &|receipt| receipt.operation.nonce += 1);
    altered("a claimed author", &|receipt| receipt.operation.author = Hex(key("author").public_key().0));
    altered("a claimed query", &|receipt| receipt.operation.query = true);
    altered("a left step that says right", &|receipt| flip(&mut receipt.payload_path[0]));
    altered("a right step that says left", &|receipt| flip(&mut receipt.payload_path[14]));
    altered("two steps swapped", &|receipt| receipt.payload_path.swap(1, 2));
    altered("14 steps", &|receipt| receipt.payload_path.truncate(14));
    altered("labelled as format 1", &|receipt| receipt.format = FORMAT.into());
    altered("a flat receipt labelled as format 3", &|receipt| {
        let flat = forge.receipt(sound().with(|draft| draft.payload_path.clone_from(&receipt.payload_path)));
        *receipt = Receipt { format: NESTED_FORMAT.into(), ..flat };
    });
    let text = serde_json::to_string(&receipt(&forge, sound())).unwrap();
    let receipt = text.replacen('{', "{\"lineage\":null,", 1);
    cases.0.push(Case {
        about: "nested: a null lineage".into(),
        committee: forge.toml(),
        receipt,
        holds: false,
    });
}
