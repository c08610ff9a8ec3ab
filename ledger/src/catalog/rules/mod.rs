//! Creating and changing layouts and performances, with their terms, capacity and sellers.

mod capacity;
mod sellers;
pub(crate) mod setup;
