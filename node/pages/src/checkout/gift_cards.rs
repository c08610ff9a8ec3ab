//! The gift cards and passes of a checkout. Nothing is reserved before the order, so the form carries the applied codes.
//! A cookie restores them after a reload, a change of the basket or a declined payment.

use axum::http::{HeaderMap, HeaderValue};
use marquee_http::credentials::cookies;
use marquee_ledger::gift_cards::{CardSplit, CardState, MAX_CARDS_PER_PAYMENT};
use marquee_ledger::ids::CardId;
use marquee_ledger::{Hold, HoldId};
use marquee_services::gift_cards::products::has_cards;
use marquee_services::gift_cards::{card_balance, own_cards, quote_cards};
use marquee_services::problem::{Problem, kinds};
use marquee_texts::Texts;
use marquee_views::gift_cards::wording::card_label;

use super::basket::{Basket, format_holds, parse_holds};
use super::form::CheckoutForm;
use super::lines::hold_lines;
use crate::gift_cards::balance::{CardView, with_pin};
use crate::site::error_pages::ProblemView;
use crate::site::page_context::PageContext;

const COOKIE_SECONDS: u64 = 3_600;
/// The form's fields that add a card as it is: the button of an own card, and a card that was typed as a promo code.
const OWN_CARD_FIELD: &str = "own_card";
const PROMO_CARD_FIELD: &str = "promo_card";

#[derive(Default)]
pub(super) struct CardsView {
    pub(super) is_offered: bool,
    /// The value of the form field `cards`.
    pub(super) applied: String,
    pub(crate) rows: Vec<CardRow>,
    /// The account's cards that could be added, each with the value of its button.
    pub(super) own: Vec<(String, CardView)>,
    /// The tickets that passes pay for, by the index of their hold and their own.
    pub(crate) visits: Vec<(usize, usize)>,
    /// The amount left to pay, in minor units.
    pub(super) rest: i64,
    pub(super) rest_words: String,
    pub(super) is_repriced: bool,
    /// The rest that was too small to charge. Empty if there is none.
    pub(super) waived: String,
    pub(super) rejected: String,
    pub(crate) fault: String,
}

pub(super) struct CardRow {
    id: CardId,
    pub(crate) label: String,
    pub(crate) amount: String,
    pub(crate) left: String,
}

/// Builds the cookie with the cards that are `applied` to holds, or deletes it if there are none.
pub(crate) fn cards_cookie(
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
        !self.field(PROMO_CARD_FIELD).is_empty()
            || (!code.is_empty()
                && (code != self.field("rejected_card") || !self.field("card_pin").is_empty()))
    }

    /// Treats the entered promo code as a card if it is one.
    ///
    /// The lookup has the usual limits on wrong cards, which a short code without a PIN never reaches. It must not depend
    /// on whether the promo code is valid, or those limits would reveal that.
    pub(super) fn detect_card(&mut self, page_context: &PageContext, hold: HoldId) -> Result<(), Problem> {
        let entered = self.field("code").to_owned();
        let venue = page_context
            .app
            .replica
            .catalog_cache()
            .read()
            .venue_by_number(hold.partition())
            .map(|venue| venue.id);
        let Some(venue) = venue.filter(|_venue| !entered.is_empty()) else { return Ok(()) };
        let is_card = has_cards(&page_context.app.replica, venue)?
            && match card_balance(&page_context.context(), venue, &entered) {
                Ok(_state) => true,
                Err(problem) => problem.code() == kinds::GIFT_CARD_BLOCKED.code,
            };
        if is_card {
            self.fields.remove("code");
            self.fields.insert(PROMO_CARD_FIELD.to_owned(), entered);
        }
        Ok(())
    }
}

impl CardsView {
    /// Applies the form's cards to the `priced` holds. A card that cannot pay is left out, and its reason is shown.
    pub(crate) fn new(
        page_context: &PageContext,
        basket: &Basket,
        form: &CheckoutForm,
        priced: &mut Vec<Hold>,
    ) -> Result<Self, Problem> {
        let mut view = Self {
            is_offered: basket
                .lines
                .iter()
                .any(|line| line.kind.is_admission() && line.hold.amount_due() > 0)
                && has_cards(&page_context.app.replica, basket.first().details.performance.venue)?,
            rest: priced.iter().map(Hold::amount_due).sum(),
            ..Self::default()
        };
        let mut entered = form.applied_cards();
        if let Some(index) =
            form.field("remove_card").parse::<usize>().ok().filter(|index| *index < entered.len())
        {
            entered.remove(index);
        }
        let added = [form.field(OWN_CARD_FIELD), form.field(PROMO_CARD_FIELD)];
        entered.extend(added.into_iter().filter(|card| !card.is_empty()).map(str::to_owned));
        if !form.field("card_code").is_empty() {
            entered.push(with_pin(form.field("card_code"), form.field("card_pin")));
        }
        if view.is_offered && !entered.is_empty() {
            view.apply(page_context, basket, entered, priced)?;
        }
        Ok(view)
    }

    /// Offers the signed-in account's cards that can pay for this basket, while something is left to pay.
    pub(super) async fn offer_own(
        &mut self,
        page_context: &PageContext,
        basket: &Basket,
    ) -> Result<(), Problem> {
        if !self.is_offered || self.rest == 0 {
            return Ok(());
        }
        let context = page_context.context();
        let currency = basket.first().details.performance.sale.currency;
        for (reference, state) in own_cards(&context, basket.id.partition()).await? {
            let mut holds = basket.priced_holds(page_context)?;
            if self.rows.iter().all(|row| row.id != state.card.id)
                && quote_cards(&context, std::slice::from_ref(&reference), &mut holds, currency).is_ok()
            {
                self.own.push((reference, CardView::new(page_context, &state)));
            }
        }
        Ok(())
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
                    self.visits.clear();
                    for part in &split.parts {
                        self.visits.extend(
                            part.tickets.iter().map(|ticket| (usize::from(part.item), usize::from(*ticket))),
                        );
                    }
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
            id: card.id,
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
