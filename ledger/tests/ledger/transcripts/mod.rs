//! The business rules, specified as transcripts of commands and expected output.

mod account_linking;
mod best_available;
mod buyer_changes;
mod cancellations;
mod notifications;
mod payments;
mod performances;
mod sales;
mod sales_totals;
mod script;
mod venue_migration;
