//! Obtains and renews a certificate with ACME (RFC 8555). The only challenge is TLS-ALPN-01
//! (RFC 8737), which the HTTPS listener answers, so port 80 can stay closed.

mod authority;
mod failure;
mod http_client;
mod order;
mod renewer;
mod schedule;
mod store;

pub(crate) use authority::Authority;
pub use authority::terms_of_service;
pub use failure::Failure;
pub(crate) use renewer::Renewer;
pub use schedule::{Schedule, Step};
pub(crate) use store::Store;
