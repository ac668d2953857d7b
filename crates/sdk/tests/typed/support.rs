//! Runs a test's closure as a command of a state machine.

use outvote_sdk::Answer;
use outvote_sdk::prelude::*;
use outvote_sdk::protocol::{Nonce, Operation};

/// A state machine whose command `n` calls the closure with `n`, and whose query does the same.
pub(crate) struct Script<A, Q>(pub(crate) A, pub(crate) Q);

impl<A, Q> StateMachine for Script<A, Q>
where
    A: Fn(u8, &mut StateWriter<'_>) + Send + 'static,
    Q: Fn(u8, &StateReader<'_>) -> u64 + Send + 'static,
{
    type Command = u8;
    type Output = ();
    type Query = u8;
    type Response = u64;
    type Error = ();

    fn apply(&self, _: &Context, step: u8, state: &mut StateWriter<'_>) -> Result<(), ()> {
        self.0(step, state);
        Ok(())
    }

    fn query(&self, step: u8, state: &StateReader<'_>) -> Result<u64, ()> {
        Ok(self.1(step, state))
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn tables(&self, tables: &mut TableList) {
        // The tests give some tables several types, but only their names are checked.
        for name in
            ["files", "members", "names", "number", "numbers", "numbers\x01", "posts", "units", "value"]
        {
            tables.add(Table::<(), ()>::new(name));
        }
    }
}

pub(crate) const ADA: PublicKey = PublicKey([1; 32]);

/// Runs `work` as one command on an empty state, and returns its result.
pub(crate) fn run(work: impl Fn(&mut StateWriter<'_>) + Send + 'static) -> Answer {
    let script = Script(move |_, state: &mut StateWriter<'_>| work(state), |_, _: &StateReader<'_>| 0);
    TypedSandbox::new(script).untyped().apply(ADA, &[0])
}

/// Like `run`, and checks that the command succeeds.
pub(crate) fn check(work: impl Fn(&mut StateWriter<'_>) + Send + 'static) {
    assert_eq!(run(work), Answer::done(vec![0]));
}

/// Runs a query as if it had gone through consensus, which limits its reads.
pub(crate) fn ordered_query<M: StateMachine>(sandbox: &mut TypedSandbox<M>, query: &[u8]) -> Answer {
    let payload = outvote_sdk::protocol::Blob::new(query.to_vec()).unwrap();
    sandbox.untyped().apply_signed(ADA, Nonce(1), &Operation { author: None, query: true, payload })
}

/// Returns a rejection's code and message.
pub(crate) fn rejection(answer: &Answer) -> (&str, &str) {
    let Answer::Refused { code, message } = answer else { panic!("not rejected: {answer:?}") };
    (code, message)
}
