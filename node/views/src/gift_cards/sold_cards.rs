//! Gift cards and passes as a booking's page and their PDFs show them.

use axum::response::Response;
use marquee_compile_once::compile_once;
use marquee_formats::calendar::format_street_address;
use marquee_http::App;
use marquee_ledger::gift_cards::{Card, CardOrigin, CardStatus};
use marquee_ledger::{Order, OrderId, OrganizationId};
use marquee_print::gift_card::{PrintableCard, render_cards_pdf};
use marquee_services::RequestContext;
use marquee_services::gift_cards::queries::sales::{CardSale, CardSalesQuery};
use marquee_services::orders::access::load_authorized_order;
use marquee_services::orders::permissions::{CallerCredentials, OrderRole};
use marquee_services::organizations::branding::Branding;
use marquee_services::organizations::storefronts::Shop;
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::entity::Venue;
use marquee_state::partition::Partition;
use marquee_texts::Texts;

use crate::catalog::display_text::{format_legal_details, test_sale_notice};
use crate::tickets::pdf::{branded_seller, named_pdf_response, printable_seller, run_render_job};

/// The name of the PDF file.
pub(crate) const CARDS_FILE_NAME: &str = "gift-cards.pdf";

/// Returns the sold cards with their statuses. A code is like cash, so only the buyer gets it, and only while it can pay.
/// A card shows its balance with the code, which reveals that anyway, and otherwise its original value.
#[must_use]
pub fn describe_cards(
    app: &App,
    sales: &[CardSale],
    caller: &CallerCredentials,
    texts: Texts,
) -> Vec<(PrintableCard, CardStatus)> {
    let mut described = Vec::new();
    for CardSale { order, message, cards, .. } in sales {
        let Some(details) = app.selling.performance_details_or_draft(order.performance) else { continue };
        let Some(role) = app.selling.order_role(order, caller) else { continue };
        let is_buyer = role == OrderRole::Buyer
            && caller.token.is_none_or(|token| !app.selling.is_member_link(order, token));
        for (index, (state, ticket)) in cards.iter().zip(&order.tickets).enumerate() {
            let seller = OrganizationId::from_owner(details.event.stamp.owner);
            let mut card = describe_card(app, texts, &details.venue, seller, &state.card, ticket.place.price);
            card.name.clone_from(&details.event.facts.title);
            card.message.clone_from(message);
            if matches!(state.status, CardStatus::Active | CardStatus::Empty | CardStatus::Pending)
                && is_buyer
                && app.selling.may_see_ticket_code(order, index, caller)
                && let Some(code) = state.card.code_for_buyer()
            {
                card.code = code.reveal();
                if state.available != ticket.place.price {
                    let original =
                        std::mem::replace(&mut card.value, format_value(texts, &state.card, state.available));
                    let today = texts.format_time(app.now_ms(), &details.zone, 0).text;
                    card.terms
                        .insert(0, texts.with2("card-sale-balance-at", "time", today, "value", original));
                }
            }
            described.push((card, state.status));
        }
    }
    described
}

/// Returns the key of a text about tickets, or for a card sale that of its counterpart.
#[must_use]
pub fn wording(key: &str, is_card_sale: bool) -> &str {
    match key {
        _ if !is_card_sale => key,
        "kept-for" => "card-sale-kept-for",
        "email-hint-buyer" => "card-sale-email-hint",
        "choose-other-tickets" | "choose-seats-again" => "basket-change",
        "your-tickets" => "card-sale-headline",
        "confirmation-sent-to" => "card-sale-sent-to",
        "letter-booked" | "letter-reissued" => "card-sale-booked",
        "letter-booked-words" | "letter-reissued-words" => "card-sale-booked-words",
        "letter-cancelled" | "letter-unfulfilled" => "card-sale-canceled",
        "letter-unpaid-words" => "card-sale-unpaid-words",
        "letter-charged-back-words" => "card-sale-charged-back-words",
        "org-refund-all-words" | "org-refund-tickets-words" => "card-sale-refund-words",
        "org-refund-all" => "card-sale-refund-all",
        "till-refund-card" => "org-refund-confirm",
        "org-refund-tickets" => "card-sale-refund-selected",
        "org-refund-review-tickets" => "card-sale-refund-review",
        _ => key,
    }
}

/// Returns the conditions of a pass, one sentence each. `covered_price` is formatted.
#[must_use]
pub fn pass_terms(texts: Texts, per_performance: u16, covered_price: Option<String>) -> Vec<String> {
    let mut terms = vec![texts.count("card-sale-pass-limit", u64::from(per_performance))];
    terms.extend(covered_price.map(|price| texts.with("card-sale-surcharge", "price", price)));
    terms
}

/// Renders the cards of an order's purchase, or returns `None` if the caller may see no code.
///
/// # Errors
/// If the venue's leader does not respond, or rendering fails.
#[compile_once]
pub(crate) async fn render_sold_cards(
    app: &App,
    order: &Order,
    caller: &CallerCredentials,
    texts: Texts,
) -> Result<Option<Vec<u8>>, Problem> {
    let Some(query) = CardSalesQuery::for_order(order) else { return Ok(None) };
    let venue = Partition::Venue(order.id.partition());
    let sales = app.replica.context().query_owner(app.replica.id(), venue, query).await?;
    let mut cards: Vec<PrintableCard> =
        describe_cards(app, &sales, caller, texts).into_iter().map(|(card, _status)| card).collect();
    cards.retain(|card| !card.code.is_empty());
    if cards.is_empty() {
        return Ok(None);
    }
    if let Some(notice) = test_sale_notice(app, texts, order) {
        for card in &mut cards {
            card.issuer = format!("{notice} · {}", card.issuer);
        }
    }
    let seller = printable_seller(app, order, texts).await?;
    run_render_job(move || render_cards_pdf(&cards, &seller, texts.tag())).await.map(Some)
}

/// Renders a card with its balance and code, for the staff who have just created that code.
///
/// # Errors
/// If the card has no generated code, or rendering fails.
#[compile_once]
pub async fn render_issued_card(app: &App, card: &Card, texts: Texts) -> Result<Vec<u8>, Problem> {
    let venue = app.replica.catalog_cache().read().venue_by_number(card.id.partition()).cloned();
    let (Some(venue), Some(seller), Some(code)) = (venue, card.seller, card.code()) else {
        return Err(Problem::not_found("card"));
    };
    let mut printed = describe_card(app, texts, &venue, seller, card, card.balance);
    printed.name =
        texts.t(if card.pass.is_some() { "card-sale-pass" } else { "card-sale-gift-card" }).into_owned();
    printed.code = code.reveal();
    if app.is_test_mode() && card.origin != CardOrigin::Imported {
        printed.issuer = format!("{} · {}", texts.t("test-mode-sale"), printed.issuer);
    }
    let legal =
        app.selling.brand(seller).map(|brand| format_legal_details(texts, &brand)).unwrap_or_default();
    let mut seller = branded_seller(app, Branding::for_seller(&app.selling, seller), legal).await;
    seller.use_paper_of(&venue.facts.country);
    run_render_job(move || render_cards_pdf(&[printed], &seller, texts.tag())).await
}

/// Responds with the PDF of a booking's cards.
///
/// # Errors
/// `unknown-order`, or `not-found` if it has no card to print.
#[compile_once]
pub async fn cards_pdf_response(
    app: &App,
    context: &RequestContext,
    id: OrderId,
) -> Result<Response, Problem> {
    let caller = context.credentials();
    let (stored, _role) = load_authorized_order(app, id, &caller)?;
    let pdf = render_sold_cards(app, &stored.order, &caller, context.texts()).await?;
    let missing = || Problem::new(kinds::NOT_FOUND).detail("the booking has no valid gift card or pass");
    Ok(named_pdf_response(CARDS_FILE_NAME, pdf.ok_or_else(missing)?))
}

/// Formats an amount of a card, as visits if it is a pass.
fn format_value(texts: Texts, card: &Card, amount: i64) -> String {
    match card.pass {
        Some(pass) => {
            texts.count("cards-visits", amount.checked_div(pass.visit_value).unwrap_or(0).unsigned_abs())
        }
        None => texts.money(amount, card.currency),
    }
}

fn describe_card(
    app: &App,
    texts: Texts,
    venue: &Venue,
    seller: OrganizationId,
    card: &Card,
    price: i64,
) -> PrintableCard {
    let money = |amount: i64| texts.money(amount, card.currency);
    let zone = app.replica.catalog_cache().read().time_zone(venue.id);
    let venue = &venue.facts;
    let brand = Branding::for_seller(&app.selling, seller);
    let shop = Shop::of_seller(&app.replica, seller);
    let url = shop.canonical_url(&app.replica, &app.shop_url(), &shop.path("/"));
    let mut printed = PrintableCard::default();
    printed.issuer.clone_from(&venue.name);
    printed.color = brand.dark_color();
    printed.terms = vec![
        texts.with("card-sale-how-to-pay", "url", url),
        texts.with("card-sale-how-to-check", "link", texts.t("card-sale-link").into_owned()),
        texts.with2("card-sale-only-at", "venue", &venue.name, "address", format_street_address(venue)),
    ];
    printed.value = format_value(texts, card, price);
    if let Some(pass) = card.pass {
        printed.terms.extend(pass_terms(texts, pass.per_performance, pass.covers_up_to.map(money)));
    } else {
        printed.terms.push(texts.t("card-sale-in-parts").into_owned());
    }
    printed.terms.push(match card.expires_at_ms {
        Some(at_ms) => {
            texts.with("cards-valid-until", "date", texts.format_time(at_ms.saturating_sub(1), &zone, 0).text)
        }
        None => texts.t("cards-no-expiry").into_owned(),
    });
    printed
}
