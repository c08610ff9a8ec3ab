//! `/organizer/gift-cards/{id}`: showing and changing a card, and the pages that issue and import cards.

use askama::Template;
use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_formats::datetime;
use marquee_formats::forms::amount::{normalize_currency_code, parse_amount};
use marquee_formats::numbers::parse_integer;
use marquee_http::extract::Id;
use marquee_ledger::gift_cards::{Card, CardEntry, CardOrigin, CardState, CardStatus, CardTerms};
use marquee_ledger::ids::CardId;
use marquee_ledger::money::Initiator;
use marquee_ledger::{AccountId, BookingNumber, VenueId};
use marquee_services::accounting::statements::parse_currency;
use marquee_services::context::access::require_capability;
use marquee_services::gift_cards::{
    CardChange, CardChangeValues, VenueCards, change_card_with, load_card, with_visits,
};
use marquee_services::imports::{card_file, order_file};
use marquee_services::problem::Problem;
use marquee_state::catalog::terms::country_currency;
use marquee_views::gift_cards::sold_cards::render_issued_card;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment,
};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::gift_cards::balance::CardView;
use crate::imports::orders::SheetImportPage;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};
use crate::support::staff_names::load_account_names;

const CHANGES: [(&str, CardChange); 7] = [
    ("block", CardChange::Block),
    ("unblock", CardChange::Unblock),
    ("replace", CardChange::Replace),
    ("extend", CardChange::Extend),
    ("correct", CardChange::Correct),
    ("pay-out", CardChange::PayOut),
    ("write-off", CardChange::WriteOff),
];

/// A card with the form that changes it, or only a form for a venue's cards.
#[derive(Template)]
#[template(path = "gift_cards/staff/gift_card.html")]
pub(super) struct CardPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    shown: Option<CardView>,
    /// The code that this request created.
    new_code: Option<String>,
    /// Its PDF in Base64. The page embeds it, so that no URL can return the code again.
    new_pdf: Option<String>,
    history: Vec<HistoryRow>,
    /// A sentence above the form.
    pub(crate) note: Option<String>,
    pub(crate) form: Option<FormView>,
}

struct HistoryRow {
    event: String,
    /// The order's path and number.
    order: Option<(String, String)>,
    detail: String,
    amount: String,
}

/// Returns the venues that the caller owns or sells at as a guest, sorted by name. Those with cards on sale come first.
pub(super) fn selling_venues(organizer: &OrganizerContext) -> Vec<(String, VenueId)> {
    let grant = &organizer.grant;
    let catalog = organizer.app.replica.catalog_cache().read();
    let mut venues: Vec<_> = grant
        .venues(&catalog)
        .chain(catalog.seller_venues(grant.organization))
        .filter(|venue| grant.covers(grant.organization.owner(), Some(venue.id.partition())))
        .map(|venue| (venue.facts.name.clone(), venue.id))
        .collect();
    venues.sort();
    venues.dedup();
    let with_cards = catalog.card_venues(grant.organization);
    venues.sort_by_key(|(_name, id)| !with_cards.contains(id));
    venues
}

pub(crate) async fn show_card(organizer: OrganizerContext, Id(id): Id<CardId>) -> Result<Response, Problem> {
    render_card(&organizer, id, None).await
}

pub(crate) async fn submit_change(
    organizer: OrganizerContext,
    Id(id): Id<CardId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let chosen = CHANGES.into_iter().find(|(name, _change)| *name == posted.form.get("change"));
    let (_name, change) = chosen.ok_or_else(|| Problem::invalid("/change", "must not be empty"))?;
    let context = organizer.context();
    let (state, _history) = load_card(&context, id).await?;
    let mut form_state = FormState::from_submission(&posted);
    let values = parse_change(&posted.form, change, &state.card);
    let warning = values.as_ref().ok().and_then(|values| describe_increase(&organizer, &state.card, values));
    if !form_state.confirm_warnings(warning.into_iter().collect()) {
        return organizer.show_rejected_form(&form_state, &card_page(&organizer, id, &form_state).await?);
    }
    let changed = match values {
        Ok(values) => {
            change_card_with(
                &context,
                posted.idempotency_key(),
                id,
                change,
                values,
                &posted.form.get("reason"),
            )
            .await
        }
        Err(problem) => Err(problem),
    };
    match form_state.record_result(changed, first_pointer_segment)? {
        Some(state) if change == CardChange::Replace => render_card(&organizer, id, Some(&state.card)).await,
        Some(_state) => Ok(redirect_to(&format!("/organizer/gift-cards/{id}"))),
        None => organizer.show_rejected_form(&form_state, &card_page(&organizer, id, &form_state).await?),
    }
}

/// Describes a correction that more than doubles the balance. It may be a typing error, which the holder could spend at once.
fn describe_increase(organizer: &OrganizerContext, card: &Card, values: &CardChangeValues) -> Option<String> {
    let before = values.expected_balance?;
    let after = values.balance.filter(|after| *after > before.saturating_mul(2))?;
    let localizer = &organizer.localizer;
    let format = |amount: i64| match card.pass.and_then(|pass| amount.checked_div(pass.visit_value)) {
        Some(visits) => localizer.count("cards-visits", visits.unsigned_abs()),
        None => localizer.format_money(amount, card.currency),
    };
    Some(localizer.texts().with2("cards-correct-increase", "before", format(before), "after", format(after)))
}

/// Reads only the fields of the chosen change, because the form also submits the hidden ones.
fn parse_change(fields: &FormValues, change: CardChange, card: &Card) -> Result<CardChangeValues, Problem> {
    let amount = |name: &str| {
        let Some(text) = fields.get_non_empty(name) else { return Ok(None) };
        let parsed = match card.pass {
            Some(pass) => parse_integer::<i64>(&text, name)
                .map(|visits| visits.saturating_mul(pass.visit_value))
                .ok_or_else(|| "must be a whole number".to_owned()),
            None => parse_amount(&text, card.currency).map_err(|error| error.to_string()),
        };
        parsed.map(Some).map_err(|detail| Problem::invalid(&format!("/{name}"), &detail))
    };
    let mut values = CardChangeValues::default();
    if change == CardChange::Extend {
        values.expires_at = fields.get_non_empty("expires_at");
    } else if change == CardChange::Correct {
        values.expected_balance = fields.get("expected_balance").parse().ok();
        values.balance = amount("balance")?;
    } else if change == CardChange::PayOut {
        values.expected_balance = fields.get("expected_balance").parse().ok();
        values.amount = amount("amount")?;
        values.is_cash = fields.get("method") == "cash";
    }
    Ok(values)
}

async fn render_card(
    organizer: &OrganizerContext,
    id: CardId,
    with_new_code: Option<&Card>,
) -> Result<Response, Problem> {
    let mut page = card_page(organizer, id, &FormState::from_fields(FormValues::default())).await?;
    if let Some(card) = with_new_code {
        page.new_code = card.code().map(|code| code.reveal());
        // Staff need the code even if its PDF fails.
        let pdf = render_issued_card(&organizer.app, card, organizer.localizer.texts()).await;
        page.new_pdf = pdf.ok().map(|bytes| data_encoding::BASE64.encode(&bytes));
    }
    organizer.render(&page)
}

async fn card_page(
    organizer: &OrganizerContext,
    id: CardId,
    form_state: &FormState,
) -> Result<CardPage, Problem> {
    let localizer = &organizer.localizer;
    let (state, history) = load_card(&organizer.context(), id).await?;
    let accounts: Vec<AccountId> = history.iter().filter_map(acting_account).collect();
    let names = load_account_names(&organizer.page_context, accounts.into_iter()).await;
    let zone = time_zone(organizer, id.partition());
    let mut page =
        empty_page(organizer, localizer.texts().word("cards-origin", state.card.origin.name()), form_state);
    page.shown = Some(CardView::new(&organizer.page_context, &state));
    for entry in history {
        let mut details = vec![localizer.format_time(entry.at_ms, &zone).text];
        details.extend(acting_account(&entry).and_then(|account| names.get(&account)).cloned());
        details.extend(Some(entry.reason).filter(|reason| !reason.is_empty()));
        page.history.push(HistoryRow {
            event: localizer.texts().word("cards-event", entry.event.name()),
            order: entry
                .order
                .map(|order| (organizer.order_path(order), BookingNumber::from(order).to_string())),
            detail: details.join(" · "),
            amount: if entry.amount == 0 {
                String::new()
            } else {
                localizer.format_money(entry.amount, state.card.currency)
            },
        });
    }
    page.form = change_form(organizer, &state, form_state);
    Ok(page)
}

fn change_form(organizer: &OrganizerContext, state: &CardState, form_state: &FormState) -> Option<FormView> {
    let localizer = &organizer.localizer;
    let card = &state.card;
    let changes: Vec<_> =
        CHANGES.into_iter().filter(|(_name, change)| is_offered(organizer, state, *change)).collect();
    let option = |name: &str| FieldOption::new(name, localizer.texts().word("cards-action", name));
    let options = changes.iter().map(|change| option(change.0)).collect();
    // A pass is changed in visits.
    let amount = |name: &str, money_label: &str, visits_label: &str| match card.pass {
        Some(_pass) => Field::number(name, localizer.t(visits_label)),
        None => Field::amount(name, localizer.t(money_label)),
    };
    let (correction_hint, payout_hint) = hints(organizer, state);
    let methods =
        ["bank", "cash"].map(|name| FieldOption::new(name, localizer.texts().word("cards-paid-by", name)));
    let details = [
        ("extend", Field::with_kind("date", "expires_at", localizer.t("cards-new-expiry"))),
        ("correct", amount("balance", "cards-new-balance", "cards-new-visits").with_hint(correction_hint)),
        ("pay-out", amount("amount", "cards-payout-amount", "cards-payout-visits").with_hint(payout_hint)),
        ("pay-out", Field::select("method", localizer.t("cards-payout-method"), methods.into())),
    ];
    let mut fields = vec![Field::select("change", localizer.t("cards-action"), options).required()];
    for (name, field) in details {
        // A rejected change keeps its fields, even if the card no longer allows it.
        if changes.iter().any(|change| change.0 == name) || form_state.fields.get("change") == name {
            fields.push(field.required().shown_when("change", &[name]));
        }
    }
    fields.push(Field::text("reason", localizer.t("org-reason")).required());
    let group =
        FieldGroup::new(localizer.t("cards-change"), fields).with_hint(localizer.t("cards-change-hint"));
    let form =
        FormView::new(localizer, format!("/organizer/gift-cards/{}", card.id), vec![group], form_state);
    (!changes.is_empty()).then(|| form.with_hidden_field("expected_balance", card.balance.to_string()))
}

/// Returns the consequences of a correction and of a payout.
fn hints(organizer: &OrganizerContext, state: &CardState) -> (String, String) {
    let localizer = &organizer.localizer;
    let card = &state.card;
    let mut payable = localizer.format_money(state.payable(), card.currency);
    if let Some(visits) = card.pass.and_then(|pass| state.payable().checked_div(pass.visit_value)) {
        payable = format!("{} ({payable})", localizer.count("cards-visits", visits.unsigned_abs()));
    }
    let mut correction = vec![localizer.t("cards-correct-hint")];
    let mut payout = vec![localizer.with("cards-payout-hint", "amount", &payable)];
    if state.status == CardStatus::Expired {
        correction.push(localizer.t("cards-correct-expired"));
    }
    if card.origin == CardOrigin::Imported && organizer.app.is_test_mode() {
        correction.push(localizer.t("cards-correct-test-mode"));
        payout.push(localizer.t("cards-payout-test-mode"));
    }
    (correction.join(" "), payout.join(" "))
}

fn is_offered(organizer: &OrganizerContext, state: &CardState, change: CardChange) -> bool {
    let card = &state.card;
    let applies = match change {
        CardChange::Block => !card.is_blocked,
        CardChange::Unblock => card.is_blocked,
        CardChange::Extend => card.expires_at_ms.is_some() && state.status != CardStatus::Canceled,
        CardChange::Correct => state.is_funded(),
        CardChange::PayOut => state.payable() > 0,
        CardChange::Replace | CardChange::WriteOff => true,
    };
    let context = organizer.context();
    let is_allowed = |seller| {
        context.account().is_ok_and(|claims| {
            require_capability(context.replica(), claims, change.capability(), seller).is_ok()
        })
    };
    applies && organizer.grant.has(change.permission()) && card.seller.is_some_and(is_allowed)
}

pub(crate) async fn show_issue_form(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
) -> Result<Response, Problem> {
    let form_state =
        FormState::from_fields(FormValues::from_pairs([("currency", default_currency(&organizer, id))]));
    organizer.render(&issue_page(&organizer, id, &form_state)?)
}

pub(crate) async fn issue_card(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = organizer.context();
    let cards = VenueCards::new(&context, organizer.grant.organization, id)?;
    let issued = match parse_terms(&posted.form, &time_zone(&organizer, id.partition())) {
        Ok(terms) => cards.issue(&context, posted.idempotency_key(), terms, &posted.form.get("reason")).await,
        Err(problem) => Err(problem),
    };
    let mut form_state = FormState::from_submission(&posted);
    match form_state.record_result(issued, first_pointer_segment)? {
        Some(state) => render_card(&organizer, state.card.id, Some(&state.card)).await,
        None => organizer.show_rejected_form(&form_state, &issue_page(&organizer, id, &form_state)?),
    }
}

fn parse_terms(fields: &FormValues, zone: &TimeZone) -> Result<CardTerms, Problem> {
    let currency = parse_currency(&normalize_currency_code(&fields.get("currency")))?;
    let amount = parse_amount(&fields.get("amount"), currency)
        .map_err(|error| Problem::invalid("/amount", &error.to_string()))?;
    let expiry = fields.get_non_empty("expires_at").map(|day| datetime::parse_end_ms(&day, zone)).transpose();
    let mut terms = CardTerms::new(currency, amount);
    terms.expires_at_ms = expiry.map_err(|detail| Problem::invalid("/expires_at", &detail))?;
    // Zero is rejected with the allowed range.
    let number =
        |name: &str| fields.get_non_empty(name).map(|text| parse_integer::<u16>(&text, name).unwrap_or(0));
    let Some(visits) = number("visits") else { return Ok(terms) };
    with_visits(terms, visits, number("visits_per_performance"))
}

fn issue_page(
    organizer: &OrganizerContext,
    venue: VenueId,
    form_state: &FormState,
) -> Result<CardPage, Problem> {
    let localizer = &organizer.localizer;
    let fields = vec![
        Field::amount("amount", localizer.t("org-amount")).required(),
        Field::text("currency", localizer.t("org-currency")).required(),
        Field::text("reason", localizer.t("org-reason")).required(),
        Field::with_kind("date", "expires_at", localizer.t("card-import-field-expires")),
    ];
    let group =
        FieldGroup::new(venue_name(organizer, venue)?, fields).with_hint(localizer.t("cards-issue-hint"));
    let visits = vec![
        Field::number("visits", localizer.t("card-sale-visit-count")),
        Field::number("visits_per_performance", localizer.t("card-sale-per-performance")),
    ];
    let pass = FieldGroup::new(localizer.t("card-sale-pass"), visits)
        .with_hint(localizer.t("cards-issue-pass-hint"));
    let form = FormView::new(
        localizer,
        format!("/organizer/venues/{venue}/gift-cards/new"),
        vec![group, pass],
        form_state,
    );
    let mut page = empty_page(organizer, localizer.t("cards-issue"), form_state);
    page.form = Some(form.with_submit_label(localizer.t("cards-issue")));
    Ok(page)
}

pub(crate) async fn show_import(
    organizer: OrganizerContext,
    Id(id): Id<VenueId>,
) -> Result<Response, Problem> {
    let api = format!("/v1/venues/{id}/gift-card-imports");
    let mut page =
        SheetImportPage::new(&organizer, "card-import", api, card_file::FIELD_NAMES, order_file::ROWS_MAX);
    page.subject = Some(venue_name(&organizer, id)?);
    page.currency = Some(default_currency(&organizer, id));
    organizer.render(&page)
}

pub(super) fn empty_page(organizer: &OrganizerContext, heading: String, form_state: &FormState) -> CardPage {
    CardPage {
        frame: organizer.layout(NavItem::Organize),
        trail: Vec::new(),
        heading,
        problem: form_state.problem_view(),
        shown: None,
        new_code: None,
        new_pdf: None,
        history: Vec::new(),
        note: None,
        form: None,
    }
}

const fn acting_account(entry: &CardEntry) -> Option<AccountId> {
    if let Initiator::Account(account) = entry.by { Some(account) } else { None }
}

pub(super) fn venue_name(organizer: &OrganizerContext, id: VenueId) -> Result<String, Problem> {
    let found = selling_venues(organizer).into_iter().find(|venue| venue.1 == id);
    found.map(|venue| venue.0).ok_or_else(|| Problem::not_found("venue"))
}

pub(super) fn time_zone(organizer: &OrganizerContext, venue: u32) -> TimeZone {
    let catalog = organizer.app.replica.catalog_cache().read();
    catalog.venue_by_number(venue).map_or(TimeZone::UTC, |venue| catalog.time_zone(venue.id))
}

/// Returns the currency of the venue's next performance, or else that of its country.
fn default_currency(organizer: &OrganizerContext, venue: VenueId) -> String {
    let catalog = organizer.app.replica.catalog_cache().read();
    let next =
        catalog.upcoming_at_venue(venue, organizer.localizer.now_ms()).next().map(|next| next.sale.currency);
    let currency = next.or_else(|| country_currency(&catalog.venue(venue)?.facts.country));
    currency.map(|currency| currency.to_string()).unwrap_or_default()
}
