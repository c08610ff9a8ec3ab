//! The number of standing tickets per area at checkout. Types are chosen per ticket, so changing one releases nothing.

use marquee_cluster::replica::Failure;
use marquee_ledger::Hold;
use marquee_ledger::command::SeatOrArea;
use marquee_services::catalog::hall::HallMap;
use marquee_services::problem::Problem;
use marquee_services::sales::SalesService;
use marquee_views::catalog::display_text::format_seat;

use super::basket::BasketLine;
use super::form::CheckoutForm;
use crate::holds::ticket_form::{Stepper, parse_quantity, tickets_per_hold};
use crate::site::page_context::PageContext;

/// The number of tickets in each of a hold's areas. Empty if the hold cannot be resized.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Quantities(Vec<(u16, usize)>);

pub(super) struct QuantityRow {
    pub(crate) area: String,
    pub(crate) stepper: Stepper,
}

impl Quantities {
    pub(crate) fn of(line: &BasketLine) -> Self {
        let hold = &line.hold;
        if hold.exchange.is_some() || hold.is_reservation() || line.has_fixed_price() {
            return Self(Vec::new());
        }
        let groups = hold.places.chunk_by(|one, other| one.place == other.place);
        let counts = groups.map(|group| match group[0].place {
            SeatOrArea::Area(area) => Some((area, group.len())),
            SeatOrArea::Seat(_) => None,
        });
        Self(counts.collect::<Option<Vec<_>>>().unwrap_or_default())
    }

    /// Returns the form's quantities if they differ from the hold's. An empty field keeps its quantity.
    pub(super) fn parse_change(
        selling: &SalesService,
        line: &BasketLine,
        form: &CheckoutForm,
    ) -> Result<Option<Self>, Problem> {
        let current = Self::of(line);
        let mut chosen = current.clone();
        for (area, quantity) in &mut chosen.0 {
            let text = form.field(&quantity_field(line, *area));
            if !text.is_empty() {
                *quantity = parse_quantity(text)?.into();
            }
        }
        let total: usize = chosen.0.iter().map(|(_area, quantity)| quantity).sum();
        if total > line.hold.places.len().max(selling.max_seats_per_hold() as usize) {
            return Err(Problem::too_many_seats());
        }
        Ok((chosen != current).then_some(chosen))
    }

    /// Returns the area and type of each ticket, given the `concessions` of the held tickets. An area loses its last
    /// tickets, or gains tickets of its first one's type.
    pub(crate) fn tickets(&self, hold: &Hold, concessions: &[u8]) -> Vec<(u16, u8)> {
        let mut tickets = Vec::new();
        for &(area, quantity) in &self.0 {
            let held = hold
                .places
                .iter()
                .zip(concessions)
                .filter(|(held, _concession)| held.place == SeatOrArea::Area(area));
            let mut of_area: Vec<_> = held.map(|(_held, concession)| (area, *concession)).collect();
            let first = of_area.first().copied().unwrap_or((area, 0));
            of_area.resize(quantity, first);
            tickets.append(&mut of_area);
        }
        tickets
    }
}

pub(super) fn quantity_rows(
    page_context: &PageContext,
    line: &BasketLine,
    hall: &HallMap,
) -> Result<Vec<QuantityRow>, Failure> {
    let app = &page_context.app;
    let texts = page_context.texts();
    let hold = &line.hold;
    let performance = &line.details.performance;
    let Quantities(counts) = Quantities::of(line);
    if counts.is_empty() {
        return Ok(Vec::new());
    }
    let addable = if app.selling.can_grow(line.id, hold, performance)? {
        tickets_per_hold(app, performance).saturating_sub(hold.places.len() as u32)
    } else {
        0
    };
    let rows = counts.iter().map(|&(index, quantity)| {
        let area = format_seat(texts, hall, SeatOrArea::Area(index));
        let quantity = quantity as u32;
        let stepper = Stepper::new(
            texts,
            quantity_field(line, index),
            &texts.t("crumb-tickets"),
            &area,
            quantity + addable,
        );
        QuantityRow { area, stepper: Stepper { quantity, min: u32::from(counts.len() == 1), ..stepper } }
    });
    Ok(rows.collect())
}

/// Returns the name of a ticket's type field. Standing tickets are numbered within their area, so that a
/// form stays valid when another area is resized.
pub(super) fn type_field(line: &BasketLine, index: usize) -> String {
    let BasketLine { hold, prefix, .. } = line;
    let place = hold.places[index].place;
    match place {
        SeatOrArea::Seat(_) => format!("{prefix}type.{index}"),
        SeatOrArea::Area(area) => {
            format!(
                "{prefix}type.{area}.{}",
                hold.places[..index].iter().filter(|held| held.place == place).count()
            )
        }
    }
}

fn quantity_field(line: &BasketLine, area: u16) -> String {
    line.field(&format!("quantity.{area}"))
}
