//! The list of an application's tables, with the shapes of their types.

use crate::codec::Codec;
use crate::schema::Tracer;
use crate::state_machine::StateMachine;
use crate::table::changes::{CHANGES, REVISIONS, SCANS};
use crate::table::{Key, Table};
use outvote_application::schema::{Shape, TableShape};

/// Collects the tables of an application in [`StateMachine::tables`].
#[derive(Debug)]
pub struct TableList {
    pub(crate) tables: Vec<(&'static str, TableShape)>,
}

impl TableList {
    pub(crate) fn of(machine: &impl StateMachine) -> Self {
        let mut list = Self { tables: Vec::new() };
        machine.tables(&mut list);
        list
    }

    /// Returns the shapes of a table's keys and values.
    #[doc(hidden)]
    #[must_use]
    pub fn shape_of<K: Key, V: Codec>(table: Table<K, V>) -> TableShape {
        let mut tracer = Tracer::default();
        let value = tracer.trace(V::shape_probe());
        let former = table.former.iter().flatten();
        let former = former.map(|(until, format)| (*until, tracer.trace(format().probe))).collect();
        let mut shape = TableShape::new(K::key_shape().0, value, tracer.types);
        shape.former = former;
        shape.is_tracked = table.is_tracked;
        shape
    }

    /// Adds a table to the list.
    pub fn add<K: Key, V: Codec>(&mut self, table: Table<K, V>) -> &mut Self {
        self.tables.push((table.name(), Self::shape_of(table)));
        if table.is_tracked && !self.tables.iter().any(|(name, _)| *name == CHANGES.name()) {
            self.add(CHANGES).add(REVISIONS).add(SCANS);
        }
        self
    }
}

/// Describes the encoding of a [`Key`]. See [`Key::key_shape`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyShape(pub(super) Shape);
