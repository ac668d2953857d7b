//! `outvote chat devices add`: links a new device from an existing one.

use super::{input, qr_code};
use crate::context::CommandContext;
use crate::error::CommandError;
use crate::output::CommandOutput;
use clap::Args;
use outvote_chat::terminal::escape_name;
use outvote_chat_client::devices::{DeviceState, LinkOffer};
use outvote_operator::unstable::console::note;
use outvote_operator::unstable::links;
use serde_json::json;

/// Shows a pairing code for adding another device to your name, then asks you to confirm that
/// device.
///
/// To confirm, type y or the six digits that the other device shows.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat devices add --page https://chat.example.org")]
pub(super) struct Add {
    /// The address at which the other device reaches the web app, for the QR code.
    #[arg(long, value_name = "URL")]
    page: Option<String>,
}

impl Add {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let mut own = DeviceState::of(context).await?;
        let offer = LinkOffer::publish(context, &own).await?;
        let code = offer.code();
        if let Some(page) = self.page.or(context.web_address()?) {
            qr_code::show(&code.link(&page));
            let place = if links::is_local(&page) { " on this machine" } else { "" };
            note(&format!("In a browser{place}, open {}", code.link(&page)));
        }
        note(&format!(
            "In a terminal, run: outvote chat devices join {code}\nThe code is valid for ten minutes and for one \
             device."
        ));

        let name = escape_name(&own.report.name).into_owned();
        let candidate = offer.wait_for_device(context).await?;
        let raw_label = candidate.label().to_owned();
        let digits = candidate.digits();
        let label = escape_name(&raw_label);
        note(&format!(
            "{label} wants to be linked to {name}. It must show this number: {digits}\nDoes it show the same \
             number? [y/N]"
        ));
        if !["y", "yes", &digits.replace(' ', "")].contains(&&*input::reply().await) {
            offer.cancel(context).await;
            return Err(CommandError::rejected("no device was added, and the code no longer works"));
        }
        let key = own.add_device(context, candidate).await?;
        let value = json!({"device": key.to_hex(), "label": raw_label, "list": own.chain.number()});
        let failure = context.share_room_keys(key).await.err().map(Into::into);
        Ok(CommandOutput { failure, ..CommandOutput::new(value, format!("{label} is now linked to {name}")) })
    }
}
