//! Keeping the sales totals and the campaigns' figures up to date.

mod campaigns;
mod sales_totals;
