//! `/venues/{id}/balance`: the balance of a gift card, or the visits left on a pass.

use askama::Template;
use axum::http::StatusCode;
use axum::response::Response;
use marquee_http::extract::Id;
use marquee_ledger::gift_cards::{CardOrigin, CardState, CardStatus};
use marquee_ledger::ids::CardId;
use marquee_ledger::{OrganizationId, VenueId};
use marquee_services::gift_cards::card_balance;
use marquee_services::problem::Problem;
use serde::Deserialize;

use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageContext, PageLayout, PostedForm};

#[derive(Template)]
#[template(path = "gift_cards/card_balance.html")]
struct BalancePage {
    frame: PageLayout,
    venue: VenueId,
    venue_name: String,
    /// The rejected code, so that the holder can correct it.
    code: String,
    found: Option<CardView>,
    problem: Option<ProblemView>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct BalanceForm {
    code: String,
    pin: String,
}

/// A card as its holder and staff see it.
pub(crate) struct CardView {
    pub(crate) id: CardId,
    pub(crate) name: String,
    /// The available amount or visits.
    pub(crate) left: String,
    pub(crate) status: String,
    pub(crate) is_active: bool,
    pub(crate) terms: Vec<String>,
}

impl CardView {
    pub(crate) fn new(page_context: &PageContext, state: &CardState) -> Self {
        let texts = page_context.texts();
        let card = &state.card;
        let money = |amount: i64| texts.money(amount, card.currency);
        let mut terms = Vec::new();
        if card.balance > state.available {
            terms.push(texts.with("cards-reserved", "amount", money(card.balance - state.available)));
        }
        let now_ms = page_context.app.now_ms();
        let catalog = page_context.app.replica.catalog_cache().read();
        if let Some(venue) = catalog.venue_by_number(card.id.partition()) {
            terms.push(match card.expires_at_ms {
                Some(at_ms) => {
                    let last =
                        texts.format_time(at_ms.saturating_sub(1), &catalog.time_zone(venue.id), now_ms);
                    texts.with("cards-valid-until", "date", last.text)
                }
                None => texts.t("cards-no-expiry").into_owned(),
            });
            terms.push(texts.with("cards-only-at", "venue", &venue.facts.name));
        }
        if let Some(pass) = card.pass {
            terms.push(texts.count("cards-per-performance", u64::from(pass.per_performance)));
            terms.extend(pass.covers_up_to.map(|price| texts.with("cards-covers", "amount", money(price))));
        }
        let (name, left) = match state.visits_left() {
            Some(visits) => ("cards-pass", texts.count("cards-visits", visits.unsigned_abs())),
            None if card.origin == CardOrigin::Credit => ("cards-credit", money(state.available)),
            None => ("cards-gift-card", money(state.available)),
        };
        Self {
            id: card.id,
            name: texts.with(name, "suffix", card.suffix()),
            left,
            status: texts.word("cards-status", state.status.name()),
            is_active: state.status == CardStatus::Active,
            terms,
        }
    }
}

/// Joins a form's two fields. The first may already have the PIN.
pub(crate) fn with_pin(code: &str, pin: &str) -> String {
    if pin.trim().is_empty() { code.to_owned() } else { format!("{code}:{pin}") }
}

pub(crate) async fn show_balance_form(
    page_context: PageContext,
    Id(id): Id<VenueId>,
) -> Result<Response, Problem> {
    page_context.render(&empty_page(&page_context, id)?)
}

pub(crate) async fn show_balance(
    page_context: PageContext,
    Id(id): Id<VenueId>,
    posted: PostedForm<BalanceForm>,
) -> Result<Response, Problem> {
    let mut page = empty_page(&page_context, id)?;
    let BalanceForm { code, pin } = &posted.form;
    match card_balance(&page_context.context(), id, &with_pin(code, pin)) {
        Ok(state) => {
            page.found = Some(CardView::new(&page_context, &state));
            page_context.render_with_status(StatusCode::OK, &page)
        }
        Err(problem) => page_context.reject(problem, |problem| {
            Ok(BalancePage { code: code.clone(), problem: Some(ProblemView::new(&problem)), ..page })
        }),
    }
}

fn empty_page(page_context: &PageContext, id: VenueId) -> Result<BalancePage, Problem> {
    let venue = page_context.app.replica.catalog_cache().read().venue(id).cloned();
    let venue = venue.ok_or_else(|| Problem::not_found("venue"))?;
    let owner = OrganizationId::from_owner(venue.stamp.owner);
    let seller = page_context.seller_host().map_or(owner, |host| host.organization);
    Ok(BalancePage {
        frame: page_context.seller_layout(NavItem::Elsewhere, seller),
        venue: id,
        venue_name: venue.facts.name.clone(),
        code: String::new(),
        found: None,
        problem: None,
    })
}
