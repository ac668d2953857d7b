//! The sections, files and status parts that an application has registered.
//!
//! The registers belong to the process, because most commands read a replica directory without ever
//! creating the application.

mod files;
mod sections;
mod status_parts;

pub(crate) use files::entry_in;
pub use files::{AppFile, register_files};
pub use sections::Section;
pub(crate) use sections::{AppSections, add_section, registered_sections};
pub(crate) use status_parts::StatusParts;
pub use status_parts::{
    Note, StatusPart, register_status_part, status_notes, status_part, status_part_names,
};
