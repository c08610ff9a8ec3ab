//! Parts that all API routes share: the router, the OpenAPI document and common types.

pub mod accounting;
pub mod accounts;
pub mod box_office;
pub mod catalog;
pub mod checkout;
pub mod customers;
mod door;
pub mod exchanges;
mod gift_cards;
pub mod holds;
mod imports;
pub mod messaging;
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
pub mod search;
pub mod support;
pub mod tickets;
pub mod waiting_room;
pub mod waitlist;
pub mod webhooks;
mod constraints;
mod created;
mod docs;
mod openapi;
pub mod router;

