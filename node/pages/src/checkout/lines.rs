//! The view of a basket's lines and donation at checkout.

use marquee_formats::amount::format_decimal;
use marquee_ledger::command::PricedSeat;
use marquee_ledger::pricing::{LineKind, OrderLine, QuantityLimits};
use marquee_ledger::{Hold, HoldId};
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::entity::Performance;
use marquee_state::sanitize::normalize_promo_code;
use marquee_texts::currency::decimal_places;
use marquee_texts::{FormattedTime, Texts};
use marquee_views::catalog::display_text::{
    distinct_hall_name, format_line_item, format_seat_with_kind, format_venue, title_with_formats,
};
use marquee_views::catalog::start_text::format_start;
use marquee_views::orders::performance_text::describe_performance;

use super::basket::{Basket, BasketLine, format_holds};
use super::choices::{add_on_field, can_change, quantity_of};
use super::form::{CheckoutForm, Feedback, SelectOption};
use super::quantities::{QuantityRow, quantity_rows, type_field};
use crate::site::page_context::PageContext;

/// A performance, a package or a card in `checkout_choices.html`.
pub(super) struct LineView {
    pub(crate) hold: HoldId,
    /// All holds that are released with `hold`.
    pub(super) holds: String,
    /// Makes the ids of the line's elements unique.
    pub(super) prefix: String,
    pub(crate) title: String,
    /// `None` for a package or a card.
    pub(crate) when: Option<FormattedTime>,
    pub(crate) venue: String,
    pub(super) quantities: Vec<QuantityRow>,
    pub(crate) tickets: Vec<TicketRow>,
    pub(super) add_ons: Vec<AddOnRow>,
}

#[derive(Default)]
pub(super) struct TicketRow {
    pub(crate) place: String,
    pub(crate) kind: String,
    /// The all-in price before the discount, which the summary subtracts.
    pub(crate) price: String,
    pub(super) type_field: String,
    /// Empty if there is no other type to choose.
    pub(crate) types: Vec<SelectOption>,
}

pub(super) struct AddOnRow {
    pub(crate) field: String,
    pub(crate) name: String,
    pub(crate) price: String,
    pub(crate) quantity: u16,
    pub(crate) max: u16,
    /// Empty unless the stock is below the limit per order.
    pub(super) stock_note: String,
    pub(crate) fault: String,
}

pub(super) struct DonationView {
    pub(super) cause: String,
    pub(crate) amounts: Vec<SelectOption>,
    /// An amount that is not one of the suggested ones, or empty.
    pub(super) own: String,
    pub(crate) currency: String,
    pub(crate) fault: String,
}

/// Returns the hold's order lines. There are none below feature level 12.
pub(super) fn hold_lines(hold: &Hold) -> &[OrderLine] {
    hold.pricing.as_ref().map_or(&[], |pricing| &pricing.lines)
}

/// Returns the [price](TicketRow::price) of the ticket at `index`.
fn price_before_discount(hold: &Hold, index: usize) -> i64 {
    let own = hold_lines(hold).iter().find(|line| line.kind == LineKind::Ticket(index as u8));
    hold.places[index].price + own.map_or(0, |line| line.discount)
}

impl LineView {
    /// `priced` has the basket's holds at the prices that passes give their `visits`.
    pub(crate) fn list(
        page_context: &PageContext,
        basket: &Basket,
        form: &CheckoutForm,
        feedback: &Feedback,
        priced: &[Hold],
        visits: &[(usize, usize)],
    ) -> Result<Vec<Self>, Problem> {
        let texts = page_context.texts();
        let mut views = Vec::new();
        for (position, line) in basket.lines.iter().enumerate() {
            let set = basket.set_of(line);
            if !line.has_fixed_price() {
                let mut view = Self::with_choices(page_context, line, form, feedback)?;
                for (index, row) in view.tickets.iter_mut().enumerate() {
                    if visits.contains(&(position, index)) {
                        let price = price_before_discount(&priced[position], index);
                        row.price = texts.money(price, line.details.performance.sale.currency);
                        row.kind = format!("{} · {}", row.kind, texts.t("cards-visit"));
                    }
                }
                views.push(view);
            } else if set[0].id == line.id {
                views.push(Self::with_fixed_price(page_context, line, &set, feedback)?);
            }
        }
        Ok(views)
    }

    /// Returns whether there is anything to choose.
    pub(super) fn has_options(&self) -> bool {
        !self.quantities.is_empty()
            || !self.add_ons.is_empty()
            || self.tickets.iter().any(|ticket| !ticket.types.is_empty())
    }

    /// Shows a package with a row for each performance, or a number of cards. A pass offers its first day's add-ons.
    fn with_fixed_price(
        page_context: &PageContext,
        line: &BasketLine,
        set: &[&BasketLine],
        feedback: &Feedback,
    ) -> Result<Self, Problem> {
        let texts = page_context.texts();
        let is_pass = line.kind.is_in_package() && set.iter().all(|date| !date.details.has_seats());
        let first_day = set.iter().min_by_key(|date| date.details.performance.schedule.starts_at_ms);
        let add_ons = match first_day.filter(|_day| is_pass) {
            Some(day) => {
                let available = page_context.app.selling.available_per_ticket(
                    day.id,
                    &day.hold,
                    &day.details.performance,
                )?;
                AddOnRow::list(page_context, day, feedback, available.first())
            }
            None => Vec::new(),
        };
        let mut tickets = Vec::new();
        for date in set.iter().copied() {
            let BasketLine { hold, details, kind, .. } = date;
            let mut row = TicketRow {
                place: describe_performance(texts, details, page_context.app.now_ms()),
                ..TicketRow::default()
            };
            if is_pass {
                row.kind = count_types(texts, date);
            } else if kind.is_admission() {
                let hall = page_context.app.selling.seat_map(&details.performance)?;
                let seats: Vec<_> =
                    hold.places.iter().map(|seat| format_seat_with_kind(texts, &hall, seat.place)).collect();
                row.kind = seats.join(" · ");
            } else {
                row.place = format!("{} × {}", hold.places.len(), row.place);
            }
            let discounts = hold_lines(hold).iter().map(|priced| priced.discount);
            let price: i64 = hold.places.iter().map(|seat| seat.price).chain(discounts).sum();
            row.price = texts.money(price, details.performance.sale.currency);
            tickets.push(row);
        }
        Ok(Self {
            hold: line.id,
            prefix: line.prefix.clone(),
            holds: format_holds(&set.iter().map(|line| line.id).collect::<Vec<_>>()),
            title: line.package_name().unwrap_or(&line.details.event.facts.title).to_owned(),
            when: None,
            venue: format_venue(&line.details),
            quantities: Vec::new(),
            tickets,
            add_ons,
        })
    }

    fn with_choices(
        page_context: &PageContext,
        line: &BasketLine,
        form: &CheckoutForm,
        feedback: &Feedback,
    ) -> Result<Self, Problem> {
        let BasketLine { hold, details, .. } = line;
        let performance: &Performance = &details.performance;
        let hall = page_context.app.selling.seat_map(performance)?;
        let texts = page_context.texts();
        let sale = &performance.sale;
        let options = hold.options();
        let can_change = can_change(hold);
        // A valid code that covers none of the tickets shows its types, so that the buyer can switch to one.
        let is_pending =
            feedback.is_caused_by(kinds::PROMO_CODE_NOT_APPLICABLE.code) && !form.field("code").is_empty();
        let code = if is_pending { form.field("code") } else { options.promo_code.as_str() };
        let mut unlocked = listed_concessions(page_context, performance, code)?;
        unlocked.extend(hold.places.iter().map(|seat| seat.concession));
        let at_ms =
            hold.pricing.as_ref().map_or_else(|| page_context.app.now_ms(), |pricing| pricing.priced_at_ms);
        let unlimited_table = performance.price_table(at_ms, &unlocked);
        let available =
            page_context.app.selling.available_per_ticket(line.id, &line.hold, &line.details.performance)?;

        let ticket = |(index, seat): (usize, &PricedSeat)| {
            // The tickets of one hold can be in different tiers.
            let own_table = available.get(index).map(|available| {
                performance
                    .without_tiers(&|tier| available.tier(&tier.name) == Some(0))
                    .price_table(at_ms, &unlocked)
            });
            let table = own_table.as_ref().unwrap_or(&unlimited_table);
            let own_key = sale.concessions.get(usize::from(seat.concession));
            let prices = table.prices.iter().filter(|price| can_change && price.category == seat.category);
            let mut types: Vec<_> = prices
                .filter_map(|price| {
                    let key = table.concessions.get(usize::from(price.concession))?;
                    let amount = texts.money(price.amount, sale.currency);
                    let label = format!("{} – {amount}", texts.word("concession", key));
                    Some(SelectOption { value: key.clone(), label, is_selected: own_key == Some(key) })
                })
                .collect();
            if types.len() < 2 {
                types.clear();
            }
            let item = format_line_item(texts, &hall, sale, seat);
            let price = texts.money(price_before_discount(hold, index), sale.currency);
            TicketRow {
                place: item.place,
                kind: item.kind,
                price,
                type_field: type_field(line, index),
                types,
            }
        };
        let hall_name = distinct_hall_name(details);
        let venue = format_venue(details);
        Ok(Self {
            hold: line.id,
            prefix: line.prefix.clone(),
            holds: line.id.to_string(),
            title: title_with_formats(texts, details),
            when: Some(format_start(
                texts,
                performance.schedule.starts_at_ms,
                &details.zone,
                page_context.app.now_ms(),
            )),
            venue: if hall_name.is_empty() { venue } else { format!("{hall_name}, {venue}") },
            quantities: quantity_rows(page_context, line, &hall)?,
            tickets: hold.places.iter().enumerate().map(ticket).collect(),
            add_ons: AddOnRow::list(page_context, line, feedback, available.first()),
        })
    }
}

impl AddOnRow {
    /// `available` has the stock of the limited add-ons.
    fn list(
        page_context: &PageContext,
        line: &BasketLine,
        feedback: &Feedback,
        available: Option<&QuantityLimits>,
    ) -> Vec<Self> {
        if !can_change(&line.hold) {
            return Vec::new();
        }
        let texts = page_context.texts();
        let performance = &line.details.performance;
        let options = line.hold.options();
        let stock_of = |key: &str| u16::try_from(available?.add_on(key)?).ok();
        let rows = performance.rules().add_ons.iter().map(|add_on| Self {
            field: add_on_field(line, &add_on.key),
            name: add_on.name.clone(),
            price: texts.money(performance.price_list().add_on_price(add_on), performance.sale.currency),
            quantity: quantity_of(&options, &add_on.key),
            max: add_on.max_per_order.min(stock_of(&add_on.key).unwrap_or(u16::MAX)),
            stock_note: match stock_of(&add_on.key).filter(|stock| *stock < add_on.max_per_order) {
                Some(0) => texts.t("sold-out").into_owned(),
                Some(stock) => texts.count("checkout-add-on-left", u32::from(stock)),
                None => String::new(),
            },
            fault: feedback.fault_at(&add_on_field(line, &add_on.key)),
        });
        rows.collect()
    }
}

impl DonationView {
    /// Returns `None` if no line asks for a donation.
    pub(crate) fn new(
        page_context: &PageContext,
        basket: &Basket,
        form: &CheckoutForm,
        feedback: &Feedback,
    ) -> Option<Self> {
        let texts = page_context.texts();
        let line = basket.donation_line()?;
        let appeal = line.details.performance.rules().donation.as_ref()?;
        let given = line.hold.options().donation;
        let currency = line.details.performance.sale.currency;
        let suggested = appeal.suggested.iter().copied().filter(|amount| *amount > 0);
        let option = |amount: i64| SelectOption {
            value: amount.to_string(),
            label: match amount {
                0 => texts.t("checkout-no-donation").into_owned(),
                amount => texts.money(amount, currency),
            },
            is_selected: amount == given,
        };
        let amounts: Vec<_> = std::iter::once(0).chain(suggested).map(option).collect();
        let fault = feedback.fault_at("own_donation");
        let own = if !fault.is_empty() {
            form.field("own_donation").to_owned()
        } else if amounts.iter().any(|amount| amount.is_selected) {
            String::new()
        } else if decimal_places(currency.code()) < 3 && texts.decimal(0.5, 1).contains(',') {
            // A comma before three digits would be rejected as a thousands separator.
            format_decimal(given, currency).replace('.', ",")
        } else {
            format_decimal(given, currency)
        };
        Some(Self { cause: appeal.name.clone(), amounts, own, currency: currency.code().to_owned(), fault })
    }
}

/// Counts a line's tickets by type, as in `2 × Adult · 1 × Child`.
fn count_types(texts: Texts, line: &BasketLine) -> String {
    let types = (0..=u8::MAX).zip(&line.details.performance.sale.concessions).filter_map(|(index, key)| {
        let count = line.hold.places.iter().filter(|held| held.concession == index).count();
        (count > 0).then(|| format!("{count} × {}", texts.word("concession", key)))
    });
    types.collect::<Vec<_>>().join(" · ")
}

/// Returns the concessions that a code lists. This lookup is not rate-limited, so the code must be known to exist.
fn listed_concessions(
    page_context: &PageContext,
    performance: &Performance,
    code: &str,
) -> Result<Vec<u8>, Problem> {
    if code.is_empty() {
        return Ok(Vec::new());
    }
    let app = &page_context.app;
    let found = app.selling.valid_promo_code(performance.id, &normalize_promo_code(code), app.now_ms())?;
    let keys = found.map(|found| found.concessions).unwrap_or_default();
    let all = (0..=u8::MAX).zip(&performance.sale.concessions);
    Ok(all.filter(|(_index, key)| keys.contains(*key)).map(|(index, _key)| index).collect())
}
