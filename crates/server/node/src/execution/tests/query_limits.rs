//! Tests the limits on the memory and the time that queries hold.

use crate::execution::{LookupCallback, QueryThreads};
use crate::process::{Clock, Supervisor};
use outvote_ledger::{
    Answer, Application, Context, Executor, ExecutorConfig, Logic, MemoryBackend, Reading, ReadyQuery,
    StateReader, StateWriter,
};
use outvote_session::CommitteeFile;
use std::sync::Arc;
use std::sync::mpsc::{Sender, channel};

/// Reports each query's start, and then reads the state forever.
#[derive(Clone)]
struct Endless(Sender<()>);

impl Application for Endless {
    fn apply(&self, _: &Context, _: &[u8], _: &mut StateWriter<'_>) -> Answer {
        Answer::done(Vec::new())
    }

    fn query(&self, _: &[u8], state: &StateReader<'_>) -> Answer {
        self.0.send(()).unwrap();
        while state.get(b"missing").is_none() {}
        Answer::done(Vec::new())
    }

    fn clone_for_queries(&self) -> Option<Box<dyn Application>> {
        Some(Box::new(self.clone()))
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

// B1
#[test]
fn queries_hold_few_views_and_are_given_up_after_a_minute() {
    let committee = CommitteeFile::parse(include_str!(
        "../../../../../../testing/vectors/receipt-example-committee.toml"
    ))
    .unwrap();
    let config = ExecutorConfig::new(&committee.committee);
    let (starts, started) = channel();
    let open =
        || Executor::open(Box::new(MemoryBackend::new()), Box::new(Endless(starts.clone())), config).unwrap();
    let clock = Clock::start();
    let (failed, failures) = channel();
    let supervisor = Supervisor::new(move |error| drop(failed.send(error)));
    let threads = QueryThreads::start(&open(), &supervisor, clock, Arc::default(), Box::new(|| ()));
    let mut threads = threads.unwrap().unwrap();
    let mut views = Vec::new();
    let mut responses = Vec::new();
    for number in 0..20 {
        let view = open().read_view(&Reading::Anonymous).unwrap();
        let (respond, response) = channel();
        views.push(Arc::downgrade(&view));
        responses.push(response);
        let to: LookupCallback = Box::new(move |_, found| drop(respond.send(found)));
        threads.add(
            clock.now(),
            ReadyQuery { requester: None, query: Vec::new(), reading: Reading::Anonymous, to },
            view,
        );
        if number == 0 {
            started.recv().unwrap();
        }
    }
    let kept: Vec<usize> = (0..20).filter(|number| views[*number].strong_count() > 0).collect();
    assert_eq!(kept, [0, 16, 17, 18, 19]);

    threads.tick(clock.now().plus(60_000_000));
    assert!(responses.iter().all(|response| response.recv().is_err()));
    drop((threads, supervisor));
    assert!(failures.recv().is_err(), "all threads end without a failure");
}
