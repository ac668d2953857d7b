//! Switch an application on bytes to a newer version of its rules, while the cluster runs.
//!
//! A [`StateMachine`](crate::StateMachine) gets this from its `RULES` constant. An
//! [`Application`](crate::Application) encodes the switch as one of its own operations instead:
//!
//! 1. Describe that operation with a [`RulesSwitch`], and return it from the application's method
//!    `fn rules_switch(&self) -> Option<Box<dyn RulesSwitch>>`. Each replica then approves the
//!    newest version that it supports, and submits the switch when enough others have done so.
//! 2. Anybody can submit such an operation, so `apply` must verify it with an [`ApprovalCheck`]
//!    before it stores the new version.
//!
//! ```
//! use outvote_sdk::unstable::rules::{ApprovalCheck, RulesSwitch};
//! use outvote_sdk::{Answer, Context, StateWriter};
//!
//! fn apply_switch(
//!     switch: &dyn RulesSwitch,
//!     context: &Context,
//!     operation: &[u8],
//!     state: &mut StateWriter<'_>,
//! ) -> Option<Answer> {
//!     let (version, approvals) = switch.decode(operation)?;
//!     let reader = state.reader();
//!     // Old approvals stay valid, so refuse to go back.
//!     let active = reader.get(b"rules").unwrap_or(vec![0, 1]);
//!     let check = ApprovalCheck::new(switch, reader.members()?, version);
//!     let is_due = version.to_be_bytes()[..] > active[..]
//!         && check.suffice(context.time, &approvals);
//!     is_due.then(|| {
//!         state.put(b"rules", &version.to_be_bytes());
//!         Answer::done(Vec::new())
//!     })
//! }
//! ```

pub use outvote_application::rules::{ApprovalCheck, RulesSwitch};
