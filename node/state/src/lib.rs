//! The replicated state of a group: what is kept, and the rules by which commands change it.
//!
//! The [`machine`] composes the parts: the seat ledger (a crate of its own), [`catalog`], [`accounts`], [`directory`],
//! [`reviews`], [`messages`], [`support`], [`wallets`] and [`webhooks`]. Each is a [`part`]: it has its commands, its tables and its refusals, and goes by the rules
//! of the group's [level](levels). [`partition`] says whose a command is, [`keys`] keeps the secrets of a data folder, and
//! [`visible`] clears texts before they get here.
//!
//! **Architecture invariant**: what a command is answered, and what it leaves, depends on the log alone: on no setting,
//! clock, random number or version of the node that applies it.

pub mod accounts;
pub mod catalog;
pub mod directory;
pub mod keys;
pub mod levels;
pub mod machine;
pub mod messages;
pub mod part;
pub mod partition;
pub mod quoted;
pub mod reviews;
pub mod support;
mod tables;
#[cfg(test)]
mod tests;
pub mod visible;
pub mod wallets;
pub mod webhooks;
