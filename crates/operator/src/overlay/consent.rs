//! Asks for consent before a relay that somebody else has chosen is contacted.

use crate::common::failure::Failure;
use crate::common::output::confirm;
use outvote_util::shell::shell_word;

/// The value of `--relays` that stands for the public relays.
pub(crate) const PUBLIC: &str = "public";
pub(crate) const WHAT_RELAYS_SEE: &str = "Relays see addresses and traffic volume, but no content";

/// Fails unless `relays` is empty or the user agrees to them. A join token or a link can
/// name any server, and its author cannot consent for the user.
pub(crate) fn ask_for_consent(relays: &[String]) -> Result<(), Failure> {
    let names =
        relays.iter().map(|relay| if relay == PUBLIC { "the public relays of n0.computer" } else { relay });
    let names = names.collect::<Vec<_>>().join(" and ");
    let question = format!(
        "This group connects through {names}, and any member can add a relay of its own. \
         {WHAT_RELAYS_SEE}. Do you agree?"
    );
    if relays.is_empty() || confirm(&question) == Some(true) {
        return Ok(());
    }
    Err(Failure::usage(format!(
        "this group connects through {names}. To agree, add --relays {}. To try without relays, add \
         --relays none",
        shell_word(relays.join(","))
    )))
}
