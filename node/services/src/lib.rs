//! The use cases below HTTP. Each authorizes the caller, and then reads or proposes commands in the group that owns
//! the data.
//!
//! Each feature has one folder with its use cases, its `queries` to other groups' leaders and its background workers.
//! `docs/architecture.md` lists the features. Four modules serve all of them:
//!
//! | module | contents |
//! |---|---|
//! | [`context`] | [`RequestContext`], which has the caller and the node; access checks and quotas |
//! | [`problem`] | [`Problem`], the error of every use case, and its codes |
//! | [`sales`] | the service through which the features reach a group's ledger |
//! | [`outbox`] | the runner of the ledger's tasks, such as charges and refunds, after their commit |

pub mod accounting;
pub mod accounts;
pub mod box_office;
pub mod catalog;
pub mod checkout;
pub mod context;
pub mod customers;
pub mod door;
mod exchanges;
pub mod gift_cards;
pub mod holds;
pub mod imports;
pub mod messaging;
pub mod operations;
pub mod orders;
pub mod organizations;
pub mod outbox;
pub mod packages;
pub mod payments;
pub mod pricing;
pub mod privacy;
pub mod problem;
pub mod recovery;
pub mod refunds;
pub mod reports;
pub mod sales;
pub mod search;
pub mod support;
pub mod tickets;
pub mod transfers;
pub mod waiting_room;
pub mod waitlist;
pub mod webhooks;
pub use context::providers::ProviderClients;
pub use context::seller_host::{HostCipher, SellerHost};
pub use context::{NodeServices, RequestContext};
pub use problem::{Problem, kinds};
