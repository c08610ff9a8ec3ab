//! The levels of rules that groups go by, and how they are raised.
//!
//! Nodes of several versions live in one cluster while it is updated. What a command means must not depend on who applies
//! it, so a group goes by a [`Level`] that its own log has: homes write, and every replica applies, by that, not by what
//! their binary could do. A home raises its group once all that have, or may get, a replica of it say that they know the
//! next level ([`KEY`] in gossip). The raising entry has a form that earlier versions cannot read: a replica that was
//! forgotten stops there, and goes on when it is updated.
//!
//! | level | from | what it brings |
//! |---|---|---|
//! | 0 | format 1 | Limits come from the settings of each node. A command that cannot be read is skipped. |
//! | 1 | format 2 | [`Limits`] are state of the group. A command that cannot be read stops the replica. A join token is good for one newcomer, known by its key. |
//! | 2 | format 3 | A performance says how long it has its hall; nobody else gets it then, and its sale is fairer (`Terms::occupancy`). A refund says who had it paid. Events name the languages of their subtitles. |
//! | 3 | format 4 | The time of a group that a wrong clock set ahead is set back ([`Limits::ahead_ms`]). A node that joins gets its group, and accounts, when it starts. |
//! | 4 | format 5 | People are written to: an order names the language of its buyer ([`Buyer::language`]), and its outbox has notices. |
//! | 5 | format 6 | Whoever needs help has a conversation with support. People are reminded, and choose of what. What was sold is counted as it is sold. An order names its seller. The books have refunds and disputes that are made at the gateway. |
//! | 6 | format 7 | Whoever has an account proves its address. Programs hear of sales. What gateways said of an order's money is kept; organizers hear of disputes; what was restored counts on the day on which it was paid. Letters come back. Organizers write at set times, and choose when people are reminded. Who waits for returned tickets is told. Whoever has a ticket hears what becomes of it, and who did not see that their payment failed; buyers say whether they come to another start. An order gets another name or address, and keeps who cancelled what costs nothing. Who helps hears of questions. Accounts get SMS and push, and further reminders. Views of seat maps are counted. An order keeps its places while its payment waits for its turn. |
//! | 7 | format 8 | Box offices have tills, doors and allotments; their nodes can be confined, and shut out. Passes in wallets follow their tickets. |
//! | 8 | format 9 | Events and venues have pictures; events have trailers, and can be drafts or promoted; performances name their version. The best seats are those near a focal point. Accounts keep lists. A branch hands an allotment over when its cards have paid; a seized allotment keeps its seat map; a reservation keeps its end when the time is set back. |
//!
//! **To add one**: raise [`LATEST`], add a row here, let the part name the commands that need it ([`Part::level`]), and let
//! whatever answers differently ask the level of the entry. A field that is new in a command or record is the last one, has a default, and
//! is not written while it has that. What a known command leads to (a refusal, a task) changes by such a field, too: who writes it
//! asks the level, and who applies it goes by the field. Recorded data of earlier formats replays to the same hashes.

use marquee_ledger::command::OrderRequest;
use marquee_ledger::migration::{Act, News};
use marquee_ledger::office::OfficeAct;
use marquee_ledger::office::allotment::BranchAct;
#[cfg(doc)]
use marquee_ledger::order::Buyer;
use marquee_ledger::order::{Refund, RefundStatus, Ticket};
use marquee_ledger::{Limits, Order, Request};
use marquee_replication::Level;
use marquee_replication::gossip::Gossip;

use crate::machine::Command;
#[cfg(doc)]
use crate::part::Part;

/// The level that this version brings a group to.
pub const LATEST: Level = Level(8);
/// The level from which on limits are state of the group.
pub const LIMITS: Level = Level(1);
/// The level from which on orders can be restored that only a parted replica had.
pub const RESTORING: Level = Level(1);
/// The level from which on nothing is skipped.
pub const NOTHING_SKIPPED: Level = Level(1);
/// The level from which on the directory knows newcomers by their keys.
pub const NEWCOMER_KEYS: Level = Level(1);
/// The level from which on performances have their hall for themselves.
pub const HALLS: Level = Level(2);
/// The level from which on a refund says who had it paid.
pub const ACTORS: Level = Level(2);
/// The level from which on events name the languages of their subtitles.
pub const SUBTITLES: Level = Level(2);

/// The level from which on a group's time can be set back.
pub const TIME: Level = Level(3);
/// The level from which on a node founds its group when it starts, not when it joins.
pub const FOUNDING: Level = Level(3);

/// The level from which on people are written to.
pub const MESSAGES: Level = Level(4);

/// The level from which on there are conversations with support.
pub const SUPPORT: Level = Level(5);
/// The level from which on people are reminded, and choose what they are written about.
pub const REMINDERS: Level = Level(5);
/// The level from which on sales are counted as they are made.
pub const COUNTS: Level = Level(5);
/// The level from which on the books have what was done at the gateway itself.
pub const GATEWAY_ENTRIES: Level = Level(5);
/// The level from which on an order names its seller.
pub const SELLERS: Level = Level(5);

/// The level from which on what gateways said of an order's money is kept.
pub const CALLS: Level = Level(6);
/// The level from which on restored orders count on the day on which they were paid.
pub const PAID_DAYS: Level = Level(6);
/// The level from which on organizers are written to about disputes.
pub const DISPUTES: Level = Level(6);
/// The level from which on it is noted that letters came back.
pub const RETURNS: Level = Level(6);
/// The level from which on accounts prove their addresses.
pub const ADDRESSES: Level = Level(6);
/// The level from which on organizers write at set times, and people wait for returned tickets.
pub const TIMED: Level = Level(6);
/// The level from which on sellers' programs hear of what happens.
pub const WEBHOOKS: Level = Level(6);
/// The level from which on whoever has a ticket is written to, who bought it or not; and it is noted who comes to another start.
pub const HOLDERS: Level = Level(6);
/// The level from which on orders get another name or address, and keep who did what moved no money, and why.
pub const REMARKS: Level = Level(6);
/// The level from which on those who help are told of questions.
pub const QUESTIONS: Level = Level(6);
/// The level from which on accounts get short messages, and further reminders.
pub const PHONES: Level = Level(6);
/// The level from which on it is counted how often seat maps are seen.
pub const VIEWS: Level = Level(6);
/// The level from which on an order keeps its places while its payment waits for its turn.
pub const TURNS: Level = Level(6);

/// The level from which on there are tills, doors and allotments.
pub const OFFICES: Level = Level(7);

/// The level from which on there are pictures, trailers, versions, drafts and promoted events.
pub const SHOWCASE: Level = Level(8);
/// The level from which on the best seats are those near a hall's focal point.
pub const FOCAL_POINTS: Level = Level(8);
/// The level from which on accounts keep a watchlist, and lists to share.
pub const LISTS: Level = Level(8);
/// The level from which on what a counter sold or reserved outlasts an allotment's end, another seat map and a corrected clock.
pub const COUNTER_SALES: Level = Level(8);

/// Under which key nodes tell the highest level that they know. One that tells none knows the first only.
pub const KEY: &str = "level";

/// The level that a group must have reached for a command to be written to its log.
#[must_use]
pub fn needed(command: &Command) -> Level {
    command.level()
}

/// The same for a command of the ledger, which knows nothing of levels.
pub(crate) fn of_ledger(command: &marquee_ledger::Command) -> Level {
    use marquee_ledger::Command as Of;
    if let Of::DefineLayout { layout, .. } = command
        && layout.sight.is_some()
    {
        return FOCAL_POINTS;
    }
    if let Of::Office(_office, act) = command {
        return if matches!(**act, OfficeAct::Branch(BranchAct::GiveBack(_))) {
            COUNTER_SALES
        } else {
            OFFICES
        };
    }
    if let Of::AmendPerformance { keeps_kinds: true, .. } = command {
        return COUNTS;
    }
    if let Of::OpenPerformance { terms, .. } | Of::AmendPerformance { terms, .. } = command
        && terms.occupancy.is_some()
    {
        return HALLS;
    }
    if let Of::PlaceOrder(OrderRequest { payment, .. }) | Of::Buy { payment, .. } = command
        && !payment.seller.is_empty()
    {
        return SELLERS;
    }
    if let Of::PlaceOrder(OrderRequest { buyer, .. }) | Of::Buy { buyer, .. } = command
        && !buyer.language.is_empty()
    {
        return MESSAGES;
    }
    if let Of::Announce { .. } = command {
        return MESSAGES;
    }
    if let Of::JoinAccount { .. } = command {
        return ADDRESSES;
    }
    if let Of::Cancel(_) | Of::ChangeBuyer(_) = command {
        return REMARKS;
    }
    if let Of::NoteAtGateway { .. } = command {
        return GATEWAY_ENTRIES;
    }
    if let Of::Transfer(step) = command
        && let Act::Late { news: News::AtGateway { .. }, .. } = &step.act
    {
        return GATEWAY_ENTRIES;
    }
    if let Of::NoteCall { .. } = command {
        return CALLS;
    }
    if let Of::NoteComing { .. } = command {
        return HOLDERS;
    }
    if let Of::TransferTicket { to: holder, .. } | Of::AcceptTicket { holder, .. } = command
        && !holder.language.is_empty()
    {
        return MESSAGES;
    }
    if let Of::AwaitTurn { .. } = command {
        return TURNS;
    }
    if let Of::CountViews { .. } = command {
        return VIEWS;
    }
    if let Of::CountTurnover { .. } = command {
        return COUNTS;
    }
    if let Of::CancelTickets { by: Some(_), .. } | Of::RefundOrder { by: Some(_), .. } = command {
        return ACTORS;
    }
    if let Of::Transfer(step) = command
        && let Act::Adopt(adoption) = &step.act
    {
        return of_order(&adoption.order);
    }
    if let Of::SetLimits(limits) = command {
        return if limits.ahead_ms > 0 { TIME } else { LIMITS };
    }
    let Of::Restore(lost) = command else { return Level::FIRST };
    let day = if lost.keeps_day { PAID_DAYS } else { RESTORING };
    of_order(&lost.order).max(day)
}

/// Whether who has a ticket, or is offered it, is written to in a language that is known.
fn has_said(ticket: &Ticket) -> bool {
    let holder = ticket.gift.as_ref().map(|gift| &gift.holder);
    holder.into_iter().chain(&ticket.offered).any(|who| !who.language.is_empty())
}

/// The level that an order needs by what it has.
fn of_order(order: &Order) -> Level {
    let is_at_gateway = |refund: &Refund| matches!(refund.status, RefundStatus::AtGateway { .. });
    if order.is_paid_at_counter() {
        OFFICES
    } else if order.tickets.iter().any(|ticket| ticket.comes_ms > 0) {
        HOLDERS
    } else if order.remarks().next().is_some() {
        REMARKS
    } else if !order.choice.seller.is_empty() || order.refunds.iter().any(is_at_gateway) {
        SELLERS.max(GATEWAY_ENTRIES)
    } else if !order.buyer.language.is_empty() || order.tickets.iter().any(has_said) {
        MESSAGES
    } else if order.refund_policy.halves_up {
        HALLS
    } else {
        Level::FIRST
    }
}

/// The highest level that a node knows, as far as it has told; none while it is not heard.
#[must_use]
pub fn told_by(gossip: &Gossip, node: marquee_replication::NodeId) -> Option<Level> {
    let told = gossip.nodes();
    let said = told.borrow().get(&node).map(|said| said.get(KEY).and_then(|level| level.parse().ok()));
    said.map(|level| level.map_or(Level::FIRST, Level))
}

/// The command that raises a group to the latest level.
#[must_use]
pub const fn raising(limits: Limits) -> Command {
    Command::Ledger(Request { key: None, command: marquee_ledger::Command::SetLimits(limits) })
}
