//! `/venues/{id}/gift-cards`: choosing a gift card or pass. Paying for it is the ordinary checkout.

use std::sync::Arc;

use askama::Template;
use axum::response::Response;
use marquee_formats::forms::amount::{format_for_input, parse_amount};
use marquee_formats::numbers::parse_integer;
use marquee_http::extract::Id;
use marquee_ledger::gift_cards::products::{
    CARDS_PER_ORDER_MAX, CardHoldRequest, CardProduct, CardProductKind, MESSAGE_CHARS_MAX,
};
use marquee_ledger::{HoldId, OrganizationId, PerformanceId, VenueId};
use marquee_services::gift_cards::products::list_products;
use marquee_services::gift_cards::sales;
use marquee_services::problem::{Problem, kinds};
use marquee_texts::Texts;
use marquee_views::checkout::links::card_shop_path;
use marquee_views::gift_cards::sold_cards::pass_terms;
use serde::Deserialize;

use crate::holds::seat_selection::place_fresh_hold;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageContext, PageLayout, PostedForm, random_token, redirect_to};

#[derive(Template)]
#[template(path = "gift_cards/card_shop.html")]
struct CardShopPage {
    frame: PageLayout,
    heading: String,
    venue: VenueId,
    venue_name: String,
    /// The paths and names of the seller's other venues that sell cards.
    other_venues: Vec<(String, String)>,
    products: Vec<ProductView>,
    problem: Option<ProblemView>,
    request: String,
    quantity_max: u16,
    message_chars_max: usize,
}

/// A product in the visitor's language.
#[derive(Default)]
pub(crate) struct ProductView {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) is_on_sale: bool,
    /// The range of a gift card's amounts, or a pass's visits and price.
    pub(crate) price: String,
    /// The conditions, one sentence each.
    pub(crate) terms: Vec<String>,
    is_pass: bool,
    /// The suggested amounts, as form value and label.
    amounts: Vec<(String, String)>,
    entered: CardForm,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(crate) struct CardForm {
    product: String,
    /// A suggested amount. If it is empty, `other_amount` applies.
    amount: String,
    other_amount: String,
    quantity: String,
    message: String,
}

impl ProductView {
    pub(crate) fn new(texts: Texts, id: PerformanceId, product: &CardProduct) -> Self {
        let money = |amount: i64| texts.money(amount, product.currency);
        let mut view = Self {
            id: id.to_string(),
            name: product.name.clone(),
            is_on_sale: product.is_on_sale,
            ..Self::default()
        };
        if let CardProductKind::GiftCard { ref suggested, min, max } = product.kind {
            view.price = texts.price_range([min, max].into_iter(), product.currency);
            view.terms.push(texts.t("card-sale-in-parts").into_owned());
            view.amounts = suggested
                .iter()
                .map(|amount| (format_for_input(*amount, product.currency), money(*amount)))
                .collect();
        } else if let CardProductKind::Pass { visits, per_performance, covers_up_to, .. } = product.kind {
            let price = money(product.price(None).unwrap_or_default());
            view.price = format!("{} · {price}", texts.count("cards-visits", u64::from(visits)));
            view.terms = pass_terms(texts, per_performance, covers_up_to.map(money));
            view.is_pass = true;
        }
        view.terms.push(match product.valid_days {
            Some(days) => texts.count("card-sale-valid-for", u64::from(days)),
            None => texts.t("cards-no-expiry").into_owned(),
        });
        view.entered.amount = view.amounts.first().map(|first| first.0.clone()).unwrap_or_default();
        view.entered.quantity = "1".to_owned();
        view
    }
}

/// Returns the products of a venue that can be bought online now.
pub(crate) fn products_on_sale(
    page_context: &PageContext,
    venue: VenueId,
) -> Result<Vec<(PerformanceId, Arc<CardProduct>)>, Problem> {
    let app = &page_context.app;
    let mut products = list_products(&page_context.context(), venue)?;
    let is_online = app.replica.context().has_gateway() && !app.is_box_office_only(venue.partition());
    products
        .retain(|(id, product)| is_online && product.is_on_sale && !app.selling.is_online_sale_stopped(*id));
    Ok(products)
}

pub(crate) async fn show_card_shop(
    page_context: PageContext,
    Id(venue): Id<VenueId>,
) -> Result<Response, Problem> {
    page_context.render(&build_page(&page_context, venue)?)
}

/// Holds the chosen cards, and redirects to the checkout.
pub(crate) async fn submit_cards(
    page_context: PageContext,
    Id(venue): Id<VenueId>,
    posted: PostedForm<CardForm>,
) -> Result<Response, Problem> {
    let mut page = build_page(&page_context, venue)?;
    let problem = match place_hold(&page_context, venue, &posted).await {
        Ok(hold) => return Ok(redirect_to(&format!("/checkout/{hold}"))),
        Err(problem) if problem.status().is_server_error() => return Err(problem),
        Err(problem) => problem,
    };
    let texts = page_context.texts();
    let mut words = Some(texts.t("card-sale-unavailable").into_owned());
    if let Some(product) = page.products.iter_mut().find(|product| product.id == posted.form.product) {
        product.entered = posted.form.clone();
        words = problem.errors().first().map(|error| match error.pointer.as_str() {
            "/amount" => texts.with("card-sale-wrong-amount", "range", &product.price),
            "/quantity" => texts.with("card-sale-wrong-quantity", "most", CARDS_PER_ORDER_MAX),
            _message => texts.with("card-sale-wrong-message", "most", MESSAGE_CHARS_MAX),
        });
    }
    page.problem = Some(
        words.map_or_else(|| ProblemView::new(&problem), |words| ProblemView::with_words(&problem, words)),
    );
    page_context.render_with_status(problem.status(), &page)
}

async fn place_hold(
    page_context: &PageContext,
    venue: VenueId,
    posted: &PostedForm<CardForm>,
) -> Result<HoldId, Problem> {
    let context = page_context.context();
    let form = &posted.form;
    let chosen =
        list_products(&context, venue)?.into_iter().find(|(id, _product)| id.to_string() == form.product);
    let (id, product) = chosen.ok_or_else(|| Problem::new(kinds::NOT_FOUND))?;
    let secret = posted.derive_token();
    let amount = if form.amount.is_empty() { &form.other_amount } else { &form.amount };
    let mut request = CardHoldRequest::new(id, page_context.hold_owner(secret), secret);
    request.amount = parse_amount(amount, product.currency).ok();
    request.quantity = parse_integer(&form.quantity, "quantity").unwrap_or(0);
    request.message.clone_from(&form.message);
    let place = |key| sales::hold_cards(&context, key, request.clone());
    place_fresh_hold(page_context, posted.content_idempotency_key(), place).await
}

fn build_page(page_context: &PageContext, id: VenueId) -> Result<CardShopPage, Problem> {
    let app = &page_context.app;
    let texts = page_context.texts();
    let products = products_on_sale(page_context, id)?;
    let has_passes = products.iter().any(|(_id, product)| product.visits().is_some());
    let catalog = app.replica.catalog_cache().read();
    let venue = catalog.venue(id).ok_or_else(|| Problem::not_found("venue"))?;
    let seller = OrganizationId::from_owner(venue.stamp.owner);
    // A guest's own host serves the venue's page, but not its owner's cards.
    if page_context.root_shop().seller().is_some_and(|host| host != seller) {
        return Err(Problem::not_found("venue"));
    }
    let others = catalog.card_venues(seller).into_iter().filter(|other| *other != id);
    let other_venues = others
        .filter_map(|other| Some((card_shop_path(other), catalog.venue(other)?.facts.name.clone())))
        .collect();
    Ok(CardShopPage {
        frame: page_context.seller_layout(NavItem::Elsewhere, seller),
        heading: texts.t(if has_passes { "cards-title" } else { "card-sale-link" }).into_owned(),
        venue: id,
        venue_name: venue.facts.name.clone(),
        other_venues,
        products: products.iter().map(|(id, product)| ProductView::new(texts, *id, product)).collect(),
        problem: None,
        request: random_token(),
        quantity_max: CARDS_PER_ORDER_MAX,
        message_chars_max: MESSAGE_CHARS_MAX,
    })
}
