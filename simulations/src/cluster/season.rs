//! A season at the tills of a venue that loses history: baskets, a series, renewals and gift cards.
//!
//! The box office scenario merges the lost history, and the recovery scenario adopts it from an archive. One audit covers both:
//!
//! * Every acknowledged sale has an order for each of its performances.
//! * An order is canceled only if another one has its seat, and its cash is then listed as owed.
//! * Every acknowledged renewal is closed, and only the open ones keep seats.
//! * The gift card has paid exactly once for each booked order that it covers, also while online sales were paused.
//! * A card that staff blocked is still blocked, or was listed to the operator.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use marquee_cluster::replica::Replica;
use marquee_ledger::box_office::till::{RequestedSeats, Tender};
use marquee_ledger::box_office::till_basket::{BasketItem, BasketSale, BasketTransaction, TillBasket};
use marquee_ledger::command::{SeatOrArea, Secret, Selection};
use marquee_ledger::gift_cards::{Card, CardAction, CardCommand, CardTerms};
use marquee_ledger::ids::CardId;
use marquee_ledger::orders::order::{Buyer, OrderStatus};
use marquee_ledger::packages::{
    PackageAction, PackageCommand, PackageDefinition, PackageKind, PackagePrice, RenewalStatus, RenewalTerms,
    Subscriber,
};
use marquee_ledger::recovery::discarded::{DiscardedChange, DiscardedCommand};
use marquee_ledger::recovery::unmerged::RecordDifference;
use marquee_ledger::store::read::Reader;
use marquee_ledger::{
    AccountId, Command, EventId, FatalError, HallId, Order, OrderId, OrganizationId, Outcome, PackageId,
    PerformanceId, Refusal, RenewalId, TillId,
};
use marquee_services::box_office::read_ledger;
use parking_lot::Mutex;

use super::admin::{AdminClient, START_MS, sale_terms};
use super::auditor::PerformanceSpec;
use super::customers::SimClient;
use super::office::staff::open_till;
use super::world::World;

const SELLER: OrganizationId = OrganizationId::from_parts(START_MS, 0, 7);
const EVENT: EventId = EventId::from_parts(START_MS, 0, 7);
/// Number of seats for which the clerks compete. The subscribers have the seats after them.
const OPEN_SEATS: u32 = 60;
const SUBSCRIBERS: u32 = 30;
/// The first card pays, and staff block the others.
const CARDS: usize = 12;
/// Each card's value in minor units, which covers all seats.
const CARD_VALUE: i64 = 1_000_000;

/// The season of one venue, with the responses that its clerks have received.
#[derive(Clone)]
pub(super) struct Season {
    pub(super) venue: u32,
    cards: Vec<Card>,
    records: Arc<Mutex<Records>>,
}

/// A step of a clerk.
#[derive(Clone, Copy, Debug)]
pub(super) enum Task {
    /// Sells a seat for all performances at their single prices.
    Basket(u32),
    Series(u32),
    /// Sells a seat of the performance with this index, which the first card pays.
    Ticket(usize, u32),
    /// Renews the subscriber with this index.
    Renew(u32),
    Block(usize),
}

#[derive(Default)]
struct Records {
    /// The buyer's unique name, the performance and the seat of each acknowledged ticket.
    tickets: Vec<(String, PerformanceId, u32)>,
    renewed: BTreeSet<RenewalId>,
    blocked: BTreeSet<CardId>,
    listed: BTreeSet<CardId>,
}

impl Season {
    /// Puts the season on sale beside the venue's other performances, and opens its tills.
    pub(super) async fn open(mut admin: AdminClient, venue: u32) -> Option<Self> {
        let mut season = Self { venue, cards: Vec::new(), records: Arc::default() };
        for performance in season.performances() {
            let show =
                PerformanceSpec { performance, seats: OPEN_SEATS + SUBSCRIBERS, area: 0, price: 1_500 };
            let mut terms = sale_terms(HallId::from_parts(START_MS, venue, 10), 1, &show);
            terms.event = EVENT;
            admin.open_with_terms(&show, terms).await?;
        }
        let client = &mut admin.visitor;
        let prices = vec![PackagePrice::new("all".to_owned(), "all".to_owned(), 4_000)];
        let mut definition = PackageDefinition::new(
            "Series".to_owned(),
            PackageKind::Fixed,
            season.performances().to_vec(),
            prices,
        );
        definition.renewal = Some(RenewalTerms::new(None, u64::MAX));
        let subscribers = (0..SUBSCRIBERS).map(subscriber).collect();
        let events = vec![(EVENT, SELLER)];
        require(client, Command::RecordSellers { venue, venue_owner: SELLER, events }).await?;
        for action in [
            PackageAction::Save { seller: SELLER, definition },
            PackageAction::Import { subscribers, seed: Secret(1) },
        ] {
            require(client, Command::Package(Box::new(PackageCommand::new(season.series(), action)))).await?;
        }
        for _card in 0..CARDS {
            let terms = CardTerms::new("USD".parse().ok()?, CARD_VALUE);
            let issue = season.card_command(CardAction::Issue(terms, Secret(client.dice.next_u128())));
            let Outcome::Card(state) = require(client, issue).await? else { return None };
            season.cards.push(state.card);
        }
        for till in season.tills() {
            open_till(client, till).await?;
        }
        client.public.stage.mark_idle(&client.name);
        Some(season)
    }

    /// Returns one till for each side of a partition.
    pub(super) const fn tills(&self) -> [TillId; 2] {
        let office = self.performances()[0].office();
        [office.till(3), office.till(4)]
    }

    /// Takes random steps until the run enters its final phase.
    pub(super) async fn run_clerk(self, mut client: SimClient, till: TillId) {
        loop {
            client.sleep_between(100, 600).await;
            let dice = &mut client.dice;
            let seat = dice.next_below(OPEN_SEATS.into()) as u32;
            let task = match dice.next_below(10) {
                0 | 1 => Task::Basket(seat),
                2 | 3 => Task::Series(seat),
                4..=6 => Task::Ticket(dice.next_below(3) as usize, seat),
                7 | 8 => Task::Renew(seat % SUBSCRIBERS),
                _ => Task::Block(1 + seat as usize % (CARDS - 1)),
            };
            if client.public.stage.is_closing() || self.perform(&mut client, till, task).await.is_none() {
                return;
            }
        }
    }

    /// Retries a task until it has a response, and records that.
    pub(super) async fn perform(&self, client: &mut SimClient, till: TillId, task: Task) -> Option<()> {
        let mut performances = self.performances().to_vec();
        let select = |seat: u32| Selection::Seats(vec![(seat, 0)]);
        let mut sale = BasketSale::default();
        let (seat, renewal) = match task {
            Task::Block(index) => return self.block(client, self.cards[index].id).await,
            Task::Ticket(index, seat) => {
                performances = vec![performances[index]];
                sale.cards.push(self.cards[0].code()?.credential(""));
                (seat, None)
            }
            Task::Renew(index) => (OPEN_SEATS + index, Some(subscriber(index).renewal_id(self.series()))),
            Task::Basket(seat) | Task::Series(seat) => (seat, None),
        };
        sale.items = if matches!(task, Task::Series(_) | Task::Renew(_)) {
            vec![BasketItem::Package(self.series(), renewal, vec![(performances[0], select(seat))])]
        } else {
            performances
                .iter()
                .map(|id| BasketItem::Tickets(*id, RequestedSeats::Free(select(seat)), None))
                .collect()
        };
        let secret = Secret(client.dice.next_u128());
        let name = format!("Buyer {:x}", secret.0);
        sale.buyer.name.clone_from(&name);
        let request = TillBasket::new(
            till,
            BasketTransaction::Sale(sale),
            Tender::Cash { given: None },
            secret,
            "Kim".to_owned(),
        );
        let result = client.submit(Command::TransactAtTill(Box::new(request))).await?;
        client.public.stage.mark_idle(&client.name);
        if result.is_ok() {
            let mut records = self.records.lock();
            records.tickets.extend(performances.into_iter().map(|id| (name.clone(), id, seat)));
            records.renewed.extend(renewal);
        } else if matches!(result, Err(Refusal::SalesPaused | Refusal::Card { .. })) {
            client.public.auditor.record_violation(format!("a till rejected {task:?}: {result:?}"));
        }
        Some(())
    }

    /// Notes the cards that the operator is shown, once `lost` and `current` have diverged at `since_ms`.
    pub(super) fn review_cards(
        &self,
        lost: &Reader<'_>,
        current: &Reader<'_>,
        since_ms: u64,
    ) -> Result<(), FatalError> {
        for record in lost.unmerged_records(self.venue, since_ms)? {
            if let Some(RecordDifference::Card(card, _current)) = current.compare_record(&record)? {
                self.records.lock().listed.insert(card.id);
            }
        }
        Ok(())
    }

    /// Returns the purchases of the archive's final state that a restored one lacks.
    pub(super) fn discarded_changes(
        &self,
        archive: &Reader<'_>,
        restored: &Reader<'_>,
    ) -> Result<Vec<DiscardedChange>, FatalError> {
        let mut changes = Vec::new();
        for performance in self.performances() {
            changes.extend(archive.changes_missing_from(restored, performance)?);
        }
        Ok(changes)
    }

    /// Audits the venue at its leader, and returns the number of refunded orders.
    pub(super) fn audit(&self, world: &World) -> usize {
        let checked =
            self.leader(world).and_then(|leader| read_ledger(&leader, |ledger| self.check(ledger)).ok());
        let (refunded, wrong) =
            checked.unwrap_or_else(|| (0, vec!["the season cannot be audited".to_owned()]));
        wrong.into_iter().for_each(|what| world.auditor.record_violation(what));
        refunded
    }

    pub(super) fn leader(&self, world: &World) -> Option<Replica> {
        Some(world.leaders().remove(&world.directory_view()?.group_of_venue(self.venue))?.replica)
    }

    /// Returns the number of refunded orders, and the violations.
    fn check(&self, ledger: &Reader<'_>) -> Result<(usize, Vec<String>), FatalError> {
        let records = self.records.lock();
        let mut orders = Vec::new();
        for performance in self.performances() {
            orders.extend(ledger.performance_orders(performance, None, usize::MAX)?);
        }
        let seat_of = |order: &Order| (order.performance, order.tickets[0].place.place);
        let (booked, refunded): (Vec<&Order>, Vec<&Order>) =
            orders.iter().partition(|order| order.status == OrderStatus::Booked);
        let mut wrong = Vec::new();
        for (name, performance, seat) in &records.tickets {
            let is_theirs = |order: &Order| {
                order.buyer.name == *name && seat_of(order) == (*performance, SeatOrArea::Seat(*seat))
            };
            if !orders.iter().any(is_theirs) {
                wrong.push(format!("{name} has no order for seat {seat} of {performance}"));
            }
        }
        // A debt is listed on the order that has the purchase's payment.
        let mut unlisted = BTreeMap::<OrderId, i64>::new();
        for order in &orders {
            let owed: i64 = order.debts().iter().map(|debt| debt.amount).sum();
            *unlisted.entry(order.purchase_id()).or_default() -= owed;
        }
        for order in &refunded {
            *unlisted.entry(order.purchase_id()).or_default() += order.total - order.paid_by_cards();
            if booked.iter().all(|other| seat_of(other) != seat_of(order)) {
                wrong.push(format!("{} was canceled, but nobody has its seat", order.id));
            }
        }
        unlisted.retain(|_purchase, amount| *amount != 0);
        wrong.extend(
            unlisted
                .iter()
                .map(|(id, amount)| format!("the debts of {id} lack {amount} of its canceled orders")),
        );
        let spent: i64 = booked.iter().map(|order| order.paid_by_cards()).sum();
        for (index, card) in self.cards.iter().enumerate() {
            let now = ledger.card(card.id, 0)?.map(|state| (state.card.balance, state.card.is_blocked));
            let balance = CARD_VALUE - if index == 0 { spent } else { 0 };
            let may_be_active = !records.blocked.contains(&card.id) || records.listed.contains(&card.id);
            if !now.is_some_and(|(left, is_blocked)| left == balance && (is_blocked || may_be_active)) {
                wrong.push(format!("{} should hold {balance} and keep or list its block: {now:?}", card.id));
            }
        }
        let mut open = ledger.renewals(self.series(), None, usize::MAX)?;
        open.retain(|renewal| renewal.status == RenewalStatus::Open);
        let paid = open.iter().filter(|renewal| records.renewed.contains(&renewal.id));
        wrong.extend(paid.map(|renewal| format!("{} was paid, but is open", renewal.id)));
        for performance in self.performances() {
            let killed: usize = ledger.killed_seats(performance)?.iter().map(|kill| kill.seats.len()).sum();
            if killed != open.len() {
                wrong.push(format!("{performance} keeps {killed} seats for {} open renewals", open.len()));
            }
        }
        Ok((refunded.len(), wrong))
    }

    async fn block(&self, client: &mut SimClient, card: CardId) -> Option<()> {
        require(client, self.card_command(CardAction::SetBlocked(card, true))).await?;
        client.public.stage.mark_idle(&client.name);
        self.records.lock().blocked.insert(card);
        Some(())
    }

    fn card_command(&self, action: CardAction) -> Command {
        Command::Card(Box::new(CardCommand::new(self.venue, SELLER, action, AccountId(1))))
    }

    const fn performances(&self) -> [PerformanceId; 3] {
        [
            PerformanceId::from_parts(START_MS, self.venue, 11),
            PerformanceId::from_parts(START_MS, self.venue, 12),
            PerformanceId::from_parts(START_MS, self.venue, 13),
        ]
    }

    const fn series(&self) -> PackageId {
        PackageId::from_parts(START_MS, self.venue, 14)
    }
}

/// Stores discarded purchases, as a restore does, and adopts them. Orders whose seats are taken are refunded.
pub(super) async fn adopt(mut client: SimClient, changes: Vec<DiscardedChange>) -> Option<()> {
    for change in changes {
        let id = change.id();
        for command in [DiscardedCommand::Record(Box::new(change)), DiscardedCommand::AdoptAvailable(id)] {
            require(&mut client, Command::Discarded(command)).await?;
        }
    }
    client.public.stage.mark_idle(&client.name);
    Some(())
}

/// A refusal is a violation.
async fn require(client: &mut SimClient, command: Command) -> Option<Outcome> {
    let result = client.submit(command.clone()).await?;
    if let Err(refusal) = &result {
        client.public.auditor.record_violation(format!("{command:?} was rejected: {refusal}"));
    }
    result.ok()
}

fn subscriber(index: u32) -> Subscriber {
    let buyer = Buyer { name: format!("Subscriber {index}"), ..Buyer::default() };
    Subscriber::new(buyer, vec![(SeatOrArea::Seat(OPEN_SEATS + index), "all".to_owned())])
}
