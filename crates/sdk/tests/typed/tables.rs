//! Tables behave like ordered maps, and read lazily.

use crate::support::{ADA, Script, check, ordered_query, rejection, run};
use outvote_sdk::prelude::*;
use proptest::prelude::*;
use std::collections::{BTreeMap, HashSet};
use std::ops::Bound;
use std::sync::atomic::{AtomicBool, Ordering};

const NUMBERS: Table<i16, u8> = Table::new("numbers");

fn bounds() -> impl Strategy<Value = Bound<i16>> {
    prop_oneof![
        Just(Bound::Unbounded),
        (-40..40i16).prop_map(Bound::Included),
        (-40..40i16).prop_map(Bound::Excluded)
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn a_range_yields_the_same_entries_as_a_map_from_both_ends(
        writes in prop::collection::vec((-40..40i16, any::<Option<u8>>()), 0..200),
        range in (bounds(), bounds()),
        directions in prop::collection::vec(any::<bool>(), 82),
    ) {
        check(move |state| {
            // Neighbouring tables must stay out of the results.
            Table::<u8, u8>::new("number").insert(state, &255, &1);
            Table::<u8, u8>::new("numbers\x01").insert(state, &0, &1);
            let mut model = BTreeMap::new();
            for (key, value) in &writes {
                match value {
                    Some(value) => NUMBERS.insert(state, key, value),
                    None => NUMBERS.remove(state, key),
                }
                model.insert(*key, *value);
                assert_eq!((NUMBERS.get(state, key), NUMBERS.contains_key(state, key)), (*value, value.is_some()));
            }
            let all = model.iter().filter_map(|(key, value)| Some((*key, (*value)?)));
            assert!(NUMBERS.iter(state).eq(all.clone()));
            let mut expected = all.filter(|(key, _)| std::ops::RangeBounds::contains(&range, key));
            let mut found = NUMBERS.range(state, range);
            for is_back in &directions {
                match is_back {
                    true => assert_eq!(found.next_back(), expected.next_back()),
                    false => assert_eq!(found.next(), expected.next()),
                }
            }
        });
    }
}

#[test]
fn prefixes_match_whole_components_or_the_start_of_a_string() {
    const POSTS: Table<(String, u8, u8), u8> = Table::new("posts");
    const NAMES: Table<String, u8> = Table::new("names");
    fn values<K>(entries: impl Iterator<Item = (K, u8)>) -> Vec<u8> {
        entries.map(|(_, value)| value).collect()
    }
    check(|state| {
        for (value, key) in (0..).zip([("a", 0, 0), ("ab", 1, 0), ("ab", 255, 255), ("abc", 0, 0)]) {
            POSTS.insert(state, &key, &value);
            NAMES.insert(state, key.0, &value);
        }
        assert_eq!(values(POSTS.prefix(state, "ab")), [1, 2]);
        assert_eq!(values(POSTS.prefix(state, &"ab".to_owned()).rev()), [2, 1]);
        assert_eq!(values(POSTS.prefix(state, &("ab", 255))), [2]);
        assert_eq!(values(POSTS.range(state, ("ab", 2, 0)..)), [2, 3]);
        assert_eq!(values(NAMES.prefix(state, "ab")), [2, 3]);
        assert_eq!(values(NAMES.range(state, "a"..="ab")), [0, 2]);
        assert_eq!(POSTS.iter(state).last(), Some((("abc".into(), 0, 0), 3)));
    });
}

#[test]
fn an_ordered_query_is_charged_only_for_the_entries_that_it_takes() {
    let mut sandbox = TypedSandbox::new(Script(
        |_, state: &mut StateWriter<'_>| (0..5_000).for_each(|key| NUMBERS.insert(state, &key, &1)),
        |more: u8, state: &StateReader<'_>| {
            NUMBERS.iter(state).rev().take(4_100 + usize::from(more)).count() as u64
        },
    ));
    sandbox.execute(ADA, 0).unwrap();
    // The budget is 4,100 entries.
    assert_eq!(ordered_query(&mut sandbox, &[0]), sandbox.untyped().query(&[0]));
    assert_eq!(rejection(&ordered_query(&mut sandbox, &[1])).0, "reads-too-much");
    assert_eq!(sandbox.query(1), Ok(4_101));
}

#[test]
fn iterating_over_the_largest_values_stays_within_the_range_limit() {
    const FILES: Table<u8, String> = Table::new("files");
    let mut sandbox = TypedSandbox::new(Script(
        |key, state: &mut StateWriter<'_>| FILES.insert(state, &key, &"x".repeat((1 << 20) - 3)),
        |_, state: &StateReader<'_>| FILES.iter(state).count() as u64,
    ));
    (0..22).for_each(|key| sandbox.execute(ADA, key).unwrap());
    assert_eq!(sandbox.query(0), Ok(22));
}

#[test]
fn data_that_does_not_fit_its_type_is_rejected_with_the_name_of_the_table() {
    let after_insert = |read: fn(&mut StateWriter<'_>)| {
        run(move |state| {
            NUMBERS.insert(state, &1, &1);
            read(state);
        })
    };
    let value = after_insert(|state| assert_eq!(Table::<i16, u64>::new("numbers").get(state, &1), None));
    let expected = "a value in table `numbers` cannot be read, because it does not match its declared type";
    assert_eq!(rejection(&value), ("unreadable-table", expected));
    let key = after_insert(|state| assert_eq!(Table::<u8, u8>::new("numbers").iter(state).count(), 0));
    assert!(rejection(&key).1.starts_with("a key in table `numbers`"));
    let units = run(|state| Table::<(), Vec<()>>::new("units").insert(state, &(), &vec![()]));
    let expected =
        "a value cannot be stored in table `units`, because it contains a collection of zero-sized items";
    assert_eq!(rejection(&units), ("unwritable-table", expected));
}

/// Repeats `step` until it returns false. A panic would be hidden by the rejection, so an endless
/// loop is reported through `is_endless`.
fn repeat_while(is_endless: &AtomicBool, mut step: impl FnMut() -> bool) {
    is_endless.fetch_or((0..100_000).all(|_| step()), Ordering::Relaxed);
}

/// Reads the state when it is dropped, which also happens while a command is being stopped.
struct ReadOnDrop<'a, 'b>(&'a mut StateWriter<'b>);

impl Drop for ReadOnDrop<'_, '_> {
    fn drop(&mut self) {
        let _ = NUMBERS.get(self.0, &1);
    }
}

#[test]
fn loops_that_wait_for_their_own_writes_end_when_the_write_limit_is_exceeded() {
    static IS_ENDLESS: AtomicBool = AtomicBool::new(false);
    let steps: [fn(&mut StateWriter<'_>) -> bool; 4] = [
        |state| NUMBERS.iter(state).next().map(|(key, _)| NUMBERS.remove(state, &key)).is_some(),
        |state| NUMBERS.get(state, &1).map(|_| NUMBERS.remove(state, &1)).is_some(),
        |state| (!NUMBERS.contains_key(state, &2)).then(|| NUMBERS.insert(state, &2, &2)).is_some(),
        |state| {
            state.put(b"forever", b"");
            true
        },
    ];
    for (number, step) in steps.into_iter().enumerate() {
        let mut sandbox = TypedSandbox::new(Script(
            move |_, state: &mut StateWriter<'_>| {
                NUMBERS.insert(state, &1, &1);
                let megabyte = vec![0; 1 << 20];
                (0..16).for_each(|key| state.put(&[key], &megabyte));
                let state = ReadOnDrop(state);
                repeat_while(&IS_ENDLESS, || step(state.0));
            },
            |_, state: &StateReader<'_>| state.range(b"", b"", 1).len() as u64,
        ));
        let answer = sandbox.untyped().apply(ADA, &[0]);
        assert!(!IS_ENDLESS.load(Ordering::Relaxed), "loop {number} does not end");
        assert_eq!(rejection(&answer), ("too-much-written", "one operation writes more than 16 MiB"));
        assert_eq!(sandbox.query(0), Ok(0), "the writes of loop {number} were not rolled back");
    }
}

#[test]
fn loops_end_after_every_other_kind_of_rejection() {
    static IS_ENDLESS: AtomicBool = AtomicBool::new(false);
    let store_until_present = |key: Vec<u8>, value: Vec<u8>| {
        run(move |state| {
            repeat_while(&IS_ENDLESS, || {
                state.get(&key).is_none().then(|| state.put(&key, &value)).is_some()
            });
        })
    };
    assert_eq!(rejection(&store_until_present(vec![0; 1024], vec![])).0, "key-too-long");
    assert_eq!(rejection(&store_until_present(vec![0], vec![0; (1 << 20) + 1])).0, "value-too-long");

    let mut sandbox = TypedSandbox::new(Script(
        |_, _: &mut StateWriter<'_>| (),
        |_, state: &StateReader<'_>| {
            repeat_while(&IS_ENDLESS, || NUMBERS.get(state, &1).is_none());
            0
        },
    ));
    assert_eq!(rejection(&ordered_query(&mut sandbox, &[0])).0, "reads-too-much");
    assert!(!IS_ENDLESS.load(Ordering::Relaxed));
}

#[test]
fn storing_a_hash_set_is_deterministic() {
    check(|state| Table::<(), HashSet<u8>>::new("members").insert(state, &(), &(0..100).collect()));
}

#[test]
#[should_panic(expected = "the write to key \"members\\x00\"")]
fn depending_on_the_order_of_a_hash_set_is_reported_with_the_name_of_the_table() {
    run(|state| {
        let members: HashSet<u8> = (0..100).collect();
        Table::<(), Vec<u8>>::new("members").insert(state, &(), &members.into_iter().collect());
    });
}

#[test]
fn tables_allocate_no_more_than_access_by_bytes() {
    check(|state| {
        NUMBERS.insert(state, &1, &1);
        let mut count = |work: fn(&mut StateWriter<'_>)| {
            allocation_counter::measure(|| (0..100).for_each(|_| work(state))).count_total
        };
        let bytes = count(|state| state.put(b"raw", &state.get(b"numbers\0\x80\x01").unwrap()));
        let typed = count(|state| NUMBERS.insert(state, &2, &NUMBERS.get(state, &1).unwrap()));
        assert!(typed <= bytes, "{typed} allocations against {bytes}");
    });
}

#[test]
fn every_use_of_an_unlisted_table_is_rejected() {
    const FORGOTTEN: Table<String, u8> = Table::new("forgotten");
    let uses: [fn(&mut StateWriter<'_>); 7] = [
        |state| FORGOTTEN.insert(state, "a", &1),
        |state| FORGOTTEN.remove(state, "a"),
        |state| _ = FORGOTTEN.get(state, "a"),
        |state| _ = FORGOTTEN.contains_key(state, "a"),
        |state| _ = FORGOTTEN.iter(state),
        |state| _ = FORGOTTEN.range(state, String::new()..),
        |state| _ = FORGOTTEN.prefix(state, "a"),
    ];
    let count = |_, state: &StateReader<'_>| FORGOTTEN.iter(state).count() as u64;
    let queried = TypedSandbox::new(Script(|_, _: &mut StateWriter<'_>| (), count)).untyped().query(&[0]);
    for answer in uses.map(run).iter().chain([&queried]) {
        let (code, message) = rejection(answer);
        assert_eq!(code, "unlisted-table");
        assert!(message.contains("`forgotten`") && message.contains("`tables.add`"), "{message}");
    }
}
