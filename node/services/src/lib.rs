//! The application services below HTTP. Each service authorizes the caller and proposes commands to the group
//! that owns the data. Background jobs run here too.
//!
//! | area | modules |
//! |---|---|
//! | Use cases | [`RequestContext`] (the caller and the node), [`Problem`] (the error), [`access`](context::access), [`quotas`](context::quotas) |
//! | Sales | [`sales`] (seats, holds, orders, tickets), [`box_office`] (tills, door scanning, branches), [`tickets::wallets`](tickets::wallets) (Apple and Google passes) |
//! | Side effects | [`outbox`] (charges, refunds and other tasks after a commit), [`webhooks`] (organizers' endpoints) |
//! | Catalog | [`catalog`] (validated writes), [`catalog::publishing`] (scheduled drafts), [`catalog::images`], [`catalog::reviews`], [`search`] (search and recommendations) |
//! | Accounts | [`accounts`], [`accounts::email_change`] (e-mail verification), [`accounts::recovery`] (password resets and lost bookings), [`accounts::signed_links`] (signed account links), [`accounts::new_device_alerts`], [`support`] (support conversations) |
//! | Organizations | [`organizations`] (profiles, teams, API keys, suspension), [`branding`](organizations::branding) (names, logos and colors) |
//! | Notifications | [`messaging::reminders`], [`messaging::follower_notifications`] (follower updates), [`messaging::announcements`] and [`messaging::scheduled`] (organizers' immediate and scheduled messages), [`waitlist::notifications`](waitlist::notifications), [`messaging::email_preferences`] |
//! | Delivery | [`messaging::queueing`] (queues messages in recipients' shards), [`messaging::email_delivery`] (e-mail), [`messaging::sms_and_push`] (SMS and push), [`messaging::bounces`] (bounces and complaints) |
//! | Statistics and checks | [`reports::sales_totals`](reports::sales_totals), [`reports::view_counts`](reports::view_counts) (seat map views), [`forecast`](operations::forecast) (demand at on-sales), [`operations::consistency_check`](operations::consistency_check), [`operations`] (status and health) |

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
