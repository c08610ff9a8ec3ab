//! Compares the feature levels derived by `Stored` with reference functions. The reference functions are the
//! ones that nodes of data format 9 use to decide which level a command needs.
//!
//! A lower level would let a command stop an older replica. A higher one would reject a command that works during a rolling
//! upgrade. The reference functions are frozen: do not extend them for later levels.

#![expect(clippy::wildcard_enum_match_arm, reason = "the reference functions ignore later variants")]

use std::collections::BTreeSet;
use std::fmt::Debug;

use marquee_ledger::Order;
use marquee_ledger::box_office::OfficeCommand;
use marquee_ledger::box_office::allotment::BranchCommand;
use marquee_ledger::box_office::till::COUNTER_GATEWAY;
use marquee_ledger::change::OrderNotice;
use marquee_ledger::command::OrderRequest;
use marquee_ledger::operations::migration::{GatewayResult, MigrationAction, MigrationStep, TableKind};
use marquee_ledger::orders::order::{Refund, RefundStatus, Ticket};
use marquee_schema::Stored;
use serde::de::DeserializeOwned;

use super::*;
use crate::catalog::{self, Action};
use crate::messages::command::SendResult;
use crate::messages::{MessageSubject, Topic};
use crate::{accounts, directory, messages};

const ORDER_RESTORE: Level = Level(1);
const SUPPORT_CONVERSATIONS: Level = Level(5);
const GATEWAY_REFUNDS: Level = Level(5);
const SEAT_MAP_VIEWS: Level = Level(6);

/// The highest level that the reference functions know.
const REFERENCE_LEVEL_MAX: Level = Level(8);

/// Compares the derived and reference levels of random values of `T`. `reached` lists the levels that the
/// samples must cover.
///
/// The derived level must be the higher of `reference` and `overlooked`, the level of content that `reference` ignores.
fn assert_matches_reference<T: Stored + DeserializeOwned + Debug>(
    samples: u64,
    reference: fn(&T) -> Level,
    overlooked: fn(&T) -> Level,
    reached: &[u16],
) {
    let mut seen = BTreeSet::new();
    for seed in 0..samples {
        let value: T = marquee_schema_test::random(seed, &["USD", "EUR", COUNTER_GATEWAY]);
        let level = value.required_level();
        assert!(level <= LATEST, "no group can reach the level of {value:?}");
        if level <= REFERENCE_LEVEL_MAX {
            assert_eq!(level, reference(&value).max(overlooked(&value)), "{value:?}");
            seen.insert(level.0);
        }
    }
    assert_eq!(Vec::from_iter(seen), reached);
}

#[test]
fn commands_require_the_same_level_as_in_format_9() {
    assert_matches_reference(
        40_000,
        reference_command_level,
        missed_command_level,
        &[0, 1, 2, 3, 4, 5, 6, 7, 8],
    );
}

/// The ledger has most of the variants, and the test above reaches each of them too rarely.
#[test]
fn ledger_commands_require_the_same_level_as_in_format_9() {
    assert_matches_reference(
        20_000,
        reference_ledger_level,
        missed_ledger_level,
        &[0, 1, 2, 3, 4, 5, 6, 7, 8],
    );
    assert_matches_reference(5_000, reference_order_level, missed_order_level, &[0, 2, 4, 5, 6, 7]);
}

// The reference functions miss some content that older nodes cannot read. The functions below list all of it.

fn missed_command_level(command: &Command) -> Level {
    match command {
        Command::Ledger(request) => missed_ledger_level(&request.command),
        Command::Catalog { command: catalog::Command::Act(command), .. } => match &command.action {
            // Only the ledger sets `halves_up`, on orders.
            Action::CreatePerformance { offer, .. } | Action::UpdatePerformance { offer, .. } => {
                level_if(offer.refund.halves_up, HALL_OCCUPANCY)
            }
            // Nodes send adopted orders and late gateway entries to the ledger directly, not through the catalog.
            Action::Transfer(step) => {
                let command = marquee_ledger::Command::Transfer(Box::new(step.ledger.clone()));
                reference_ledger_level(&command).max(missed_migration_level(&step.ledger))
            }
            _ => Level::FIRST,
        },
        _ => Level::FIRST,
    }
}

fn missed_ledger_level(command: &marquee_ledger::Command) -> Level {
    use marquee_ledger::Command as Of;
    match command {
        // Only the ledger sets `halves_up`, on orders.
        Of::OpenPerformance { terms, .. } | Of::AmendPerformance { terms, .. } => {
            level_if(terms.refund.halves_up, HALL_OCCUPANCY)
        }
        Of::Transfer(step) => missed_migration_level(step),
        Of::Restore(lost) => missed_order_level(&lost.order),
        _ => Level::FIRST,
    }
}

fn missed_migration_level(step: &MigrationStep) -> Level {
    let piece = match &step.act {
        // Nodes set `keeps_day` only when they restore an order.
        MigrationAction::Adopt(adoption) => {
            return missed_order_level(&adoption.order)
                .max(level_if(adoption.keeps_day, RESTORED_PAYMENT_DAY));
        }
        MigrationAction::Arrive(piece) => piece,
        MigrationAction::Settle(settlement) => &settlement.last,
        _ => return Level::FIRST,
    };
    // A venue's rows are only sent to a group whose level is at least that of their source.
    max_level(piece.rows.iter().map(|row| match row.name.shelf {
        TableKind::Turnover => SALES_TOTALS,
        TableKind::Calls => GATEWAY_CALL_LOG,
        TableKind::Office => BOX_OFFICES,
        _ => Level::FIRST,
    }))
}

/// Returns the level of the order fields that `reference_order_level` ignores. Only a group at that level sets them.
fn missed_order_level(order: &Order) -> Level {
    let mut gifts = order.tickets.iter().filter_map(|ticket| ticket.transferred.as_ref());
    max_level([
        level_if(order.refunds.iter().any(|refund| refund.by.is_some()), REFUND_ISSUERS),
        level_if(order.whole_until_ms > 0, HALL_OCCUPANCY),
        level_if(gifts.any(|transferred| !transferred.from.language.is_empty()), EMAIL_MESSAGES),
    ])
}

fn level_if(condition: bool, level: Level) -> Level {
    if condition { level } else { Level::FIRST }
}

fn max_level(levels: impl IntoIterator<Item = Level>) -> Level {
    levels.into_iter().max().unwrap_or(Level::FIRST)
}

// The reference functions.

fn reference_command_level(command: &Command) -> Level {
    match command {
        Command::Ledger(request) => reference_ledger_level(&request.command),
        Command::Catalog { command: catalog::Command::Act(command), .. } => {
            reference_catalog_level(&command.action)
        }
        Command::Accounts { command, .. } => reference_accounts_level(command),
        Command::Directory { command, .. } => reference_directory_level(command),
        Command::Messages(command) => reference_messages_level(command),
        Command::Support { .. } => SUPPORT_CONVERSATIONS,
        Command::Webhooks(_) => WEBHOOKS,
        Command::Wallets(_) => BOX_OFFICES,
        _ => Level::FIRST,
    }
}

fn reference_catalog_level(action: &Action) -> Level {
    match action {
        Action::CreateEvents { events } => max_level(events.iter().map(|(_key, facts)| facts.level())),
        Action::Publication(_) | Action::EditImages { .. } => IMAGES_AND_DRAFTS,
        Action::UpdateEvent { facts, .. } => facts.level(),
        Action::CreatePerformance { offer, .. } | Action::UpdatePerformance { offer, .. } => {
            if offer.formats.is_some() { IMAGES_AND_DRAFTS } else { offer.schedule.level() }
        }
        Action::Reschedule { schedule, .. } => schedule.level(),
        Action::CreateHall { seat_map, .. } | Action::PutSeatMap { seat_map, .. } => {
            level_if(seat_map.best.is_some(), FOCAL_POINTS)
        }
        _ => Level::FIRST,
    }
}

fn reference_accounts_level(command: &accounts::Command) -> Level {
    use crate::accounts::Command as Of;
    match command {
        Of::EditList { .. } => EVENT_LISTS,
        Of::SecondFactor { .. } => SECOND_FACTORS,
        Of::OpenSession(open) => level_if(open.code.is_some(), SECOND_FACTORS),
        Of::ProveAddress { .. } | Of::KeepAddress { .. } => EMAIL_VERIFICATION,
        Of::Update(update) => level_if(update.next_email.is_some(), EMAIL_VERIFICATION),
        Of::Follow { language, .. } => level_if(!language.is_empty(), REMINDERS),
        _ => Level::FIRST,
    }
}

fn reference_directory_level(command: &directory::Command) -> Level {
    use crate::directory::Command as Of;
    match command {
        Of::IssueOfficeToken { .. } | Of::JoinOffice { .. } | Of::Entrust { .. } | Of::ShutOut { .. } => {
            BOX_OFFICES
        }
        Of::WriteOff { .. } => GROUP_WRITE_OFF,
        Of::AdoptGroup { .. } | Of::SkipVenueNumbers { .. } => ROLLBACK_EPOCHS,
        Of::JoinWithKey { .. } => JOIN_KEYS,
        _ => Level::FIRST,
    }
}

fn reference_messages_level(command: &messages::Command) -> Level {
    use crate::messages::Command as Of;
    let content = match command {
        Of::Write { messages, .. } => max_level(messages.iter().map(|draft| {
            reference_subject_level(&draft.about).max(level_if(draft.performance.is_some(), REMINDERS))
        })),
        Of::Settle { results, .. } => max_level(results.iter().map(|(_id, result)| match result {
            SendResult::Unwanted => REMINDERS,
            SendResult::NoMailbox { .. } => EMAIL_BOUNCES,
            _ => EMAIL_MESSAGES,
        })),
        Of::Forget { .. } => EMAIL_MESSAGES,
        Of::Notify { notes, .. } => {
            max_level(notes.iter().map(|note| reference_subject_level(&note.noted.about))).max(REMINDERS)
        }
        Of::Choose { unwanted, .. } if unwanted.has(Topic::Returns) => SCHEDULED_MESSAGES,
        Of::Refuse { topic: Topic::Returns, .. } => SCHEDULED_MESSAGES,
        Of::Read { .. }
        | Of::Choose { .. }
        | Of::Refuse { .. }
        | Of::ForgetAccount { .. }
        | Of::Announce { .. }
        | Of::FinishAnnouncement { .. } => REMINDERS,
        Of::Return { .. } => EMAIL_BOUNCES,
        Of::Profile { .. } | Of::SettleShort { .. } => SMS_AND_PUSH,
        _ => SCHEDULED_MESSAGES,
    };
    content.max(EMAIL_MESSAGES)
}

fn reference_subject_level(about: &MessageSubject) -> Level {
    match about {
        MessageSubject::Returned | MessageSubject::Announcement { to_buyer: true, .. } => SCHEDULED_MESSAGES,
        MessageSubject::Dispute { .. } => DISPUTE_NOTIFICATIONS,
        MessageSubject::Question { .. } => AGENT_NOTIFICATIONS,
        MessageSubject::Address { .. }
        | MessageSubject::AddressChange { .. }
        | MessageSubject::SignIn { .. } => EMAIL_VERIFICATION,
        MessageSubject::Conversation { .. }
        | MessageSubject::Reminder(_)
        | MessageSubject::Announcement { .. }
        | MessageSubject::News { .. } => REMINDERS,
        MessageSubject::Order { notice: OrderNotice::Declined | OrderNotice::Ticket { .. }, .. } => {
            HOLDER_NOTIFICATIONS
        }
        _ => EMAIL_MESSAGES,
    }
}

fn reference_ledger_level(command: &marquee_ledger::Command) -> Level {
    use marquee_ledger::Command as Of;
    if let Of::DefineLayout { layout, .. } = command
        && layout.sight.is_some()
    {
        return FOCAL_POINTS;
    }
    if let Of::Office(_office, act) = command {
        return if matches!(**act, OfficeCommand::Branch(BranchCommand::GiveBack(_))) {
            COUNTER_SALES
        } else {
            BOX_OFFICES
        };
    }
    if let Of::AmendPerformance { keeps_kinds: true, .. } = command {
        return SALES_TOTALS;
    }
    if let Of::OpenPerformance { terms, .. } | Of::AmendPerformance { terms, .. } = command
        && terms.occupancy.is_some()
    {
        return HALL_OCCUPANCY;
    }
    if let Of::PlaceOrder(OrderRequest { payment, .. }) | Of::Buy { payment, .. } = command
        && !payment.seller.is_empty()
    {
        return ORDER_SELLERS;
    }
    if let Of::PlaceOrder(OrderRequest { buyer, .. }) | Of::Buy { buyer, .. } = command
        && !buyer.language.is_empty()
    {
        return EMAIL_MESSAGES;
    }
    if let Of::Announce { .. } = command {
        return EMAIL_MESSAGES;
    }
    if let Of::JoinAccount { .. } = command {
        return EMAIL_VERIFICATION;
    }
    if let Of::Cancel(_) | Of::ChangeBuyer(_) = command {
        return ORDER_REMARKS;
    }
    if let Of::NoteAtGateway { .. } = command {
        return GATEWAY_REFUNDS;
    }
    if let Of::Transfer(step) = command
        && let MigrationAction::Late { news: GatewayResult::AtGateway { .. }, .. } = &step.act
    {
        return GATEWAY_REFUNDS;
    }
    if let Of::NoteCall { .. } = command {
        return GATEWAY_CALL_LOG;
    }
    if let Of::NoteComing { .. } = command {
        return HOLDER_NOTIFICATIONS;
    }
    if let Of::TransferTicket { to: holder, .. } | Of::AcceptTicket { holder, .. } = command
        && !holder.language.is_empty()
    {
        return EMAIL_MESSAGES;
    }
    if let Of::AwaitTurn { .. } = command {
        return PAYMENT_QUEUE;
    }
    if let Of::CountViews { .. } = command {
        return SEAT_MAP_VIEWS;
    }
    if let Of::CountTurnover { .. } = command {
        return SALES_TOTALS;
    }
    if let Of::CancelTickets { by: Some(_), .. } | Of::RefundOrder { by: Some(_), .. } = command {
        return REFUND_ISSUERS;
    }
    if let Of::Transfer(step) = command
        && let MigrationAction::Adopt(adoption) = &step.act
    {
        return reference_order_level(&adoption.order);
    }
    if let Of::SetLimits(limits) = command {
        return if limits.ahead_ms > 0 { CLOCK_CORRECTION } else { REPLICATED_LIMITS };
    }
    let Of::Restore(lost) = command else { return Level::FIRST };
    let day = if lost.keeps_day { RESTORED_PAYMENT_DAY } else { ORDER_RESTORE };
    reference_order_level(&lost.order).max(day)
}

fn has_language(ticket: &Ticket) -> bool {
    let holder = ticket.transferred.as_ref().map(|transferred| &transferred.holder);
    holder.into_iter().chain(&ticket.offered).any(|who| !who.language.is_empty())
}

fn reference_order_level(order: &Order) -> Level {
    let is_at_gateway = |refund: &Refund| matches!(refund.status, RefundStatus::AtGateway { .. });
    if order.is_paid_at_counter() {
        BOX_OFFICES
    } else if order.tickets.iter().any(|ticket| ticket.comes_ms > 0) {
        HOLDER_NOTIFICATIONS
    } else if order.remarks().next().is_some() {
        ORDER_REMARKS
    } else if !order.choice.seller.is_empty() || order.refunds.iter().any(is_at_gateway) {
        ORDER_SELLERS.max(GATEWAY_REFUNDS)
    } else if !order.buyer.language.is_empty() || order.tickets.iter().any(has_language) {
        EMAIL_MESSAGES
    } else if order.refund_policy.halves_up {
        HALL_OCCUPANCY
    } else {
        Level::FIRST
    }
}
