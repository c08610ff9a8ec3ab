//! Venues, films and performances.

use anyhow::Context as _;
use marquee_ledger::catalog::terms::HallOccupancy;
use marquee_ledger::pricing::{Fee, FeeScope, LineRefund, PayLater, Percent, Tax, TaxRounding};
use marquee_ledger::reports::sales_totals::UtcOffsets;
use marquee_ledger::{Command, EventId, HallId, OfficeId, PerformanceId, VenueId};
use marquee_state::catalog::command::{OfferedPrice, PerformanceOffer};
use marquee_state::catalog::entity::{EventDetails, Point, VenueDetails};
use marquee_state::catalog::rules::{RuleChange, TaxSetting};
use marquee_state::catalog::{Action, Actor, CreatedEntity, EventKind, VenueKind};
use marquee_state::directory;
use marquee_state::organizations::{self, Edit, VenueShare};

use super::{DayOffset, Generator, HOUR_MS, SampleVenue, run_batched};
use crate::past_sales::{create_as, plain_offer, seat_map};

pub(super) const START_HOUR: u64 = 19;
/// The index of the concession that costs nothing.
pub(super) const FREE_CONCESSION: u8 = 1;
/// The day of each week on which the guest has its performance. Today is day 0.
pub(super) const GUEST_WEEKDAY: i64 = 6;
const HOUSE_SEATS: u32 = 2;
const ADJECTIVES: [&str; 7] = ["Silent", "Last", "Golden", "Hidden", "Distant", "Broken", "Midnight"];
const NOUNS: [&str; 9] =
    ["Harbor", "Summer", "Signal", "Garden", "Frontier", "Letter", "Orbit", "River", "Witness"];

pub(super) struct Screen {
    hall: HallId,
    /// The index into the venues.
    venue: usize,
    /// The index into the week's films.
    film: usize,
    is_guest: bool,
}

#[derive(Clone)]
pub(super) struct Screening {
    pub(super) id: PerformanceId,
    pub(super) event: EventId,
    pub(super) title: String,
    pub(super) day: DayOffset,
    /// The index into the venues.
    pub(super) venue: usize,
    pub(super) is_guest: bool,
    /// Seats are sold in order, starting with this one.
    pub(super) next_seat: u32,
}

pub(super) fn venue_name(index: usize) -> String {
    format!("Starlight Cinema {}", index + 1)
}

impl Generator {
    pub(super) async fn create_venues(&mut self) -> anyhow::Result<()> {
        let hall_count = usize::from(self.options.halls);
        for venue in 0..usize::from(self.options.venues) {
            // The directory and the catalog both count from 1. Later venues then get other numbers.
            let placement = directory::Command::PlaceVenue { group: self.replica.id() };
            self.replica.submit_directory(None, placement).await??;
            let action = Action::CreateVenue { number: None, key: None, facts: venue_details(venue) };
            let id = self.create(false, action).await?.venue().context("no venue was created")?;
            let mut halls = Vec::new();
            for film in 0..hall_count {
                let hall = self.create_hall(id, film).await?;
                halls.push(hall);
                self.screens.push(Screen { hall, venue, film, is_guest: false });
            }
            let office = OfficeId::for_venue(id.partition());
            self.truth.venues.push(SampleVenue {
                id,
                halls,
                office,
                till: office.till(1),
                closing_receipt: 0,
            });
        }

        let venue = self.truth.venues[0].id;
        let hall = self.create_hall(venue, hall_count).await?;
        self.screens.push(Screen { hall, venue: 0, film: hall_count, is_guest: true });
        let share = organizations::Command::Change {
            organization: self.truth.chain.organization,
            implicit_name: None,
            by: Some(self.truth.chain.owner.account),
            edit: Box::new(Edit::Share(VenueShare { venue, guest: self.truth.guest.organization })),
        };
        self.replica.submit(None, share).await??;
        Ok(())
    }

    /// Creates a week's films and performances. Week 0 starts today.
    pub(super) async fn schedule_week(&mut self, week: i64) -> anyhow::Result<()> {
        let guest_film = i64::from(self.options.halls);
        let mut films = Vec::new();
        for film in 0..=guest_film {
            let details = film_details(week * (guest_film + 1) + film);
            let title = details.title.clone();
            let created = self
                .create(film == guest_film, Action::CreateEvents { events: vec![(None, details)] })
                .await?;
            films.push((created.event().context("no film was created")?, title));
        }
        let mut creations = Vec::new();
        for weekday in 0..7 {
            for screen in self.screens.iter().filter(|screen| !screen.is_guest || weekday == GUEST_WEEKDAY) {
                let (event, title) = &films[screen.film];
                creations.push(self.create_screening(screen, *event, title, 7 * week + weekday));
            }
        }
        let screenings = run_batched(creations.into_iter()).await?;

        let mut commands = Vec::new();
        for (index, mut screening) in screenings.into_iter().enumerate() {
            let performance = screening.id;
            // The node's worker starts the sales totals of every new performance.
            commands.push(Command::CountTurnover { performance, clock: UtcOffsets(vec![(0, 0)]), limit: 1 });
            if index.is_multiple_of(2) {
                let seats = (0..HOUSE_SEATS).collect();
                commands.push(Command::Kill { performance, seats, reason: "House seats".to_owned() });
                screening.next_seat = HOUSE_SEATS;
            }
            self.truth.performances += 1;
            self.program.entry(screening.day).or_default().push(screening);
        }
        self.submit(commands).await.map(drop).context("failed to prepare new performances")
    }

    async fn create_screening(
        &self,
        screen: &Screen,
        event: EventId,
        title: &str,
        day: DayOffset,
    ) -> anyhow::Result<Screening> {
        let Screen { hall, venue, is_guest, .. } = *screen;
        let offer = cinema_offer(self.time_ms(day, START_HOUR))?;
        let action = Action::CreatePerformance { key: None, event, event_owner: None, hall, offer };
        let id = self.create(is_guest, action).await?.performance().context("no performance was created")?;
        Ok(Screening { id, event, title: title.to_owned(), day, venue, is_guest, next_seat: 0 })
    }

    async fn create_hall(&self, venue: VenueId, index: usize) -> anyhow::Result<HallId> {
        let name = format!("Screen {}", index + 1);
        let action = Action::CreateHall { venue, key: None, name, seat_map: Box::new(seat_map()) };
        self.create(false, action).await?.hall().context("no hall was created")
    }

    async fn create(&self, is_guest: bool, action: Action) -> anyhow::Result<CreatedEntity> {
        let seller = if is_guest { &self.truth.guest } else { &self.truth.chain };
        // The catalog service waives the ownership check of a shared hall in the same way.
        let by = Actor { account: seller.organization.owner(), operator: is_guest };
        create_as(&self.replica, by, action).await?.context("the catalog created nothing")
    }
}

fn venue_details(index: usize) -> VenueDetails {
    let tax = Tax { rate: Percent(88_100), is_included: false, rounding: TaxRounding::Line };
    VenueDetails {
        name: venue_name(index),
        kind: VenueKind::Cinema,
        address: format!("{} Main Street", index + 1),
        city: "Denver".to_owned(),
        region: "CO".to_owned(),
        country: "US".to_owned(),
        zip: "80204".to_owned(),
        point: Point::from_degrees(39.73, -105.02 + index as f64 / 100.0),
        time_zone: "UTC".to_owned(),
        tax: Some(TaxSetting::Set(tax)),
    }
}

fn film_details(number: i64) -> EventDetails {
    let pick = |words: &[&'static str]| words[number.rem_euclid(words.len() as i64) as usize];
    EventDetails {
        kind: EventKind::Movie,
        title: format!("The {} {}", pick(&ADJECTIVES), pick(&NOUNS)),
        description: "Two strangers share a journey that changes both of their lives. ".repeat(5),
        performers: vec![format!("Alex {}", pick(&NOUNS))],
        genres: vec![pick(&["drama", "comedy", "thriller", "animation"]).to_owned()],
        language: "en".to_owned(),
        duration_min: Some(120),
        ..EventDetails::default()
    }
}

fn cinema_offer(starts_at_ms: u64) -> anyhow::Result<PerformanceOffer> {
    let fee = Fee {
        name: "Booking fee".to_owned(),
        scope: FeeScope::Ticket,
        fixed: 150,
        percent: Percent(0),
        is_grossed_up: false,
        tax_rate: None,
        refund: LineRefund::ByPolicy,
        is_online_only: true,
    };
    let pay_later = PayLater { days: 7, max_tickets: 100, instructions: "Account 12345".to_owned() };
    let mut offer = plain_offer(starts_at_ms, 1_250)?;
    let until_ms = starts_at_ms + 2 * HOUR_MS;
    offer.schedule.occupancy =
        Some(HallOccupancy { until_ms, is_shared: false, ends_sale: true, moved: None });
    offer.concessions.push("member".to_owned());
    offer.prices.push(OfferedPrice {
        category: "best".to_owned(),
        concession: "member".to_owned(),
        amount: 0,
    });
    offer.rules = vec![
        RuleChange::Fees(vec![fee]),
        RuleChange::PayLater(Some(pay_later)),
        RuleChange::AllowsExchange(true),
    ];
    Ok(offer)
}
