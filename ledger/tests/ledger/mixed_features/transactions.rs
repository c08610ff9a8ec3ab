//! The sequences at the newest feature level and at the latest release's. Some start at a lower level, and in some only buyers act.

use marquee_ledger::levels;
use marquee_schema::Level;

use super::coverage::Seeds;
use super::world::World;
use super::{
    ACTIONS, Action, ORDER_LINE_ACTIONS, RECOVERY_ACTIONS, SEARCH_SEQUENCES_MAX, selected_seeds, take_steps,
};
use crate::fixture::NEWEST_LEVEL;

/// Clusters run at this level until their last node is upgraded.
const RELEASED_LEVEL: Level = Level(22);
const STEPS: usize = 90;

const TRANSACTION_ACTIONS: &[(u32, Action)] = &[
    (5, World::choose_refund),
    (2, World::settle_chargeback),
    (4, World::order_by_transfer),
    (16, World::pay_transfer_in_parts),
    (10, World::exchange_at_till),
    (6, World::cancel_as_seller),
    (2, World::report_branch_sales),
    (4, World::void_at_branch),
    (3, World::sell_at_branch),
    (3, World::finish_card_exchange),
    (2, World::close_till),
    (1, World::edit_code),
    (2, World::record_statement),
    (3, World::enter_impossible_amount),
    (3, World::convert_purchase),
];

const BUYER_ACTIONS: &[(u32, Action)] = &[
    (2, World::buy_online),
    (1, World::hold_online),
    (1, World::reprice_hold),
    (6, World::check_out),
    (8, World::start_exchange),
    (4, World::cancel_as_buyer),
    (8, World::deliver_message),
];

/// Sequences of these actions and the buyers' have long histories of a few payments.
const GATEWAY_ACTIONS: &[(u32, Action)] = &[
    (3, World::buy_online),
    (2, World::cancel_as_seller),
    (2, World::refund_as_goodwill),
    (2, World::choose_refund),
    (1, World::refund_in_dashboard),
    (3, World::open_dispute),
    (14, World::advance_gateway),
    (2, World::win_dispute_late),
    (8, World::time_out_refund),
    (4, World::retry_unconfirmed_refund),
    (2, World::settle_debt),
    (2, World::scan_ticket),
    (2, World::issue_document),
    (2, World::settle_chargeback),
    (1, World::convert_purchase),
];

/// The states that the sequences must reach.
const STATES: &str = "
    USD JPY KWD TaxIncluded TaxExcluded TaxRoundedPerLine TaxRoundedPerOrder SoldOnTwoDays ImpossibleAmount
    UpgradedWithHold UpgradedWithRefundTask UpgradedWithDispute UpgradedWithExchange UpgradedWithTransfer
    UpgradedWithoutLines UpgradedWithBranchReport ExchangeAcrossUpgrade Converted
    Reseated BuyerExchangedTwice GroupDiscountWithheld ExchangeWithPayment ExchangeWithRefund ExchangeDisputed
    PartialChargeback ChargebackPaidRefund ChargebackCollected LateWinRestored LateWinRefunded
    CanceledWithChosenRefund TicketReduced TransferPartlyPaid TransferWrittenOff PartlyPaidTransferExpired
    CardExchangeConfirmed CardExchangeDeclined CardExchangeRefunded TillClosed PaidOutTwice
    CodeEdited CodeUseReturned StatementRecorded StatementReversed InvoiceReissued PeriodClosed GuestPeriodClosed
    ReopenedEarly Rebooked LostExchangeRebooked LostExchangeRefunded Adopted AdoptedWithPartner VenueMoved TakenOver
    AbandonedExchangeRefunded DonationRefunded
    ExchangeAcrossPerformances BranchTillClosed BranchCardBlocked BackupWithCardExchange HeldRefundSentAgain UnconfirmedRefundRetried";

#[test]
fn random_sequences_follow_the_sellers_rules() {
    let goals: Vec<&str> = STATES.split_whitespace().collect();
    let seeds =
        Seeds { selected: selected_seeds(), known: &[202, 289, 295], search_max: 4 * SEARCH_SEQUENCES_MAX };
    seeds.assert_reach(&goals, |seed| {
        let world = run_sequence(seed);
        assert!(world.violations.is_empty(), "{:#?}", world.violations);
        world.reached_states()
    });
}

#[test]
fn sequences_that_once_failed_pass() {
    for seed in [
        4_211, 103_049, 104_288, 500_073, 502_522, 507_634, 508_751, 511_993, 513_186, 514_791, 601_301,
        603_243, 607_925, 607_843, 609_243, 609_534, 613_871, 617_735, 704_011, 704_339, 707_423, 710_101,
        715_896, 811_441, 814_945, 1_001_963, 1_003_791, 1_018_119, 2_002_691, 2_004_625, 2_006_530,
        2_006_765, 2_007_963, 2_010_766, 2_017_463, 3_001_346, 4_005_246, 4_009_503, 4_013_900, 4_014_563,
        4_015_555, 4_016_811, 4_017_095,
    ] {
        let world = run_sequence_at(seed, NEWEST_LEVEL, &[]);
        assert!(world.violations.is_empty(), "{:#?}", world.violations);
    }
}

/// Returns the feature level at which a sequence ends. No other choice of a sequence uses this modulus.
pub(super) const fn final_level(seed: u64) -> Level {
    if seed % 13 < 4 { RELEASED_LEVEL } else { NEWEST_LEVEL }
}

pub(super) fn run_sequence(seed: u64) -> World {
    run_sequence_with(seed, &[])
}

/// Like [`run_sequence`], with `further` actions once the final feature level applies.
pub(super) fn run_sequence_with(seed: u64, further: &[(u32, Action)]) -> World {
    run_sequence_at(seed, final_level(seed), further)
}

pub(super) fn run_sequence_at(seed: u64, last_level: Level, further: &[(u32, Action)]) -> World {
    let level = match seed % 7 {
        0 => [levels::WAITING_ROOMS, levels::ORGANIZATIONS, levels::ROLLBACK_PAUSES][(seed % 3) as usize],
        1 | 2 => levels::ORDER_LINES,
        _ => last_level,
    };
    let mut world = World::new(seed, level, true);
    let mut first_step = 0;
    let is_online = seed % 5 < 2;
    if is_online || seed % 7 == 3 {
        world.seize_allotment();
    }
    if !world.has_transactions() {
        first_step = world.rng.usize(15..55);
        let added = if is_online { BUYER_ACTIONS } else { ORDER_LINE_ACTIONS };
        let order_lines = if world.has_order_lines() { added } else { &[] };
        take_steps(&mut world, &[ACTIONS, order_lines], 0..first_step);
        if world.has_order_lines() {
            world.start_exchange();
            world.ledger.now_ms += 1;
            world.order_by_transfer();
        }
        world.reached.clear();
        world.ledger.now_ms += 1;
        world.upgrade(last_level);
        world.convert_purchase();
        world.check_out();
    }
    if seed % 11 < 4 {
        world.open_later_performance(seed % 11 < 3);
    }
    if seed % 7 == 3 {
        world.is_buyers_only = true;
        first_step = 60;
        take_steps(&mut world, &[BUYER_ACTIONS], 0..first_step);
    }
    let recovery = if seed % 4 == 1 { RECOVERY_ACTIONS } else { &[] };
    let actions = match is_online {
        true => vec![BUYER_ACTIONS, GATEWAY_ACTIONS, recovery, further],
        false => vec![ACTIONS, ORDER_LINE_ACTIONS, TRANSACTION_ACTIONS, recovery, further],
    };
    let backup_step = world.rng.usize(first_step..STEPS - 25).max(world.rng.usize(..STEPS - 20));
    take_steps(&mut world, &actions, first_step..backup_step);
    let has_disputes = seed % 8 == 7;
    if has_disputes {
        // Otherwise a backup rarely has a held refund that is sent before the rollback.
        take_steps(&mut world, &[&[(1, World::open_dispute)]], 0..3);
        take_steps(&mut world, &[&[(1, World::cancel_as_seller), (1, World::refund_as_goodwill)]], 0..4);
    }
    if seed % 4 >= 2 {
        world.take_backup();
    }
    if has_disputes {
        world.decide_disputes();
    }
    take_steps(&mut world, &actions, backup_step..STEPS - 10);
    if seed % 4 == 3 {
        // The recovery actions lose only a few steps at a time, and rarely an exchange.
        take_steps(&mut world, &[&[(2, World::start_exchange), (1, World::check_out)]], 0..4);
        while world.answer_refund_request().is_some() {}
        world.roll_back();
        while world.continue_recovery().is_some() {}
    }
    take_steps(&mut world, &actions, STEPS - 10..STEPS);
    world.deliver_everything();
    if world.chance(70) {
        world.expire_transfers();
    }
    world.check_final_state();
    world.check_branch_closings();
    world.check_records();
    match seed % 4 {
        0 => world.check_takeover(),
        2 => _ = world.check_adoption(),
        _ => world.check_retention(),
    }
    world
}
