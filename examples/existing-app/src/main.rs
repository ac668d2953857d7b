//! The messenger of `docs/existing-app.md`.

fn main() {}
