//! The chat's rules, grouped by user action. `apps/chat/docs/spec/rules.md` specifies the rules,
//! and comments cite them by number.
//!
//! A rule that differs between rules versions tests a named predicate, such as
//! [`Rules::has_links`]. The code that only earlier versions need is in `history`.
//!
//! # Add an operation
//!
//! A new operation must belong to a rules version that has not been released yet. If the newest
//! version has been released, increase `NEWEST_RULES` in `formats/version.rs` and in the web app.
//!
//! First write the rule in `apps/chat/docs/spec/rules.md`, with the next free number. Add a variant
//! to `ChatOperation` and to `ChatAnswer`, with a number that no other variant has ever had, and
//! give its version in `history/operations.rs`. Do not put a room or a user in the result, because
//! results are stored in blocks, where anybody can read them.
//!
//! Add a file to this directory, and call it from `dispatch`. If the operation stores a new kind of
//! data, allocate a tag in `keys/mod.rs` and add a record type. If it depends on existing data, add
//! the conversion to `history/migration.rs`. If it changes an existing rule or query, add a named
//! condition to `Rules`, and test that condition at the point of the change. The bytes of released
//! records, results and rejections must not change.
//!
//! Test the operation in `apps/chat/tests/app/rules/`, and cite the rule's number in a comment. Add
//! it to the randomly generated operations in `upgrade.rs` there, and add a test vector for other
//! clients to `apps/chat/vectors/`. The `released` tests in the same directory fail if a released
//! version returns or stores anything different from what it did at its release. Each release adds
//! a digest of its version there.

// Helpers that several rules use.
mod acting;
mod names;
mod presence;
mod quota;
mod rights;
mod room;
mod sealing;
pub(crate) mod sponsors;

// One module per user action or group of related actions.
mod admit;
mod blobs;
mod capacity;
mod claim;
mod create_room;
mod decisions;
mod delete;
mod direct;
pub(crate) mod edit;
mod encryption_key;
mod erase_text;
mod files;
mod invitations;
mod invite;
mod join;
mod leave;
mod mute_and_ban;
mod offers;
mod owners;
mod polls;
mod post;
mod profile;
mod push;
mod register;
mod remove;
mod rename;
mod replace_room;
mod roles;
mod rotate;
mod set_devices;
mod share;
mod withdraw;

// The local policy for admitting requests, which is not replicated.
pub(crate) mod admission;

pub use capacity::capacity_statement;
pub use owners::{owner_link_operation, owner_link_statement};
pub(crate) use room::LoadedRoom;

use crate::formats::{ChatAnswer, ChatOperation, ChatOperation as Op, Refusal, RotationHeader, Rules};
use crate::state::{MessageBlob, Writer};
use acting::ActingDevice;
use outvote_sdk::Context;

/// The length of a day in microseconds.
const DAY_US: u64 = 24 * 3600 * 1_000_000;

/// A value, or the reason for rejecting the operation. The executor rolls back the writes of a
/// rejected operation.
type Outcome<T> = std::result::Result<T, Refusal>;
/// The result of an operation, or the reason for rejecting it.
type Result = Outcome<ChatAnswer>;

/// Applies an operation that `rules` know.
pub(crate) fn apply(
    context: &Context,
    rules: Rules,
    operation: ChatOperation,
    state: &mut Writer<'_, '_>,
) -> Result {
    match &operation {
        Op::OpenSeat { key, approval } => return owners::open(context, *key, approval, state),
        Op::SetCapacity { bytes, approval } => return capacity::apply(context, *bytes, approval, state),
        Op::Approve { decision, approval } => return decisions::apply(context, *decision, approval, state),
        _ => {}
    }
    let (context, acting) = &acting::resolve(context, rules, &operation, state)?;
    if !matches!(
        operation,
        ChatOperation::Register { .. }
            | ChatOperation::RedeemTicket { .. }
            | ChatOperation::ProposeDevice { .. }
    ) {
        presence::check_in(context, state)?;
        rights::check_standing(context, &operation, state.read())?;
    }
    let mut charge = quota::charge_for(&operation).filter(|_| rules.has_link_allowances());
    // G3: these two are charged first, which decides between two reasons for a rejection.
    if let Some(charge) =
        charge.take_if(|_| matches!(operation, Op::SetProfile { .. } | Op::CertifyPoll { .. }))
    {
        quota::count_operation(context, charge, state)?;
    }
    let author = if matches!(operation, Op::RedeemTicket { .. }) { context.session } else { context.author };
    let answer = dispatch(context, acting, rules, operation, state)?;
    // The charge comes last, because a new guest has no account before joining.
    if let Some(charge) = charge {
        quota::count_operation(&Context { author, ..*context }, charge, state)?;
    }
    Ok(answer)
}

fn dispatch(
    context: &Context,
    acting: &ActingDevice,
    rules: Rules,
    operation: ChatOperation,
    state: &mut Writer<'_, '_>,
) -> Result {
    match operation {
        Op::Register { name } => register::apply(context, &name, state),
        Op::CreateRoom { room, access } => create_room::apply(context, &room, access, state),
        Op::RenameRoom { room, shown } => rename::apply(context, &room, shown, state),
        Op::ReplaceRoom { room, successor } => replace_room::apply(context, &room, &successor, state),
        Op::StayInRoom { room } => replace_room::stay(context, &room, state),
        Op::OpenDirect { person } => direct::apply(context, person, state),
        Op::Join { room } => join::apply(context, &room, state),
        Op::Leave { room } => leave::apply(context, rules, &room, state),
        Op::Post { room, text } => post::text(context, rules, &room, text, state),
        Op::PostContent { room, notify, content } => {
            post::content(context, rules, &room, notify.into_inner(), content.into_inner(), state)
        }
        Op::HideMessage { room, index } => delete::apply(context, rules, &room, index, state),
        Op::EraseText { room, index, edit, content } => {
            erase_text::encrypted(context, &room, index, edit, content.into_inner(), state)
        }
        Op::PutPiece { room, file, size, number, data } => {
            files::put(context, &room, files::Piece { file, size, number, data: &data }, state)
        }
        Op::DropFile { room, author, file } => files::drop(context, &room, author, file, state),
        Op::Invite { room, member } => invite::apply(context, &room, member, state),
        Op::CreateTicket { key, opens, until, label } => {
            acting.record_link_creator(&key, state)?;
            invitations::create(context, acting, key, opens, until, label, state)
        }
        Op::RedeemTicket { name, encryption_key, previous } => {
            invitations::redeem(context, acting, &name, encryption_key, previous, state)
        }
        Op::Revoke { key } => invitations::revoke(context, key, state),
        Op::SetRole { room, person, role } => roles::apply(context, rules, &room, person, role, state),
        Op::Remove { room, member } => remove::apply(context, rules, &room, member, state),
        Op::Restrict { room, person, what, until } => {
            mute_and_ban::apply(context, rules, &room, person, what, until, state)
        }
        Op::ClaimRoom { room } => claim::apply(context, rules, &room, state),
        Op::Admit { room, previous, person, list, first_key } => {
            let offer = admit::Offer { room: &room, previous, first_key };
            admit::apply(context, acting, offer, person, list, state)
        }
        Op::RotateKey { room, previous, readers, roster, commitment, signature, wrapped } => {
            let header = RotationHeader { device: acting.device, room: &room, previous, roster, commitment };
            rotate::apply(context, &rotate::Fields { header, readers, signature, wrapped: &wrapped }, state)
        }
        Op::RequestKeys { room, first, last } => {
            share::request(context, acting.device, &room, first, last, state)
        }
        Op::ShareKeys { room, device, first, last, sealed } => {
            share::share(context, &room, device, first, last, &sealed, state)
        }
        Op::SetEncryptionKey { key, version } => encryption_key::apply(context, acting, key, version, state),
        Op::SetDevices { list } => set_devices::apply(context, acting, &list, state),
        Op::OfferDevice { key, until } => offers::offer(context, acting, key, until, state),
        Op::ProposeDevice { encryption_key, label } => offers::propose(context, encryption_key, label, state),
        Op::SetPush { subscription } => push::apply(context, acting, subscription, state),
        Op::ReserveBlob { room, digest, size } => blobs::reserve(context, &room, digest, size, state),
        Op::PostBlob { room, notify, content, id, approvals } => {
            let blob = MessageBlob { id, approvals: approvals.into_inner() };
            blobs::post(context, rules, &room, notify.into_inner(), content.into_inner(), &blob, state)
        }
        Op::SetProfile { display_name, picture, shares_reading } => {
            let change = profile::Change {
                display_name: display_name.as_deref(),
                picture: picture.as_deref(),
                shares_reading,
            };
            profile::apply(context, &change, state)
        }
        Op::CertifyPoll { room, index } => {
            polls::certify(context, &state.read().load_room(&room)?, index, state.read())
        }
        // A replica's key authorises these operations, so they have no acting device.
        Op::UseRules { .. } | Op::Approve { .. } | Op::OpenSeat { .. } | Op::SetCapacity { .. } => {
            Err(Refusal::BadOperation("operation"))
        }
    }
}
