//! `/organizer/venues/{id}/card-products`: the gift cards and passes that a venue sells, and the form for one.

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use marquee_formats::forms::amount::{format_for_input, normalize_currency_code, parse_amount};
use marquee_http::extract::Id;
use marquee_ledger::gift_cards::products::{CardProduct, CardProductKind, NAME_CHARS_MAX};
use marquee_ledger::{Currency, PerformanceId, VenueId};
use marquee_payments::stripe;
use marquee_services::accounting::statements::parse_currency;
use marquee_services::gift_cards::products::{delete_product, list_products, save_product};
use marquee_services::problem::Problem;
use marquee_state::catalog::entity::Venue;
use marquee_state::catalog::terms::country_currency;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{Field, FieldErrors, FieldGroup, FieldOption, FormValues, FormView};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::back_office::view_models::Breadcrumb;
use crate::gift_cards::shop::ProductView;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{EmptyForm, NavItem, PageContext, PageLayout, PostedForm, redirect_to};

#[derive(Template)]
#[template(path = "gift_cards/staff/card_products.html")]
struct CardProductsPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    venue: VenueId,
    products: Vec<ProductView>,
    shows_form: bool,
    form: FormView,
    /// The path that deletes the product being edited.
    deletion: Option<String>,
}

/// Lists the products. With `?product=`, or if there are none, shows the form instead.
pub(crate) async fn show_products(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let venue = organizer.load_venue(id)?;
    let products = list_products(&organizer.context(), id)?;
    let chosen = FormValues::from_query(&uri).get("product");
    let form = match products.iter().find(|(id, _product)| id.to_string() == chosen) {
        Some((id, product)) => FormState::for_edit(stored_values(*id, product)),
        None => FormState::from_fields(default_values(&organizer, &venue, !products.is_empty())),
    };
    let mut page = build_page(&organizer, &venue, &form)?;
    page.shows_form = products.is_empty() || !chosen.is_empty();
    organizer.render(&page)
}

pub(crate) async fn submit_product(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let venue = organizer.load_venue(id)?;
    let mut form = FormState::from_submission(&posted);
    let context = organizer.context();
    let edited: Option<PerformanceId> = posted.form.get("product").parse().ok();
    let products = list_products(&context, id)?;
    if let Some((known, product)) = products.iter().find(|(known, _product)| Some(*known) == edited) {
        form = form.merged_with(&stored_values(*known, product));
    }
    let field_of = |pointer: &str| pointer.rsplit('/').next().unwrap_or_default().to_owned();
    let currency = parse_currency(&normalize_currency_code(&form.fields.get("currency")));
    if !form.has_conflict()
        && let Some(currency) = form.record_result(currency, field_of)?
        && let Some(product) = parse_product(&form.fields, currency, &mut form.errors)
    {
        let saved = save_product(&context, posted.idempotency_key(), id, edited, product).await;
        if form.record_result(saved, field_of)?.is_some() {
            return Ok(redirect_to(&products_path(id)));
        }
    }
    organizer.show_rejected_form(&form, &build_page(&organizer, &venue, &form)?)
}

pub(crate) async fn submit_deletion(
    page_context: PageContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    let venue = delete_product(&page_context.context(), posted.idempotency_key(), id).await?;
    Ok(redirect_to(&products_path(venue)))
}

fn products_path(venue: VenueId) -> String {
    format!("/organizer/venues/{venue}/card-products")
}

/// Returns `None` after recording an error. An empty required field counts as 0, which the use case rejects.
fn parse_product(values: &FormValues, currency: Currency, errors: &mut FieldErrors) -> Option<CardProduct> {
    let parse = |name: &str, text: &str, errors: &mut FieldErrors| {
        parse_amount(text, currency).map_err(|error| errors.add(name, error.to_string())).ok()
    };
    let amount = |name: &str, errors: &mut FieldErrors| parse(name, &values.get_non_empty(name)?, errors);
    let kind = if values.get("kind") == "pass" {
        CardProductKind::Pass {
            visits: values.parse_number("visits", errors).unwrap_or_default(),
            visit_value: amount("visit_value", errors).unwrap_or_default(),
            per_performance: values.parse_number("visits_per_performance", errors).unwrap_or_default(),
            covers_up_to: amount("covers_up_to", errors),
        }
    } else {
        let suggested = values.get_list("suggested_amounts");
        CardProductKind::GiftCard {
            suggested: suggested.iter().filter_map(|text| parse("suggested_amounts", text, errors)).collect(),
            min: amount("min_amount", errors).unwrap_or_default(),
            max: amount("max_amount", errors).unwrap_or_default(),
        }
    };
    let mut product = CardProduct::new(values.get("name"), currency, kind);
    product.valid_days = values.parse_number("valid_days", errors);
    product.is_on_sale = values.contains("on_sale");
    errors.is_empty().then_some(product)
}

/// A venue's first product is usually its gift card, and any further one a pass.
fn default_values(organizer: &OrganizerContext, venue: &Venue, is_pass: bool) -> FormValues {
    let catalog = organizer.app.replica.catalog_cache().read();
    let latest = catalog.venue_schedule(venue.id, 0..u64::MAX).next_back().map(|latest| latest.sale.currency);
    let currency = latest.or_else(|| country_currency(&venue.facts.country));
    let mut values = FormValues::from_pairs([
        ("kind", if is_pass { "pass" } else { "gift_card" }),
        ("visits", "10"),
        ("visits_per_performance", "2"),
        ("on_sale", "true"),
    ]);
    values
        .push("name", organizer.localizer.t(if is_pass { "card-sale-pass" } else { "card-sale-gift-card" }));
    let Some(currency) = currency else { return values };
    values.push("currency", currency.to_string());
    // The gateway's minimum tells roughly what the currency is worth.
    let mut unit = 100_i64;
    while 2 * unit < stripe::minimum_charge(currency.code()) {
        unit *= 10;
    }
    let amount = |units: i64| format_for_input(units * unit, currency);
    values.set_list("suggested_amounts", vec![amount(25), amount(50), amount(100)]);
    values.push("min_amount", amount(10));
    values.push("max_amount", amount(250));
    values
}

fn stored_values(id: PerformanceId, product: &CardProduct) -> FormValues {
    let amount = |amount: i64| format_for_input(amount, product.currency);
    let mut values = FormValues::from_pairs([
        ("product", id.to_string()),
        ("name", product.name.clone()),
        ("currency", product.currency.to_string()),
        ("valid_days", product.valid_days.map(|days| days.to_string()).unwrap_or_default()),
    ]);
    values.push_checkbox("on_sale", "true", product.is_on_sale);
    if let CardProductKind::GiftCard { ref suggested, min, max } = product.kind {
        values.push("kind", "gift_card");
        values.set_list("suggested_amounts", suggested.iter().copied().map(amount).collect());
        values.push("min_amount", amount(min));
        values.push("max_amount", amount(max));
    } else if let CardProductKind::Pass { visits, visit_value, per_performance, covers_up_to } = product.kind
    {
        values.push("kind", "pass");
        values.push("visits", visits.to_string());
        values.push("visit_value", amount(visit_value));
        values.push("visits_per_performance", per_performance.to_string());
        values.push("covers_up_to", covers_up_to.map(amount).unwrap_or_default());
    }
    values
}

fn build_page(
    organizer: &OrganizerContext,
    venue: &Venue,
    form: &FormState,
) -> Result<CardProductsPage, Problem> {
    let localizer = &organizer.localizer;
    let products = list_products(&organizer.context(), venue.id)?;
    let edited = form.fields.get("product").parse::<PerformanceId>().ok();
    let fixed_kind = edited.map(|_id| form.fields.get("kind"));
    Ok(CardProductsPage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![
            Breadcrumb::dashboard(localizer),
            Breadcrumb::new(format!("/organizer/venues/{}", venue.id), venue.facts.name.clone()),
        ],
        heading: localizer.t("cards-title"),
        problem: form.problem_view(),
        venue: venue.id,
        products: products
            .iter()
            .map(|(id, product)| ProductView::new(localizer.texts(), *id, product))
            .collect(),
        shows_form: true,
        form: FormView::new(
            localizer,
            products_path(venue.id),
            field_groups(localizer, fixed_kind.as_deref()),
            form,
        )
        .with_hidden_field("product", form.fields.get("product"))
        .with_submit_label(localizer.t("org-save")),
        deletion: edited.map(|id| format!("/organizer/card-products/{id}/deletion")),
    })
}

fn field_groups(localizer: &Localizer, fixed_kind: Option<&str>) -> Vec<FieldGroup> {
    let t = |key: &str| localizer.t(key);
    let mut kinds = vec![
        FieldOption::new("gift_card", t("card-sale-gift-card")),
        FieldOption::new("pass", t("card-sale-pass")),
    ];
    kinds.retain(|option| fixed_kind.is_none_or(|kind| kind == option.value));
    let general = vec![
        Field::select("kind", t("card-sale-kind"), kinds).required(),
        Field::text("name", t("name")).with_max_chars(NAME_CHARS_MAX).required(),
        Field::text("currency", t("org-currency")).with_hint(t("org-currency-hint")).required(),
        Field::number("valid_days", t("card-sale-valid-days")).with_hint(t("card-sale-valid-days-hint")),
        Field::checkbox("on_sale", t("card-sale-on-sale")),
    ];
    let gift_card = vec![
        Field::amount("suggested_amounts", t("card-sale-suggested")).repeated(),
        Field::amount("min_amount", t("card-sale-min")).required(),
        Field::amount("max_amount", t("card-sale-max")).required(),
    ];
    let pass = vec![
        Field::number("visits", t("card-sale-visit-count")).required(),
        Field::amount("visit_value", t("card-sale-visit-value"))
            .with_hint(t("card-sale-visit-value-hint"))
            .required(),
        Field::number("visits_per_performance", t("card-sale-per-performance")).required(),
        Field::amount("covers_up_to", t("card-sale-covers")).with_hint(t("card-sale-covers-hint")),
    ];
    vec![
        FieldGroup::new(String::new(), general),
        FieldGroup::new(t("card-sale-gift-card"), gift_card).shown_when("kind", &["gift_card"]),
        FieldGroup::new(t("card-sale-pass"), pass).shown_when("kind", &["pass"]),
    ]
}
