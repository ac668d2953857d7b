//! G3: an earlier rules version treats the operations of later versions as invalid bytes.

use crate::formats::ChatOperation as Op;
use crate::state::Records;

/// Returns true if the chat's rules version has this operation.
pub(crate) fn is_known(operation: &Op, state: Records<'_>) -> bool {
    state.rules().is_ok_and(|rules| introduced_in(operation) <= rules.version)
}

/// Returns true if the chat's rules version decodes this operation. Every version decodes those of
/// versions 1 to 5, and conceals them by their room even if it then rejects them.
pub(crate) fn is_decoded(operation: &Op, state: Records<'_>) -> bool {
    introduced_in(operation) <= 5 || is_known(operation, state)
}

/// Returns the rules version that introduced an operation.
const fn introduced_in(operation: &Op) -> u16 {
    match operation {
        Op::Register { .. }
        | Op::CreateRoom { .. }
        | Op::Join { .. }
        | Op::Leave { .. }
        | Op::Invite { .. }
        | Op::Remove { .. }
        | Op::Post { .. } => 1,
        Op::UseRules { .. }
        | Op::OpenDirect { .. }
        | Op::HideMessage { .. }
        | Op::PostContent { .. }
        | Op::PutPiece { .. }
        | Op::DropFile { .. }
        | Op::SetRole { .. }
        | Op::Restrict { .. }
        | Op::ClaimRoom { .. } => 2,
        Op::Admit { .. } | Op::RotateKey { .. } | Op::RequestKeys { .. } | Op::ShareKeys { .. } => 5,
        Op::CreateTicket { .. } | Op::RedeemTicket { .. } | Op::Revoke { .. } => 3,
        Op::RenameRoom { .. } => 4,
        Op::SetEncryptionKey { .. }
        | Op::SetDevices { .. }
        | Op::OfferDevice { .. }
        | Op::ProposeDevice { .. } => 5,
        Op::OpenSeat { .. } => 5,
        Op::SetPush { .. } | Op::ReserveBlob { .. } | Op::PostBlob { .. } | Op::SetCapacity { .. } => 6,
        Op::Approve { .. } => 7,
        Op::SetProfile { .. } | Op::CertifyPoll { .. } => 10,
        Op::EraseText { .. } | Op::ReplaceRoom { .. } | Op::StayInRoom { .. } => 12,
    }
}
