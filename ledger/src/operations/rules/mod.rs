//! Applying the steps of a venue's move, and those of going live.

mod migration;
mod sandbox;
