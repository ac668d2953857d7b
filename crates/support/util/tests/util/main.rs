//! Tests of the resource limits and the file primitives.

mod bounds;
mod flush;
mod os;
mod shell_words;
