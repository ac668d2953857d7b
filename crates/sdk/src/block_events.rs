//! Turns the operations of consecutive blocks into events, and keeps the cursor. This module is
//! internal.

use crate::codec::CodecError;
use crate::typed_client::{Cursor, Event, SubscriptionError};
use outvote_application::Answer;
use outvote_types::client::StreamedOperation;
use outvote_types::{ResultKind, Sequence, WallTime};
use std::vec;

/// The events of the current block, for a subscription or a replica's feed.
#[derive(Debug)]
pub struct BlockEvents<C, O> {
    cursor: Cursor,
    /// The current block's remaining operations.
    operations: vec::IntoIter<StreamedOperation>,
    /// The current block's timestamp.
    time: WallTime,
    decode_command: fn(&[u8]) -> Result<C, CodecError>,
    decode_output: fn(&[u8]) -> Result<Option<O>, CodecError>,
}

impl<C, O> BlockEvents<C, O> {
    /// Starts at `cursor`, without a block.
    #[must_use]
    pub fn new(
        cursor: Cursor,
        decode_command: fn(&[u8]) -> Result<C, CodecError>,
        decode_output: fn(&[u8]) -> Result<Option<O>, CodecError>,
    ) -> Self {
        Self {
            cursor,
            operations: vec::IntoIter::default(),
            time: WallTime(0),
            decode_command,
            decode_output,
        }
    }

    /// Returns the position after everything that has been delivered or skipped.
    #[must_use]
    pub const fn cursor(&self) -> Cursor {
        self.cursor
    }

    /// Continues with the cursor's block, which has these operations.
    pub fn add_block(&mut self, time: WallTime, mut operations: Vec<StreamedOperation>) {
        let start = self.cursor.position;
        operations.retain(|operation| operation.position >= start);
        self.operations = operations.into_iter();
        self.time = time;
        self.advance_to(start);
    }

    /// Returns the current block's next event, or `None` if the cursor's block must be added first.
    pub fn next_event(&mut self) -> Option<Result<Event<C, O>, SubscriptionError>> {
        loop {
            let operation = self.operations.next()?;
            let sequence = self.cursor.sequence;
            self.advance_to(operation.position.saturating_add(1));
            if let Some(event) = self.event(sequence, &operation).transpose() {
                return Some(event);
            }
        }
    }

    /// Moves the cursor to `position` in the current block, or to the next block if this one is
    /// finished. A stored cursor then does not need a block that it has no use for.
    fn advance_to(&mut self, position: u32) {
        self.cursor = match self.operations.len() {
            0 => Cursor { sequence: self.cursor.sequence.next(), position: 0, ..self.cursor },
            _ => Cursor { position, ..self.cursor },
        };
    }

    /// Converts an operation of block `sequence` to an event, if it is a successful command.
    fn event(
        &self,
        sequence: Sequence,
        operation: &StreamedOperation,
    ) -> Result<Option<Event<C, O>>, SubscriptionError> {
        let StreamedOperation { position, leaf, author, payload, answer } = operation;
        let ResultKind::Applied = leaf.kind else { return Ok(None) };
        let Answer::Done(result) = answer else { return Ok(None) };
        if result[..] == *crate::rules::SWITCHED {
            return Ok(None);
        }
        let Some(output) = (self.decode_output)(result).map_err(SubscriptionError::Decode)? else {
            return Ok(None);
        };
        let command = (self.decode_command)(payload).map_err(|error| {
            if payload.is_empty() { SubscriptionError::Concealed } else { SubscriptionError::Decode(error) }
        })?;
        let cursor = self.cursor;
        let time = self.time;
        Ok(Some(Event { cursor, author: *author, time, sequence, position: *position, command, output }))
    }
}
