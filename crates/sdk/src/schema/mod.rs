//! Finds the shapes of an application's types, without needing any values of them.

mod probe;
mod tracer;

pub(crate) use probe::{Probe, probe_of};
pub(crate) use tracer::Tracer;

use crate::codec::Codec;
use crate::state_machine::StateMachine;
use crate::table::TableList;
use outvote_application::schema::Schema;

pub(crate) fn schema_of<M: StateMachine>(machine: &M) -> Schema {
    let mut tracer = Tracer::default();
    let interface = [
        ("command", tracer.trace(M::Command::shape_probe())),
        ("output", tracer.trace(M::Output::shape_probe())),
        ("query", tracer.trace(M::Query::shape_probe())),
        ("response", tracer.trace(M::Response::shape_probe())),
        ("error", tracer.trace(M::Error::shape_probe())),
    ];
    let mut schema = Schema::new(interface, tracer.types, TableList::of(machine).tables);
    schema.rules = M::RULES;
    schema.query_version = M::QUERY_VERSION;
    schema
}
