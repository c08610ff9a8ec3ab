//! Everything that the API, the pages and the messages have in common: the details of a purchase, wording, links,
//! PDFs, wallet passes and e-mails.
//!
//! Code here renders the results of use cases. It has no routes.

pub mod accounting;
pub mod accounts;
pub mod box_office;
pub mod catalog;
pub mod checkout;
pub mod customers;
pub mod exchanges;
pub mod gift_cards;
pub mod holds;
pub mod messaging;
pub mod orders;
pub mod organizations;
pub mod packages;
pub mod payments;
pub mod pricing;
pub mod privacy;
pub mod references;
pub mod refunds;
pub mod search;
pub mod support;
pub mod tickets;
mod transfers;
pub mod waitlist;
pub mod webhooks;
