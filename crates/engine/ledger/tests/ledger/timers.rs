//! Timers and the initial state, in blocks that the tests build (E13, E14, E16).

use crate::common::{Bench, Words, code, kinds, request};
use outvote_ledger::{
    Alarm, Answer, Application, Backend, Context, Executor, InitialState, Logic, Members, StateReader,
    StateWriter, Writes,
};
use outvote_types::{
    BoundedVec, Committee, Epoch, Member, Mode, Parameters, PlannedBlock, PublicKey, ResultKind, WallTime,
    encode,
};

/// Adds to [`Words`]: `in MICROSECONDS OPERATION`, `cancel ID`, `charge ID ACCOUNT`, `log TEXT` and
/// `A; B`. The field is an operation that `init` applies.
struct Timers(&'static str);

impl Application for Timers {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        let text = std::str::from_utf8(operation).unwrap();
        if let Some((first, second)) = text.split_once("; ") {
            self.apply(context, first.as_bytes(), state);
            return self.apply(context, second.as_bytes(), state);
        }
        let result = match text.splitn(3, ' ').collect::<Vec<_>>()[..] {
            ["in", delay, later] => {
                let time = WallTime(context.time.0.saturating_add_signed(delay.parse().unwrap()));
                state.schedule_bytes(time, later.as_bytes()).to_string()
            }
            ["charge", id, account] => state.charge_timer(id.parse().unwrap(), account).to_string(),
            ["cancel", id] => state.cancel(id.parse().unwrap()).to_string(),
            ["log", word] => {
                let author = if context.is_scheduler() { "" } else { "!" };
                state.put(
                    b"log",
                    &[state.get(b"log").unwrap_or_default(), format!("{word}{author}").into()].concat(),
                );
                String::new()
            }
            _ => return Words.apply(context, operation, state),
        };
        Answer::done(result.into_bytes())
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        Words.query(query, state)
    }

    fn init(&self, state: &mut StateWriter<'_>) {
        let (time, sequence, key) = Default::default();
        let context = Context { time, sequence, position: 0, session: key, author: key };
        self.apply(&context, self.0.as_bytes(), state);
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

fn reopen(bench: &mut Bench, init: &'static str) {
    bench.config.execute_twice = true;
    bench.executor =
        Executor::open(Box::new(bench.backend.clone()), Box::new(Timers(init)), bench.config).unwrap();
}

fn bench() -> Bench {
    let mut bench = Bench::new();
    reopen(&mut bench, "");
    bench
}

/// Executes a block, one millisecond after the last. Returns each result or its rejection code.
fn run(bench: &mut Bench, operations: &[impl AsRef<str>]) -> Vec<String> {
    let client = u8::try_from(bench.chain.sequence.0).unwrap();
    let results = bench.run(vec![request(client, 1, operations)]).results;
    let text = |answer: &Answer| match answer {
        Answer::Done(bytes) => String::from_utf8(bytes.to_vec()).unwrap(),
        refused @ Answer::Refused { .. } => code(refused).to_owned(),
    };
    results.iter().map(|result| text(&result.answer)).collect()
}

fn log(bench: &Bench) -> String {
    bench.get("log").unwrap_or_default()
}

#[test]
fn timers_fire_once_by_time_and_id_before_the_operations_of_their_block() {
    let mut bench = bench();
    let timers = ["in 2001 log e", "in 2000 log c", "in 2000 log d", "in 1 log a", "in -9 log b"];
    assert_eq!(run(&mut bench, &timers), ["1", "2", "3", "4", "5"]);
    for expected in ["ab-!", "ab-!cd-!", "ab-!cd-!e-!", "ab-!cd-!e-!-!"] {
        assert_eq!(run(&mut bench, &["log -"]).len(), 1, "a timer has no result that clients see");
        assert_eq!(log(&bench), expected);
        bench.executor.flush().unwrap();
        reopen(&mut bench, "");
    }
}

#[test]
fn a_timer_counts_towards_its_account_until_it_fires_or_is_cancelled() {
    let mut bench = bench();
    run(&mut bench, &["in 2000 refuse k", "in 9000 log a", "in 9000 log b", "in 9000 log c"]);
    let charges = ["charge 1 ada", "charge 2 ada", "charge 2 ben", "charge 3 ben", "charge 4 ada; refuse k"];
    assert_eq!(run(&mut bench, &charges)[..4], ["1", "2", "0", "1"]);
    bench.executor.flush().unwrap();
    reopen(&mut bench, "");
    let counts = run(&mut bench, &["charge 1 ada", "cancel 2", "charge 2 ada", "charge 4 ben"]);
    assert_eq!(counts, ["1", "true", "0", "2"]);
}

// H41
#[test]
fn a_preview_gives_the_root_after_the_due_timers_and_changes_nothing() {
    let timers = ["in 1 log a", "in 1 refuse k", "in 1 cancel 4", "in 1 log c", "in 1 in 0 log d"];
    for is_flushed in [false, true] {
        let mut unpreviewed = bench();
        let mut bench = bench();
        run(&mut bench, &timers);
        run(&mut unpreviewed, &timers);
        if is_flushed {
            bench.executor.flush().unwrap();
        }
        let block = PlannedBlock { parent: bench.chain.parent, time: bench.chain.time.plus(1_000) };
        let before = unpreviewed.executor.state_digest();
        let after = bench.executor.preview(block).unwrap().unwrap();
        assert_ne!(after, before);
        assert_eq!(
            bench.executor.preview(PlannedBlock { time: bench.chain.time, ..block }).unwrap(),
            Some(before)
        );
        assert_eq!((bench.executor.state_digest(), log(&bench)), (before, String::new()));

        for bench in [&mut bench, &mut unpreviewed] {
            bench.run(Vec::new());
            bench.executor.flush().unwrap();
            reopen(bench, "");
            assert_eq!((bench.executor.state_digest(), log(bench)), (after, "a".into()));
            assert_eq!(bench.executor.preview(block).unwrap(), None, "another block has been executed");
        }
    }
}

#[test]
fn a_rejected_operation_neither_schedules_nor_cancels() {
    let mut bench = bench();
    let results = run(&mut bench, &["in 1 log a", "in 1 log b; refuse k", "cancel 1; refuse k"]);
    assert_eq!(results, ["1", "no", "no"]);
    let results = run(&mut bench, &["cancel 1", "in 1 log c", "cancel 2", "cancel 2", "cancel 0"]);
    assert_eq!(results, ["false", "2", "true", "false", "false"]);
    // A timer cancels another one that is due in the same block.
    run(&mut bench, &["in 1 cancel 4", "in 1 log d", "in 1 in 0 log e"]);
    for expected in ["a", "ae"] {
        bench.run(Vec::new());
        assert_eq!(log(&bench), expected);
    }
}

#[test]
fn a_failing_timer_is_rolled_back_and_removed_without_harm_to_others() {
    let mut bench = bench();
    run(&mut bench, &["in 1 log a", "in 1 refuse k", "in 1 panic k", "in 1 log b"]);
    let expected = [
        Alarm::TimerRejected { id: 2, code: "no".into() },
        Alarm::Panicked { position: (1 << 31) + 2, message: "poison".into() },
        Alarm::TimerRejected { id: 3, code: "application-panicked".into() },
    ];
    assert_eq!(bench.run(Vec::new()).alarms, expected);
    assert_eq!(bench.run(Vec::new()).alarms, []);
    assert_eq!((log(&bench), bench.get("k")), ("ab".into(), None));
}

#[test]
fn a_block_fires_a_limited_number_and_size_of_timers() {
    let mut bench = bench();
    let many = vec!["in 1 log a"; 1_000];
    bench.run((101..104).map(|client| request(client, 1, &many)).collect());
    for (operations, total) in [(0, 1_024), (10, 2_058), (0, 3_000)] {
        bench.run(vec![request(200, 1, &["put k v"]); operations]);
        assert_eq!(log(&bench).len(), total);
    }
    run(&mut bench, &vec![format!("in 1 refuse k {}", "x".repeat(64 * 1024)); 70]);
    assert_eq!([bench.run(Vec::new()).alarms.len(), bench.run(Vec::new()).alarms.len()], [64, 6]);
}

#[test]
fn the_number_of_pending_timers_is_limited() {
    let mut bench = Bench::new();
    let counts = encode(&(7u64, 9_999_999u64));
    bench.backend.commit(Writes::from([(b"\x01tc".to_vec(), Some(counts.into()))])).unwrap();
    reopen(&mut bench, "");
    let results = run(&mut bench, &["in 1 log a", "in 1 log b", "cancel 8", "in 1 log c"]);
    assert_eq!(results, ["8", "too-many-timers", "true", "9"]);
}

#[test]
fn a_tick_changes_no_state_and_does_not_reach_the_application() {
    let mut bench = bench();
    let before = bench.executor.state_digest();
    assert_eq!(kinds(&bench.run(vec![request(1, 1 << 63, &["log a"])])), [ResultKind::TooFar]);
    assert_eq!(bench.executor.state_digest(), before);
}

/// Opens a replica whose `init` is `running`, in a cluster whose creator's `init` was `creating`.
fn open_in_cluster(bench: &mut Bench, creating: &'static str, running: &'static str) {
    let member = Member { consensus_key: PublicKey([1; 32]), link_key: PublicKey([2; 32]) };
    let committee = Committee {
        genesis_salt: InitialState::of(&Timers(creating)).mark_salt([9; 32]),
        epoch: Epoch(0),
        mode: Mode::Federated,
        demo: false,
        parameters: Parameters::default(),
        members: BoundedVec::truncated(vec![member]),
    };
    reopen(bench, running);
    bench.executor.set_members(Members::of(&committee));
}

#[test]
fn the_initial_state_is_written_once_and_only_if_the_committee_records_it() {
    const INIT: &str = "log a; in 0 log b";
    for (creating, expected) in [(INIT, "a!bc!c!"), ("", "c!c!")] {
        let mut bench = Bench::new();
        for _ in 0..2 {
            open_in_cluster(&mut bench, creating, INIT);
            assert_eq!(bench.executor.check_initial_state(), Ok(()));
            run(&mut bench, &["log c"]);
            bench.executor.flush().unwrap();
        }
        assert_eq!(log(&bench), expected);
    }
}

#[test]
fn a_different_or_failing_initial_state_is_reported() {
    for (running, expected) in [("log b", "does not write"), ("", "does not write"), ("panic k", "poison")] {
        let mut bench = Bench::new();
        open_in_cluster(&mut bench, "log a", running);
        let error = bench.executor.check_initial_state().unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
}
