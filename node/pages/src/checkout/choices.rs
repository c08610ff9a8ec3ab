//! The choices at checkout that change the price: quantities, ticket types, add-ons, the donation and the promo code.
//!
//! A field that a form omits keeps the hold's value. A rejected choice releases no ticket.

use marquee_formats::forms::amount::parse_amount;
use marquee_ledger::checkout::input::{HoldOptions, HoldResize, Repricing};
use marquee_ledger::{Currency, Hold, HoldId};
use marquee_services::problem::{Problem, kinds};
use marquee_state::sanitize::parse_promo_code;

use super::basket::{Basket, BasketLine};
use super::codes::{applied_codes, holds_for_code, holds_to_try, is_about_code};
use super::form::CheckoutForm;
use super::quantities::{Quantities, type_field};
use crate::holds::ticket_form::concession_index;
use crate::site::page_context::PageContext;

/// Everything that a buyer can change about a hold.
#[derive(Clone, PartialEq, Eq)]
struct Choices {
    concessions: Vec<u8>,
    options: HoldOptions,
}

/// Applies the form's choices to the basket. Returns whether they differed from its holds'.
///
/// If a new code or quantity is rejected, the other choices still apply. A code is accepted if any line takes it.
pub(super) async fn apply_choices(
    page_context: &PageContext,
    basket: &Basket,
    form: &CheckoutForm,
) -> Result<bool, Problem> {
    if !can_change(&basket.first().hold) {
        return Ok(false);
    }
    let code_holds = holds_to_try(page_context, basket, form.field("code"))?;
    let mut is_changed = false;
    let mut is_code_accepted = false;
    let mut problems = Vec::new();
    for line in &basket.lines {
        let tries_code = code_holds.contains(&line.id);
        match apply_to_line(page_context, basket, line, form, tries_code).await {
            Ok(changed) => {
                is_changed |= changed;
                is_code_accepted |= tries_code;
            }
            Err(problem) if problem.status().is_server_error() => return Err(problem),
            Err(problem) => problems.push(line.blame(problem)),
        }
    }
    problems
        .into_iter()
        .find(|problem| !(is_code_accepted && is_about_code(problem)))
        .map_or(Ok(is_changed), Err)
}

/// Tries the codes that the buyer has already entered on the `added` holds.
pub(super) async fn share_codes(
    page_context: &PageContext,
    basket: &Basket,
    added: &[HoldId],
) -> Result<(), Problem> {
    for code in applied_codes(basket) {
        let holds = holds_for_code(page_context, basket, &code)?;
        for BasketLine { id, hold, .. } in &basket.lines {
            let mut choices = Choices::of(hold);
            if added.contains(id) && holds.contains(id) && choices.options.promo_code.is_empty() {
                choices.options.promo_code.clone_from(&code);
                if let Err(problem) = reprice(page_context, *id, hold, choices).await {
                    tracing::debug!(hold = %id, reason = problem.code(), "a basket's promo code does not apply to its new hold");
                }
            }
        }
    }
    Ok(())
}

/// False for an exchange, and for a phone order, whose choices the clerk made.
pub(super) fn can_change(hold: &Hold) -> bool {
    hold.exchange.is_none() && !hold.is_reservation()
}

async fn apply_to_line(
    page_context: &PageContext,
    basket: &Basket,
    line: &BasketLine,
    form: &CheckoutForm,
    tries_code: bool,
) -> Result<bool, Problem> {
    let id = line.id;
    let hold = &line.hold;
    let current = Choices::of(hold);
    let chosen = Choices::parse(form, basket, line)?;
    let quantities = Quantities::parse_change(&page_context.app.selling, line, form)?;
    let mut rejection = None;
    if tries_code {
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

/// Prices the current choices again, with the current tax.
pub(super) async fn refresh_prices(page_context: &PageContext, basket: &Basket) -> Result<(), Problem> {
    for BasketLine { id, hold, kind, .. } in &basket.lines {
        if hold.exchange.is_none() && kind.is_admission() {
            reprice(page_context, *id, hold, Choices::of(hold)).await?;
        }
    }
    Ok(())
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
    fn parse(form: &CheckoutForm, basket: &Basket, line: &BasketLine) -> Result<Self, Problem> {
        let hold = &line.hold;
        let performance = &line.details.performance;
        let sale = &performance.sale;
        let rules = performance.rules();
        let Self { mut concessions, mut options } = Self::of(hold);
        let removes_code = !form.field("remove_code").is_empty() && !line.has_fixed_price();
        for (index, (concession, seat)) in concessions.iter_mut().zip(&hold.places).enumerate() {
            let key = form
                .optional_field(&type_field(line, index))
                .unwrap_or_else(|| form.field(&line.field(&format!("type.{index}"))));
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
            let quantity = match form.optional_field(&add_on_field(line, &add_on.key)) {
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
        let takes_donation = basket.donation_line().is_some_and(|chosen| chosen.id == line.id);
        options.donation = match rules.donation {
            Some(_) if takes_donation => parse_donation(form, options.donation, sale.currency)?,
            Some(_) => options.donation,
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

pub(super) fn add_on_field(line: &BasketLine, key: &str) -> String {
    line.field(&format!("add_on.{key}"))
}

pub(super) fn quantity_of(options: &HoldOptions, key: &str) -> u16 {
    options.add_ons.iter().find(|chosen| chosen.0 == key).map_or(0, |chosen| chosen.1)
}
