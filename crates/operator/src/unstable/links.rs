//! Links that lead a new user to a cluster, also through home routers and relays.
//!
//! The application chooses the link's format, and puts the fields of a [`ClusterLocator`] into it.
//! The sender gets them from [`locator`], and the recipient passes them to [`LinkRoutes`].
//!
//! ```no_run
//! use outvote_operator::unstable::commands::{Failure, HomeDir};
//! use outvote_operator::unstable::links::{self, LinkRoutes, RelayOptions};
//!
//! async fn introduce(member: &HomeDir, guest: &HomeDir) -> Result<(), Failure> {
//!     // On a member's machine:
//!     let locator = links::locator(member, None)?;
//!
//!     // On the guest's machine, which asks its user before it contacts a relay:
//!     let routes = LinkRoutes::new(guest, &locator, &RelayOptions::default())?;
//!     let dir = routes.dir()?;
//!     dir.install_committee(&dir.fetch_committee(&locator).await?)?;
//!     routes.save()
//! }
//! ```

use crate::common::address::is_loopback_address;
use crate::common::failure::Failure;
use crate::common::home_dir::HomeDir;
use crate::overlay::{GuestRoutes, connector_of};
use outvote::PublicKey;
use outvote_client_dir::ClientDir;

#[doc(inline)]
pub use {
    crate::common::web_address::{DEFAULT_URL, is_local, of_home as web_address},
    crate::overlay::RelayOptions,
    outvote_client_dir::discovery::ClusterLocator,
};

/// Describes the directory's cluster for a new link, with the routes to replicas that have no
/// public address. The member with the consensus key `own` comes first.
pub fn locator(home: &HomeDir, own: Option<PublicKey>) -> Result<ClusterLocator, Failure> {
    let mut locator = ClusterLocator::of(&home.committee()?, own);
    locator.hints.extend(GuestRoutes::hints(home.path(), &locator.replicas)?);
    Ok(locator)
}

/// Returns true if all replicas run on this machine, so that a link works nowhere else.
pub fn is_cluster_local(home: &HomeDir) -> Result<bool, Failure> {
    Ok(home.committee()?.addresses.iter().all(|address| is_loopback_address(address)))
}

/// The routes to a link's cluster: those in the link, and those that the directory has saved.
#[derive(Debug)]
pub struct LinkRoutes<'a> {
    home: &'a HomeDir,
    locator: &'a ClusterLocator,
    /// True if the directory already belongs to a cluster that the link does not name.
    is_other_cluster: bool,
    /// `None` if the link adds nothing to the saved routes.
    new: Option<GuestRoutes>,
}

/// The link's addresses come first, because its hints describe the first of them.
fn addresses(locator: &ClusterLocator) -> Vec<String> {
    [locator.replicas.as_slice(), &locator.preferred].concat()
}

impl<'a> LinkRoutes<'a> {
    /// Reads the link's routes, and saves nothing yet. `relays` replace the link's relays. Without
    /// them, the user is asked before a new relay is used.
    pub fn new(
        home: &'a HomeDir,
        locator: &'a ClusterLocator,
        relays: &RelayOptions,
    ) -> Result<Self, Failure> {
        let addresses = addresses(locator);
        if !home.has_committee()? {
            let new = Some(GuestRoutes::new(&addresses, &locator.hints, relays)?);
            return Ok(Self { home, locator, is_other_cluster: false, new });
        }
        let new = GuestRoutes::extend(home.path(), &addresses, &locator.hints, relays)?;
        let is_known = home.dir().cluster_ids().is_ok_and(|known| known.contains(&locator.cluster));
        Ok(Self { home, locator, is_other_cluster: !is_known, new })
    }

    /// Returns true if the link adds to the routes that the directory has saved.
    pub const fn has_news(&self) -> bool {
        self.new.is_some()
    }

    /// Returns the client's directory, reaching replicas over these routes. The connections of the
    /// [`HomeDir`] stay unopened, so that they later start with the saved routes.
    pub fn dir(&self) -> Result<ClientDir, Failure> {
        let path = self.home.path();
        let cluster = self.locator.cluster;
        let connector = if self.is_other_cluster {
            let addresses = addresses(self.locator);
            GuestRoutes::connector_to_other_cluster(
                path,
                cluster,
                &addresses,
                &self.locator.hints,
                self.new.as_ref(),
            )?
        } else if let Some(new) = &self.new {
            new.connector(path, cluster)?
        } else {
            connector_of(path.into())
        };
        Ok(ClientDir::new(path).through(connector))
    }

    /// Saves the routes. Anybody can send a link, so call this only once they have led to the
    /// directory's own cluster.
    pub fn save(&self) -> Result<(), Failure> {
        self.new.as_ref().map_or(Ok(()), |new| new.save(self.home.path()))
    }
}
