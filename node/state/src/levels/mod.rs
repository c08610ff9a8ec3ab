//! Feature levels: how stored data and rules change without breaking a rolling upgrade.
//!
//! During an upgrade, nodes of different versions replicate the same log. The effect of a command must not depend on the
//! node that applies it, so each Raft group records a [`Level`] in its own log. The leader proposes commands, and every
//! replica applies them, according to that level, even if their binaries support a higher one.
//!
//! A leader raises its group's level once every node that has a replica, or may get one, announces support for the new
//! level ([`LEVEL_GOSSIP_KEY`] in gossip). Older versions cannot read the entry that raises the level. A replica that was overlooked
//! stops at that entry and continues once it is upgraded.
//!
//! Rules below [`OLDEST_SERVED`] only replay: a group below it finishes its log, and is raised before it serves a write.
//! Only a restore still decides interrupted moves at the backup's level, before it raises that.
//! **A level test above the state machine therefore lasts for one release.** After a release, raise `OLDEST_SERVED` to its
//! level, and delete the tests that are then always true. Those in the ledger and in this crate stay.
//!
//! | level | data format | changes |
//! |---|---|---|
//! | 0 | 1 | Limits come from each node's settings. An unreadable command is skipped. |
//! | 1 | 2 | [`Limits`] are replicated state. An unreadable command stops the replica. A join token admits one node, identified by its key. |
//! | 2 | 3 | A performance has exclusive use of its hall for a stated time (`Terms::occupancy`), with fairer ticket limits and refunds. A refund records who issued it. Events list their subtitle languages. |
//! | 3 | 4 | A group's time can be set back after a wrong clock advanced it ([`Limits::ahead_ms`]). A joining node gets its group and its account shards when it starts. |
//! | 4 | 5 | E-mail: an order records the buyer's language (`Buyer::language`), and the outbox holds notifications. |
//! | 5 | 6 | Support conversations. Reminders and notification preferences. Sales are counted as they happen. An order records its seller. Refunds and disputes that start at the payment gateway are booked. |
//! | 6 | 7 | E-mail address verification and bounces. Webhooks. Gateway responses are stored, and organizers are notified of disputes. A restored order counts on the day it was paid. Scheduled messages and configurable reminders. Waiting lists. Notifications for all ticket holders, for failed payments and for support agents. Buyers confirm a rescheduled performance. An order's name or e-mail address can change, and cancellations without a refund are recorded. SMS and push. Seat map views are counted. An order keeps its seats while its payment is queued. |
//! | 7 | 8 | Box offices have tills, doors and allotments; their nodes can be restricted or locked out. Wallet passes follow their tickets. |
//! | 8 | 9 | Images for events and venues. Trailers, drafts and promoted events. Performance formats such as 3D. Best-available seats are chosen near a focal point. Accounts have lists. A branch returns an allotment once its card payments are settled, a seized allotment keeps its seat map, and a reservation keeps its end when the time is set back. |
//! | 9 | 10 | One rule table for orders. Refunds wait for disputes, and a lost dispute cancels its tickets. Debts, invoices, clerk permissions and order history. Time windows follow the performance's end, and scans can be undone. Notifications for venue changes. Rollbacks are recorded. Quotas for messages and for the catalog. |
//! | 10 | 11 | Waiting rooms. Credentials for edge nodes. On-sales are recorded for the demand forecast. Public pages have no form token. Account shards move with their data. Placement rules and retired groups. Signing keys rotate. Erasure for guests, and retention periods. |
//! | 11 | 12 | Organizations with teams, API keys, shared venues and connected gateway accounts. Two-factor authentication. The audit log. Marketing consent. |
//! | 12 | 13 | Order lines with tax, fees and discounts. Promo codes. Exchanges and split payments. Waitlist offers. Bank transfers. Numbered documents and the accounting journal. |
//! | 13 | 15 | API keys, webhook endpoints and office members record their creators. Takedowns, freezes and the deletion of applications. Limits count people. Erasure is per purchase and field. Waitlist offers of wheelchair spaces. |
//! | 14 | 16 | The directory has named records, such as the replicated settings. Every rollback pauses online sales. Exchanges can be kept after a takeover. An organization records that the gateway rejects its payments. |
//! | 15 | 17 | Money is recorded as transactions, and a purchase owns its lines and payments. |
//! | 16 | 18 | The work of one log entry is bounded: waitlists are closed and webhook endpoints and scheduled messages removed in steps. Confirmations overtake notices to all ticket holders. Lost refunds replace repeated ones, and a till's card sale takes effect once it is confirmed. |
//! | 17 | 19 | Price lists and inherited terms. Tiers by quantity and add-on stock. Answers can be corrected. Promo codes in any script. Going live removes sandbox sales. |
//! | 18 | 20 | Storefronts and their host names. Imported orders and their old barcodes, which going live keeps. Orders record their campaign. |
//! | 19 | 21 | Deleting a moved venue reads a bounded number of rows per log entry. A till's closing does not count adopted cash again. |
//! | 20 | 22 | Price lists can follow the program day. Orders have a supplement. Refunds name lines, and recorded payments can be reversed. A returning box office is merged. |
//! | 21 | 23 | All remaining dates of a purchase can be refunded at once. Each invoice has its own receivable, and a percentage fee stays with its performance. Events have a note for visitors. Takeovers and restores share one check of seats. |
//! | 22 | 24 | A package's discount is measured against early-bird prices. A package on invoice has one debt, and a purchase's refunds can be marked as paid at once. A performance can have its own capacity and withheld tickets. Customers have one record. Tickets can have names, and events can forbid transfers. Free orders can be canceled until the start. A donation stays with its order, and has a note. Venues can be assigned to box offices, and have their own request secrets. A cutover drops the charges and refunds whose order did not arrive. |
//! | 23 | 25 | A merge keeps both customers' details. Commands read only a few customers of a shared e-mail address or name. The payer of a renewal keeps their details, and the subscriber gets copies of its notices. Tills and phone orders record marketing consent. API keys can have the role Website. A till can change a reservation as it sells it. Canceling a performance notifies the recipients of its payment links. A change of buyer is a correction or a handover, and a donation keeps its donor. A renamed cause keeps its note, and a donation records its separate refunds. An exchange keeps the order of standing tickets, and its later refunds name their payment method. An erasure is rejected if its customer has changed since the review. A performance is created together with its capacity and admission rules. A venue's new time zone can keep its local times. A performance records its earlier starts, and imported tickets have attendees. Confined box offices report audit log entries. A free exchange of a comp is a comp. |
//!
//! # Changing a stored type or a rule
//!
//! Every command, answer and record derives `Stored`, which computes the level that a value requires.
//! [`marquee_schema`] documents the attributes.
//!
//! 1. **Add a level**, unless the latest one is still unreleased: record the current data format in `tests/recorded/`,
//!    raise [`LATEST`], and add a row and a constant here. Below, `N` is the new level.
//! 2. **Change the types.** Rust names and shapes can change freely, but stored bytes cannot. `.github/CONTRIBUTING.md` has
//!    the steps for each kind of addition.
//!    - Give a new variant or struct `#[stored(since = N, fields = M)]`, where `M` is its number of fields.
//!    - Put a new field last, with `#[stored(since = N)]` and `#[serde(default)]`, and leave `fields` unchanged. Its
//!      default must mean "behave as before". A type can gain any number of fields this way.
//!    - If an existing field gains values that older nodes would misinterpret, such as a new bit, give it
//!      `#[stored(level = function)]`.
//!    - Never remove, reorder or retype a field. A renamed field or variant needs `#[serde(rename)]`.
//! 3. **Check the level where the command is created.** The leader rejects a command that needs more than
//!    its group's level. The caller then gets `update-unfinished`, which suits a new feature. If an existing feature sends the
//!    command, leave the addition out on a group below `N`.
//! 4. **Check the level where the command is applied.** If an existing command gets a different answer or writes
//!    different records, including a newly set field, compare `N` with `LedgerEntry::level` in the ledger or with
//!    [`EntryContext::level`](crate::component::EntryContext::level) in other components. Keep the old behavior,
//!    because old logs are replayed. A rule for money does not test the level itself: list it in the ledger's
//!    `legacy/steps.rs`. Do not infer the level from an unrelated field. Some rules do, such as those that test
//!    `Terms::occupancy`; they must stay that way for replay.
//! 5. **Run the crate's tests.** They print the lines to add to its `golden.txt`. No existing line may change, and all
//!    recorded formats must replay to the same hashes.
//!
//! Text that is produced while a command is applied is hashed state, too. Rewording it is a change of rules.

use std::collections::BTreeMap;

use marquee_ledger::{Limits, Request};
use marquee_replication::Level;
use marquee_replication::gossip::Gossip;

use crate::machine::Command;

/// The highest feature level that this version supports. Leaders raise their groups to it once all replicas
/// support it.
pub const LATEST: Level = Level(23);

/// The oldest feature level at which a group serves writes. A group below it only applies its log, and its leader raises
/// it to this level without waiting for other nodes.
pub const OLDEST_SERVED: Level = Level(22);

/// The ledger's limits are replicated through the log instead of being read from each node's settings.
pub(crate) const REPLICATED_LIMITS: Level = Level(1);
/// An unreadable command stops the replica instead of being skipped.
pub(crate) const STOP_ON_UNREADABLE: Level = Level(1);
/// The directory identifies joining nodes by their keys.
pub const JOIN_KEYS: Level = Level(1);

/// A performance has exclusive use of its hall.
pub const HALL_OCCUPANCY: Level = Level(2);
/// A refund records who issued it.
pub const REFUND_ISSUERS: Level = Level(2);
/// Events list their subtitle languages.
pub(crate) const SUBTITLES: Level = Level(2);

/// A group's time can be set back after a wrong clock has advanced it.
pub const CLOCK_CORRECTION: Level = Level(3);
/// A node creates its group when it starts, not when it joins.
pub(crate) const DEFERRED_GROUP_CREATION: Level = Level(3);

/// E-mail notifications are queued and sent.
pub const EMAIL_MESSAGES: Level = Level(4);

/// Reminders are sent, and recipients choose their topics.
pub const REMINDERS: Level = Level(5);
/// The ledger updates each performance's sales totals with every sale.
pub const SALES_TOTALS: Level = Level(5);
/// An order records its seller.
pub const ORDER_SELLERS: Level = Level(5);

/// The payment gateway's responses are stored for each order.
pub const GATEWAY_CALL_LOG: Level = Level(6);
/// In sales reports, a restored order is counted on the day it was paid, not on the day it was restored.
pub const RESTORED_PAYMENT_DAY: Level = Level(6);
/// Organizers are notified of disputes.
pub const DISPUTE_NOTIFICATIONS: Level = Level(6);
/// E-mail bounces are recorded.
pub const EMAIL_BOUNCES: Level = Level(6);
/// Accounts verify their e-mail addresses.
pub const EMAIL_VERIFICATION: Level = Level(6);
/// Organizers can schedule messages, and customers can join waiting lists.
pub(crate) const SCHEDULED_MESSAGES: Level = Level(6);
/// Webhooks are delivered.
pub const WEBHOOKS: Level = marquee_ledger::levels::WEBHOOKS;
/// All ticket holders are notified, and buyers can confirm a rescheduled performance.
pub const HOLDER_NOTIFICATIONS: Level = marquee_ledger::levels::HOLDER_NOTIFICATIONS;
/// An order's name or e-mail address can change, and actions that move no money are recorded with their author and reason.
pub const ORDER_REMARKS: Level = Level(6);
/// Support agents are notified of new customer questions.
pub(crate) const AGENT_NOTIFICATIONS: Level = Level(6);
/// Accounts can receive SMS, push notifications and additional reminders.
pub const SMS_AND_PUSH: Level = Level(6);
/// An order keeps its seats while its payment is queued for the gateway.
pub const PAYMENT_QUEUE: Level = Level(6);

/// Box offices can sell at tills, scan tickets at doors and allot seats to branches.
pub const BOX_OFFICES: Level = marquee_ledger::levels::OFFICES;

/// The catalog has images, trailers, performance formats, drafts and promoted events.
pub const IMAGES_AND_DRAFTS: Level = Level(8);
/// Best-available seats are chosen near a hall's focal point.
pub const FOCAL_POINTS: Level = Level(8);
/// Accounts have a watchlist and shareable lists.
pub const EVENT_LISTS: Level = Level(8);
/// Counter sales and reservations survive the end of an allotment, a change of seat map and a clock correction.
pub const COUNTER_SALES: Level = marquee_ledger::levels::COUNTER_SALES;

/// Refunds wait for disputes, debts and invoices are tracked, clerks have permissions, and orders keep a history.
pub const AFTER_SALES: Level = marquee_ledger::levels::AFTER_SALES;
/// Default time windows follow the performance's end, and scans can be undone.
pub const END_BASED_WINDOWS: Level = marquee_ledger::levels::END_BASED_WINDOWS;
/// A venue change or a canceled performance is announced to everyone affected.
pub(crate) const CANCELLATION_FOLLOW_UP: Level = marquee_ledger::levels::CANCELLATION_FOLLOW_UP;
/// A lost group can be written off.
pub const GROUP_WRITE_OFF: Level = Level(9);
/// A restore, recovery or takeover is recorded, so that no identifier is issued twice.
pub const ROLLBACK_EPOCHS: Level = marquee_ledger::levels::ROLLBACK_EPOCHS;
/// E-mail and SMS are limited by recipient, sender and network, and these counts outlast an account's deletion.
pub const MESSAGE_QUOTAS: Level = Level(9);
/// Cancellations and time changes are e-mailed even to suppressed recipients.
pub(crate) const ESSENTIAL_EMAILS: Level = Level(9);

/// The directory stores credentials for edge nodes.
pub const EDGE_NODES: Level = Level(10);
/// Account shards move between groups with their data.
pub(crate) const SHARD_MOVES: Level = Level(10);
/// Regions have placement rules, and the groups of removed nodes can be retired.
pub const PLACEMENT_RULES: Level = Level(10);
/// The directory records the public keys of rotated token keys and ticket keys.
pub const KEY_ROTATION: Level = Level(10);
/// Performances have waiting rooms.
pub const WAITING_ROOMS: Level = marquee_ledger::levels::WAITING_ROOMS;

/// Organizations are stored, with their teams, API keys and shared venues.
pub const ORGANIZATIONS: Level = marquee_ledger::levels::ORGANIZATIONS;
/// Accounts can have a second factor.
pub const SECOND_FACTORS: Level = Level(11);

/// An account that leaves an unverified e-mail address does not keep it reserved, and no account displaces the new
/// holder of its previous address.
pub(crate) const UNCLAIMED_ACCOUNTS: Level = Level(13);
/// Performances have sales rules, and orders have lines, numbered documents and journal entries.
pub const ORDER_LINES: Level = marquee_ledger::levels::ORDER_LINES;

/// Credentials record their creators, and organizations have a second record.
pub const EXTENSIONS: Level = marquee_ledger::levels::EXTENSIONS;
/// Limits count people instead of e-mail addresses, and an erasure is per person and field.
pub const PEOPLE: Level = marquee_ledger::levels::PEOPLE;
/// A confined box office receives access tokens that only it accepts. Nothing is stored, but older nodes reject them.
pub const SCOPED_TOKENS: Level = Level(13);

/// The directory stores [named records](crate::directory::NamedRecord).
pub const CLUSTER_CONTROL: Level = Level(14);

/// Ledgers record money as transactions, and organizations have accounting settings.
pub const TRANSACTIONS: Level = marquee_ledger::levels::TRANSACTIONS;

/// The work of one log entry is bounded.
pub const BOUNDED_WORK: Level = marquee_ledger::levels::BOUNDED_WORK;

/// Performances inherit their terms from organizations, venues, events and price lists.
pub const PRICE_LISTS: Level = Level(17);

/// Organizations have storefronts, which can have their own host names.
pub const STOREFRONTS: Level = Level(18);

/// Deleting a moved venue reads a bounded number of rows per log entry.
pub const BOUNDED_CLEANUP: Level = marquee_ledger::levels::BOUNDED_CLEANUP;

/// A host name records who claimed it, and stays in service until its replacement is verified.
pub(crate) const HOST_REPLACEMENTS: Level = Level(20);

/// Every replica understands `cluster.payments.gateway = "none"`.
pub const NO_GATEWAY: Level = Level(21);

/// A performance keeps the note for the donations to a cause that was renamed or removed.
pub(crate) const FORMER_CAUSES: Level = Level(23);

/// A performance records every start that its tickets' codes may contain.
pub(crate) const EARLIER_STARTS: Level = Level(23);

/// The gossip key under which a node announces the highest level that it supports. A node that does not set
/// the key supports only level 0.
pub const LEVEL_GOSSIP_KEY: &str = "level";

/// The highest level that a node has announced, or `None` if gossip has no information about the node.
#[must_use]
pub fn announced_by_node(gossip: &Gossip, node: marquee_replication::NodeId) -> Option<Level> {
    let nodes = gossip.watch_values();
    let announced = nodes
        .borrow()
        .get(&node)
        .map(|state| state.get(LEVEL_GOSSIP_KEY).and_then(|level| level.parse().ok()));
    announced.map(|level| level.map_or(Level::FIRST, Level))
}

/// Returns whether a node's gossip announces a level below [`OLDEST_SERVED`].
#[must_use]
pub fn is_outdated(announced: &BTreeMap<String, String>) -> bool {
    announced
        .get(LEVEL_GOSSIP_KEY)
        .and_then(|level| level.parse().ok())
        .is_some_and(|level| Level(level) < OLDEST_SERVED)
}

/// Returns the command to include in the log entry that raises a group's feature level. It sets the group's
/// limits.
#[must_use]
pub const fn raise_level_command(limits: Limits) -> Command {
    Command::Ledger(Request { key: None, command: marquee_ledger::Command::SetLimits(limits) })
}

#[cfg(test)]
mod tests;
