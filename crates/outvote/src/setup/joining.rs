//! Installs a cluster's committee file in a replica directory.

use super::{Refusal, SetupError, files};
use crate::peer::Invitation;
use outvote_node::{NodeDir, NodeError, atomic_file};
use outvote_session::check_parameters;
use outvote_types::{Member, Mode};

/// Makes the replica in `dir` belong to the cluster with this invitation.
///
/// A replica that the invitation lists votes as soon as it starts. Any other one waits until a
/// member [proposes](crate::replica::NodeHandle::propose_change) to add it. Repeating this call is
/// harmless, also after the members or your contacts have changed.
///
/// The sender may be dishonest, so say what you expect. `mode` is the cluster's fault
/// tolerance mode. `trusted` are the members whose identities you have from their owners, because
/// the sender could list its own keys in their place. A new cluster must have all of them, because
/// its founder could otherwise split the group into two clusters.
///
/// # Errors
/// Fails if the invitation has another mode, lists other members than it should, or belongs
/// to a demo or to another cluster than the directory does. The directory is then unchanged.
pub fn join(
    dir: &NodeDir,
    invitation: &Invitation,
    mode: Mode,
    trusted: impl IntoIterator<Item = Member>,
) -> Result<(), SetupError> {
    let refused = |refusal, reason: String| {
        SetupError::Refused(refusal, format!("this replica did not join, because {reason}"))
    };
    let Invitation { file, lineage, .. } = invitation;
    let keys = dir.keys()?;
    let own = Member { consensus_key: keys.consensus.public_key(), link_key: keys.link.public_key() };
    let trusted: Vec<Member> = trusted.into_iter().chain([own]).collect();
    let members = &file.committee.members;
    if file.committee.demo {
        return Err(refused(
            Refusal::Demo,
            "the cluster is a demo, in which anybody can make a replica lie".into(),
        ));
    }
    if file.committee.mode != mode {
        let found = file.committee.mode.name();
        return Err(refused(
            Refusal::OtherMode(file.committee.mode),
            format!("the cluster has the mode {found} instead of {}. Ask its founder why", mode.name()),
        ));
    }
    if members.iter().any(|one| *one != own && one.keys().iter().any(|key| own.keys().contains(key))) {
        return Err(refused(
            Refusal::UsedKey,
            "the cluster knows one of its keys from another replica directory. If that directory is lost, \
             restore a backup into an empty one, or let the members replace that replica by one with new keys"
                .into(),
        ));
    }
    if let Some(index) = members.iter().position(|one| !trusted.contains(one)) {
        if files::exists(&dir.committee())?
            && dir.lineage()?.committee(file.committee.epoch()) == Some(&file.committee)
        {
            // The replica has joined this committee before, and the caller's contacts have changed.
            return Ok(());
        }
        return Err(refused(
            Refusal::UntrustedMember(members[index].link_key),
            format!(
                "member {index} of the committee, with the link key {}, is not among the trusted ones. Get that \
             member's public identity from its owner. If it is your own, from a directory that is lost, use \
             `setup::Restore`",
                members[index].link_key.to_hex()
            ),
        ));
    }
    if files::exists(&dir.committee())? {
        let installed = dir.load_committee()?.committee;
        if installed.cluster_id() != file.committee.cluster_id() {
            let root = dir.root().display();
            return Err(refused(
                Refusal::OtherCluster,
                format!(
                    "{root} belongs to another cluster. If you have called `found` again, pass the original invitation \
                 from `setup::invitation`. Otherwise, create a directory for each cluster"
                ),
            ));
        }
        if lineage.committee(installed.epoch()) != Some(&installed) {
            // The directory knows a later committee.
            return Ok(());
        }
    } else if file.committee.epoch().0 == 0
        && members.contains(&own)
        && let Some(missing) = trusted.iter().find(|one| !members.contains(one))
    {
        return Err(refused(
            Refusal::MissingMember(missing.link_key),
            format!(
                "the new cluster leaves out the trusted member with the link key {}. Ask its founder why, and \
             trust only the members that the group has agreed on",
                missing.link_key.to_hex()
            ),
        ));
    }
    install(dir, invitation)
}

/// Stores an invitation as the committee file. The caller has checked its members.
pub(crate) fn install(dir: &NodeDir, invitation: &Invitation) -> Result<(), SetupError> {
    if !files::exists(&dir.committee())? {
        check_parameters(&invitation.file.committee.parameters)
            .map_err(|error| SetupError::Refused(Refusal::InvalidInput, error.to_string()))?;
    }
    let path = dir.committee();
    Ok(atomic_file::replace(&path, invitation.text.as_bytes(), 0o644)
        .map_err(|source| NodeError::Write { path, source })?)
}

/// Returns an invitation with the latest committee in `dir`, and the proofs of all membership
/// changes. A new member passes it to [`join`]. Returns `None` if the replica has not joined yet.
///
/// # Errors
/// Fails if the committee file cannot be read or is invalid.
pub fn invitation(dir: &NodeDir) -> Result<Option<Invitation>, SetupError> {
    if !files::exists(&dir.committee())? {
        return Ok(None);
    }
    files::read_committee_text(&dir.present_committee())?.parse().map(Some)
}
