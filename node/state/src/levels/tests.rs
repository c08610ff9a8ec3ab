//! Compares the feature levels derived by `Stored` with reference functions. The reference functions are the
//! ones that nodes of data format 9 use to decide which level a command needs.
//!
//! A lower level would let a command stop an older replica. A higher one would reject a command that works during a rolling
//! upgrade. The reference functions are frozen: do not extend them for later levels.

#![expect(clippy::wildcard_enum_match_arm, reason = "the reference functions ignore later variants")]

use std::collections::BTreeSet;
use std::fmt::Debug;

use marquee_ledger::Order;
use marquee_ledger::change::Notice;
use marquee_ledger::command::OrderRequest;
use marquee_ledger::migration::{Act, News, Shelf, Step};
use marquee_ledger::office::OfficeAct;
use marquee_ledger::office::allotment::BranchAct;
use marquee_ledger::office::till::COUNTER;
use marquee_ledger::order::{Refund, RefundStatus, Ticket};
use serde::de::DeserializeOwned;

use super::*;
use crate::catalog::Action;
use crate::messages::command::Sending;
use crate::messages::{About, Topic};
use crate::{accounts, directory, messages};

/// The highest level that the reference functions know.
const REFERENCE_MAX: Level = Level(8);

/// Compares the derived and reference levels of random values of `T`. `reached` lists the levels that the
/// samples must cover.
///
/// The derived level must be the higher of `reference` and `overlooked`, the level of content that `reference` ignores.
fn compare<T: Stored + DeserializeOwned + Debug>(
    samples: u64,
    reference: fn(&T) -> Level,
    overlooked: fn(&T) -> Level,
    reached: &[u16],
) {
    let mut seen = BTreeSet::new();
    for seed in 0..samples {
        let value: T = marquee_schema_test::random(seed, &["USD", "EUR", COUNTER]);
        let level = value.required_level();
        assert!(level <= LATEST, "no group can reach the level of {value:?}");
        if level <= REFERENCE_MAX {
            assert_eq!(level, reference(&value).max(overlooked(&value)), "{value:?}");
            seen.insert(level.0);
        }
    }
    assert_eq!(Vec::from_iter(seen), reached);
}

#[test]
fn commands_require_the_same_level_as_in_format_9() {
    compare(40_000, of_command, overlooked_in_command, &[0, 1, 2, 3, 4, 5, 6, 7, 8]);
}

/// The ledger has most of the variants, and the test above reaches each of them too rarely.
#[test]
fn ledger_commands_require_the_same_level_as_in_format_9() {
    compare(20_000, of_ledger, overlooked_in_ledger, &[0, 1, 2, 3, 4, 5, 6, 7, 8]);
    compare(5_000, of_order, overlooked_in_order, &[0, 2, 4, 5, 6, 7]);
}

// The reference functions miss some content that older nodes cannot read. The functions below list all of it.

fn overlooked_in_command(command: &Command) -> Level {
    match command {
        Command::Ledger(request) => overlooked_in_ledger(&request.command),
        Command::Catalog { command, .. } => match &command.action {
            // Only the ledger sets `halves_up`, on orders.
            Action::CreatePerformance { offer, .. } | Action::UpdatePerformance { offer, .. } => {
                when(offer.refund.halves_up, HALLS)
            }
            // Nodes send adopted orders and late gateway entries to the ledger directly, not through the catalog.
            Action::Transfer(step) => {
                let command = marquee_ledger::Command::Transfer(Box::new(step.ledger.clone()));
                of_ledger(&command).max(overlooked_in_step(&step.ledger))
            }
            _ => Level::FIRST,
        },
        _ => Level::FIRST,
    }
}

fn overlooked_in_ledger(command: &marquee_ledger::Command) -> Level {
    use marquee_ledger::Command as Of;
    match command {
        // Only the ledger sets `halves_up`, on orders.
        Of::OpenPerformance { terms, .. } | Of::AmendPerformance { terms, .. } => {
            when(terms.refund.halves_up, HALLS)
        }
        Of::Transfer(step) => overlooked_in_step(step),
        Of::Restore(lost) => overlooked_in_order(&lost.order),
        _ => Level::FIRST,
    }
}

fn overlooked_in_step(step: &Step) -> Level {
    let piece = match &step.act {
        // Nodes set `keeps_day` only when they restore an order.
        Act::Adopt(adoption) => {
            return overlooked_in_order(&adoption.order).max(when(adoption.keeps_day, PAID_DAYS));
        }
        Act::Arrive(piece) => piece,
        Act::Settle(settlement) => &settlement.last,
        _ => return Level::FIRST,
    };
    // A venue's rows are only sent to a group whose level is at least that of their source.
    highest(piece.rows.iter().map(|row| match row.name.shelf {
        Shelf::Turnover => COUNTS,
        Shelf::Calls => CALLS,
        Shelf::Office => OFFICES,
        _ => Level::FIRST,
    }))
}

/// Returns the level of the order fields that `of_order` ignores. Only a group at that level sets them.
fn overlooked_in_order(order: &Order) -> Level {
    let mut gifts = order.tickets.iter().filter_map(|ticket| ticket.gift.as_ref());
    highest([
        when(order.refunds.iter().any(|refund| refund.by.is_some()), ACTORS),
        when(order.whole_until_ms > 0, HALLS),
        when(gifts.any(|gift| !gift.from.language.is_empty()), MESSAGES),
    ])
}

fn when(condition: bool, level: Level) -> Level {
    if condition { level } else { Level::FIRST }
}

fn highest(levels: impl IntoIterator<Item = Level>) -> Level {
    levels.into_iter().max().unwrap_or(Level::FIRST)
}

// The reference functions.

fn of_command(command: &Command) -> Level {
    match command {
        Command::Ledger(request) => of_ledger(&request.command),
        Command::Catalog { command, .. } => of_catalog(&command.action),
        Command::Accounts { command, .. } => of_accounts(command),
        Command::Directory { command, .. } => of_directory(command),
        Command::Messages(command) => of_messages(command),
        Command::Support { .. } => SUPPORT,
        Command::Webhooks(_) => WEBHOOKS,
        Command::Wallets(_) => OFFICES,
        _ => Level::FIRST,
    }
}

fn of_catalog(action: &Action) -> Level {
    match action {
        Action::CreateEvents { events } => highest(events.iter().map(|(_key, facts)| facts.level())),
        Action::Programme(_) | Action::EditPictures { .. } => SHOWCASE,
        Action::UpdateEvent { facts, .. } => facts.level(),
        Action::CreatePerformance { offer, .. } | Action::UpdatePerformance { offer, .. } => {
            if offer.formats.is_some() { SHOWCASE } else { offer.schedule.level() }
        }
        Action::Reschedule { schedule, .. } => schedule.level(),
        Action::CreateHall { seat_map, .. } | Action::PutSeatMap { seat_map, .. } => {
            when(seat_map.best.is_some(), FOCAL_POINTS)
        }
        _ => Level::FIRST,
    }
}

fn of_accounts(command: &accounts::Command) -> Level {
    use accounts::Command as Of;
    match command {
        Of::EditList { .. } => LISTS,
        Of::ProveAddress { .. } | Of::KeepAddress { .. } => ADDRESSES,
        Of::Update(update) => when(update.next_email.is_some(), ADDRESSES),
        Of::Follow { language, .. } => when(!language.is_empty(), REMINDERS),
        _ => Level::FIRST,
    }
}

fn of_directory(command: &directory::Command) -> Level {
    use directory::Command as Of;
    match command {
        Of::IssueOfficeToken { .. } | Of::JoinOffice { .. } | Of::Entrust { .. } | Of::ShutOut { .. } => {
            OFFICES
        }
        Of::JoinWithKey { .. } => NEWCOMER_KEYS,
        _ => Level::FIRST,
    }
}

fn of_messages(command: &messages::Command) -> Level {
    use messages::Command as Of;
    let content = match command {
        Of::Write { messages, .. } => highest(
            messages
                .iter()
                .map(|draft| of_about(&draft.about).max(when(draft.performance.is_some(), REMINDERS))),
        ),
        Of::Settle { results, .. } => highest(results.iter().map(|(_id, result)| match result {
            Sending::Unwanted => REMINDERS,
            Sending::NoMailbox { .. } => RETURNS,
            _ => MESSAGES,
        })),
        Of::Forget { .. } => MESSAGES,
        Of::Tell { notes, .. } => {
            highest(notes.iter().map(|note| of_about(&note.noted.about))).max(REMINDERS)
        }
        Of::Choose { unwanted, .. } if unwanted.has(Topic::Returns) => TIMED,
        Of::Refuse { topic: Topic::Returns, .. } => TIMED,
        Of::Read { .. }
        | Of::Choose { .. }
        | Of::Refuse { .. }
        | Of::ForgetAccount { .. }
        | Of::Announce { .. }
        | Of::FinishAnnouncement { .. } => REMINDERS,
        Of::Return { .. } => RETURNS,
        Of::Profile { .. } | Of::SettleShort { .. } => PHONES,
        _ => TIMED,
    };
    content.max(MESSAGES)
}

fn of_about(about: &About) -> Level {
    match about {
        About::Returned | About::Announcement { to_buyer: true, .. } => TIMED,
        About::Dispute { .. } => DISPUTES,
        About::Question { .. } => QUESTIONS,
        About::Address { .. } | About::AddressChange { .. } | About::SignIn { .. } => ADDRESSES,
        About::Conversation { .. } | About::Reminder(_) | About::Announcement { .. } | About::News { .. } => {
            REMINDERS
        }
        About::Order { notice: Notice::Declined | Notice::Ticket { .. }, .. } => HOLDERS,
        _ => MESSAGES,
    }
}

fn of_ledger(command: &marquee_ledger::Command) -> Level {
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

fn has_language(ticket: &Ticket) -> bool {
    let holder = ticket.gift.as_ref().map(|gift| &gift.holder);
    holder.into_iter().chain(&ticket.offered).any(|who| !who.language.is_empty())
}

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
    } else if !order.buyer.language.is_empty() || order.tickets.iter().any(has_language) {
        MESSAGES
    } else if order.refund_policy.halves_up {
        HALLS
    } else {
        Level::FIRST
    }
}
