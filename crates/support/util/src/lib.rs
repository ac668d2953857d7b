//! General-purpose utilities, which know nothing about Outvote's messages: resource limits
//! ([`bounds`]), the local time ([`clock`]), file primitives ([`fs`]), the differences between
//! operating systems ([`os`]), quoting ([`shell`]) and wording ([`words`]). This crate is internal
//! to Outvote.

pub mod bounds;
pub mod clock;
pub mod fs;
pub mod os;
pub mod shell;
pub mod words;
