//! One validator of a key-value store on commonware's Simplex: `outvote-peer-commonware --id 0
//! --clients 127.0.0.1:7000 --links 127.0.0.1:7100,127.0.0.1:7101,... --folder DIR`.
//!
//! `validator` assembles the engine. `block`, `mempool` and `application` implement the store.

mod application;
mod block;
mod mempool;
mod validator;

use clap::Parser;
use commonware_allocator::mimalloc::{self, MiMalloc};
use commonware_runtime::Runner as _;
use commonware_runtime::tokio::{Config, Runner};
use outvote_peer_wire::{DONE, Frame, NOT_DONE, PUT, WHO_LEADS, serve};
use std::error::Error;
use std::net::SocketAddr;
use std::path::PathBuf;
use tokio::net::TcpListener;
use validator::Validator;

/// Outvote also uses mimalloc. This is the engine's own build of it.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc::new(mimalloc::Config::DEFAULT);

/// Runs one validator of a replicated key-value store.
#[derive(Debug, Parser)]
struct Arguments {
    /// This validator's index.
    #[arg(long)]
    id: u8,
    /// The address on which to listen for clients.
    #[arg(long)]
    clients: SocketAddr,
    /// The peer addresses of all validators, separated by commas.
    #[arg(long, value_delimiter = ',', required = true)]
    links: Vec<SocketAddr>,
    /// The directory for votes and blocks.
    #[arg(long)]
    folder: PathBuf,
    /// How many views a leader may propose ahead of the last one that a quorum voted for.
    #[arg(long, default_value_t = 0)]
    ahead: u64,
}

fn main() -> Result<(), Box<dyn Error>> {
    let arguments = Arguments::parse();
    let threads = std::thread::available_parallelism()?.get();
    let config = Config::new().with_storage_directory(&arguments.folder).with_worker_threads(threads);
    Runner::new(config).start(async |runtime| {
        let listener = TcpListener::bind(arguments.clients).await?;
        let mempool = Validator::new(runtime, arguments.id, &arguments.links)?.start(arguments.ahead).await?;
        let answer = move |frame: Frame| {
            let mempool = mempool.clone();
            async move {
                let answer = match frame.kind {
                    PUT => mempool.put(frame.body).await.map(|()| Vec::new()),
                    WHO_LEADS => mempool.leader().map(|leader| vec![leader]).ok_or("nobody leads"),
                    _ => Err("a frame of an unknown kind"),
                };
                answer.map_or_else(|why| (NOT_DONE, why.into()), |body| (DONE, body))
            }
        };
        Ok(serve(listener, answer).await?)
    })
}
