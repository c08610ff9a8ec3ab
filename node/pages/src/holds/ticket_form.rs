//! The form of a performance without seats: one quantity per area and ticket type.

use marquee_http::App;
use marquee_ledger::command::{AreaRequest, Selection};
use marquee_services::catalog::hall::HallMap;
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::entity::Performance;
use marquee_state::catalog::prices::PriceTable;
use marquee_texts::Texts;

use crate::catalog::images::ImageView;
use crate::exchanges::buyer_exchange::find_field;
use crate::site::page_context::PageContext;
use crate::waitlist::party_form::largest_standing_party;

/// A quantity's field is named `tickets.AREA.TYPE`, with the area's index and the ticket type's key.
const FIELD_PREFIX: &str = "tickets.";
/// The page states the number of remaining tickets up to this number.
const FEW_TICKETS: u32 = 20;

/// The data of `ticket_form.html`.
pub(super) struct TicketForm {
    pub(crate) poster: ImageView,
    /// The areas that have a price for this visitor.
    pub(crate) areas: Vec<AreaTickets>,
    pub(crate) currency: String,
    pub(super) has_group_discounts: bool,
}

pub(super) struct AreaTickets {
    pub(crate) name: String,
    /// States that few tickets or none are left. Otherwise empty.
    pub(crate) note: String,
    /// The number of tickets that can be chosen, of all types together.
    pub(crate) max: u32,
    pub(crate) types: Vec<TicketType>,
    /// The smallest party that fits in no area of this category, but could once tickets are returned.
    waiting_party: Option<u32>,
    /// The key of the price category.
    pub(crate) category: String,
}

pub(super) struct TicketType {
    pub(crate) name: String,
    pub(crate) price: String,
    /// The all-in price in minor units.
    pub(crate) amount: i64,
    pub(crate) stepper: Stepper,
}

/// The data of the `stepper` macro.
pub(crate) struct Stepper {
    pub(crate) field: String,
    pub(crate) label: String,
    pub(crate) less_label: String,
    pub(crate) more_label: String,
    pub(crate) quantity: u32,
    pub(crate) min: u32,
    pub(crate) max: u32,
}

impl TicketForm {
    pub(crate) fn new(
        page_context: &PageContext,
        details: &PerformanceDetails,
        hall: &HallMap,
        table: &PriceTable,
    ) -> Result<Self, Problem> {
        let texts = page_context.texts();
        let performance = &*details.performance;
        let limit = tickets_per_hold(&page_context.app, performance);
        let counts = page_context.app.selling.area_availability(performance.id)?;
        let mut areas = Vec::new();
        for (index, area) in hall.map.areas.iter().enumerate() {
            let free = counts.get(index).map_or(u32::MAX, |counts| counts.free);
            let max = limit.min(free);
            let types: Vec<_> = (0..=u8::MAX)
                .zip(&table.concessions)
                .filter_map(|(concession, key)| {
                    let price = table
                        .prices
                        .iter()
                        .find(|price| (price.category, price.concession) == (area.category, concession))?;
                    let name = texts.word("concession", key);
                    let stepper =
                        Stepper::new(texts, format!("{FIELD_PREFIX}{index}.{key}"), &name, &area.name, max);
                    Some(TicketType {
                        name,
                        price: texts.money(price.amount, table.currency),
                        amount: price.amount,
                        stepper,
                    })
                })
                .collect();
            let note = match free {
                0 => texts.t("sold-out").into_owned(),
                1..=FEW_TICKETS => texts.count("places-left-in-area", free),
                _ => String::new(),
            };
            if !types.is_empty() {
                let is_roomiest = free == largest_standing_party(&hall.map, &counts, Some(area.category));
                let has_sales = counts.get(index).is_some_and(|counts| counts.held + counts.booked > 0);
                areas.push(AreaTickets {
                    name: area.name.clone(),
                    note,
                    max,
                    types,
                    waiting_party: (is_roomiest && (has_sales || free == 0)).then(|| free + 1),
                    category: hall.map.categories[usize::from(area.category)].key.clone(),
                });
            }
        }
        let mut form = Self {
            poster: ImageView::poster(&details.event),
            areas,
            currency: table.currency.code().to_owned(),
            has_group_discounts: !performance.rules().group_discounts.is_empty(),
        };
        form.preselect(1);
        Ok(form)
    }

    /// Sets the quantity if there is only one to choose.
    pub(super) fn preselect(&mut self, quantity: u32) {
        if let [area] = self.areas.as_mut_slice()
            && let [only] = area.types.as_mut_slice()
        {
            only.stepper.quantity = quantity.min(only.stepper.max);
        }
    }

    /// Shows the quantities of a submission that placed no hold.
    pub(super) fn restore(&mut self, fields: &[(String, String)]) {
        for TicketType { stepper, .. } in self.areas.iter_mut().flat_map(|area| &mut area.types) {
            let entered = find_field(fields, &stepper.field).and_then(|text| parse_quantity(text).ok());
            stepper.quantity = entered.map_or(stepper.quantity, u32::from);
        }
    }
}

impl AreaTickets {
    /// Returns the party for which the area links to the waitlist, if the list takes one of that size.
    pub(super) fn waitlist_party(&self, party_max: Option<&u32>) -> Option<u32> {
        self.waiting_party.filter(|size| party_max.is_some_and(|max| size <= max))
    }
}

impl Stepper {
    pub(crate) fn new(texts: Texts, field: String, kind: &str, area: &str, max: u32) -> Self {
        Self {
            field,
            label: texts.with2("quantity-of", "kind", kind, "area", area),
            less_label: texts.with2("one-less", "kind", kind, "area", area),
            more_label: texts.with2("one-more", "kind", kind, "area", area),
            quantity: 0,
            min: 0,
            max,
        }
    }
}

/// Returns the largest number of tickets that one hold can have.
pub(crate) fn tickets_per_hold(app: &App, performance: &Performance) -> u32 {
    match u32::from(performance.sale.ticket_limit) {
        0 => app.selling.max_seats_per_hold(),
        limit => limit.min(app.selling.max_seats_per_hold()),
    }
}

/// Returns the selection of a submitted ticket form, or `None` for any other form.
pub(crate) fn parse_tickets(
    fields: &[(String, String)],
    performance: &Performance,
) -> Result<Option<Selection>, Problem> {
    let mut requests: Option<Vec<AreaRequest>> = None;
    for (name, value) in fields {
        let Some((area, key)) = name.strip_prefix(FIELD_PREFIX).and_then(|rest| rest.split_once('.')) else {
            continue;
        };
        let requests = requests.get_or_insert_default();
        let quantity = parse_quantity(value)?;
        if quantity > 0 {
            let area = area.parse::<u16>().map_err(|_invalid| Problem::new(kinds::UNKNOWN_AREA))?;
            requests.push(AreaRequest { area, concession: concession_index(performance, key)?, quantity });
        }
    }
    Ok(requests.map(Selection::Areas))
}

/// Returns the URL query that shows a submitted ticket form again, with its code and quantities.
pub(super) fn code_query(fields: &[(String, String)]) -> String {
    let kept = fields.iter().filter(|(name, _value)| name == "code" || name.starts_with(FIELD_PREFIX));
    form_urlencoded::Serializer::new(String::new()).extend_pairs(kept).finish()
}

/// Reads a number of tickets. An empty field means none.
pub(crate) fn parse_quantity(text: &str) -> Result<u16, Problem> {
    match text.trim() {
        "" => Ok(0),
        digits if digits.bytes().all(|byte| byte.is_ascii_digit()) => {
            digits.parse().map_err(|_large| Problem::too_many_seats())
        }
        _other => Err(Problem::new(kinds::INVALID_BODY).detail("a quantity must be a whole number")),
    }
}

pub(crate) fn concession_index(performance: &Performance, key: &str) -> Result<u8, Problem> {
    let found =
        (0..=u8::MAX).zip(&performance.sale.concessions).find(|(_index, known)| known.as_str() == key);
    found.map(|(index, _key)| index).ok_or_else(|| Problem::new(kinds::UNKNOWN_PRICE))
}
