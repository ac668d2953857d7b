//! Activates newer rules for an application that has to act once they are active.
//!
//! A replica collects the approvals by itself if the application returns a switch, as
//! [`rules`](super::rules) describes. An application that returns none can run [`approve_rules`] in
//! a task of its own instead, or [`approve_rules_at_once`] if its clients cannot write under the
//! old rules.
//!
//! ```
//! use outvote::unstable::rules::RulesSwitch;
//! use outvote::unstable::upgrades::approve_rules;
//!
//! async fn upgrade(replica: &outvote::NodeHandle, switch: &dyn RulesSwitch) {
//!     approve_rules(replica, switch, || async { println!("the newest rules are active") }).await;
//! }
//! ```

pub use outvote_node::extension::{approve_rules, approve_rules_at_once};
