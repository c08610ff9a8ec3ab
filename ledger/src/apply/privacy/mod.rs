//! Erasing personal data and withdrawing consent.

mod anonymization;
pub(super) mod erased_tables;
mod marketing;
