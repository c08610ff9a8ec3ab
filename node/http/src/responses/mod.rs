//! Compression and streaming of responses.

pub mod compression;
pub mod content_encoding;
pub(crate) mod download_compression;
pub mod precompressed;
pub mod streaming;
