//! Rules version 1 (release 0.1.0), with one file per operation. This code is frozen, because
//! replicas replay old blocks and must get the results that those blocks record.

mod create_room;
mod invite;
mod join;
mod leave;
mod post;
mod register;
mod remove;

use crate::formats::{ChatAnswer, ChatOperation, Refusal};
use crate::state::Writer;
use outvote_sdk::Context;

type Result = super::Outcome<ChatAnswer>;

pub(crate) fn apply(context: &Context, operation: ChatOperation, state: &mut Writer<'_, '_>) -> Result {
    if let ChatOperation::Register { name } = operation {
        return register::apply(context, name, state);
    }
    // All other operations require a registered author.
    state.read().identity(&context.author)?.ok_or(Refusal::NotRegistered)?;
    match operation {
        ChatOperation::Register { name } => register::apply(context, name, state),
        ChatOperation::CreateRoom { room, access } => create_room::apply(context, room, access, state),
        ChatOperation::Join { room } => join::apply(context, room, state),
        ChatOperation::Leave { room } => leave::apply(context, room, state),
        ChatOperation::Invite { room, member } => invite::apply(context, room, member, state),
        ChatOperation::Remove { room, member } => remove::apply(context, room, member, state),
        ChatOperation::Post { room, text } => post::apply(context, room, text, state),
        _ => Err(Refusal::BadOperation("operation")),
    }
}
