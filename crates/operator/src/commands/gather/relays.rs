//! Chooses the settings for NAT traversal, and asks before a relay is used.

use super::Gather;
use super::terminal::Terminal;
use crate::common::failure::Failure;
use crate::common::output::note;
use crate::overlay::consent::{PUBLIC, WHAT_RELAYS_SEE, ask_for_consent};
use crate::overlay::{self, IS_AVAILABLE, OverlayConfig, key_address, key_in_address, parse_relay};
use outvote::NodeDir;
use outvote_node::Settings;
use outvote_node::joining::{InviterRoute, JoinToken};
use outvote_transport::Connector;
use outvote_types::BoundedVec;
use std::net::{IpAddr, SocketAddr};

/// Returns the settings for a directory, with the options applied. `home` is `None` if the
/// directory does not exist yet.
pub(super) fn settings(options: &Gather, home: Option<&NodeDir>) -> Result<OverlayConfig, Failure> {
    let mut config = OverlayConfig::default();
    if let Some(home) = home {
        config = Settings::load_with(&home.config(), [])?.overlay.unwrap_or_default();
    } else if options.address.is_none() {
        overlay::require()?;
        config.mdns = true;
        config.port_mapping = true;
    }
    config.mdns &= !options.no_mdns;
    config.port_mapping &= !options.no_port_mapping;
    options.relays.apply(&mut config)?;
    Ok(config)
}

/// Saves the settings if they differ from those in the directory.
pub(super) fn save(home: &NodeDir, config: &OverlayConfig) -> Result<(), Failure> {
    let saved = Settings::load_with(&home.config(), [])?.overlay.unwrap_or_default();
    if *config == saved { Ok(()) } else { overlay::save_config(home, config) }
}

/// Offers the public relays to a founder who has neither a public address nor a relay.
pub(super) fn offer_public_relays(options: &Gather, home: &NodeDir) -> Result<(), Failure> {
    let mut config = settings(options, Some(home))?;
    let has_chosen = options.relays.is_given() || !options.expect.is_empty() || !config.relays.is_empty();
    if home.has_key_address() && !has_chosen && wants_public_relays() {
        config.relays = vec![PUBLIC.into()];
    }
    save(home, &config)
}

/// The question has no default, because one answer contacts an outside service and the other makes
/// a token that is useless between homes.
fn wants_public_relays() -> bool {
    if !Terminal::is_interactive() {
        return false;
    }
    note(&format!(
        "This machine has no public address (--address), so friends in other homes can reach it only through a \
         relay.\n{WHAT_RELAYS_SEE}.\n  \
         y: machines can join from anywhere, through the relays of an outside company\n  \
         n: no outside service is contacted, and only machines on this local network can join"
    ));
    loop {
        note("Use the public relays of n0.computer? [y/n]");
        let mut answer = String::new();
        let has_ended = !matches!(std::io::stdin().read_line(&mut answer), Ok(1..));
        match answer.trim().to_lowercase().as_str() {
            "y" | "yes" => return true,
            "n" | "no" => return false,
            _ if has_ended => return false,
            _ => {}
        }
    }
}

/// Adopts the relays in a token, unless `--relays` was given. Returns the settings to save, and
/// a connector that reaches the inviter.
pub(super) fn adopt(
    options: &Gather,
    home: Option<&NodeDir>,
    token: &JoinToken,
) -> Result<(OverlayConfig, Connector), Failure> {
    let mut config = settings(options, home)?;
    // Later, the replica learns the members' relays from the committee file.
    let mut for_first_contact = Vec::new();
    if !options.relays.is_given() {
        let outside = parse_all(&token.outside_relays)?;
        if IS_AVAILABLE && matches!(token.route, InviterRoute::Key(_)) {
            for_first_contact = parse_all(&token.member_relays)?;
        }
        let new = outside.iter().chain(&for_first_contact).filter(|relay| !config.relays.contains(relay));
        if !options.has_accepted_relays {
            ask_for_consent(&new.cloned().collect::<Vec<_>>())?;
        }
        if !outside.is_empty() {
            config.relays = outside;
        }
        if config.ignore_member_relays {
            // This replica will not learn them from the committee file, but its owner has agreed.
            for_first_contact.retain(|relay| !config.relays.contains(relay));
            config.relays.append(&mut for_first_contact);
        }
    }
    let InviterRoute::Key(addresses) = &token.route else {
        return Ok((config, overlay::connector_of(options.home.clone())));
    };
    let mut first_contact = config.clone();
    first_contact.relays.extend(for_first_contact);
    let connector = overlay::connector_to(&first_contact, token.cluster, token.inviter, &addresses[..], "")?;
    Ok((config, connector))
}

fn parse_all(relays: &[String]) -> Result<Vec<String>, Failure> {
    let parsed = relays.iter().map(|relay| parse_relay(relay)).collect::<Result<_, _>>();
    parsed.map_err(|reason| Failure::usage(format!("cannot use this group's relays: {reason}")))
}

/// Returns the address at which a token's inviter is dialled.
pub(super) fn inviter_address(token: &JoinToken) -> String {
    match &token.route {
        InviterRoute::Host(address) => address.clone(),
        InviterRoute::Key(_) => key_address(&token.inviter),
    }
}

/// The parts of a token that lead to the inviter and to the other machines.
pub(super) struct Routes {
    pub(super) route: InviterRoute,
    pub(super) outside_relays: BoundedVec<String, 4>,
    pub(super) member_relays: BoundedVec<String, 4>,
}

impl Routes {
    /// Returns the routes to the running replica in `home`, which has announced `address`.
    pub(super) fn of(home: &NodeDir, address: String) -> Result<Self, Failure> {
        let contact = overlay::contact(home)?;
        let configured = overlay::load_config(home)?.relays;
        let (outside, members) = contact.relays.into_iter().partition(|relay| configured.contains(relay));
        let route = match key_in_address(&address) {
            Some(_) => InviterRoute::Key(BoundedVec::truncated(contact.addresses)),
            None => InviterRoute::Host(address),
        };
        Ok(Self {
            route,
            outside_relays: BoundedVec::truncated(outside),
            member_relays: BoundedVec::truncated(members),
        })
    }

    /// Keeps only the member's relay that the inviter serves itself, at `https`. The other members
    /// are lost or stopped while a successor is gathered.
    pub(super) fn without_other_members(self, https: Option<&str>) -> Self {
        let own = https
            .and_then(|address| address.strip_suffix(":443"))
            .map(|host| format!("https://{host}").to_lowercase());
        Self {
            member_relays: BoundedVec::truncated(
                own.into_iter().filter(|own| self.member_relays.contains(own)).collect(),
            ),
            ..self
        }
    }
}

fn has_relay(token: &JoinToken) -> bool {
    !token.outside_relays.is_empty() || !token.member_relays.is_empty()
}

/// Returns true if a token has no route that leads out of the inviter's network.
pub(super) fn is_local_only(token: &JoinToken) -> bool {
    match &token.route {
        InviterRoute::Key(_) => !has_relay(token),
        InviterRoute::Host(address) => address.parse().is_ok_and(|address: SocketAddr| match address.ip() {
            IpAddr::V4(ip) => ip.is_loopback() || ip.is_private() || ip.is_link_local(),
            IpAddr::V6(ip) => ip.is_loopback() || ip.is_unique_local() || ip.is_unicast_link_local(),
        }),
    }
}

/// Says where a token works, and what the new machines need besides it.
pub(super) fn advice(token: &JoinToken) -> Option<String> {
    let mut lines = Vec::new();
    match &token.route {
        InviterRoute::Key(_) if is_local_only(token) => {
            return Some(
                "warning: this token works only on this machine's local network, because the group has no relay. \
                 For friends in other homes, stop this command, run it again with --relays public or --relays URL, \
                 and send the token that it prints then."
                    .into(),
            );
        }
        InviterRoute::Host(address) if is_local_only(token) => lines.push(format!(
            "warning: this token works only on this machine's local network, because {address} is not a public \
             address. For friends elsewhere, run this command again with a public --address."
        )),
        _ if IS_AVAILABLE && !has_relay(token) => lines.push(
            "The group has no relay, so each machine needs a public address (--address HOST:PORT), or must be on \
             the same local network. Otherwise, run this command again with --relays public."
                .into(),
        ),
        _ => {}
    }
    if !IS_AVAILABLE {
        lines.push(
            "Each machine adds --address HOST:PORT, with the address at which the others can reach it."
                .into(),
        );
    }
    (!lines.is_empty()).then(|| lines.join("\n"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_successors_token_names_no_relay_of_another_member() {
        let routes = || Routes {
            route: InviterRoute::Key(BoundedVec::default()),
            outside_relays: BoundedVec::truncated(vec![PUBLIC.into()]),
            member_relays: BoundedVec::truncated(vec!["https://lost.test".into(), "https://own.test".into()]),
        };
        assert_eq!(
            routes().without_other_members(Some("own.test:443")).member_relays[..],
            ["https://own.test"]
        );
        let at_home = routes().without_other_members(None);
        assert!(at_home.member_relays.is_empty() && at_home.outside_relays[..] == [PUBLIC]);
    }
}
