//! The amounts that a purchase's payments must collect and can refund, by tender.

use super::{Payment, Purchase, PurchaseState, Tender, read_purchase};
use crate::gift_cards::ReservedCards;
use crate::money::quote::Payout;
use crate::orders::order::{Order, PaymentStatus};
use crate::store::error::FatalError;
use crate::store::read::Reader;
use crate::store::rows::OfficeRows;

impl Purchase {
    /// Returns the sum that the checkout of `order` asks of its payments besides cards, in minor units.
    #[must_use]
    pub fn amount_due(&self, order: &Order) -> i64 {
        self.payments_due(order).iter().map(|payment| payment.due).sum()
    }

    /// Returns the payments that the checkout of `order` asks for. Unless the purchase lists them, the order has one.
    pub(super) fn payments_due(&self, order: &Order) -> Vec<Payment> {
        let listed: Vec<Payment> =
            self.payments_of(order).filter(|payment| payment.due > 0).copied().collect();
        let rest = (order.amount_due() - self.paid_by_cards(order.id)).max(0);
        if listed.is_empty() { vec![order.payment_of(rest)] } else { listed }
    }

    pub(super) fn payments_of<'p>(&'p self, order: &'p Order) -> impl Iterator<Item = &'p Payment> {
        self.payments.iter().filter(move |payment| payment.order == order.id)
    }
}

impl PurchaseState {
    /// Divides the [funds](Self::funds) of `order` among its payments, in the sequence in which a refund draws on them.
    /// Owed refunds have already drawn on the first ones.
    pub(super) fn funds_by_tender(&self, order: &Order) -> Vec<(Tender, i64)> {
        let mut parts: Vec<(Tender, i64)> =
            self.purchase.payments_of(order).map(|payment| (payment.tender, payment.held)).collect();
        parts.retain(|(tender, _held)| *tender != Tender::StoredValue);
        // A bank transfer needs a person, so it comes last.
        parts.sort_by_key(|(tender, _held)| *tender == Tender::Bank);
        let mut rest = self.funds(order).max(0);
        for (_tender, funds) in parts.iter_mut().rev() {
            *funds = (*funds).clamp(0, rest);
            rest -= *funds;
        }
        parts
    }
}

impl Order {
    /// Returns how the refund of money that arrived through `tender` reaches the buyer.
    pub(super) fn payout_for(&self, tender: Tender) -> Payout {
        match tender {
            // The repayment of a chargeback is refunded like its order, except that the gateway does not have it.
            Tender::Bank if !self.is_paid_by_transfer() && self.payout() != Payout::Gateway => self.payout(),
            // A dispute holds a gateway's refund, and the seller transfers that of an invoice, even if a till took its money.
            Tender::Gateway | Tender::Cash | Tender::Terminal | Tender::Reseller | Tender::Invoice => {
                self.payout()
            }
            Tender::Bank
            | Tender::Elsewhere
            | Tender::StoredValue
            | Tender::Safe
            | Tender::Operator
            | Tender::Host
            | Tender::WithheldFee
            | Tender::Conversion
            | Tender::Suspense => Payout::BankTransfer,
        }
    }

    /// Returns the payment with which the order collects `due`. An invoice or transfer is due through the bank.
    pub(crate) fn payment_of(&self, due: i64) -> Payment {
        let is_paid_later = self.payment == PaymentStatus::Invoiced || self.is_paid_by_transfer();
        let tender = if is_paid_later { Tender::Bank } else { self.tender() };
        Payment { order: self.id, tender, held: 0, due }
    }
}

impl Reader<'_> {
    /// See [`Purchase::amount_due`].
    ///
    /// # Errors
    /// Fails on a storage error or a corrupt record.
    pub fn amount_due(&self, order: &Order) -> Result<i64, FatalError> {
        self.open_office_table()?.map_or_else(|| Ok(order.amount_due()), |rows| read_amount_due(rows, order))
    }
}

/// See [`Purchase::amount_due`].
pub(crate) fn read_amount_due(rows: &impl OfficeRows, order: &Order) -> Result<i64, FatalError> {
    if let Some(purchase) = read_purchase(rows, order)? {
        return Ok(purchase.amount_due(order));
    }
    // An exchange joins its purchase only when it is sold.
    let reserved: i64 = ReservedCards::read(rows, order)?.iter().map(|payment| payment.amount).sum();
    Ok(order.amount_due() - reserved)
}
