//! The replicated state of a Raft group: the stored data, and the rules by which commands change it.
//!
//! The state [`machine`] combines the seat ledger (a separate crate) with [`catalog`], [`accounts`], [`audit`],
//! [`directory`], [`reviews`], [`messages`], [`organizations`], [`shards`], [`support`], [`wallets`] and [`webhooks`]. Each of
//! these is a [`component`]: it has its own commands, tables and refusals, and follows the rules of the group's
//! [feature level](levels). [`partition`] determines which group handles a command, [`keys`] manages the secrets in a
//! data directory, and [`sanitize`] strips invisible characters from text before it enters the log. [`backup`] defines
//! the format in which the state is backed up.
//!
//! **Architecture invariant**: a command's result and its effect on the state depend only on the log, never
//! on the settings, clock, random numbers or software version of the node that applies it.

pub mod accounts;
mod apply_error;
pub mod audit;
pub mod backup;
pub mod catalog;
pub mod component;
pub mod directory;
pub mod key_ring;
pub mod keys;
pub mod levels;
pub mod machine;
pub mod messages;
pub mod organizations;
pub mod partition;
pub mod quoted;
pub mod reviews;
pub mod rollback;
pub mod sales_index;
pub mod sandbox;
pub mod sanitize;
pub mod secret_files;
pub mod shards;
pub mod slugs;
pub mod support;
mod tables;
#[cfg(test)]
mod tests;
pub mod wallets;
pub mod webhooks;
