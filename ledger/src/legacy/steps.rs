//! The steps of the current money rules that a feature level added or changed.
//!
//! Each entry of a table names a method, and gives the frozen result that replaces it below the level of its block. The
//! current code calls `steps.name(receiver, …)` instead of `receiver.name(…)`, and never sees the level. A direct
//! call always runs the current rule.

use marquee_schema::Level;

use crate::accounting::documents::{Document, DocumentRequest, OrderDocuments};
use crate::accounting::statement::StatementCommand;
use crate::apply::{ApplyError, LedgerEntry};
use crate::box_office::allotment::{Allotment, CounterSale, SalesLogEntry};
use crate::box_office::pending_exchange::PendingExchange;
use crate::box_office::rules::CheckedReturn;
use crate::box_office::till::{Receipt, Till};
use crate::box_office::till_tax::TaxShares;
use crate::catalog::terms::Terms;
use crate::command::PricedSeat;
use crate::exchanges::pricing::{ExchangePricer, Pair};
use crate::exchanges::source::ExchangeSource;
use crate::exchanges::{ReplacedTicket, Replacement};
use crate::gift_cards::{CardSplit, SaleItem};
use crate::holds::hold::Hold;
use crate::ids::{HoldId, OrderId, OrganizationId, PerformanceId, TillId};
use crate::levels;
use crate::money::{
    Draft, Line, LineId, OrderAccount, Payment, Purchase, PurchaseState, TicketIndex, Transaction,
};
use crate::orders::eligibility::Party;
use crate::orders::order::{Order, Refund, RefundId};
use crate::orders::purchase::TillPayment;
use crate::orders::rules::history::Cause;
use crate::packages::{Package, SetSeat};
use crate::payments::connected_charge::ConnectedCharge;
use crate::pricing::promo_codes::PromoRefusal;
use crate::pricing::rules::hold_prices::PriceRequest;
use crate::pricing::stock::{Stock, StockClaim};
use crate::pricing::{CodeUse, Fee, FeePart, FeeSplit, OrderLine, PriceList, Pricing, PricingRefusal};
use crate::recovery::discarded::DiscardedOrder;
use crate::recovery::lost_payments::{GatewayRefund, PaymentRecovery, PurchaseHistory};
use crate::refusal::Refusal;
use crate::store::error::FatalError;
use crate::store::tables;

/// Runs each step as it was at one feature level.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Steps(Level);

impl Steps {
    /// The current rules, without any frozen step.
    pub(crate) const CURRENT: Self = Self(Level(u16::MAX));

    pub(crate) const fn at(level: Level) -> Self {
        Self(level)
    }

    /// Returns the steps of quotes and till receipts. Up to feature level 19, those never ran a frozen step.
    pub(crate) fn for_quotes(self) -> Self {
        if self.0 < levels::RECOVERED_EXTRAS { Self(levels::RECOVERED_EXTRAS) } else { self }
    }

    /// The current rules include these add-ons in the exchange itself.
    pub(crate) fn end_stranded_add_ons(
        self,
        entry: &mut LedgerEntry<'_>,
        order: &mut Order,
    ) -> Result<bool, FatalError> {
        let applies = (levels::STRANDED_ADD_ONS..levels::PURCHASE_CORRECTIONS).contains(&self.0);
        if applies { entry.end_stranded_add_ons(order) } else { Ok(false) }
    }

    /// The current rules check instead, while pricing, that the code covers each unlocked seat.
    pub(crate) fn check_legacy_code_uses(
        self,
        before: &CodeUse,
        after: &CodeUse,
    ) -> Result<(), PromoRefusal> {
        let is_refused = self.0 < levels::TRANSACTIONS && after.tickets < before.tickets;
        if is_refused { Err(PromoRefusal::NotCovered) } else { Ok(()) }
    }

    /// The current rules let a buyer reseat a part of a group, so the exchange's pricing decides instead.
    pub(crate) fn check_legacy_group(
        self,
        order: &Order,
        party: Party,
        tickets: &[usize],
    ) -> Result<(), PricingRefusal> {
        let is_refused =
            self.0 < levels::TRANSACTIONS && party == Party::Buyer && !order.allows_return_of(tickets);
        if is_refused { Err(PricingRefusal::PartialGroupReturn) } else { Ok(()) }
    }
}

macro_rules! steps {
    ($visibility:vis, $(below $level:ident {
        $($name:ident($receiver:ident: $owner:ty $(, $argument:ident: $type:ty)*) $(-> $result:ty)? = $frozen:expr;)*
    })*) => {
        impl Steps {$($(
            $visibility fn $name(self, $receiver: $owner $(, $argument: $type)*) $(-> $result)? {
                if self.0 < levels::$level { $frozen } else { $receiver.$name($($argument),*) }
            }
        )*)*}
    };
}

// Steps of the pure calculations: plans, the price of an exchange, and comparisons after a restore.
steps! {
    pub(crate),
    below TRANSACTIONS {
        has_unpaid_invoice(order: &Order) -> bool = order.has_unpaid_invoice() || order.written_off_invoice() > 0;
    }
    below UNPAID_CHARGEBACKS {
        has_unpaid_chargeback(order: &Order, others: &[Order]) -> bool = false;
    }
    below RECOVERED_BALANCES {
        has_recovered_balance(order: &Order, others: &[Order]) -> bool = false;
    }
    below LATE_EXCHANGES {
        exchanged_at_ms(order: &Order) -> u64 = order.pricing.as_ref().map_or(0, |pricing| pricing.priced_at_ms);
    }
    below WHOLE_REFUND_TAX {
        covers(tax: &TaxShares, gross: i64) -> bool = *tax != TaxShares::default();
    }
    below REFUND_RECOVERY {
        extras_of_lost_exchange(draft: &Draft<'_>, old: usize, new: usize, lines: &[LineId], price: i64) -> Vec<LineId> = Vec::new();
        add_marked_extras(draft: &Draft<'_>, lines: &mut Vec<LineId>, paid: &[&GatewayRefund], history: Option<&PurchaseHistory>) = ();
        drop_queued_refunds(draft: &mut Draft<'_>, payer: usize, listed: &[GatewayRefund], paid: &[&GatewayRefund], amount: i64)
            -> i64 = amount;
        restore_unconfirmed_refunds(draft: &mut Draft<'_>, first: usize, amount: i64) -> i64 = amount;
        has_final_cancellation(draft: &Draft<'_>, order: usize) -> bool = false;
        finalize_uncovered_tickets(draft: &mut Draft<'_>, payer: usize) = ();
        accepts_late_result(order: &Order, id: RefundId, result: &Result<(), String>) -> bool = false;
        forbids_successor(refund: &Refund) -> bool = false;
        follows_rollback(refund: &Refund, epoch: u64) -> bool = false;
        ignores_dropped_refunds(discarded: &DiscardedOrder, stored: &Order) -> bool = false;
    }
    below BOUNDED_WORK {
        clear_tier_names(pricer: &ExchangePricer<'_>, lines: &mut [OrderLine], pairs: &[Pair<'_>]) = ();
    }
    below LOST_CANCELLATIONS {
        remove_kept_extras(draft: &Draft<'_>, lines: &mut Vec<LineId>, payer: usize, is_named: impl Fn(TicketIndex) -> bool) = ();
        undo_later_write_offs(draft: &mut Draft<'_>, payer: usize, amount: i64) -> i64 = amount;
        return_later_fees(draft: &mut Draft<'_>, canceled: &[LineId], lost_fees: i64, amount: i64) -> i64 = 0;
    }
    below LOST_REPAYMENTS {
        undo_recovered_reductions(draft: &mut Draft<'_>, payer: usize, excess: i64) -> i64 = 0;
        debts_covered_by_bank(draft: &Draft<'_>, payer: usize) -> i64 = 0;
    }
    below EXACT_VOIDS {
        deduct_latest_payouts(order: &Order, payments: &mut [TillPayment], booked: i64) = ();
    }
    below FEE_SCOPES {
        is_rule_of(fee: &Fee, line: &OrderLine) -> bool = fee.name == line.name;
    }
    below WAIVED_BUDGETS {
        exclude_waivers(state: &PurchaseState, order: &Order, growth: &mut [i64]) = ();
    }
    below RECOVERED_EXTRAS {
        is_final(account: &OrderAccount, order: &Order) -> bool = false;
        limit_lost_fee(draft: &Draft<'_>, payer: usize, paid: &[&GatewayRefund], lines: &[LineId], fee: i64) -> i64 = fee;
    }
    below PURCHASE_CORRECTIONS {
        payers_of(draft: &Draft<'_>, order: usize) -> Vec<usize> = Vec::new();
        exchanged_lines(state: &PurchaseState, order: usize, tickets: &[usize], target: PerformanceId) -> Vec<LineId>
            = state.own_exchanged_lines(order, tickets);
        lacks_add_on(terms: &Terms, line: &OrderLine) -> bool = false;
        spread_exchange_fee(draft: &Draft<'_>, old: usize, new: usize, lines: &[LineId], fee: i64) -> Vec<i64>
            = draft.spread_retained(lines, fee);
        mark_imported(transaction: &mut Transaction, order: &Order) = ();
    }
    below WHOLE_PURCHASES {
        basket_payments(first: &Order, members: &[Order], due: i64) -> Vec<Payment> = vec![first.payment_of(due)];
        covered_by_payments(state: &PurchaseState, order: &Order) -> i64
            = state.purchase.account(order.id).map_or(0, |account| account.paid().max(0));
        fee_below(connected: &ConnectedCharge, charge: i64) -> i64 = connected.fee_on(charge);
        waive_rest(split: &mut CardSplit, items: &mut [SaleItem<'_>]) = ();
        other_payer(order: &Order) -> Option<OrderId> = None;
        order_fees(split: &FeeSplit, parts: &[FeePart<'_>]) -> Vec<Vec<OrderLine>> = split.highest_on_all_tickets(parts);
        weigh_choice(package: &Package, dates: &mut [Vec<SetSeat>]) = ();
    }
    below DONATIONS {
        leave_donation(state: &PurchaseState, lines: &mut Vec<LineId>, quoted: &[OrderLine]) = ();
        carried_extras(purchase: &Purchase) -> Vec<(OrderId, i64)> = Vec::new();
    }
    below PACKAGE_SAVINGS {
        lower_to_tier(list: &PriceList<'_>, seats: &mut [PricedSeat], at_ms: u64) = ();
    }
    below PACKAGE_INVOICES {
        package_payments(first: &Order, due: i64) -> Option<Vec<Payment>> = None;
        paid_for_moved_seats(state: &PurchaseState, payer: &Order) -> i64 = 0;
    }
    below TRACEABLE_EXCHANGES {
        sort_standing_tickets(pricer: &ExchangePricer<'_>, seats: &mut [PricedSeat]) = ();
        trace_shared_return(transaction: &mut Transaction, exchange_credit: i64, others: &[Transaction]) = ();
    }
    below SEPARATE_DONATION_REFUNDS {
        record_separate_refund(line: &mut Line, ends_with_tickets: bool) = ();
    }
}

// Steps of the command handlers.
steps! {
    pub(crate),
    below TRANSACTIONS {
        // Promo codes: a use was a ticket that the code covers.
        unlocked_seats(entry: &mut LedgerEntry<'_>, hold: Option<HoldId>, request: PriceRequest<'_>, seats: &[PricedSeat])
            -> Result<Vec<usize>, ApplyError> = Ok(Vec::new());
        mark_declined(entry: &mut LedgerEntry<'_>, id: HoldId, hold: &Hold) -> Result<(), FatalError> = Ok(());
        unmark_declined(entry: &mut LedgerEntry<'_>, id: HoldId, hold: &Hold) -> Result<(), FatalError> = Ok(());
        // Exchanges: the new tickets kept no rights.
        passes_rights_to(old: &Order, new: &Order) -> bool = false;
        inherits_full_refund(order: &Order) -> bool = false;
        check_no_full_refund_gained(source: &ExchangeSource, terms: &Terms, now_ms: u64) -> Result<(), Refusal> = Ok(());
        // Documents: they billed postings, and were dated by their heading.
        first_documents(request: &DocumentRequest, document: &Document) -> OrderDocuments
            = OrderDocuments { follows_charges: false, ..request.first_documents(document) };
        utc_offset_s(entry: &mut LedgerEntry<'_>, order: &Order, document: &Document, at_ms: u64)
            -> Result<i32, FatalError> = Ok(document.heading.utc_offset_s);
        transfer_due_ms(entry: &LedgerEntry<'_>, order: &Order) -> Result<Option<u64>, FatalError>
            = Ok(tables::read_hold(&*entry.tables.holds, order.hold.0)?.map(|hold| hold.expires_at_ms));
        // Recovery: saving an order journaled it, and amounts had no upper limit.
        record_charge_history(entry: &mut LedgerEntry<'_>, order: &Order) -> Result<(), FatalError> = Ok(());
        import_purchase(entry: &mut LedgerEntry<'_>, record: Option<&Purchase>, orders: &[Order]) -> Result<(), FatalError> = Ok(());
        has_consistent_amounts(order: &Order) -> bool = true;
        is_impossible_payment(order: &Order, amount: i64) -> bool = amount <= 0;
        has_impossible_amount(lost: &PaymentRecovery) -> bool = false;
        // Box offices: nothing waited for a card, and drawers were not journaled.
        mark_unconfirmed(entry: &mut LedgerEntry<'_>, till: TillId, order: OrderId) -> Result<(), FatalError> = Ok(());
        defers_exchange(entry: &LedgerEntry<'_>, card_due: i64) -> bool = false;
        journal_drawer(entry: &mut LedgerEntry<'_>, till: TillId, receipt: &Receipt) -> Result<(), FatalError> = Ok(());
        check_sale_plan(entry: &mut LedgerEntry<'_>, allotment: &Allotment, sale: &CounterSale) -> Result<(), ApplyError> = Ok(());
        voided_sales(entry: &LedgerEntry<'_>, entries: &[SalesLogEntry]) -> Result<Vec<OrderId>, FatalError> = Ok(Vec::new());
        book_branch_void(entry: &mut LedgerEntry<'_>, order: &mut Order, cause: &Cause<'_>) -> Result<(), FatalError> = Ok(());
    }
    below REFUND_RECOVERY {
        ended_extras(entry: &LedgerEntry<'_>, orders: &[Order]) -> Result<Vec<u8>, FatalError> = Ok(Vec::new());
        inherited_reductions(entry: &mut LedgerEntry<'_>, order: &Order) -> Result<Vec<i64>, FatalError> = Ok(Vec::new());
        tickets_by_index(replacement: &Replacement) -> Vec<ReplacedTicket> = replacement.tickets.clone();
    }
    below CARD_CONFIRMATION {
        waits_for_card(entry: &LedgerEntry<'_>, till: &Till, back: &CheckedReturn) -> bool = false;
        is_blocked_by_card(entry: &LedgerEntry<'_>, order: &Order) -> Result<bool, FatalError> = Ok(false);
    }
    below EXCHANGE_BUDGETS {
        budget_shares(entry: &LedgerEntry<'_>, order: &Order) -> Result<Vec<i64>, FatalError> = Ok(Vec::new());
    }
    below HOST_REFERENCES {
        host_of_reference(entry: &LedgerEntry<'_>, command: &StatementCommand, host: OrganizationId)
            -> Result<Option<OrganizationId>, FatalError> = Ok(None);
    }
    below OPEN_CARDS {
        awaits_card_elsewhere(entry: &LedgerEntry<'_>, order: &Order) -> Result<bool, FatalError> = Ok(false);
        has_receipt_tax(entry: &LedgerEntry<'_>, pending: &PendingExchange, new: Order) -> Result<bool, FatalError> = Ok(true);
    }
    below CONVERTED_DOCUMENTS {
        convert_billed_purchase(entry: &mut LedgerEntry<'_>, order: &mut Order) -> Result<(), ApplyError> = Ok(());
        awaits_conversion(entry: &LedgerEntry<'_>, order: &Order, known: &OrderDocuments) -> Result<bool, FatalError> = Ok(false);
        bill_conversion(entry: &mut LedgerEntry<'_>, transactions: &[Transaction], orders: &[Order], changed: &[(usize, bool)])
            -> Result<(), FatalError> = Ok(());
    }
    below LOST_REPAYMENTS {
        may_lack_repayment(entry: &LedgerEntry<'_>, order: &Order) -> bool = false;
    }
    below FREE_EXTRAS {
        moves_same_extras(source: &ExchangeSource, quoted: Option<&Pricing>) -> bool = true;
    }
    below ADOPTED_CASH {
        journal_adopted_cash(entry: &mut LedgerEntry<'_>, transactions: &[Transaction], orders: &[Order])
            -> Result<(), FatalError> = Ok(());
    }
    below STRANDED_ADD_ONS {
        refund_stranded_add_ons(entry: &mut LedgerEntry<'_>, order: &mut Order, reason: &str) -> Result<(), FatalError> = Ok(());
    }
    below PURCHASE_CORRECTIONS {
        max_replaced_price(entry: &LedgerEntry<'_>, old: &Order) -> Result<i64, FatalError> = Ok(old.total);
        drop_refunded_add_ons(entry: &LedgerEntry<'_>, stock: &Stock, order: &Order, claim: &mut StockClaim)
            -> Result<(), FatalError> = Ok(());
    }
    below WHOLE_PURCHASES {
        mark_shared_fees(entry: &LedgerEntry<'_>, purchase: &mut Purchase, orders: &[Order]) -> Result<(), FatalError> = Ok(());
    }
}
