//! Tests the in-memory backend, whose snapshots share data.

use outvote_ledger::{Backend, BackendSnapshot, MemoryBackend, Value, Writes};
use std::collections::BTreeMap;

type Pairs = Vec<(Vec<u8>, Value)>;

fn assert_holds(snapshot: &dyn BackendSnapshot, copy: &MemoryBackend, pairs: &[(Vec<u8>, Value)]) {
    for key in (0..11).map(|key| vec![key]).chain((0..5).map(|key| vec![key, 1])) {
        let expected = pairs.iter().find(|(known, _)| *known == key).map(|(_, value)| value.clone());
        assert_eq!(snapshot.get(&key).unwrap(), expected);
        assert_eq!(copy.get(&key).unwrap(), expected);
    }
    assert_eq!(snapshot.range(&[], None, usize::MAX).unwrap(), pairs);
    assert_eq!(copy.range(&[], None, usize::MAX).unwrap(), pairs);
    let between: Pairs = pairs.iter().filter(|(key, _)| (2..5).contains(&key[0])).take(3).cloned().collect();
    assert_eq!(snapshot.range(&[2], Some(&[5]), 3).unwrap(), between);
    assert_eq!(copy.range(&[2], Some(&[5]), 3).unwrap(), between);
}

#[test]
fn a_commit_contains_each_key_once_and_in_order() {
    let value = |text: &str| Some(Value::from(text.as_bytes()));
    let rows = [
        (vec![2], value("a")),
        (vec![2; 70], None),
        (vec![1], value("b")),
        (vec![2], None),
        (vec![2], value("c")),
    ];
    let writes = Writes::from(rows);
    let expected: [(&[u8], Option<&[u8]>); 3] = [(&[1], Some(b"b")), (&[2], Some(b"c")), (&[2; 70], None)];
    assert_eq!(writes.rows().collect::<Vec<_>>(), expected);
    assert_eq!(writes.len(), 3);
}

// E11: both the state served to peers and the state that a restart returns to are immutable.
#[test]
fn snapshots_marks_and_copies_are_unaffected_by_later_writes() {
    let mut backend = MemoryBackend::new();
    let mut model: BTreeMap<Vec<u8>, Value> = BTreeMap::new();
    let mut kept = BTreeMap::new();
    let mut marked = Pairs::new();
    for at in 0..40u8 {
        let value = Some(Value::from(&[at][..]));
        let goes = vec![at % 5, 1];
        let writes =
            Writes::from([(vec![at % 7], value.clone()), (vec![at * 3 % 11], value), (goes.clone(), None)]);
        let more = Writes::from([(goes, Some(Value::from(&[at, at][..])))]);
        for writes in [writes, more].into_iter().take(1 + usize::from(at % 3 > 0)) {
            for (key, value) in writes.rows() {
                match value {
                    Some(value) => drop(model.insert(key.to_vec(), Value::from(value))),
                    None => drop(model.remove(key)),
                }
            }
            backend.commit(writes).unwrap();
        }
        let pairs: Pairs = model.clone().into_iter().collect();
        if at == 5 || at == 17 {
            backend.set_savepoint().unwrap();
            marked.clone_from(&pairs);
        }
        kept.insert(at, (backend.snapshot().unwrap(), backend.copy(), pairs));
        if at % 3 == 2 {
            // Neither the first one nor the last.
            kept.remove(&(at / 2));
        }
    }
    for (snapshot, copy, pairs) in kept.values().step_by(2) {
        assert_holds(&**snapshot, copy, pairs);
    }
    // A copy has the mark, too.
    for mut backend in [backend.copy(), backend] {
        assert!(backend.restore_savepoint().unwrap());
        assert_eq!(backend.range(&[], None, usize::MAX).unwrap(), marked);
        assert!(!backend.restore_savepoint().unwrap());
        backend.commit(Writes::from([(vec![3], None), (vec![12], Some(Value::from(&[1][..])))])).unwrap();
    }
    // Some are read only now.
    for (snapshot, copy, pairs) in kept.values() {
        assert_holds(&**snapshot, copy, pairs);
    }
}
