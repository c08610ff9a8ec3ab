//! The [cases](super::cases) in which the guest's performances are sold as a series. Each has its own package.

use marquee_cluster::replica::Replica;
use marquee_ledger::box_office::OfficeOutcome;
use marquee_ledger::box_office::till::{Receipt, Tender};
use marquee_ledger::box_office::till_basket::{BasketItem, BasketSale, BasketTransaction, TillBasket};
use marquee_ledger::checkout::basket::BasketHold;
use marquee_ledger::command::{
    Cancellation, CancellingParty, HoldRequest, Holder, SeatOrArea, Secret, Selection,
};
use marquee_ledger::ids::{PackageId, RenewalId};
use marquee_ledger::packages::{
    PackageAction, PackageCommand, PackageDefinition, PackageHoldRequest, PackageKind, PackagePrice,
    RenewalTerms, Subscriber,
};
use marquee_ledger::{Command, OrderId, Outcome, TillId};
use marquee_services::box_office::read_ledger;
use marquee_state::partition::Partition;

use super::baskets::basket_order;
use super::books::FinalState;
use super::buyers::{Shopper, guest};
use super::cases::cancel_first_ticket;
use super::venue::GUEST;
use crate::cluster::admin::START_MS;
use crate::cluster::frontend::RequestError;
use crate::cluster::gateway::{CARD_OK, CARD_SLOW};

impl Shopper {
    /// Tries to order a part of a series, buys all of it, and returns one date, which must refund nothing.
    pub(super) async fn buy_series(&mut self, seat: u32) -> Option<(OrderId, FinalState)> {
        self.save_series(seat, None).await?;
        let holds = self.hold_series(seat, None).await?;
        if let Some(part) = self.place_basket(basket_order(holds[..1].to_vec(), CARD_OK)).await {
            self.client.public.auditor.record_violation(format!("{part:?} is only a part of a series"));
        }
        let placed = self.place_basket(basket_order(holds, CARD_OK)).await?;
        let second = self.await_basket(&placed).await?.pop()?;
        let by_buyer =
            Cancellation { ground: CancellingParty::Buyer, by: None, ..cancel_first_ticket(second.id) };
        self.require(Command::Cancel(by_buyer)).await?;
        self.audit.expect_state(second.id, FinalState::default());
        Some((placed.first_order, FinalState::with_tickets(1)))
    }

    /// A subscriber renews one of two seats, and the deadline races the payment.
    pub(super) async fn renew_series(&mut self, seat: u32) -> Option<(OrderId, FinalState)> {
        self.save_series(seat, Some(u64::MAX)).await?;
        let link = self.import_subscriber(seat).await?;
        let method = *self.client.dice.pick(&[CARD_OK, CARD_SLOW])?;
        let holds = self.hold_series(seat, Some(link)).await?;
        if self.hold_seat(self.venue.guest[1], seat + 1).await.is_some() {
            self.client.public.auditor.record_violation("a stranger holds a subscriber's seat".to_owned());
        }
        let placed = self.place_basket(basket_order(holds, method)).await?;
        self.save_series(seat, Some(0)).await?;
        self.require(self.package_command(seat, PackageAction::Advance)).await?;
        let selection = Selection::Seats(vec![(seat + 1, 0)]);
        let released = HoldRequest { selection, ..self.hold_request(self.venue.guest[1], 1) };
        self.require(Command::Hold(released)).await?;
        self.await_basket(&placed).await?;
        Some((placed.first_order, FinalState::with_tickets(1)))
    }

    /// Asks a till for one date at the price of a series, which must sell both. Returns the first order and the cash.
    pub(super) async fn sell_series(&mut self, till: TillId, seat: u32) -> Option<(OrderId, i64)> {
        self.save_series(seat, None).await?;
        let secret = Secret(self.client.dice.next_u128());
        let dates = vec![(self.venue.guest[1], Selection::Seats(vec![(seat, 0)]))];
        let mut sale = BasketSale::default();
        sale.items.push(BasketItem::Package(self.package_id(seat), None, dates));
        let request = TillBasket::new(
            till,
            BasketTransaction::Sale(sale),
            Tender::Cash { given: None },
            secret,
            "Kim".to_owned(),
        );
        let result = self.client.submit(Command::TransactAtTill(Box::new(request))).await?;
        let Ok(Outcome::Office(outcome)) = result else {
            self.client.public.auditor.record_violation(format!("a till did not sell a series: {result:?}"));
            return None;
        };
        let OfficeOutcome::Receipt(last) = *outcome else { return None };
        let receipts = [self.find_receipt(till, last - 1).await?, self.find_receipt(till, last).await?];
        let [Some(first), Some(second)] = receipts.each_ref().map(Receipt::ticket_order_id) else {
            self.client.public.auditor.record_violation(format!("{receipts:?} are only a part of a series"));
            return None;
        };
        self.audit.expect_state(second, FinalState::with_tickets(1));
        Some((first, receipts.iter().map(|receipt| receipt.amount).sum()))
    }

    async fn find_receipt(&mut self, till: TillId, number: u64) -> Option<Receipt> {
        let venue = Partition::Venue(self.venue.id.partition());
        let find = move |own: Replica| {
            let replica = own.context().replica(own.context().owning_group(venue, own.id()));
            let found = replica.and_then(|replica| {
                read_ledger(&replica, |ledger| ledger.till_receipt(till, number)).ok().flatten()
            });
            std::future::ready(found.map(|(receipt, _annotations)| receipt).ok_or(RequestError::NotDone))
        };
        self.client.call_with_retries("looking up a receipt".to_owned(), find).await
    }

    async fn save_series(&mut self, seat: u32, renew_until_ms: Option<u64>) -> Option<()> {
        let prices = vec![PackagePrice::new("all".to_owned(), "all".to_owned(), 5_001)];
        let mut definition = PackageDefinition::new(
            "Series".to_owned(),
            PackageKind::Fixed,
            self.venue.guest.to_vec(),
            prices,
        );
        definition.renewal = renew_until_ms.map(|until_ms| RenewalTerms::new(None, until_ms));
        self.require(self.package_command(seat, PackageAction::Save { seller: GUEST, definition })).await
    }

    /// Keeps `seat` and the next one, and returns the id and secret of the renewal.
    async fn import_subscriber(&mut self, seat: u32) -> Option<(RenewalId, Secret)> {
        let seed = Secret(self.client.dice.next_u128());
        let seats = [seat, seat + 1].map(|seat| (SeatOrArea::Seat(seat), "all".to_owned()));
        let subscriber = Subscriber::new(guest(seed), seats.to_vec());
        let package = self.package_id(seat);
        let id = subscriber.renewal_id(package);
        let import = PackageAction::Import { subscribers: vec![subscriber], seed };
        self.require(self.package_command(seat, import)).await?;
        let find = move |own: Replica| {
            let context = own.context();
            let replica = context.replica(context.owning_group(Partition::Venue(id.partition()), own.id()));
            let renewal = replica.and_then(|replica| {
                read_ledger(&replica, |ledger| ledger.renewal(package, id)).ok().flatten()
            });
            std::future::ready(renewal.map(|renewal| (id, renewal.secret)).ok_or(RequestError::NotDone))
        };
        self.client.call_with_retries("looking up a renewal".to_owned(), find).await
    }

    async fn hold_series(
        &mut self,
        seat: u32,
        renewal: Option<(RenewalId, Secret)>,
    ) -> Option<Vec<BasketHold>> {
        let secret = Secret(self.client.dice.next_u128());
        let dates = vec![(self.venue.guest[0], Selection::Seats(vec![(seat, 0)]))];
        let mut request = PackageHoldRequest::new(Holder::Guest(secret.0), secret, dates);
        request.renewal = renewal;
        let command = self.package_command(seat, PackageAction::Hold(request));
        let Ok(Outcome::PackageHeld(holds)) = self.client.submit(command).await? else {
            return None;
        };
        Some(holds.iter().map(|(_performance, held)| BasketHold::new(held.hold, secret)).collect())
    }

    fn package_command(&self, seat: u32, action: PackageAction) -> Command {
        Command::Package(Box::new(PackageCommand::new(self.package_id(seat), action)))
    }

    fn package_id(&self, seat: u32) -> PackageId {
        PackageId::from_parts(START_MS, self.venue.id.partition(), 2_000 + u64::from(seat))
    }
}
