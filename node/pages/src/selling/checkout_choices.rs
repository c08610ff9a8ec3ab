//! The choices at checkout that change the price: quantities, ticket types, add-ons, the donation and the promo code.
//!
//! A field that a form omits keeps the hold's value. A rejected choice releases no ticket.

use marquee_cluster::replica::Failure;
use marquee_formats::amount::format_decimal;
use marquee_formats::forms::amount::parse_amount;
use marquee_http::api::display_text::format_line_item;
use marquee_http::{Problem, kinds};
use marquee_ledger::checkout::{HoldOptions, HoldResize, Repricing};
use marquee_ledger::command::PricedSeat;
use marquee_ledger::pricing::{Donation, LineKind, OrderLine};
use marquee_ledger::{Currency, Hold, HoldId};
use marquee_services::office::read_ledger;
use marquee_services::selling::hall::HallMap;
use marquee_state::catalog::entity::Performance;
use marquee_state::sanitize::{normalize_promo_code, parse_promo_code};
use marquee_texts::Texts;

use super::checkout_form::{CheckoutForm, Feedback, SelectOption};
use super::checkout_quantities::{Quantities, type_field};
use super::ticket_form::concession_index;
use crate::web::visit::PageContext;

/// The controls of `checkout_choices.html`.
pub(super) struct ChoicesView {
    /// False for a phone order, whose choices the clerk made, and below feature level 12.
    pub(super) can_change: bool,
    pub(super) tickets: Vec<TicketRow>,
    pub(super) add_ons: Vec<AddOnRow>,
    pub(super) donation: Option<DonationView>,
    /// The hold's code, or empty.
    pub(super) applied_code: String,
    /// Explains that the code benefits only some tickets or none. Otherwise empty.
    pub(super) code_note: String,
    /// A code that was entered and rejected, or empty.
    pub(super) rejected_code: String,
    pub(super) code_fault: String,
}

pub(super) struct TicketRow {
    pub(super) place: String,
    pub(super) kind: String,
    /// The all-in price before the discount, which the summary subtracts.
    pub(super) price: String,
    pub(super) type_field: String,
    /// Empty if there is no other type to choose.
    pub(super) types: Vec<SelectOption>,
}

pub(super) struct AddOnRow {
    pub(super) field: String,
    pub(super) name: String,
    pub(super) price: String,
    pub(super) quantity: u16,
    pub(super) max: u16,
    /// Empty unless the stock is below the limit per order.
    pub(super) stock_note: String,
    pub(super) fault: String,
}

pub(super) struct DonationView {
    pub(super) cause: String,
    pub(super) amounts: Vec<SelectOption>,
    /// An amount that is not one of the suggested ones, or empty.
    pub(super) own: String,
    pub(super) currency: String,
    pub(super) fault: String,
}

/// Everything that a buyer can change about a hold.
#[derive(Clone, PartialEq, Eq)]
struct Choices {
    concessions: Vec<u8>,
    options: HoldOptions,
}

/// Applies the form's choices to the hold. Returns whether they differed from the hold's.
///
/// If a new code or quantity is rejected, the other choices still apply.
pub(super) async fn apply_choices(
    page_context: &PageContext,
    id: HoldId,
    hold: &Hold,
    form: &CheckoutForm,
) -> Result<bool, Problem> {
    let selling = &page_context.app.selling;
    if !selling.has_order_lines() || hold.exchange.is_some() || hold.is_reservation() {
        return Ok(false);
    }
    let performance =
        selling.performance(hold.performance).ok_or_else(|| Problem::not_found("performance"))?;
    let (current, chosen) = (Choices::of(hold), Choices::parse(form, hold, &performance)?);
    let quantities = Quantities::parse_change(selling, hold, form)?;
    let mut rejection = None;
    if !form.field("code").is_empty() {
        let result = match parse_promo_code(form.field("code")) {
            Some(code) => {
                let mut with_code = chosen.clone();
                with_code.options.promo_code = code;
                save(page_context, id, hold, with_code, quantities.as_ref()).await
            }
            None => Err(Problem::new(kinds::PROMO_CODE_INVALID)),
        };
        match result {
            Ok(()) => return Ok(true),
            Err(problem) if is_about_code(&problem) => rejection = Some(problem),
            Err(problem) => return Err(problem),
        }
    }
    let is_changed = quantities.is_some() || !chosen.matches(&current);
    let result =
        if is_changed { save(page_context, id, hold, chosen, quantities.as_ref()).await } else { Ok(()) };
    rejection.map_or(result, Err).map(|()| is_changed)
}

/// Prices the hold's current choices again, with the current tax.
pub(super) async fn refresh_prices(
    page_context: &PageContext,
    id: HoldId,
    hold: &Hold,
) -> Result<(), Problem> {
    reprice(page_context, id, hold, Choices::of(hold)).await
}

pub(super) fn is_about_code(problem: &Problem) -> bool {
    problem.code().starts_with("promo-code-")
}

/// Returns the hold's order lines. There are none below feature level 12.
pub(super) fn hold_lines(hold: &Hold) -> &[OrderLine] {
    hold.pricing.as_ref().map_or(&[], |pricing| &pricing.lines)
}

async fn save(
    page_context: &PageContext,
    id: HoldId,
    hold: &Hold,
    choices: Choices,
    quantities: Option<&Quantities>,
) -> Result<(), Problem> {
    let Some(quantities) = quantities else { return reprice(page_context, id, hold, choices).await };
    let resize = HoldResize::new(
        id,
        hold.secret,
        quantities.tickets(hold, &choices.concessions),
        choices.options.clone(),
    );
    let network = page_context.context().seat_limit_network(hold.performance);
    let Err(error) = page_context.app.selling.resize_hold(network, resize).await else { return Ok(()) };
    let problem = Problem::from(error);
    if problem.status().is_client_error() && !is_about_code(&problem) && !choices.matches(&Choices::of(hold))
    {
        reprice(page_context, id, hold, choices).await?;
    }
    Err(problem)
}

async fn reprice(
    page_context: &PageContext,
    id: HoldId,
    hold: &Hold,
    choices: Choices,
) -> Result<(), Problem> {
    let Choices { concessions, options } = choices;
    let repricing = Repricing { hold: id, secret: hold.secret, concessions: Some(concessions), options };
    // The request states every choice, so repeating it is harmless and needs no idempotency key.
    Box::pin(page_context.app.selling.reprice_hold(None, repricing)).await?;
    Ok(())
}

impl Choices {
    fn of(hold: &Hold) -> Self {
        Self {
            concessions: hold.places.iter().map(|seat| seat.concession).collect(),
            options: hold.options(),
        }
    }

    /// Reads every choice except a newly entered code.
    fn parse(form: &CheckoutForm, hold: &Hold, performance: &Performance) -> Result<Self, Problem> {
        let (sale, rules) = (&performance.sale, performance.rules());
        let Self { mut concessions, mut options } = Self::of(hold);
        let removes_code = !form.field("remove_code").is_empty();
        for (index, (concession, seat)) in concessions.iter_mut().zip(&hold.places).enumerate() {
            let key = form
                .optional_field(&type_field(hold, index))
                .unwrap_or_else(|| form.field(&format!("type.{index}")));
            if !key.is_empty() {
                *concession = concession_index(performance, key)?;
            }
            // A hidden type ends with its code.
            if removes_code && sale.is_hidden(*concession) {
                let of_category = sale.prices.iter().filter(|price| price.category == seat.category);
                let public =
                    of_category.map(|price| price.concession).filter(|other| !sale.is_hidden(*other));
                *concession = public.min().ok_or_else(|| Problem::new(kinds::PROMO_CODE_REQUIRED))?;
            }
        }
        if removes_code {
            options.promo_code.clear();
        }
        let mut add_ons = Vec::new();
        for add_on in &rules.add_ons {
            let quantity = match form.optional_field(&add_on_field(&add_on.key)) {
                None => quantity_of(&options, &add_on.key),
                Some("") => 0,
                Some(text) => text.parse::<u16>().map_err(|_invalid| {
                    Problem::new(kinds::TOO_MANY_ADD_ONS).with_extension("key", add_on.key.as_str())
                })?,
            };
            if quantity > 0 {
                add_ons.push((add_on.key.clone(), quantity));
            }
        }
        options.add_ons = add_ons;
        options.donation = match rules.donation {
            Some(_) => parse_donation(form, options.donation, sale.currency)?,
            None => 0,
        };
        Ok(Self { concessions, options })
    }

    /// Compares choices, ignoring the order of the add-ons.
    fn matches(&self, other: &Self) -> bool {
        let sorted = |choices: &Self| {
            let mut sorted = choices.clone();
            sorted.options.add_ons.sort();
            sorted
        };
        sorted(self) == sorted(other)
    }
}

/// A newly typed amount wins over the selected one, and a newly selected amount over one that was typed earlier.
fn parse_donation(form: &CheckoutForm, current: i64, currency: Currency) -> Result<i64, Problem> {
    let invalid = || Problem::new(kinds::INVALID_DONATION);
    let own = match form.field("own_donation") {
        "" => None,
        text => Some(parse_amount(text, currency).map_err(|_invalid| invalid())?),
    };
    match (own, form.field("donation")) {
        (Some(own), selected) if own != current || selected.is_empty() => Ok(own),
        (None, "") if form.optional_field("own_donation").is_some() => Ok(0),
        (_, "") => Ok(current),
        (_, selected) => selected.parse().map_err(|_invalid| invalid()),
    }
}

fn add_on_field(key: &str) -> String {
    format!("add_on.{key}")
}

fn quantity_of(options: &HoldOptions, key: &str) -> u16 {
    options.add_ons.iter().find(|chosen| chosen.0 == key).map_or(0, |chosen| chosen.1)
}

impl ChoicesView {
    /// Returns whether there is anything to choose besides a code.
    pub(super) fn has_options(&self) -> bool {
        self.donation.is_some()
            || !self.add_ons.is_empty()
            || self.tickets.iter().any(|ticket| !ticket.types.is_empty())
    }

    pub(super) fn new(
        page_context: &PageContext,
        id: HoldId,
        hold: &Hold,
        performance: &Performance,
        hall: &HallMap,
        form: &CheckoutForm,
        feedback: &Feedback,
    ) -> Result<Self, Problem> {
        let (texts, sale, rules) = (page_context.texts(), &performance.sale, performance.rules());
        let options = hold.options();
        let can_change = page_context.app.selling.has_order_lines() && !hold.is_reservation();
        // A valid code that covers none of the tickets shows its types, so that the buyer can switch to one.
        let is_pending =
            feedback.is_caused_by(kinds::PROMO_CODE_NOT_APPLICABLE.code) && !form.field("code").is_empty();
        let code = if is_pending { form.field("code") } else { options.promo_code.as_str() };
        let mut unlocked = listed_concessions(page_context, performance, code)?;
        unlocked.extend(hold.places.iter().map(|seat| seat.concession));
        let at_ms =
            hold.pricing.as_ref().map_or_else(|| page_context.app.now_ms(), |pricing| pricing.priced_at_ms);
        let unlimited_table = performance.price_table(at_ms, &unlocked);
        let available = match rules.tiers.is_empty() && rules.add_ons.is_empty() {
            true => Vec::new(),
            false => read_ledger(&page_context.app.replica, |ledger| ledger.available_per_ticket(id, hold))?,
        };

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
            let is_own = |line: &&OrderLine| line.kind == LineKind::Ticket(index as u8);
            let discount = hold_lines(hold).iter().find(is_own).map_or(0, |line| line.discount);
            let item = format_line_item(texts, hall, sale, seat);
            let price = texts.money(seat.price + discount, sale.currency);
            // An area's price category often has the area's name.
            let kind =
                item.kind.strip_suffix(format!(", {}", item.place).as_str()).unwrap_or(&item.kind).to_owned();
            TicketRow { place: item.place, kind, price, type_field: type_field(hold, index), types }
        };
        let stock_of = |key: &str| u16::try_from(available.first()?.add_on(key)?).ok();
        let add_ons = rules.add_ons.iter().map(|add_on| AddOnRow {
            field: add_on_field(&add_on.key),
            name: add_on.name.clone(),
            price: texts.money(performance.price_list().add_on_price(add_on), sale.currency),
            quantity: quantity_of(&options, &add_on.key),
            max: add_on.max_per_order.min(stock_of(&add_on.key).unwrap_or(u16::MAX)),
            stock_note: match stock_of(&add_on.key).filter(|stock| *stock < add_on.max_per_order) {
                Some(0) => texts.t("sold-out").into_owned(),
                Some(stock) => texts.count("checkout-add-on-left", u32::from(stock)),
                None => String::new(),
            },
            fault: feedback.fault_at(&add_on_field(&add_on.key)),
        });
        let donation = rules.donation.as_ref().map(|appeal| {
            let mut view = DonationView::new(texts, appeal, options.donation, sale.currency);
            view.fault = feedback.fault_at("own_donation");
            if !view.fault.is_empty() {
                form.field("own_donation").clone_into(&mut view.own);
            }
            view
        });
        // After any error, an entered code stays in its field unless it was applied.
        let is_rejected =
            feedback.is_error() && normalize_promo_code(form.field("code")) != options.promo_code;
        Ok(Self {
            can_change,
            tickets: hold.places.iter().enumerate().map(ticket).collect(),
            add_ons: add_ons.collect(),
            donation,
            applied_code: options.promo_code,
            code_note: code_note(page_context, hold),
            rejected_code: if is_rejected { form.field("code").to_owned() } else { String::new() },
            code_fault: feedback.fault_at("code"),
        })
    }
}

impl DonationView {
    fn new(texts: Texts, appeal: &Donation, given: i64, currency: Currency) -> Self {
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
        let is_suggested = amounts.iter().any(|amount| amount.is_selected);
        Self {
            cause: appeal.name.clone(),
            amounts,
            own: if is_suggested { String::new() } else { format_decimal(given, currency) },
            currency: currency.code().to_owned(),
            fault: String::new(),
        }
    }
}

fn code_note(page_context: &PageContext, hold: &Hold) -> String {
    let taken = hold.pricing.as_ref().and_then(|pricing| pricing.code.as_deref());
    match taken.map(|taken| taken.tickets).filter(|uses| (*uses as usize) < hold.places.len()) {
        Some(0) => page_context.texts().t("checkout-code-unused").into_owned(),
        Some(uses) => page_context.texts().with("checkout-code-partial", "uses", uses),
        None => String::new(),
    }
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
    let snapshot = page_context.app.replica.snapshot()?;
    let ledger = snapshot.ledger()?;
    let found = ledger
        .valid_code(performance.id, &normalize_promo_code(code), page_context.app.now_ms())
        .map_err(Failure::from)?;
    let keys = found.map(|found| found.concessions).unwrap_or_default();
    let all = (0..=u8::MAX).zip(&performance.sale.concessions);
    Ok(all.filter(|(_index, key)| keys.contains(*key)).map(|(index, _key)| index).collect())
}
