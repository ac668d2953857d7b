//! `outvote chat devices join`: links this directory as a new device.

use super::setup::{Label, check_folder};
use crate::context::CommandContext;
use crate::error::CommandError;
use crate::mix_ups;
use crate::output::CommandOutput;
use clap::Args;
use outvote_chat::devices::OfferCode;
use outvote_chat::terminal::escape_name;
use outvote_chat_client::devices::LinkProgress;
use outvote_operator::unstable::console::note;
use outvote_util::shell::shell_word;
use serde_json::json;

/// Adds this computer as a device of your existing name, using the pairing code from another
/// device.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat devices join k7qm 2xwd 9htv")]
pub(super) struct Join {
    /// The 12-character code that `outvote chat devices add` shows, or the link that contains it.
    #[arg(required = true)]
    code: Vec<String>,
    #[command(flatten)]
    label: Label,
}

impl Join {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let text = self.code.join(" ");
        let code = OfferCode::parse(&text).ok_or_else(|| {
            CommandError::usage(mix_ups::explain(mix_ups::PAIRING_CODE, &text).unwrap_or_else(|| {
                "that is not a code for linking a device, which has 12 letters and digits. Run `outvote chat devices \
                 add` on your other device to get one"
                    .into()
            }))
        })?;
        check_folder(context)?;
        let (own, device) =
            context.link_this_device(&code, self.label.label.as_deref(), show_progress).await?;
        let value =
            json!({"name": own.report.name, "person": own.report.person.to_hex(), "device": device.to_hex()});
        let name = escape_name(&own.report.name);
        Ok(CommandOutput::new(value, format!("this device is now linked to {name}")))
    }
}

fn show_progress(progress: LinkProgress<'_>) {
    match progress {
        LinkProgress::Compare { digits, name } => note(&format!(
            "{digits}\nIf your other device shows this number, confirm it there to link this device to {}.",
            escape_name(name)
        )),
        _ => note("Waiting for your other device."),
    }
}

/// Tells somebody whose chosen name is taken how to use it on this device, in case it is their own.
pub(crate) fn offer_linking(context: &CommandContext, failure: CommandError) -> CommandError {
    if !failure.has_code("name-taken") && !failure.has_code("name-too-similar") {
        return failure;
    }
    let home = shell_word(context.folder.path());
    let message = format!(
        "{failure}\nIf that user is you, link this device instead. Run `outvote chat devices add` on your other \
         device, and `outvote chat devices join CODE --home {home}` here. Or use your recovery code with `outvote chat \
         recover --home {home}`"
    );
    failure.with_message(message)
}
