//! The application services below HTTP. Each service authorizes the caller and proposes commands to the group
//! that owns the data. Background jobs run here too.
//!
//! | area | modules |
//! |---|---|
//! | Sales | [`selling`] (seats, holds, orders, tickets), [`office`] (tills, door scanning, branches), [`wallets`] (Apple and Google passes) |
//! | Side effects | [`outbox`] (charges, refunds and other tasks after a commit), [`webhooks`] (organizers' endpoints) |
//! | Catalog | [`catalog`] (validated writes), [`publishing`] (scheduled drafts), [`pictures`] (images), [`reviews`], [`finding`] (search and recommendations) |
//! | Accounts | [`accounts`], [`addresses`] (e-mail verification), [`recovery`] (password resets and lost bookings), [`links`] (signed account links), [`devices`] (new-device alerts), [`support`] (support conversations) |
//! | Notifications | [`reminding`] (reminders), [`news`] (follower updates), [`announcing`] and [`timing`] (organizers' immediate and scheduled messages), [`waiting`] (waitlists), [`choices`] (e-mail preferences) |
//! | Delivery | [`telling`] (queues messages in recipients' shards), [`posting`] (e-mail), [`relaying`] (SMS and push), [`bouncing`] (bounces and complaints) |
//! | Statistics and checks | [`counting`] (sales totals), [`viewing`] (seat map views), [`patrolling`] (consistency check) |

pub mod accounts;
pub mod addresses;
pub mod announcing;
pub mod bouncing;
pub mod catalog;
pub mod choices;
pub mod counting;
pub mod devices;
pub mod finding;
pub mod links;
pub mod news;
pub mod office;
pub mod outbox;
pub mod patrolling;
pub mod pictures;
pub mod posting;
pub mod publishing;
pub mod recovery;
pub mod relaying;
pub mod reminding;
pub mod reviews;
pub mod selling;
pub mod support;
pub mod telling;
pub mod timing;
pub mod viewing;
pub mod waiting;
pub mod wallets;
pub mod webhooks;
