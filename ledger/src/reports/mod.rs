//! The figures that the ledger keeps for reports: sales totals and campaigns.

pub mod campaigns;
mod rules;
pub mod sales_totals;
