//! Seeded random sequences that mix all features, checked against a model of the world outside the ledger.
//!
//! | module | contents |
//! |---|---|
//! | [`world`] | the ledger, and the model: money, buyers, admissions and messages in transit |
//! | [`online`](steps::online) | web sales, cancellations, transfers, settlements and schedule changes |
//! | [`counter`](steps::counter) | tills, the branch, the reseller and the door |
//! | [`gateway`](steps::gateway) | refunds and disputes at the payment gateway |
//! | [`recovery`] | backups, rollbacks, venue moves and the reconciliation with the gateway |
//! | [`waiting_room`](steps::waiting_room) | the scheduled waiting room in front of web sales |
//! | [`sellers`] | connected accounts, the operator's fee and marketing consent |
//! | [`checkout`](steps::checkout) | sales rules, holds and exchanges |
//! | [`codes`](steps::codes) | promo codes and their limits |
//! | [`bank_transfers`](steps::bank_transfers) | web orders that are paid later |
//! | [`waitlist`](steps::waitlist) | waiting parties and their offers |
//! | [`bookkeeping`] | documents, the accounting journal and its periods |
//! | [`ticket_limits`] | separate sequences in which a few people try to exceed the limits of two performances |
//! | [`stock`] | separate sequences with a limited tier and add-on |
//! | [`answers`](steps::answers) | separate sequences in which staff correct answers |
//! | [`contacts`](steps::contacts) | separate sequences in which staff correct contact details |
//! | [`imports`](steps::imports) | separate sequences that add imported orders to the newest feature level |
//! | [`phone_orders`](steps::phone_orders) | separate sequences in which payment links race tills and deadlines |
//! | [`baskets`] | separate sequences, with their own model, that mix baskets, series, gift cards, passes and a till |
//! | [`packages`](steps::packages) | likewise, for season tickets and renewals |
//! | [`added_dates`](steps::added_dates) | likewise, for a date that a series gains |
//! | [`till_invoices`](steps::till_invoices) | likewise, for the payments of a basket's separate invoices |
//! | [`corrections`](steps::corrections) | separate sequences that add refunds of lines, payment reversals and settlements at a till |
//! | [`oracle`] | the invariants |
//! | [`coverage`] | the choice of seeds that reach rare states |
//! | [`pinned_hashes`] | the hashes that some sequences must keep at released levels |
//! | [`transactions`] | the sequences at the newest feature level, and at the latest release's |
//! | [`upgrade`], [`staff`](steps::staff), [`tills`], [`lost_exchanges`], [`lost_repayments`], [`performances`](steps::performances) | the actions that this level adds |
//! | [`books`], [`policy`], [`reports`] | its oracle: the sums of the transactions, the seller's rules, and the reports |
//! | [`opening_books`] | its expected amounts at the upgrade |
//! | [`quotes`], [`sale_prices`], [`exchange_prices`], [`prices`] | its expected order lines |
//! | [`lost_refunds`], [`abandoned_exchanges`](steps::abandoned_exchanges), [`receipts`], [`rounding`] | its expected recovered amounts and receipt tax |
//!
//! `MIXED_SEQUENCES` and `MIXED_FIRST_SEED` select the sequences. A failure prints its seed and commands.
//!
//! # Limits of the model
//!
//! Below level 15, the oracle accepts the known losses of the older rules: a branch's second payout is not booked, and
//! a lost refund that followed a chargeback or an exchange counts as goodwill. A sequence with an upgrade therefore has
//! no rollback before it, and a branch's voids arrive after it.
//!
//! From level 15 on, no amount has a tolerance. The oracle expects two outcomes that cost the seller something:
//!
//! - The lines of an exchange can round in the buyer's favor at a later cancellation. The exchange's fee must then cover
//!   the unrounded difference.
//! - If the operator gives up a lost exchange, the buyer keeps the old tickets and the
//!   [refunds for that exchange](steps::abandoned_exchanges). The exchange is not rebooked afterward. The model
//!   computes the recovery's exact loss, and attributes it to those refunds first. Any rest needs the seller's consent.
//!
//! The model computes the [opening balances](opening_books) at an upgrade from its own record of the money. It reads
//! these results of the older rules from the ledger:
//!
//! | result | checked against the model |
//! |---|---|
//! | Each order's share of the money, in a chain of exchanges | The chain's sum is exact. |
//! | The chargeback balances, in a chain of exchanges | Their sum is at most the lost disputes. |
//! | The unpaid refunds | The reductions that they imply are between zero and what staff granted or banks took. |
//! | The cash and card parts of a split payment | Their sum is exact. |
//! | The sales of each day | Their sum is exact. |
//! | The documents | They equal the books once the purchase is converted. |
//!
//! The model has no lost refund that is still pending, and no unconfirmed refund that never reached the gateway. Lost
//! till sales, scans and bank transfers disappear from the model too.
//!
//! An archive may omit a chargeback that only replaced a pending refund. The model then replays the gateway's events
//! for that order before it compares the adopted books with the discarded ones.

mod baskets;
mod bookkeeping;
mod books;
mod coverage;
mod exchange_prices;
mod lost_exchanges;
mod lost_refunds;
mod lost_repayments;
mod opening_books;
mod oracle;
mod pinned_hashes;
mod policy;
mod prices;
mod quotes;
mod receipts;
mod recovery;
mod reports;
mod rounding;
mod sale_prices;
mod sellers;
mod steps;
mod stock;
mod ticket_limits;
mod tills;
mod transactions;
mod upgrade;
mod world;

use std::ops::Range;

use marquee_ledger::levels;
use marquee_schema::Level;

use self::coverage::Seeds;
use self::oracle::Invariant;
use self::world::{Incident, World};

const DEFAULT_SEQUENCES: u64 = 25;
const STEPS: usize = 70;
/// Number of steps between two withdrawals of marketing consent.
const WITHDRAWAL_INTERVAL: usize = 11;
/// Number of sequences within which a search for a fault or a state must succeed.
const SEARCH_SEQUENCES_MAX: u64 = 500;

/// One step of a sequence. It does nothing if the world offers no suitable target.
type Action = fn(&mut World) -> Option<()>;

/// The actions with their weights.
const ACTIONS: &[(u32, Action)] = &[
    (10, World::buy_online),
    (6, World::cancel_as_buyer),
    (3, World::cancel_as_seller),
    (2, World::refund_as_goodwill),
    (3, World::transfer_ticket),
    (4, World::settle_debt),
    (2, World::settle_invoice),
    (1, World::change_schedule),
    (6, World::sell_at_till),
    (6, World::return_at_till),
    (3, World::sell_at_branch),
    (1, World::void_at_branch),
    (2, World::report_branch_sales),
    (1, World::seize_allotment),
    (9, World::scan_ticket),
    (1, World::undo_scan),
    (4, World::open_dispute),
    (2, World::refund_in_dashboard),
    (12, World::advance_gateway),
    (16, World::deliver_message),
];

/// The actions that odd seeds add from feature level 9 on. A rollback or a write-off ends the branch's regular sales,
/// so even seeds do without them.
const RECOVERY_ACTIONS: &[(u32, Action)] = &[
    (4, World::take_backup),
    (3, World::roll_back),
    (14, World::continue_recovery),
    (2, World::write_off_allotment),
];

/// The actions that all seeds add from feature level 12 on.
const ORDER_LINE_ACTIONS: &[(u32, Action)] = &[
    (8, World::hold_online),
    (3, World::reprice_hold),
    (8, World::check_out),
    (16, World::start_exchange),
    (2, World::change_tax),
    (6, World::exchange_at_till),
    (3, World::order_by_transfer),
    (5, World::settle_transfer),
    (1, World::issue_comps),
    (4, World::join_waitlist),
    (2, World::leave_waitlist),
    (6, World::issue_document),
    (2, World::close_period),
    (1, World::move_venue_and_back),
];

#[test]
fn random_sequences_keep_money_and_tickets_right() {
    for seed in selected_seeds() {
        run_passing_sequence(seed, earlier_level(seed));
    }
}

/// Runs further seeds until every action has succeeded and every listed state has occurred.
#[test]
fn random_sequences_with_order_lines_keep_money_and_tickets_right() {
    let goals = [
        "TaxIncluded",
        "TaxExcluded",
        "TaxRoundedPerLine",
        "TaxRoundedPerOrder",
        "TaxChangedDuringHold",
        "ticket_fee",
        "order_fee",
        "add_on",
        "donation",
        "Tier",
        "Group",
        "FEW",
        "BUDGET",
        "ANY",
        "CodeUsedUp",
        "CodeAtBranch",
        "BranchSalesRecovered",
        "Repriced",
        "ExchangeWithPayment",
        "ExchangeWithRefund",
        "ExchangeChain",
        "ExchangeOfTillSale",
        "ExchangeRejectedAtCheckout",
        "ExchangeRefundedAtCapture",
        "ExchangeDisputed",
        "ExchangeLost",
        "RefundedThrough",
        "SplitPayment",
        "ExchangedAtTill",
        "TransferPaid",
        "TransferPaidLate",
        "Comped",
        "SplitRefund",
        "CashRounded",
        "SeatsOffered",
        "LaterPartyServedFirst",
        "OfferOrdered",
        "LeftWaitlist",
        "Receipt",
        "Invoice",
        "CreditNote",
        "PeriodClosed",
        "VenueMoved",
        "TakenOver",
    ];
    let seeds = Seeds {
        selected: selected_seeds(),
        known: &[46, 47, 73, 79, 85, 88],
        search_max: SEARCH_SEQUENCES_MAX,
    };
    seeds.assert_reach(&goals, |seed| {
        let level = match seed % 5 {
            4 => levels::ORDER_LINES,
            3 => levels::PEOPLE,
            _ => levels::ROLLBACK_PAUSES,
        };
        run_passing_sequence(seed, level).reached_states()
    });
}

/// The ledger keeps the behavior of feature level 8 for old logs, so running at that level puts the faults back.
#[test]
fn the_oracle_finds_the_faults_of_feature_level_8() {
    let goals = [
        // A disputed payment is refunded as well, and the chargeback is recorded too low.
        (Invariant::RefundWaitsForDispute, Incident::Disputed),
        (Invariant::BooksMatchMoney, Incident::Disputed),
        // A counter buyer who cancels online loses tickets and money.
        (Invariant::BuyerLosesNothing, Incident::CounterBuyerCancelled),
        // A clerk returns scanned tickets, and their seats are sold again.
        (Invariant::UsedReturnNeedsPermission, Incident::UsedTicketReturned),
        (Invariant::DoubleAdmissionIsListed, Incident::UsedTicketReturned),
        // A failed refund is no longer owed, and a late event marks it as paid.
        (Invariant::BuyerLosesNothing, Incident::RefundFailed),
        (Invariant::BooksMatchMoney, Incident::RefundFailed),
    ];
    let seeds = Seeds { selected: 0..0, known: &[0, 4, 5], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&goals, |seed| {
        let world = run_sequence(seed, levels::COUNTER_SALES);
        // Count a violation only if no other incident can explain it.
        let explained = world.violations.iter().filter(|found| found.incidents.len() == 1);
        explained.map(|found| (found.invariant, *found.incidents.first().unwrap())).collect::<Vec<_>>()
    });
}

#[test]
fn the_sequences_reach_the_rare_states() {
    let goals = [
        "Held",
        "Unpaid",
        "Retried",
        "Dropped",
        "PaidOtherwise",
        "WrittenOff",
        "Refunded",
        "RefundFailed",
        "DisputeLost",
        "DisputeWon",
        "TicketsReissued",
        "UsedTicketsReturned",
        "TransferAccepted",
        "InvoicePaid",
        "InvoiceWrittenOff",
        "PaidOut",
        "Unfulfilled",
        "Clash",
        "Exchange",
        "DoubleAdmission",
        "UndoneScan",
        "CancellationFee",
        "PerformanceCancelled",
        "RestoredTwice",
        "Rebooked",
        "RebookingRejected",
        "LostPaymentRefunded",
        "LostRefundVoidedTicket",
        "ReportedAfterWriteOff",
        "PassRequired",
        "BoughtWithPass",
        "FeePartlyRefunded",
        "ConnectedPaymentRecovered",
        "MarketingConsentWithdrawn",
    ];
    let seeds = Seeds { selected: 0..0, known: &[0, 53, 78, 91, 95, 100], search_max: SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&goals, |seed| run_passing_sequence(seed, earlier_level(seed)).reached_states());
}

fn selected_seeds() -> Range<u64> {
    let setting = |name, default| std::env::var(name).map_or(default, |text| text.parse::<u64>().unwrap());
    let first = setting("MIXED_FIRST_SEED", 0);
    first..first + setting("MIXED_SEQUENCES", DEFAULT_SEQUENCES)
}

/// Returns one of the feature levels that have no order lines.
const fn earlier_level(seed: u64) -> Level {
    [levels::AFTER_SALES, levels::WAITING_ROOMS, levels::ORGANIZATIONS][(seed / 2 % 3) as usize]
}

fn run_passing_sequence(seed: u64, level: Level) -> World {
    let world = run_sequence(seed, level);
    assert!(world.violations.is_empty(), "{:#?}", world.violations);
    world
}

fn run_sequence(seed: u64, level: Level) -> World {
    let mut world = World::new(seed, level, false);
    let recovery = if world.has_after_sales() && seed % 2 == 1 { RECOVERY_ACTIONS } else { &[] };
    let order_lines = if world.has_order_lines() { ORDER_LINE_ACTIONS } else { &[] };
    take_steps(&mut world, &[ACTIONS, recovery, order_lines], 0..STEPS);
    world.deliver_everything();
    world.check_final_state();
    if world.has_order_lines() {
        world.check_bookkeeping();
        if seed.is_multiple_of(4) {
            world.check_takeover();
        }
    }
    if level >= levels::ERASURE {
        world.check_retention();
    }
    world
}

fn take_steps(world: &mut World, actions: &[&[(u32, Action)]], steps: Range<usize>) {
    // Each sequence emphasizes different actions, so that long chains of rare actions occur too.
    let weighted = actions.iter().copied().flatten().flat_map(|(weight, action)| {
        std::iter::repeat_n(*action, (weight * [1, 1, 2, 4][world.rng.usize(..4)]) as usize)
    });
    let actions: Vec<Action> = weighted.collect();
    for step in steps {
        world.ledger.now_ms += 60_000;
        let action = actions[world.rng.usize(..actions.len())];
        action(world);
        if world.ledger.level >= levels::ORGANIZATIONS && step.is_multiple_of(WITHDRAWAL_INTERVAL) {
            world.withdraw_consent(step);
        }
    }
}
