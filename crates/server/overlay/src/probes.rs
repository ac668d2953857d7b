//! Private parsers, exposed for the fuzz targets.

pub use crate::relay::frame::Frame;
pub use crate::relay::negotiate;
