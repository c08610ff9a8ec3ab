//! The application services below HTTP. Each service authorizes the caller and proposes commands to the group
//! that owns the data. Background jobs run here too.
//!
//! | area | modules |
//! |---|---|
//! | Use cases | [`RequestContext`] (the caller and the node), [`Problem`] (the error), [`access`], [`quotas`] |
//! | Sales | [`selling`] (seats, holds, orders, tickets), [`office`] (tills, door scanning, branches), [`selling::wallets`] (Apple and Google passes) |
//! | Side effects | [`outbox`] (charges, refunds and other tasks after a commit), [`webhooks`] (organizers' endpoints) |
//! | Catalog | [`catalog`] (validated writes), [`catalog::publishing`] (scheduled drafts), [`catalog::images`], [`catalog::reviews`], [`search`] (search and recommendations) |
//! | Accounts | [`accounts`], [`accounts::email_change`] (e-mail verification), [`accounts::recovery`] (password resets and lost bookings), [`accounts::signed_links`] (signed account links), [`accounts::new_device_alerts`], [`support`] (support conversations) |
//! | Organizations | [`organizations`] (profiles, teams, API keys, suspension), [`branding`] (names, logos and colors) |
//! | Notifications | [`messaging::reminders`], [`messaging::follower_notifications`] (follower updates), [`messaging::announcements`] and [`messaging::scheduled`] (organizers' immediate and scheduled messages), [`selling::waitlist`], [`messaging::email_preferences`] |
//! | Delivery | [`messaging::queueing`] (queues messages in recipients' shards), [`messaging::email_delivery`] (e-mail), [`messaging::sms_and_push`] (SMS and push), [`messaging::bounces`] (bounces and complaints) |
//! | Statistics and checks | [`selling::sales_totals`], [`selling::view_counts`] (seat map views), [`forecast`] (demand at on-sales), [`selling::consistency_check`], [`cluster`] (status and health) |

pub mod access;
pub mod accounting;
pub mod accounting_balances;
pub mod accounting_items;
pub mod accounts;
pub mod audit_log;
pub mod branding;
pub mod catalog;
pub mod cluster;
mod context;
pub mod datetime;
pub mod discarded;
pub mod dns_resolver;
pub mod forecast;
pub mod messaging;
pub mod office;
pub mod organizations;
pub mod outbox;
pub mod problem;
mod providers;
pub mod quotas;
pub mod report_params;
pub mod search;
mod seller_host;
pub mod seller_records;
pub mod selling;
pub mod settlement;
pub mod statements;
pub mod support;
pub mod timestamps;
pub mod webhooks;
pub use context::{NodeServices, RequestContext};
pub use problem::{Problem, kinds};
pub use providers::ProviderClients;
pub use seller_host::{HostCipher, SellerHost};
