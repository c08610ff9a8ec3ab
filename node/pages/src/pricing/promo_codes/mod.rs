//! `/organizer/events/{id}/promo-codes`: an event's promo codes, their links and exports, and the form for new ones.

mod edit;

use std::collections::{BTreeMap, BTreeSet};

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use futures_util::stream::{StreamExt, TryStreamExt};
use jiff::tz::TimeZone;
use marquee_formats::forms::amount::{normalize_currency_code, parse_amount};
use marquee_http::extract::{Id, Query};
use marquee_http::responses::streaming::stream_batches;
use marquee_ledger::pricing::Reduction;
use marquee_ledger::pricing::promo_codes::{
    CodeChange, CodeUsage, MAX_CODE_CHARS, MAX_CODE_TEXT_CHARS, PromoCode,
};
use marquee_ledger::{Currency, EventId, PerformanceId, VenueId};
use marquee_services::pricing::promo_management;
use marquee_services::pricing::promo_management::{PercentInput, PromoCodeForm, WaivedFees};
use marquee_services::problem::{Problem, kinds};
use marquee_state::sanitize::normalize_promo_code;
use marquee_views::pricing::reductions::reduction_fields;
use serde::Deserialize;

use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldGroup, FieldOption, FormValues, FormView, first_pointer_segment,
};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::spreadsheet::{Cell, Format, ROW_BATCH_SIZE, Row, Spreadsheet};
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::formatting::url_encode;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, redirect_to};

const CODES_PER_PAGE: usize = 20;
/// Maximum number of performances that a link can lead to. Buyers reach later ones from the event page.
const LINK_TARGETS_MAX: usize = 100;
/// The API's discount fields. The form has one choice among them, and one value.
const DISCOUNT_KINDS: [&str; 3] = ["percent_off", "amount_off", "set_price"];
const DISCOUNT_VALUE: &str = "discount_value";

const EXPORT: Spreadsheet = Spreadsheet {
    name: "promo-codes",
    columns: &[
        "code",
        "link",
        "active",
        "venue",
        "percent_off",
        "amount_off",
        "set_price",
        "currency",
        "max_uses",
        "uses",
        "held",
        "budget",
        "budget_used",
        "uses_overrun",
        "budget_overrun",
        "valid_from",
        "valid_until",
        "presale_from",
        "ticket_types",
        "kill_reason",
        "fees",
    ],
};

#[derive(Template)]
#[template(path = "pricing/promo_codes.html")]
struct CodesPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    here: String,
    problem: Option<ProblemView>,
    /// Confirmation with the number of codes just created.
    made: Option<String>,
    is_partial: bool,
    has_codes: bool,
    search: String,
    link_targets: Vec<FieldOption>,
    has_more_targets: bool,
    rows: Vec<CodeRow>,
    next: Option<String>,
    form: FormView,
}

struct CodeRow {
    code: String,
    venue_id: String,
    is_active: bool,
    is_overrun: bool,
    /// The discount, the counters and the conditions, one short phrase each.
    facts: Vec<String>,
    link: String,
}

/// The query parameters of the list.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct CodeListQuery {
    /// A part of the codes to show.
    q: String,
    /// The performance that the links lead to, or empty for the event.
    performance: String,
    skip: usize,
    /// The lowest text on the page. `skip` counts from there.
    from: String,
    made: Option<u64>,
    /// The code whose form to show instead of the list.
    edit: String,
    /// The venue of that code, if it has one.
    venue: String,
}

/// The choices that an event's performances offer.
#[derive(Default)]
struct EventChoices {
    venues: BTreeMap<VenueId, (String, TimeZone)>,
    currencies: BTreeSet<Currency>,
    concessions: BTreeSet<String>,
    /// Upcoming performances with their start times and venues.
    upcoming: Vec<(PerformanceId, u64, VenueId)>,
    has_seats: bool,
}

/// Shows the codes and the form.
pub(crate) async fn show_codes(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
    Query(query): Query<CodeListQuery>,
) -> Result<Response, Problem> {
    if !query.edit.is_empty() {
        return Box::pin(edit::show(&organizer, id, &query.edit, &query.venue)).await;
    }
    let state = FormState::from_fields(FormValues::from_pairs([("discount", "percent_off")]));
    let page = Box::pin(build_page(&organizer, id, &query, &state)).await?;
    organizer.render(&page)
}

/// Creates codes, saves an edited one, or applies the `action` of a listed code's button.
pub(crate) async fn submit_codes(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let context = organizer.context();
    let here = page_path(id);
    let change = match posted.form.get("action").as_str() {
        "" => None,
        "edit" => return Box::pin(edit::submit(&organizer, id, FormState::from_submission(&posted))).await,
        "activate" => Some(CodeChange::SetActive(true)),
        "deactivate" => Some(CodeChange::SetActive(false)),
        "delete" => Some(CodeChange::Delete),
        _unknown => return Err(Problem::new(kinds::INVALID_BODY)),
    };
    if let Some(change) = change {
        let code = posted.form.get("code");
        let venue = posted.form.get("venue_id").parse::<VenueId>().ok();
        promo_management::change_code(&context, id, (code.as_str(), venue), change).await?;
        return Ok(redirect_to(&here));
    }
    let mut form_state = FormState::from_submission(&posted);
    let form = parse_form(&mut form_state);
    if form_state.errors.is_empty() {
        let keys = (posted.idempotency_key(), posted.derive_secret());
        let created = promo_management::create_codes(&context, id, form, keys).await;
        if let Some((first, texts)) = form_state.record_result(created, field_for_pointer)? {
            // Both texts are valid codes or empty, so they need no escaping.
            let search = if texts.len() == 1 { first.code } else { posted.form.get("code") };
            return Ok(redirect_to(&format!("{here}?made={}&q={}", texts.len(), url_encode(&search))));
        }
    }
    let page = Box::pin(build_page(&organizer, id, &CodeListQuery::default(), &form_state)).await?;
    organizer.show_rejected_form(&form_state, &page)
}

/// Downloads all codes. Fails if a venue does not respond, because a file cannot show that it is incomplete.
pub(crate) async fn export_codes(
    organizer: OrganizerContext,
    Id(id): Id<EventId>,
    uri: Uri,
) -> Result<Response, Problem> {
    let list = promo_management::list_codes(&organizer.context(), id).await?;
    if !list.unreachable.is_empty() {
        return Err(Problem::new(kinds::NOT_HOME));
    }
    let event = organizer.load_event(id)?;
    let choices = EventChoices::new(&organizer, id);
    let link = organizer.event_url(&event);
    let batches = stream_batches(list.codes, ROW_BATCH_SIZE).map_ok(move |codes| -> Vec<Row> {
        codes.iter().map(|(code, usage)| export_row(&choices, &link, code, *usage)).collect()
    });
    Ok(EXPORT.stream(Format::from_uri(&uri), batches.boxed()))
}

fn page_path(id: EventId) -> String {
    format!("/organizer/events/{id}/promo-codes")
}

async fn build_page(
    organizer: &OrganizerContext,
    id: EventId,
    query: &CodeListQuery,
    form_state: &FormState,
) -> Result<CodesPage, Problem> {
    let event = organizer.load_event(id)?;
    let search = normalize_promo_code(&query.q);
    let limit = query.skip.saturating_add(CODES_PER_PAGE + 1);
    let list =
        promo_management::list_code_page(&organizer.context(), id, &query.from, &search, limit).await?;
    let localizer = &organizer.localizer;
    let here = page_path(id);
    let choices = EventChoices::new(organizer, id);
    let has_codes = !(list.codes.is_empty() && search.is_empty() && query.from.is_empty());
    let mut link_targets = vec![FieldOption::new("", localizer.t("promo-link-event"))];
    for (performance, starts_at_ms, venue) in choices.upcoming.iter().take(LINK_TARGETS_MAX) {
        let (name, zone) = choices.venue(Some(*venue));
        let label = format!("{}, {name}", localizer.format_time(*starts_at_ms, &zone).text);
        let value = performance.to_string();
        link_targets.push(FieldOption { is_chosen: value == query.performance, value, label });
    }
    let link = match link_targets.iter().find(|target| target.is_chosen) {
        Some(target) => organizer.absolute_url(&format!("/performances/{}", target.value)),
        None => organizer.event_url(&event),
    };
    let end = query.skip.saturating_add(CODES_PER_PAGE);
    let shown = list.codes.iter().skip(query.skip).take(CODES_PER_PAGE);
    let next = list.codes.get(end).map(|(first, _usage)| {
        // Several venues can have the same text.
        let skip = list.codes[..end].iter().filter(|(code, _usage)| code.code == first.code).count();
        let mut next = form_urlencoded::Serializer::new(String::new());
        next.append_pair("q", &search)
            .append_pair("performance", &query.performance)
            .append_pair("from", &first.code);
        format!("{here}?{}&skip={skip}", next.finish())
    });
    Ok(CodesPage {
        frame: organizer.layout(NavItem::Organize),
        trail: vec![
            Breadcrumb::dashboard(localizer),
            Breadcrumb::new(format!("/organizer/events/{id}"), event.facts.title.clone()),
        ],
        problem: form_state.problem_view(),
        made: query.made.map(|count| localizer.count("promo-created", count)),
        is_partial: !list.unreachable.is_empty(),
        has_codes,
        rows: shown.map(|(code, usage)| CodeRow::new(organizer, &choices, &link, code, *usage)).collect(),
        next,
        form: FormView::new(localizer, here.clone(), form_groups(organizer, &choices), form_state)
            .with_submit_label(localizer.t("promo-create")),
        search,
        link_targets,
        has_more_targets: choices.upcoming.len() > LINK_TARGETS_MAX,
        here,
    })
}

impl EventChoices {
    fn new(organizer: &OrganizerContext, event: EventId) -> Self {
        let mut choices = Self { has_seats: organizer.event_has_seats(event), ..Self::default() };
        let catalog = organizer.app.replica.catalog_cache().read();
        // The last performance represents a venue that the event has left.
        let relevant = catalog.event_venues(event).flat_map(|venue| {
            let last = catalog.run_schedule(event, venue, 0..u64::MAX).next_back();
            catalog.unfinished_in_run(event, venue, organizer.localizer.now_ms()).chain(last)
        });
        for shown in relevant {
            choices.venues.entry(shown.venue).or_insert_with(|| {
                let name = catalog.venue(shown.venue).map(|venue| venue.facts.name.clone());
                (name.unwrap_or_default(), catalog.time_zone(shown.venue))
            });
            choices.currencies.insert(shown.sale.currency);
            choices.concessions.extend(shown.sale.concessions.iter().cloned());
        }
        let upcoming = catalog.upcoming_for_event(event, organizer.localizer.now_ms());
        choices.upcoming = upcoming
            .take(LINK_TARGETS_MAX + 1)
            .map(|shown| (shown.id, shown.schedule.starts_at_ms, shown.venue))
            .collect();
        choices
    }

    /// Returns a venue's name and time zone. Without a venue, returns no name and the zone of the next performance.
    fn venue(&self, id: Option<VenueId>) -> (String, TimeZone) {
        if let Some(known) = id.and_then(|id| self.venues.get(&id)) {
            return known.clone();
        }
        let next = self.upcoming.first().and_then(|(_id, _starts_at_ms, venue)| self.venues.get(venue));
        let known = next.or_else(|| self.venues.values().next());
        (String::new(), known.map_or(TimeZone::UTC, |(_name, zone)| zone.clone()))
    }
}

impl CodeRow {
    fn new(
        organizer: &OrganizerContext,
        choices: &EventChoices,
        link: &str,
        code: &PromoCode,
        usage: CodeUsage,
    ) -> Self {
        let localizer = &organizer.localizer;
        let (venue, zone) = choices.venue(code.venue);
        let money = |amount: i64| {
            code.currency.map(|currency| localizer.format_money(amount, currency)).unwrap_or_default()
        };
        let time = |key: &str, at_ms: Option<u64>| {
            Some(localizer.with(key, "time", &localizer.format_time(at_ms?, &zone).text))
        };
        let number = |count: u32| localizer.format_number(count.into());
        let types: Vec<String> = code.concessions.iter().map(|key| localizer.concession_label(key)).collect();
        let facts = [
            code.reduction.map(|reduction| match reduction {
                Reduction::Percent(percent) => {
                    localizer.with("promo-fact-percent", "percent", &percent.to_string())
                }
                Reduction::Amount(amount) => localizer.with("promo-fact-amount", "amount", &money(amount)),
                Reduction::SetPrice(price) => localizer.with("promo-fact-price", "amount", &money(price)),
            }),
            Some(match code.max_uses {
                Some(max) => {
                    localizer.with2("promo-fact-uses-of", "used", &number(usage.used), "max", &number(max))
                }
                None => localizer.with("promo-fact-uses", "used", &number(usage.used)),
            }),
            (usage.held > 0).then(|| localizer.with("promo-fact-held", "held", &number(usage.held))),
            code.budget.map(|max| {
                localizer.with2("promo-fact-budget", "used", &money(usage.discount()), "max", &money(max))
            }),
            (!venue.is_empty()).then_some(venue),
            (!types.is_empty()).then(|| types.join(", ")),
            time("promo-fact-from", code.valid_from_ms),
            time("promo-fact-until", code.valid_until_ms),
            time("promo-fact-presale", code.presale_from_ms),
            code.kill_reason.as_ref().map(|reason| localizer.with("promo-fact-held-back", "reason", reason)),
            code.waives_fees.then(|| localizer.t("promo-fees-waived")),
        ];
        Self {
            code: code.code.clone(),
            venue_id: code.venue.map(|venue| venue.to_string()).unwrap_or_default(),
            is_active: code.is_active,
            is_overrun: code.overrun(usage) != (0, 0),
            facts: facts.into_iter().flatten().collect(),
            link: format!("{link}?code={}", url_encode(&code.code)),
        }
    }
}

fn export_row(choices: &EventChoices, link: &str, code: &PromoCode, usage: CodeUsage) -> Row {
    let (venue, zone) = choices.venue(code.venue);
    let money = |amount: Option<i64>| {
        amount.zip(code.currency).map_or(Cell::Empty, |(amount, currency)| Cell::Money(amount, currency))
    };
    let time = |at_ms: Option<u64>| at_ms.map_or(Cell::Empty, |at_ms| Cell::Timestamp(at_ms, zone.clone()));
    let (percent_off, amount_off, set_price) = reduction_fields(code.reduction);
    let (uses_overrun, budget_overrun) = code.overrun(usage);
    vec![
        Cell::text(code.code.as_str()),
        Cell::Text(format!("{link}?code={}", url_encode(&code.code))),
        Cell::text(if code.is_active { "yes" } else { "no" }),
        Cell::Text(venue),
        percent_off.map_or(Cell::Empty, Cell::Text),
        money(amount_off),
        money(set_price),
        code.currency.map_or(Cell::Empty, |currency| Cell::text(currency.code())),
        code.max_uses.map_or(Cell::Empty, |max| Cell::Integer(max.into())),
        Cell::Integer(usage.used.into()),
        Cell::Integer(usage.held.into()),
        money(code.budget),
        money(code.budget.map(|_budget| usage.discount())),
        Cell::Integer(uses_overrun.into()),
        money(code.budget.map(|_budget| budget_overrun)),
        time(code.valid_from_ms),
        time(code.valid_until_ms),
        time(code.presale_from_ms),
        Cell::Text(code.concessions.join(", ")),
        code.kill_reason.clone().map_or(Cell::Empty, Cell::Text),
        Cell::text(if code.waives_fees { "waived" } else { "charged" }),
    ]
}

fn form_groups(organizer: &OrganizerContext, choices: &EventChoices) -> Vec<FieldGroup> {
    let localizer = &organizer.localizer;
    let time = |name: &str, label: String| Field::with_kind("datetime-local", name, label);
    let currency = match choices.currencies.is_empty() {
        true => Field::text("currency", localizer.t("org-currency")).with_max_chars(3),
        false => {
            let options =
                choices.currencies.iter().map(|currency| FieldOption::new(currency.code(), currency.code()));
            Field::select("currency", localizer.t("org-currency"), options.collect()).required()
        }
    };
    let mut venues = vec![FieldOption::new("", localizer.t("promo-all-venues"))];
    venues.extend(
        choices.venues.iter().map(|(id, (name, _zone))| FieldOption::new(id.to_string(), name.as_str())),
    );
    let fees = vec![
        FieldOption::new("", localizer.t("promo-fees-default")),
        FieldOption::new("charged", localizer.t("promo-fees-charged")),
        FieldOption::new("waived", localizer.t("promo-fees-waived")),
    ];
    let kinds = vec![
        FieldOption::new("percent_off", localizer.t("promo-percent-off")),
        FieldOption::new("amount_off", localizer.t("promo-amount-off")),
        FieldOption::new("set_price", localizer.t("promo-set-price")),
        FieldOption::new("none", localizer.t("promo-no-discount")),
    ];
    let mut code = vec![
        Field::text("code", localizer.t("promo-code"))
            .with_max_chars(MAX_CODE_CHARS)
            .with_hint(localizer.t("promo-code-hint"))
            .full_width(),
        Field::select("discount", localizer.t("promo-discount"), kinds).required(),
        Field::amount(DISCOUNT_VALUE, localizer.t("promo-discount-value"))
            .required()
            .shown_when("discount", &DISCOUNT_KINDS),
    ];
    let mut more = vec![
        Field::number("count", localizer.t("promo-count")).with_hint(localizer.t("promo-count-hint")),
        Field::select("fees", localizer.t("promo-fees"), fees),
    ];
    if choices.currencies.len() == 1 {
        more.push(currency);
    } else {
        code.push(currency);
    }
    let limits = vec![
        Field::number("max_uses", localizer.t("promo-max-uses"))
            .with_hint(localizer.t("promo-max-uses-hint")),
        Field::amount("budget", localizer.t("promo-budget")).with_hint(localizer.t("promo-budget-hint")),
        time("valid_from", localizer.t("promo-valid-from")),
        time("valid_until", localizer.t("promo-valid-until")),
        Field::select("venue_id", localizer.t("promo-venue"), venues),
    ];
    let mut access = vec![
        time("presale_from", localizer.t("promo-presale-from")).with_hint(localizer.t("promo-presale-hint")),
    ];
    if choices.has_seats {
        access.push(
            Field::text("kill_reason", localizer.t("promo-kill-reason"))
                .with_max_chars(MAX_CODE_TEXT_CHARS)
                .with_hint(localizer.t("promo-kill-reason-hint")),
        );
    }
    if !choices.concessions.is_empty() {
        let options = choices
            .concessions
            .iter()
            .map(|key| FieldOption::new(key.as_str(), localizer.concession_label(key)));
        let types = Field::with_kind("checks", "concessions", localizer.t("promo-types"))
            .with_hint(localizer.t("promo-types-hint"));
        access.push(Field { options: options.collect(), ..types });
    }
    vec![
        FieldGroup::new(localizer.t("promo-new"), code),
        FieldGroup::new(localizer.t("promo-limits"), limits)
            .with_hint(localizer.t("promo-limits-hint"))
            .collapsed(),
        FieldGroup::new(localizer.t("promo-access"), access).collapsed(),
        FieldGroup::new(localizer.t("promo-more-options"), more).collapsed(),
    ]
}

fn field_for_pointer(pointer: &str) -> String {
    first_pointer_segment(if DISCOUNT_KINDS.contains(&pointer) { DISCOUNT_VALUE } else { pointer })
}

/// Converts the fields to the API's form, and records those that cannot be read.
fn parse_form(form_state: &mut FormState) -> PromoCodeForm {
    let FormState { fields, errors, .. } = form_state;
    let kind = fields.get("discount");
    let value = fields.get(DISCOUNT_VALUE);
    if DISCOUNT_KINDS.contains(&kind.as_str()) {
        if value.is_empty() {
            errors.add(DISCOUNT_VALUE, "must not be empty");
        }
        fields.push(kind, value);
    }
    let currency =
        match fields.get_non_empty("currency").map(|code| normalize_currency_code(&code).parse::<Currency>())
        {
            Some(Err(error)) => {
                errors.add("currency", error.to_string());
                None
            }
            parsed => parsed.and_then(Result::ok),
        };
    let mut amount = |name: &str| {
        let text = fields.get_non_empty(name)?;
        let Some(currency) = currency else {
            errors.add("currency", "is required for an amount or a budget");
            return None;
        };
        parse_amount(&text, currency)
            .map_err(|error| errors.add(field_for_pointer(name), error.to_string()))
            .ok()
    };
    let amount_off = amount("amount_off");
    let set_price = amount("set_price");
    let budget = amount("budget");
    let percent = fields.get_non_empty("percent_off");
    PromoCodeForm {
        code: fields.get_non_empty("code"),
        count: fields.parse_number("count", errors),
        percent_off: percent.map(PercentInput::Text),
        amount_off,
        set_price,
        // The form always sends a currency, but only amounts need to match the venue's.
        currency: currency.filter(|_currency| amount_off.or(set_price).or(budget).is_some()),
        max_uses: fields.parse_number("max_uses", errors),
        budget,
        valid_from: fields.get_non_empty("valid_from"),
        valid_until: fields.get_non_empty("valid_until"),
        venue_id: fields.get("venue_id").parse().ok(),
        concessions: Some(fields.get_all("concessions")),
        presale_from: fields.get_non_empty("presale_from"),
        kill_reason: fields.get_non_empty("kill_reason"),
        fees: match fields.get("fees").as_str() {
            "waived" => Some(WaivedFees::Waived),
            "charged" => Some(WaivedFees::Charged),
            _default => None,
        },
    }
}
