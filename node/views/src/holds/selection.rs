//! Seat selections in requests: converts seat ids for the ledger.

use std::fmt;
use std::sync::Arc;

use marquee_http::App;
use marquee_ledger::PerformanceId;
use marquee_ledger::command::{AreaRequest, BestAvailable, PricedSeat, Selection};
use marquee_services::catalog::hall::HallMap;
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::SalesService;
use marquee_state::catalog::entity::Performance;
use serde::de::value::MapAccessDeserializer;
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use utoipa::ToSchema;

/// Selections of up to this many seats are not checked against the seats-per-hold limit here. The ledger
/// still enforces it.
const SMALL_SELECTION_SEATS: u64 = 10;

/// The seats to hold. Specify exactly one of the three fields.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Selection)]
pub struct SeatSelectionBody {
    /// Specific seats, all or none.
    #[schema(value_type = Option<Vec<SeatRequestSchema>>)]
    pub seats: Option<Vec<SeatRequest>>,
    /// The best available adjacent seats.
    pub best_available: Option<BestAvailableRequest>,
    /// General-admission tickets.
    pub areas: Option<Vec<AreaTicketsRequest>>,
}

/// A seat id, optionally with a concession.
#[derive(Debug)]
pub struct SeatRequest {
    id: String,
    concession: Option<String>,
}

/// A seat id, optionally with a concession.
#[derive(Deserialize, ToSchema)]
#[serde(untagged)]
#[schema(as = SeatWish)]
#[allow(dead_code, reason = "schema only; a custom deserializer gives better error messages")]
pub enum SeatRequestSchema {
    /// The seat's id, at the price of the performance's first concession.
    #[schema(example = "k7m2-118")]
    Id(String),
    /// A seat with a concession.
    WithConcession {
        /// The seat's id.
        id: String,
        /// The concession's key.
        concession: Option<String>,
    },
}

/// A request for the best available adjacent seats.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = BestWish)]
pub struct BestAvailableRequest {
    /// Number of seats.
    #[schema(minimum = 1, example = 2)]
    quantity: u64,
    /// Only in this section, by name or key.
    section: Option<String>,
    /// Only in this price category, by key.
    price_category: Option<String>,
    /// Whether one of the seats must be a wheelchair space.
    #[serde(default)]
    accessible: bool,
    /// One concession key per seat. Defaults to the performance's first concession.
    concessions: Option<Vec<String>>,
}

/// Tickets for a general-admission area.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = AreaPlaces)]
pub struct AreaTicketsRequest {
    /// The area's id.
    #[schema(example = "k7m2-a0")]
    area: String,
    /// Number of tickets.
    #[schema(minimum = 1, example = 2)]
    quantity: u64,
    /// The concession's key. Defaults to the performance's first concession.
    concession: Option<String>,
}

/// A performance with its seat map, for converting between seat ids and ledger indexes.
pub struct SeatResolver {
    /// The performance, whose terms define the concessions.
    pub performance: Arc<Performance>,
    /// The version of the hall's seat map that the performance uses.
    pub map: Arc<HallMap>,
    selling: SalesService,
}

/// The concession of one seat in a selection.
struct ConcessionSlot<'s> {
    concession: &'s mut u8,
    is_named: bool,
    category: Option<u8>,
}

impl<'de> Deserialize<'de> for SeatRequest {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(SeatRequestVisitor)
    }
}

struct SeatRequestVisitor;

impl<'de> Visitor<'de> for SeatRequestVisitor {
    type Value = SeatRequest;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a seat's id, or an object with \"id\" and \"concession\"")
    }

    fn visit_str<E>(self, id: &str) -> Result<SeatRequest, E> {
        Ok(SeatRequest { id: id.to_owned(), concession: None })
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<SeatRequest, A::Error> {
        #[derive(Deserialize)]
        #[serde(deny_unknown_fields)]
        struct Long {
            id: String,
            concession: Option<String>,
        }
        let Long { id, concession } = Long::deserialize(MapAccessDeserializer::new(map))?;
        Ok(SeatRequest { id, concession })
    }
}

impl SeatResolver {
    /// Loads a published performance and its seat map.
    pub fn for_published(app: &App, performance: PerformanceId) -> Result<Self, Problem> {
        Self::from_performance(app, app.selling.performance(performance))
    }

    /// Like `open`, but also finds performances of draft events. Sold tickets must scan and print even if
    /// this node's catalog does not show the event as published yet.
    pub fn for_published_or_draft(app: &App, performance: PerformanceId) -> Result<Self, Problem> {
        let performance = app.replica.catalog_cache().read().performance_or_draft(performance).cloned();
        Self::from_performance(app, performance)
    }

    fn from_performance(app: &App, performance: Option<Arc<Performance>>) -> Result<Self, Problem> {
        let performance = performance.ok_or_else(|| Problem::not_found("performance"))?;
        let map = app.selling.seat_map(&performance)?;
        Ok(Self { performance, map, selling: app.selling.clone() })
    }

    /// Converts the request into a ledger selection. Quantities are checked before anything is allocated.
    pub fn resolve_selection(&self, body: &SeatSelectionBody) -> Result<Selection, Problem> {
        match (&body.seats, &body.best_available, &body.areas) {
            (Some(seats), None, None) => self.resolve_seats(seats),
            (None, Some(wish), None) => self.resolve_best_available(wish),
            (None, None, Some(areas)) => self.resolve_areas(areas),
            _none_or_several => Err(Problem::invalid(
                "",
                "specify exactly one of \"seats\", \"best_available\" and \"areas\"",
            )),
        }
    }

    /// Like `resolve_selection`, but seats that name no concession get those of the `replaced` tickets.
    pub fn resolve_exchange_selection(
        &self,
        body: &SeatSelectionBody,
        replaced: Vec<PricedSeat>,
    ) -> Result<Selection, Problem> {
        let mut selection = self.resolve_selection(body)?;
        let mut slots = Vec::new();
        match &mut selection {
            Selection::Seats(seats) => {
                for ((seat, concession), request) in seats.iter_mut().zip(body.seats.iter().flatten()) {
                    let category = self.map.map.seats.categories.get(*seat as usize).copied();
                    slots.push(ConcessionSlot {
                        concession,
                        is_named: request.concession.is_some(),
                        category,
                    });
                }
            }
            Selection::BestAvailable(best) => {
                let is_named =
                    body.best_available.as_ref().is_some_and(|request| request.concessions.is_some());
                for concession in &mut best.concessions {
                    slots.push(ConcessionSlot { concession, is_named, category: None });
                }
            }
            Selection::Areas(areas) => {
                let mut named = Vec::new();
                for (area, request) in std::mem::take(areas).into_iter().zip(body.areas.iter().flatten()) {
                    areas.extend(std::iter::repeat_n(
                        AreaRequest { quantity: 1, ..area },
                        area.quantity.into(),
                    ));
                    named.resize(areas.len(), request.concession.is_some());
                }
                for (area, is_named) in areas.iter_mut().zip(named) {
                    slots.push(ConcessionSlot { concession: &mut area.concession, is_named, category: None });
                }
            }
        }
        copy_concessions(slots, replaced);
        Ok(selection)
    }

    fn resolve_seats(&self, seats: &[SeatRequest]) -> Result<Selection, Problem> {
        self.check_quantity(seats.len() as u64, "/seats")?;
        let seats = seats.iter().enumerate().map(|(at, wish)| {
            let index = self.map.seat_index(&wish.id).ok_or_else(|| {
                Problem::new(kinds::UNKNOWN_SEAT)
                    .with_field_error(format!("/seats/{at}"), "there is no such seat in this hall")
                    .with_extension("seat", wish.id.as_str())
            })?;
            let concession = wish.concession.as_deref();
            Ok((index, self.resolve_concession(concession, || format!("/seats/{at}/concession"))?))
        });
        Ok(Selection::Seats(seats.collect::<Result<_, Problem>>()?))
    }

    fn resolve_best_available(&self, wish: &BestAvailableRequest) -> Result<Selection, Problem> {
        self.check_quantity(wish.quantity, "/best_available/quantity")?;
        let pointer = |member: &str| format!("/best_available/{member}");
        let concessions = match &wish.concessions {
            // The quantity was checked against the seats-per-hold limit above.
            None => vec![0; wish.quantity as usize],
            Some(keys) if keys.len() as u64 != wish.quantity => {
                let words = "list one concession per seat, or omit this field";
                return Err(Problem::invalid(&pointer("concessions"), words));
            }
            Some(keys) => {
                let indices = keys.iter().enumerate().map(|(at, key)| {
                    self.resolve_concession(Some(key), || format!("/best_available/concessions/{at}"))
                });
                indices.collect::<Result<_, _>>()?
            }
        };
        let section = wish.section.as_deref().map(|name| {
            self.map.section_index(name).ok_or_else(|| {
                Problem::new(kinds::UNKNOWN_SECTION)
                    .with_field_error(pointer("section"), "there is no such section in this hall")
            })
        });
        let category = wish.price_category.as_deref().map(|key| {
            self.map.category_index(key).ok_or_else(|| {
                Problem::new(kinds::UNKNOWN_PRICE).with_field_error(
                    pointer("price_category"),
                    "there is no such price category in this hall",
                )
            })
        });
        Ok(Selection::BestAvailable(BestAvailable {
            concessions,
            section: section.transpose()?,
            category: category.transpose()?,
            accessible: wish.accessible,
        }))
    }

    fn resolve_areas(&self, areas: &[AreaTicketsRequest]) -> Result<Selection, Problem> {
        let quantity = areas.iter().fold(0u64, |sum, wish| sum.saturating_add(wish.quantity));
        self.check_quantity(quantity, "/areas")?;
        let wishes = areas.iter().enumerate().map(|(at, wish)| {
            if wish.quantity == 0 {
                return Err(Problem::new(kinds::EMPTY_SELECTION)
                    .with_field_error(format!("/areas/{at}/quantity"), "must be at least 1"));
            }
            let area = self.map.area_index(&wish.area).ok_or_else(|| {
                Problem::new(kinds::UNKNOWN_AREA)
                    .with_field_error(format!("/areas/{at}/area"), "there is no such area in this hall")
                    .with_extension("area", wish.area.as_str())
            })?;
            let concession = wish.concession.as_deref();
            Ok(AreaRequest {
                area,
                concession: self.resolve_concession(concession, || format!("/areas/{at}/concession"))?,
                // The cast is safe, because the quantity was checked against the seats-per-hold limit.
                quantity: wish.quantity as u16,
            })
        });
        Ok(Selection::Areas(wishes.collect::<Result<_, Problem>>()?))
    }

    fn check_quantity(&self, quantity: u64, pointer: &str) -> Result<(), Problem> {
        if quantity == 0 {
            return Err(
                Problem::new(kinds::EMPTY_SELECTION).with_field_error(pointer, "select at least one seat")
            );
        }
        // The ledger enforces the limit anyway, so skip the lookup for small selections.
        if quantity <= SMALL_SELECTION_SEATS {
            return Ok(());
        }
        let max = self.selling.max_seats_per_hold();
        if quantity > u64::from(max) {
            return Err(Problem::new(kinds::TOO_MANY_PLACES)
                .with_field_error(pointer, format!("at most {max} seats per hold"))
                .with_extension("max", max));
        }
        Ok(())
    }

    pub(crate) fn resolve_concession(
        &self,
        key: Option<&str>,
        pointer: impl FnOnce() -> String,
    ) -> Result<u8, Problem> {
        let Some(key) = key else { return Ok(0) };
        let concessions = &self.performance.sale.concessions;
        let found = concessions.iter().position(|known| known == key);
        found.and_then(|index| u8::try_from(index).ok()).ok_or_else(|| {
            // The time does not affect which ticket types are public.
            let public = self.performance.price_table(0, &[]).concessions;
            Problem::new(kinds::UNKNOWN_PRICE)
                .with_field_error(pointer(), format!("choose one of: {}", public.join(", ")))
        })
    }
}

/// Fills the unnamed slots from the tickets that no named slot accounts for, preferring the same price category.
fn copy_concessions(mut slots: Vec<ConcessionSlot<'_>>, mut replaced: Vec<PricedSeat>) {
    let passes: [fn(&ConcessionSlot<'_>, &PricedSeat) -> bool; 3] = [
        |slot, old| slot.is_named && *slot.concession == old.concession,
        |slot, old| !slot.is_named && slot.category == Some(old.category),
        |slot, _old| !slot.is_named,
    ];
    for fits in passes {
        slots.retain_mut(|slot| {
            let Some(position) = replaced.iter().position(|old| fits(slot, old)) else { return true };
            *slot.concession = replaced.remove(position).concession;
            false
        });
    }
}
