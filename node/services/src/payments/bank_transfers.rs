//! Orders that are paid by bank transfer.

use marquee_cluster::replica::Failure;
use marquee_ledger::accounting::documents::BankDetails;
use marquee_ledger::command::PaymentChoice;
use marquee_ledger::orders::order::{BANK_TRANSFER_GATEWAY, Buyer};
use marquee_ledger::payments::bank_transfer::{BankTransferRefusal, TransferDeadlines};
use marquee_ledger::{OrganizationId, PerformanceId, Refusal};
use marquee_state::messages::has_email;

use crate::reports::sales_totals::utc_offset_table;
use crate::sales::{PerformanceDetails, SalesError, SalesService};

impl SalesService {
    /// Returns the due date of an order that is placed now, or `None` if it cannot be paid by bank transfer.
    #[must_use]
    pub fn transfer_due_at_ms(&self, details: &PerformanceDetails) -> Option<u64> {
        let rule = details.performance.rules().pay_later.as_ref()?;
        let now_ms = self.0.replica.now_ms();
        let starts_at_ms = details.performance.schedule.starts_at_ms;
        TransferDeadlines::new(utc_offset_table(&details.zone, now_ms), starts_at_ms).due_at_ms(rule, now_ms)
    }

    /// Returns the current bank account of a performance's seller, if it has entered one.
    #[must_use]
    pub fn bank_details(&self, performance: PerformanceId) -> Option<BankDetails> {
        let seller =
            OrganizationId::from_owner(self.performance_details_or_draft(performance)?.event.stamp.owner);
        self.0.replica.catalog_cache().read().organizations().supplement(seller).invoicing.bank.clone()
    }

    /// Counts the baskets that await a bank transfer for both `performance` and another one.
    pub fn count_unpaid_baskets(&self, performance: PerformanceId) -> Result<usize, Failure> {
        Ok(self.0.replica.snapshot()?.ledger()?.count_unpaid_baskets(performance)?)
    }

    /// Takes a payment away from the gateway, after the seller was chosen. An unpaid order blocks seats for days, so its
    /// e-mail address must be the verified one of an account.
    pub(crate) async fn choose_bank_transfer(
        &self,
        payment: &mut PaymentChoice,
        buyer: &Buyer,
    ) -> Result<(), SalesError> {
        let replica = &self.0.replica;
        let account = match buyer.account {
            Some(id) => replica.context().account(replica.id(), id).await?,
            None => None,
        };
        if !account.is_some_and(|account| account.address.is_proved && has_email(buyer, &account.email)) {
            return Err(Refusal::from(BankTransferRefusal::EmailNotVerified).into());
        }
        BANK_TRANSFER_GATEWAY.clone_into(&mut payment.gateway);
        // An empty account stays, so that the ledger rejects an order whose seller is unknown.
        payment.connected.take_if(|connected| !connected.account.is_empty());
        Ok(())
    }
}
