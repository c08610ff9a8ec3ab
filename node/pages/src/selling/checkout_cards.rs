//! The gift cards and passes of a checkout. Nothing is reserved before the order, so the form carries the applied codes.
//! A cookie restores them after a reload, a change of the basket or a declined payment.

use axum::http::{HeaderMap, HeaderValue};
use marquee_http::Problem;
use marquee_http::selling::card_text::card_label;
use marquee_http::web::cookies;
use marquee_ledger::cards::{CardSplit, CardState, MAX_CARDS_PER_PAYMENT};
use marquee_ledger::{Hold, HoldId, VenueId, levels};
use marquee_services::office::read_ledger;
use marquee_services::selling::gift_cards::{card_balance, quote_cards};
use marquee_texts::Texts;

use super::basket::{Basket, format_holds, parse_holds};
use super::checkout_form::CheckoutForm;
use super::checkout_lines::hold_lines;
use crate::web::error_pages::ProblemView;
use crate::web::visit::PageContext;

const COOKIE_SECONDS: u64 = 3_600;

#[derive(Default)]
pub(super) struct CardsView {
    pub(super) is_offered: bool,
    /// The value of the form field `cards`.
    pub(super) applied: String,
    pub(super) rows: Vec<CardRow>,
    /// The amount left to pay, in minor units.
    pub(super) rest: i64,
    pub(super) rest_words: String,
    pub(super) is_repriced: bool,
    /// The rest that was too small to charge. Empty if there is none.
    pub(super) waived: String,
    pub(super) rejected: String,
    pub(super) fault: String,
}

pub(super) struct CardRow {
    pub(super) label: String,
    pub(super) amount: String,
    pub(super) left: String,
}

/// Builds the cookie with the cards that are `applied` to holds, or deletes it if there are none.
pub(super) fn cards_cookie(
    page_context: &PageContext,
    holds: &[HoldId],
    applied: &str,
) -> Option<HeaderValue> {
    let value = format!("{}:{applied}", format_holds(holds));
    let seconds = if applied.is_empty() { 0 } else { COOKIE_SECONDS };
    cookies::set_host_cookie_header(
        &page_context.app,
        &cookie_name(*holds.first()?),
        &value,
        "/checkout",
        seconds,
    )
}

/// Returns the cookie's cards, unless they were applied to an earlier basket, perhaps by another user of the browser.
pub(super) fn remembered_cards<'h>(headers: &'h HeaderMap, basket: &Basket) -> Option<&'h str> {
    let (holds, applied) = cookies::get(headers, &cookie_name(basket.id))?.split_once(':')?;
    parse_holds(holds).into_iter().any(|hold| basket.line(hold).is_some()).then_some(applied)
}

/// Returns whether the venue sells cards, or has issued or imported one.
fn has_cards(page_context: &PageContext, venue: VenueId) -> Result<bool, Problem> {
    let replica = &page_context.app.replica;
    let has_products = replica.catalog_cache().read().card_products(venue).next().is_some();
    Ok(has_products || !read_ledger(replica, |ledger| ledger.cards(venue.partition(), None, 1))?.is_empty())
}

fn cookie_name(hold: HoldId) -> String {
    format!("{}{}", cookies::GIFT_CARDS_PREFIX, hold.partition())
}

impl CheckoutForm {
    /// Returns the cards that the page showed, as `CODE:PIN`.
    pub(super) fn applied_cards(&self) -> Vec<String> {
        let pairs = form_urlencoded::parse(self.cards.as_bytes()).take(MAX_CARDS_PER_PAYMENT);
        pairs.map(|(card, _empty)| card.into_owned()).collect()
    }

    /// Returns whether the buyer has typed a card without having seen what it pays, or why it does not.
    pub(super) fn has_unapplied_card(&self) -> bool {
        let code = self.field("card_code");
        !code.is_empty() && (code != self.field("rejected_card") || !self.field("card_pin").is_empty())
    }
}

impl CardsView {
    /// Applies the form's cards to the `priced` holds. A card that cannot pay is left out, and its reason is shown.
    pub(super) fn new(
        page_context: &PageContext,
        basket: &Basket,
        form: &CheckoutForm,
        priced: &mut Vec<Hold>,
    ) -> Result<Self, Problem> {
        let mut view = Self {
            is_offered: page_context.app.replica.feature_level() >= levels::CARDS
                && basket.lines.iter().any(|line| line.kind.is_admission() && line.hold.amount_due() > 0)
                && has_cards(page_context, basket.first().details.performance.venue)?,
            rest: priced.iter().map(Hold::amount_due).sum(),
            ..Self::default()
        };
        let mut entered = form.applied_cards();
        if let Some(index) =
            form.field("remove_card").parse::<usize>().ok().filter(|index| *index < entered.len())
        {
            entered.remove(index);
        }
        if !form.field("card_code").is_empty() {
            entered.push(format!("{}:{}", form.field("card_code"), form.field("card_pin")));
        }
        if view.is_offered && !entered.is_empty() {
            view.apply(page_context, basket, entered, priced)?;
        }
        Ok(view)
    }

    fn apply(
        &mut self,
        page_context: &PageContext,
        basket: &Basket,
        entered: Vec<String>,
        priced: &mut Vec<Hold>,
    ) -> Result<(), Problem> {
        let context = page_context.context();
        let texts = page_context.texts();
        let performance = &basket.first().details.performance;
        let unpaid = priced.clone();
        let mut codes = Vec::<String>::new();
        let mut cards = Vec::<CardState>::new();
        for code in entered {
            let mut holds = unpaid.clone();
            let tried = [codes.as_slice(), std::slice::from_ref(&code)].concat();
            let quoted = quote_cards(&context, &tried, &mut holds, performance.sale.currency)
                .and_then(|split| Ok((split, card_balance(&context, performance.venue, &code)?)));
            match quoted {
                Ok((_split, state)) if cards.iter().any(|known| known.card.id == state.card.id) => {}
                Ok((split, state)) => {
                    codes = tried;
                    cards.push(state);
                    *priced = holds;
                    self.rest = split.rest;
                    self.rows = cards.iter().map(|state| CardRow::new(texts, state, &split)).collect();
                }
                Err(problem) if problem.status().is_client_error() => {
                    let text = ProblemView::new(&problem).translate(texts);
                    self.fault = format!("{}. {}", text.title, text.words);
                    self.rejected = code.split(':').next().unwrap_or_default().to_owned();
                }
                Err(problem) => return Err(problem),
            }
        }
        let encoded: Vec<String> =
            codes.iter().map(|code| form_urlencoded::byte_serialize(code.as_bytes()).collect()).collect();
        self.applied = encoded.join("&");
        self.rest_words = texts.money(self.rest, performance.sale.currency);
        self.is_repriced = priced.iter().map(Hold::total).ne(unpaid.iter().map(Hold::total));
        let waived = sum_discounts(priced) - sum_discounts(&unpaid);
        if waived > 0 {
            self.waived = texts.money(waived, performance.sale.currency);
        }
        Ok(())
    }
}

fn sum_discounts(holds: &[Hold]) -> i64 {
    holds.iter().flat_map(hold_lines).map(|line| line.discount).sum()
}

impl CardRow {
    fn new(texts: Texts, state: &CardState, split: &CardSplit) -> Self {
        let card = &state.card;
        let parts = || split.parts.iter().filter(|part| part.card == card.id);
        let amount: i64 = parts().map(|part| part.amount).sum();
        let visits: usize = parts().map(|part| part.tickets.len()).sum();
        let left = match state.visits_left() {
            Some(left) => texts.count("cards-visits", left.unsigned_abs().saturating_sub(visits as u64)),
            None => texts.money(state.available - amount, card.currency),
        };
        Self {
            label: if card.pass.is_some() && visits == 0 {
                texts.with("cards-pass", "suffix", card.suffix())
            } else {
                card_label(texts, card.suffix(), visits)
            },
            amount: texts.money(-amount, card.currency),
            left: texts.with("cards-left-after", "left", left),
        }
    }
}
