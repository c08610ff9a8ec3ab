//! What people do here, below HTTP: each service checks who may do it, and has the state of the home changed.
//!
//! [`selling`] holds, sells and shows seats; [`accounts`], [`catalog`] and [`reviews`] write to their parts; [`finding`]
//! keeps the search index; the [`outbox`] does what must happen outside, above all with money; [`counting`] has what was
//! sold counted; [`posting`] sends what people are written, and [`recovery`] is how they find back in by it, with [`links`]; [`addresses`]
//! has accounts prove theirs, and [`devices`] tells of sign-ins; [`support`] is how
//! they ask for help, and who gives it. [`reminding`], [`news`] and [`announcing`] write of what is near, of what people follow, and
//! for organizers, to who wants that ([`choices`]); [`timing`] does so at a set time for each date, and [`waiting`] when tickets come
//! back; [`telling`] brings it to them. [`bouncing`] takes letters that come back. Organizers' own programs hear of sales by [`webhooks`].
//! [`relaying`] sends SMS and push messages; [`viewing`] counts how often seat maps are seen; [`patrolling`] compares orders and seats.
//! A box [`office`] has tills, doors and branches. [`publishing`] makes drafts public at their time. [`pictures`] are taken in and rendered.
//! [`wallets`] keeps the passes on phones true to their tickets.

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
