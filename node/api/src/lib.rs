//! The JSON API: one folder of handlers and bodies for each feature.
//!
//! A handler parses the request with the extractors of [`marquee_http`], calls one use case of [`marquee_services`], and
//! renders the result. It decides no permission, and does not read the ledger. A body that pages or exports also need is
//! in [`marquee_views`].
//!
//! Each resource has a `router()` that registers its handlers together with their documentation. The OpenAPI document
//! (`openapi`) is generated from the same handlers, and `docs` renders it as HTML.

pub mod accounting;
pub mod accounts;
pub mod box_office;
pub mod catalog;
pub mod checkout;
mod constraints;
mod created;
pub mod customers;
mod docs;
mod door;
pub mod exchanges;
mod gift_cards;
pub mod holds;
mod imports;
pub mod messaging;
mod openapi;
pub mod operations;
pub mod orders;
pub mod organizations;
mod packages;
pub mod payments;
pub mod pricing;
mod privacy;
pub mod recovery;
mod refunds;
pub mod reports;
pub mod router;
pub mod search;
pub mod support;
pub mod tickets;
pub mod waiting_room;
pub mod waitlist;
pub mod webhooks;
