//! The random steps of a sequence, by feature.

pub(super) mod abandoned_exchanges;
mod added_dates;
mod answers;
mod bank_transfers;
mod basket_links;
pub(super) mod cancellations;
pub(super) mod checkout;
pub(super) mod codes;
mod contacts;
pub(super) mod corrections;
pub(super) mod counter;
pub(super) mod gateway;
mod going_live;
mod imports;
pub(super) mod online;
mod packages;
pub(super) mod performances;
mod phone_orders;
pub(super) mod staff;
mod till_baskets;
mod till_invoices;
pub(super) mod waiting_room;
mod waitlist;
