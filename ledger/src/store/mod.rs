//! Storage: the tables, the encoding of rows and commands, the command log, and reads of a snapshot.

pub(crate) mod cache;
pub mod codec;
pub mod command_log;
pub(crate) mod error;
pub(crate) mod log_position;
pub(crate) mod named_enum;
mod order_head;
pub(crate) mod order_progress;
pub mod packed_map;
pub mod read;
pub mod record;
pub(crate) mod rows;
pub mod rows_read;
pub(crate) mod snapshot;
pub mod sources;
pub mod tables;
pub(crate) mod visitor;
