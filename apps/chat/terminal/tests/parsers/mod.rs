//! Tests of the log parsers and of import plans. They start no processes.

mod logs;
mod messengers;
mod mix_ups;
mod plans;
mod repeated_exports;
mod twelve_hours;
