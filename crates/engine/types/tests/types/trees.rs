//! Tests Merkle trees and their inclusion proofs.

use outvote_types::client::{Bundle, OperationOutcome, ProvenResult};
use outvote_types::merkle::{MultiProof, Tree};
use outvote_types::{Answer, BoundedVec, Digest, Nonce, PublicKey, ResultKind, ResultLeaf, merkle};
use std::collections::BTreeMap;

// M11
#[test]
fn replacing_leaves_gives_the_same_tree_as_building_it_from_the_new_leaves() {
    for count in 0..40usize {
        let mut leaves: Vec<_> = (0..count).map(|i| merkle::leaf(&i.to_le_bytes())).collect();
        let mut tree = merkle::Tree::new(leaves.clone());
        for step in 1..9usize {
            // Some leaves in no particular distance from each other, and one that does not exist.
            let changes: BTreeMap<usize, Digest> = (0..count + 1)
                .filter(|at| at * step % 5 < 2)
                .map(|at| (at, merkle::leaf(&(at + step * 100).to_le_bytes())))
                .collect();
            for (at, leaf) in &changes {
                leaves.get_mut(*at).into_iter().for_each(|slot| *slot = *leaf);
            }
            let mut backwards = tree.clone();
            backwards.replace(changes.iter().rev().map(|(at, leaf)| (*at, *leaf)));
            tree.replace(changes);
            assert_eq!(backwards, tree, "the order is of no account");
            assert_eq!(tree.root(), merkle::root(&leaves), "{count} leaves, step {step}");
            assert!((0..count).all(|at| tree.path(at) == merkle::path(&leaves, at)));
        }
    }
}

// M11
#[test]
fn a_tree_that_grows_leaf_by_leaf_has_the_root_over_all_of_them() {
    let mut leaves = Vec::new();
    let mut growing = merkle::IncrementalRoot::default();
    for number in 0..130u32 {
        assert_eq!(growing.root(), merkle::Tree::new(leaves.clone()).root(), "{number} leaves");
        leaves.push(merkle::leaf(&number.to_le_bytes()));
        growing.push(leaves[leaves.len() - 1]);
    }
}

// M11
// Faults: F-M19
#[test]
fn every_merkle_path_leads_to_the_root_and_to_no_other() {
    for count in 1..40u32 {
        let leaves: Vec<_> = (0..count).map(|i| merkle::leaf(&i.to_le_bytes())).collect();
        let root = merkle::root(&leaves);
        for (index, leaf) in leaves.iter().enumerate() {
            let path = merkle::path(&leaves, index).unwrap();
            assert_eq!(path.root_from(*leaf), Some(root));
            let wrong = merkle::leaf(b"other");
            assert_ne!(path.root_from(wrong), Some(root));
            if count > 1 {
                let mut moved = path.clone();
                moved.index = (moved.index + 1) % count;
                assert_ne!(moved.root_from(*leaf), Some(root), "a leaf proves one place only");
            }
        }
    }
}

fn leaves(count: usize) -> Vec<Digest> {
    (0..count).map(|number| merkle::leaf(&number.to_le_bytes())).collect()
}

/// The leaves at these positions, as a client gets them.
fn placed(leaves: &[Digest], positions: &[usize]) -> Vec<(u32, Digest)> {
    positions.iter().map(|at| (u32::try_from(*at).unwrap(), leaves[*at])).collect()
}

/// Whether the paths of these leaves together prove what the path of each proves, with no node that
/// none of them has.
fn assert_proven_together(tree: &Tree, leaves: &[Digest], positions: &[usize]) {
    let paths = tree.paths(positions).unwrap();
    let shown = placed(leaves, positions);
    assert_eq!(paths.root_from(shown.clone()), Some(tree.root()), "{positions:?} of {}", leaves.len());
    let single: Vec<_> = positions.iter().map(|at| tree.path(*at).unwrap()).collect();
    assert!(single.iter().zip(&shown).all(|(path, (_, leaf))| path.root_from(*leaf) == Some(tree.root())));
    assert!(paths.siblings.iter().all(|node| single.iter().any(|path| path.siblings.contains(node))));
    for changed in [0, shown.len() - 1] {
        let mut other = shown.clone();
        other[changed].1 = merkle::leaf(b"other");
        assert_ne!(paths.root_from(other), Some(tree.root()), "{changed} of {positions:?} is proven, too");
    }
}

// R1, R2
// Faults: F-M19
#[test]
fn a_multiproof_agrees_with_the_individual_proofs() {
    for count in 1..=10usize {
        let tree = Tree::new(leaves(count));
        let leaves = leaves(count);
        for chosen in 1..1usize << count {
            let positions: Vec<usize> = (0..count).filter(|at| (chosen >> at) & 1 == 1).collect();
            assert_proven_together(&tree, &leaves, &positions);
        }
        assert_eq!(tree.paths(&Vec::from_iter(0..count)), MultiProof::of_all(count), "all prove each other");
    }
    for count in 11..=36usize {
        let tree = Tree::new(leaves(count));
        let leaves = leaves(count);
        for (first, end) in (0..count).flat_map(|first| (first + 1..=count).map(move |end| (first, end))) {
            assert_proven_together(&tree, &leaves, &Vec::from_iter(first..end));
        }
        for step in 2..9 {
            assert_proven_together(&tree, &leaves, &Vec::from_iter((1..count).step_by(step)));
        }
    }
}

/// The results of consecutive requests whose operations got these responses, and the tree over
/// their leaves.
fn answered(requests: &[&[&str]]) -> (Vec<ProvenResult>, Tree) {
    let mut results = Vec::new();
    let mut leaves = Vec::new();
    for (texts, number) in requests.iter().zip(1u8..) {
        let position = u32::try_from(leaves.len()).unwrap();
        let request = Digest([number; 32]);
        let answers = texts.iter().map(|text| Answer::done(text.as_bytes().to_vec()));
        let kind = ResultKind::Applied;
        let operations: Vec<_> = answers.map(|answer| OperationOutcome { kind, answer }).collect();
        leaves.extend(operations.iter().zip(0u32..).map(|(OperationOutcome { kind, answer }, index)| {
            ResultLeaf { request, index, kind: *kind, answer: answer.digest() }.digest()
        }));
        let session = PublicKey([1; 32]);
        let nonce = Nonce(u64::from(number));
        let operations = BoundedVec::new(operations).unwrap();
        results.push(ProvenResult { position, session, nonce, request, operations });
    }
    (results, Tree::new(leaves))
}

// R1, R2, E7
// Faults: F-M18, F-M19
#[test]
fn bundled_results_hash_to_the_root_with_one_leaf_per_operation() {
    let (mut results, tree) = answered(&[&["a", "a", "b", "a"], &["a"], &["c", "c"]]);
    let bundle = |results: &[ProvenResult], paths: Option<MultiProof>| {
        let results = BoundedVec::new(results.to_vec()).unwrap();
        Bundle { results, paths: paths.unwrap() }.result_root()
    };
    assert_eq!(bundle(&results, MultiProof::of_all(7)), Some(tree.root()));
    results.remove(1);
    let paths = || tree.paths(&[0, 1, 2, 3, 5, 6]);
    assert_eq!(bundle(&results, paths()), Some(tree.root()));
    for position in [4, 6, u32::MAX] {
        results[1].position = position;
        assert_ne!(bundle(&results, paths()), Some(tree.root()), "at {position}");
    }
}

// B1: a message has room for a million outcomes, and each takes several hashes.
#[test]
fn a_bundle_of_more_operations_than_replicas_send_proves_nothing() {
    let texts = vec!["a"; 1024];
    let mut requests = vec![&texts[..]; 64];
    for is_allowed in [true, false] {
        let (results, tree) = answered(&requests);
        let paths = MultiProof::of_all(tree.leaves().len()).unwrap();
        let bundle = Bundle { results: BoundedVec::new(results).unwrap(), paths };
        assert_eq!(bundle.result_root(), is_allowed.then(|| tree.root()));
        requests.push(&texts[..1]);
    }
}

// R2: a lying replica chooses all of it.
// Faults: F-M18, F-M19
#[test]
fn a_multiproof_has_only_one_valid_encoding() {
    let leaves = leaves(21);
    let positions = [2, 3, 7, 20];
    let tree = Tree::new(leaves.clone());
    let paths = tree.paths(&positions).unwrap();
    let shown = placed(&leaves, &positions);
    let with = |siblings: &[Digest]| {
        let siblings = BoundedVec::truncated(siblings.to_vec());
        MultiProof { siblings, ..paths.clone() }
    };
    for at in 0..paths.siblings.len() {
        let mut fewer = paths.siblings.to_vec();
        let removed = fewer.remove(at);
        assert_eq!(with(&fewer).root_from(shown.clone()), None, "without sibling {at}");
        fewer.push(removed);
        assert!(at + 1 == fewer.len() || with(&fewer).root_from(shown.clone()) != Some(tree.root()));
        fewer.push(removed);
        assert_eq!(with(&fewer).root_from(shown.clone()), None, "and one too many");
    }
    let of = |positions: &[usize]| paths.root_from(placed(&leaves, positions));
    assert_eq!([of(&[]), of(&[3, 2, 7, 20]), of(&[2, 2, 7, 20])], [None; 3]);
    assert_ne!(of(&[2, 3, 7]), Some(tree.root()), "a leaf less is another proof");
    let beyond = [&shown[..3], &[(21, leaves[20])]].concat();
    assert_eq!([paths.root_from(beyond), MultiProof::default().root_from(shown)], [None; 2]);
    let refused: [&[usize]; 4] = [&[3, 2], &[2, 2], &[21], &[0, usize::MAX]];
    assert!(refused.iter().all(|positions| tree.paths(positions).is_none()));
    assert_eq!(Tree::new(Vec::new()).paths(&[0]), None);
}
