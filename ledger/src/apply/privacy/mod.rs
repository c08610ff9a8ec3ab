//! Erasing personal data and withdrawing consent.

pub(super) mod anonymization;
pub(super) mod erased_tables;
mod marketing;
