//! The command-line options of `outvote gather`.

use crate::commands::init::machine_name;
use crate::common::address::PublicAddress;
use crate::common::failure::Failure;
use crate::common::home_dir::GATHERED_HOME;
use crate::https::HttpsOptions;
use crate::mode_option::ModeOption;
use crate::overlay::RelayOptions;
use clap::Args;
use outvote_node::joining::{JoinToken, TokenError};
use outvote_text::pasted::{self, Kind};
use std::net::SocketAddr;
use std::path::PathBuf;

/// The number of characters in a machine's code.
const CODE_LENGTH: usize = 12;
const TIMEOUT_SECONDS: u32 = 20;

/// Starts a cluster with friends, or joins one. Each machine runs this one command.
///
/// Without a token, this starts a cluster on this machine and prints a token for the others. Once
/// four machines have arrived, their owners compare a code for each machine, and the cluster
/// becomes Byzantine fault tolerant. If the command is interrupted, run it again to resume.
#[derive(Debug, Default, Args)]
#[command(after_help = "Example: outvote gather --name ada\n\n\
    Exit codes: 2 for a mistyped token, 3 for an expired or refused one, 4 if the inviter is unreachable.")]
pub struct Gather {
    /// The join token that the inviter's `outvote gather` printed. Text around it and line breaks
    /// in it are ignored.
    #[arg(conflicts_with_all = ["invite", "new_token", "print_code"])]
    token: Vec<String>,
    /// The replica directory.
    #[arg(long, env = "OUTVOTE_HOME", default_value = GATHERED_HOME)]
    pub(super) home: PathBuf,
    /// A one-word name for this machine that the others will see. It must differ from theirs.
    /// Defaults to your user name.
    #[arg(long, value_parser = machine_name)]
    pub(super) name: Option<String>,
    /// The host name or IP address, and the port, at which the other machines can reach this one.
    /// Leave it out behind a home router: the others then find this machine by its key.
    #[arg(long, value_name = "HOST:PORT", value_parser = PublicAddress::parse)]
    pub(super) address: Option<PublicAddress>,
    /// The local address to listen on. Defaults to all network interfaces, with the port of
    /// --address or 4100.
    #[arg(long, value_name = "IP:PORT")]
    pub(super) listen: Option<SocketAddr>,
    /// The local address of this replica's HTTP server. Defaults to 127.0.0.1:4000.
    #[arg(long, value_name = "IP:PORT")]
    pub(super) http: Option<SocketAddr>,
    /// Invites one more machine into the cluster of which this machine is a member.
    #[arg(long)]
    pub(super) invite: bool,
    /// With --invite: the number of the replica that the new machine replaces, as shown by
    /// `outvote status`.
    #[arg(long, value_name = "N", requires = "invite")]
    pub(super) replace: Option<u16>,
    /// Confirms that this machine's old cluster has lost its quorum for good, and that the token is
    /// for its successor.
    #[arg(long, requires = "token")]
    pub(super) successor: bool,
    /// With a successor's token, on a new machine: a backup of the old cluster, whose later blocks,
    /// files and user keys carry over.
    #[arg(long, value_name = "BACKUP", requires = "token")]
    pub(super) from: Option<PathBuf>,
    /// With --from: uses a damaged backup without its damaged files.
    #[arg(long, requires = "from")]
    pub(super) skip_damaged: bool,
    /// True once the owner has been asked about the token's relays.
    #[arg(skip)]
    pub(super) has_accepted_relays: bool,
    /// Revokes this machine's current token, and prints a new one.
    #[arg(long)]
    pub(super) new_token: bool,
    /// The fault tolerance mode that the cluster must have afterwards. A new cluster is Byzantine
    /// if it has at least four machines.
    #[arg(long, value_enum)]
    pub(super) mode: Option<ModeOption>,
    /// For scripts: confirms exactly the machines with these codes instead of asking.
    #[arg(long, value_name = "CODE,...", value_delimiter = ',', value_parser = code)]
    pub(super) expect: Vec<String>,
    /// Prints this machine's code and exits. Creates the replica directory if necessary.
    #[arg(long, conflicts_with_all = ["invite", "new_token", "expect", "service"])]
    pub(super) print_code: bool,
    /// Installs the replica as a service at the end, without asking.
    #[arg(long)]
    pub(super) service: bool,
    /// How long to try to reach the inviter before giving up.
    #[arg(long, value_name = "SECONDS", default_value_t = TIMEOUT_SECONDS)]
    pub(super) timeout: u32,
    #[command(flatten)]
    pub(super) relays: RelayOptions,
    /// Without --address: does not look for the other machines on the local network with multicast
    /// DNS.
    #[arg(long)]
    pub(super) no_mdns: bool,
    /// Without --address: does not ask the router to forward a port.
    #[arg(long)]
    pub(super) no_port_mapping: bool,
    #[command(flatten)]
    pub(super) https: HttpsOptions,
}

// The options of `restore` that concern a successor. This is not a doc comment, because clap would
// use one as the description of the command.
#[derive(Clone, Debug, Args)]
pub(in crate::commands) struct SuccessorOptions {
    /// For scripts: starts the successor once the machines with these codes have come, and admits
    /// exactly those.
    #[arg(long, value_name = "CODE,...", value_delimiter = ',', value_parser = code, requires = "successor")]
    pub(in crate::commands) expect: Vec<String>,
    /// The successor's fault tolerance mode. It is Byzantine if it has at least four machines.
    #[arg(long, value_enum, requires = "successor")]
    mode: Option<ModeOption>,
}

impl Gather {
    /// Returns the options with which `restore` founds a successor.
    pub(in crate::commands) fn of_restore(
        home: PathBuf,
        address: Option<PublicAddress>,
        relays: RelayOptions,
        https: HttpsOptions,
        SuccessorOptions { expect, mode }: SuccessorOptions,
    ) -> Self {
        Self { home, address, relays, https, expect, mode, timeout: TIMEOUT_SECONDS, ..Self::default() }
    }

    /// Parses the token, which the shell splits into several arguments if a messenger has wrapped
    /// it.
    pub(super) fn token(&self) -> Result<Option<JoinToken>, Failure> {
        if self.token.is_empty() {
            return Ok(None);
        }
        let text = self.token.join(" ");
        let token = pasted::find_token(&text, JoinToken::parse).unwrap_or(Err(TokenError::NotAToken));
        let explain =
            |error: TokenError| Kind::JOIN_TOKEN.explain_mix_up(&text).unwrap_or_else(|| error.to_string());
        token.map(Some).map_err(|error| Failure::usage(explain(error)))
    }
}

fn code(text: &str) -> Result<String, String> {
    let code = pasted::words(&pasted::clean(text)).concat().to_ascii_lowercase();
    if code.len() == CODE_LENGTH && code.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        return Ok(code);
    }
    Err(Kind::MACHINE_CODE.explain_mix_up(text).unwrap_or_else(|| format!(
        "a code has {CODE_LENGTH} letters and digits. `outvote gather --print-code` prints a machine's code"
    )))
}
