//! Packages and renewals. The ledger is audited after every command.
//!
//! Performances 0 to 2 are one season and 3 to 5 the next, each with its own event. Seats 0 to 9 cost 10.00, 20.00 and
//! 30.00 there, and seats 10 to 19 twice as much. Performance 6 is the first event again.

pub(crate) mod added_dates;
mod contacts;
mod invoices;
mod recovery;
pub(crate) mod remaining_dates;
mod renewals;
mod sales;
mod seat_moves;

use marquee_ledger::catalog::terms::Terms;
use marquee_ledger::change::SeatStatus;
use marquee_ledger::checkout::basket::PlacedBasket;
use marquee_ledger::command::{Holder, Selection};
use marquee_ledger::packages::{
    PackageAction, PackageCommand, PackageDefinition, PackageHoldRequest, PackageKind, PackagePrice, Renewal,
    RenewalTerms,
};
use marquee_ledger::{Command, EventId, HoldId, OrganizationId, Outcome, PackageId, Refusal, levels};

use crate::checkout::baskets::{Shop, basket, performance};
use crate::fixture::{self, HALL, START_MS, TestLedger, VENUE};
use crate::operations::migration_coordinator::TestCoordinator;

/// The first season, for 50.00.
pub(crate) const SERIES: PackageId = PackageId::from_parts(5, VENUE, 1);
/// The second season, once a test has opened its renewal.
pub(crate) const NEXT: PackageId = PackageId::from_parts(5, VENUE, 2);
/// Any two events for 25.01.
pub(crate) const CHOICE: PackageId = PackageId::from_parts(5, VENUE, 3);
pub(crate) const SHARES: [i64; 3] = [833, 1_667, 2_500];
pub(crate) const DEADLINE_MS: u64 = START_MS + 20 * DAY_MS;
const DAY_MS: u64 = 86_400_000;

fn terms(index: usize) -> Terms {
    let mut terms = fixture::default_terms();
    terms.event = EventId::from_parts(3, VENUE, 3 + index as u64 % 6);
    terms.starts_at_ms = START_MS + (30 + index as u64) * DAY_MS;
    terms.on_sale_until_ms = terms.starts_at_ms;
    terms.prices.iter_mut().for_each(|price| price.amount *= index as i64 % 3 + 1);
    terms
}

fn definition(kind: PackageKind, dates: std::ops::Range<usize>, amount: i64) -> PackageDefinition {
    let price = |ticket_type: &str, amount| PackagePrice::new("A".to_owned(), ticket_type.to_owned(), amount);
    let prices = vec![price("adult", amount), price("child", 1_200)];
    PackageDefinition::new("Season".to_owned(), kind, dates.map(performance).collect(), prices)
}

fn request_for(dates: Vec<(usize, Selection)>) -> PackageHoldRequest {
    let dates = dates.into_iter().map(|(index, selection)| (performance(index), selection));
    PackageHoldRequest::new(Holder::Guest(1), fixture::secret_for("ann"), dates.collect())
}

/// Requests the same seats for adults at each of `dates`.
pub(crate) fn request(dates: &[usize], seats: &[u32]) -> PackageHoldRequest {
    request_for(dates.iter().map(|index| (*index, fixture::hold_seats("ann", seats).selection)).collect())
}

pub(crate) fn renewal_request(renewal: &Renewal, seats: &[u32]) -> PackageHoldRequest {
    let mut request = request(&[5], seats);
    request.renewal = Some((renewal.id, renewal.secret));
    request
}

impl Shop {
    pub(crate) fn with_seasons() -> Self {
        let mut ledger = TestLedger::new();
        ledger.level = levels::PACKAGES;
        ledger.durability = redb::Durability::None;
        let layout = fixture::parse_layout(".......... ,,,,,,,,,, area:120");
        ledger.apply_command(Command::DefineLayout { hall: HALL, version: 1, layout }).unwrap();
        for index in 0..7 {
            ledger
                .apply_command(Command::OpenPerformance {
                    performance: performance(index),
                    terms: terms(index),
                })
                .unwrap();
        }
        let mut shop = Self(ledger);
        shop.save_package(SERIES, definition(PackageKind::Fixed, 0..3, 5_000)).unwrap();
        shop.save_package(CHOICE, definition(PackageKind::Choice { min_events: 2 }, 0..7, 2_501)).unwrap();
        shop
    }

    pub(crate) fn change_package(
        &mut self,
        id: PackageId,
        action: PackageAction,
    ) -> Result<Outcome, Refusal> {
        self.submit(&Command::Package(Box::new(PackageCommand::new(id, action))))
    }

    pub(crate) fn hold_set(
        &mut self,
        id: PackageId,
        request: PackageHoldRequest,
    ) -> Result<Vec<HoldId>, Refusal> {
        let outcome = self.change_package(id, PackageAction::Hold(request))?;
        let Outcome::PackageHeld(holds) = outcome else { panic!("{outcome:?}") };
        Ok(holds.into_iter().map(|(_performance, held)| held.hold).collect())
    }

    /// Saves the second season, which takes the first step of its renewal.
    pub(crate) fn renew_until(&mut self, until_ms: u64) {
        let mut next = definition(PackageKind::Fixed, 3..6, 5_000);
        next.renewal = Some(RenewalTerms::new(Some(SERIES), until_ms));
        self.save_package(NEXT, next).unwrap();
    }

    /// Returns whether another step is due.
    pub(crate) fn advance_renewals(&mut self) -> bool {
        self.change_package(NEXT, PackageAction::Advance).unwrap() == Outcome::Treated { count: 1 }
    }

    pub(crate) fn renewals(&self) -> Vec<Renewal> {
        self.0.read(|reader| reader.renewals(NEXT, None, usize::MAX)).unwrap()
    }

    /// Returns a letter for each of the first five seats: held, booked, killed, or `.` for free.
    pub(crate) fn seat_letters(&self, index: usize) -> String {
        let seats = self.0.read(|reader| reader.availability(performance(index))).unwrap().unwrap();
        let letter = |status: &SeatStatus| match status {
            SeatStatus::Free => '.',
            SeatStatus::Held => 'h',
            SeatStatus::Booked => 'b',
            SeatStatus::Killed => 'k',
        };
        seats.statuses[..5].iter().map(letter).collect()
    }

    pub(crate) fn move_to_new_group(&mut self, epoch: u64) {
        let from = &mut self.0;
        let mut to = TestLedger {
            level: from.level,
            now_ms: from.now_ms,
            durability: from.durability,
            ..TestLedger::new()
        };
        TestCoordinator::start_attempt(from, epoch, 1_000).finish_migration(from, &mut to);
        self.0 = to;
    }

    fn save_package(&mut self, id: PackageId, definition: PackageDefinition) -> Result<Outcome, Refusal> {
        self.change_package(id, PackageAction::Save { seller: OrganizationId(1), definition })
    }

    fn buy_set(&mut self, id: PackageId, request: PackageHoldRequest) -> PlacedBasket {
        let holds = self.hold_set(id, request).unwrap();
        let placed = self.place(basket(&holds)).unwrap();
        self.capture(&placed);
        placed
    }

    fn replace_terms(&mut self, index: usize, terms: Terms) {
        self.apply(Command::AmendPerformance { performance: performance(index), terms, keeps_kinds: true })
            .unwrap();
    }
}
