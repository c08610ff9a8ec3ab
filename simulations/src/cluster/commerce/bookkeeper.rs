//! The bookkeeper, who records sellers and statement items, and closes each seller's periods.

use marquee_cluster::replica::Replica;
use marquee_ledger::accounting::statement::{
    StatementCommand, StatementItem, StatementItemKind, StatementRefusal,
};
use marquee_ledger::money::{Initiator, Tender};
use marquee_ledger::{Command, Money, OrganizationId, Refusal};
use marquee_services::box_office::read_ledger;
use marquee_state::partition::Partition;

use super::buyers::Shopper;
use super::venue::{GUEST, GUEST_EVENT, HOST, HOST_EVENT};
use crate::cluster::admin::START_MS;
use crate::cluster::frontend::RequestError;

impl Shopper {
    /// Works until the run enters its final phase.
    pub(super) async fn keep_books(mut self) {
        self.record_sellers(HOST, GUEST).await;
        self.limit_quantities().await;
        // A recorded seller never changes.
        self.record_sellers(GUEST, HOST).await;
        self.audit.count("recorded sellers");
        while self.pause(50, 400).await {
            match self.client.dice.next_below(4) {
                0 => self.close_seller_period(None, "host periods").await,
                1 => self.close_seller_period(Some(GUEST), "guest periods").await,
                _ => self.record_statement().await,
            };
        }
        self.mark_idle();
    }

    /// Retries until the venue's group is at feature level 15.
    pub(super) async fn record_sellers(&mut self, host: OrganizationId, guest: OrganizationId) -> Option<()> {
        let venue = self.venue.id.partition();
        let events = vec![(HOST_EVENT, host), (GUEST_EVENT, guest)];
        self.require(Command::RecordSellers { venue, venue_owner: host, events }).await
    }

    async fn close_seller_period(
        &mut self,
        guest: Option<OrganizationId>,
        outcome: &'static str,
    ) -> Option<()> {
        let period = self.next_closing()?;
        let venue = Partition::Venue(period.venue.partition());
        let last_entry = period.last_entry;
        let prepare = move |own: Replica| {
            let context = own.context();
            let replica = context.replica(context.owning_group(venue, own.id()));
            let closing = replica.and_then(|replica| {
                read_ledger(&replica, |ledger| ledger.prepare_closing(period, guest)).ok()
            });
            std::future::ready(closing.ok_or(RequestError::NotDone))
        };
        let closing = self.client.call_with_retries("preparing a closing".to_owned(), prepare).await?;
        self.client.submit(Command::CloseSellerPeriod(Box::new(closing))).await?.ok()?;
        self.audit.update_books(|books| books.closings.insert((guest, last_entry)));
        self.audit.count(outcome);
        Some(())
    }

    /// Records a payout with its fee, and sometimes reverses it. Each command is sent with two idempotency keys, so only
    /// the reference can prevent a duplicate.
    async fn record_statement(&mut self) -> Option<()> {
        let venue = self.venue.id.partition();
        let by = Initiator::Gateway;
        let dice = &mut self.client.dice;
        let reference = format!("payout-{:x}", dice.next_u128());
        let is_reversed = dice.chance(500);
        let payout = dice.between(1, 9_000) as i64;
        let fee = dice.between(1, 90) as i64;
        let currency = "USD".parse().ok()?;
        let record = |payout: i64| {
            let items = [(StatementItemKind::Payout, payout), (StatementItemKind::GatewayFee, fee)];
            let items = items.map(|(kind, amount)| StatementItem::new(kind, Money { amount, currency }));
            let command =
                StatementCommand::record(venue, HOST, by, reference.clone(), START_MS, items.to_vec());
            Command::Statement(Box::new(command))
        };
        self.require(record(payout)).await?;
        self.require(record(payout)).await?;
        let result = self.client.submit(record(payout + 1)).await?;
        if result != Err(Refusal::Statement(StatementRefusal::ReferenceInUse)) {
            self.client.public.auditor.record_violation(format!("reusing {reference} returned {result:?}"));
        }
        if is_reversed {
            let reversal = Box::new(StatementCommand::reverse(venue, HOST, by, reference, START_MS));
            self.require(Command::Statement(reversal.clone())).await?;
            self.require(Command::Statement(reversal)).await?;
            self.audit.count("reversed statements");
        } else {
            self.audit.record_movement(None, Tender::Gateway, -payout - fee);
            self.audit.record_movement(None, Tender::Bank, payout);
            self.audit.count("repeated statements");
        }
        Some(())
    }
}
