//! The options and checks for setting up a new device.

use crate::context::CommandContext;
use crate::error::CommandError;
use clap::Args;
use outvote_chat::devices::MAX_DEVICE_LABEL_BYTES;
use outvote_sdk::unstable::directory::Error as DirError;

/// The `--label` option of a new device.
#[derive(Debug, Args)]
pub(super) struct Label {
    /// A name for this device, which everybody in the chat can see.
    #[arg(long, value_name = "TEXT", value_parser = parse_label)]
    pub(super) label: Option<String>,
}

fn parse_label(label: &str) -> Result<String, String> {
    if label.len() <= MAX_DEVICE_LABEL_BYTES {
        Ok(label.into())
    } else {
        Err(format!("the label must be at most {MAX_DEVICE_LABEL_BYTES} bytes long"))
    }
}

/// Fails with setup instructions if the directory has no committee file, which is the initial state
/// of a new device.
pub(super) fn check_folder(context: &CommandContext) -> Result<(), CommandError> {
    let hint = "A new device must first be set up for the chat. Run `outvote join LINK --setup-only` with any \
        invitation link to the chat. Or run `outvote committee fetch -o committee.toml` on another device, put that \
        file into a directory here, and pass the directory with --home";
    match context.folder.dir().committee_path() {
        // Starting a demo, which the general advice suggests, would not help a new device.
        Err(error @ DirError::NoCommittee { .. }) if context.folder.existing_cluster_hint().is_none() => {
            Err(CommandError::usage(format!("{error}. {hint}")))
        }
        _ => context.folder_for_keys().map(drop),
    }
}
