//! Performance routes: schedule, hall, prices and sale terms.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use marquee_formats::drawing::form::CategoryForm;
use marquee_formats::forms::limited_rules::{LimitedAddOnForm, LimitedTierForm};
use marquee_formats::forms::rules::{
    AddOnRuleForm, ConcessionForm, DonationRuleForm, FeeForm, GroupDiscountForm, PayLaterRuleForm,
    QuestionRuleForm, TaxForm, TierForm, nullable,
};
use marquee_formats::forms::terms::{PriceForm, REFUND_HOURS_MAX, RefundPolicyForm, TIMEOUT_MINUTES_MAX};
use marquee_formats::forms::{PartialTermsForm, RulesForm, TermsForm, TimesForm};
use marquee_formats::timestamps::{format_local_time, format_timestamp};
use marquee_http::caches::shared_cache::versioned_response;
use marquee_http::extract::{
    Access, Caller, DraftAccess, Id, IdempotencyKey, IfMatch, IfNoneMatch, Json, Query,
};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::catalog::terms::{PerformanceStatus, Price};
use marquee_ledger::pricing::{MAX_RULES, SaleKind};
use marquee_ledger::{EventId, HallId, PerformanceId, RequestKey};
use marquee_services::catalog::{CatalogWriter, REASON_CHARS_MAX, strict_times};
use marquee_services::organizations::payouts::payment_blocks::is_payment_blocked;
use marquee_services::organizations::storefronts::performance_url;
use marquee_services::problem::{Problem, kinds};
use marquee_state::catalog::cache::CatalogIndex;
use marquee_state::catalog::command::{Action, CreatedEntity, Outcome, PerformanceOffer, Refusal};
use marquee_state::catalog::entity::{Aid, Format, Performance, Schedule};
use marquee_state::catalog::rules::{INSTRUCTIONS_CHARS_MAX, RuleChange};
use marquee_state::catalog::terms::{
    ListChoice, PartialTerms, RecordSupplement, Resolver, TermsPrice, TermsRequest,
};
use marquee_state::catalog::validation::{
    CONCESSIONS_MAX, FieldFaults, KEY_CHARS_MAX, PRICE_MAX, PRICES_MAX, REFUND_PERCENT_MAX,
};
use marquee_state::organizations::{Permission, Resource};
use marquee_views::catalog::availability::AvailabilityBody;
use marquee_views::references::{HallReference, VenueReference};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use crate::catalog::organizer_access::{
    check_key_unchanged, created_response, expected_version, updated_response, validate_form,
};
use crate::constraints::constraints;
use crate::pricing::terms::warnings::WarningBody;

const HOUR_MS: u64 = 60 * 60 * 1_000;
const MINUTE_MS: u64 = 60 * 1_000;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PERFORMANCES, api_handler!(create_performance))
        .api_route(&routes::PERFORMANCE, api_handler!(read_performance))
        .api_route(&routes::PERFORMANCE_PUT, api_handler!(update_performance))
        .api_route(&routes::PERFORMANCE_DELETE, api_handler!(delete_performance))
        .api_route(&routes::PERFORMANCE_CANCELLATION, api_handler!(cancel_performance))
        .api_route(&routes::PERFORMANCE_RESCHEDULE, api_handler!(reschedule_performance))
}

constraints!(PriceForm { amount: number_range(0..=PRICE_MAX) });
constraints!(RefundPolicyForm {
    until_hours_before: at_most(REFUND_HOURS_MAX),
    share_percent: at_most(REFUND_PERCENT_MAX)
});

constraints!(TimesForm {
    starts_at: local_date_time(),
    doors_at: local_date_time(),
    on_sale_from: local_date_time(),
    on_sale_until: local_date_time()
});

/// A performance: one dated showing of an event in one hall.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Performance)]
pub(crate) struct PerformanceBody {
    /// Unique id of the performance.
    id: String,
    /// URL of the shop's page that sells the performance.
    url: String,
    /// The event.
    event: EventReference,
    /// The venue.
    venue: VenueReference,
    /// The hall.
    hall: HallReference,
    /// Start time.
    starts_at: String,
    /// Start time in the venue's time zone.
    #[schema(example = "2026-12-05T19:30:00")]
    local_starts_at: String,
    /// Time until which the performance occupies the hall.
    /// It is based on the event's duration when the performance was last saved, or two hours if that is
    /// unknown.
    ends_at: String,
    /// Whether the performance may overlap with others in the same hall.
    shares_hall: bool,
    /// Time at which the doors open.
    doors_at: Option<String>,
    /// Start of ticket sales.
    on_sale_from: String,
    /// End of ticket sales.
    on_sale_until: String,
    /// `scheduled` or `cancelled`.
    status: &'static str,
    /// The cancellation reason given to buyers.
    cancelled_because: Option<String>,
    /// Whether the gateway currently rejects the seller's payments. Orders that need it fail with `sales-suspended`, and
    /// so do holds, unless there are free tickets or bank transfers. Also true for paid tickets if the installation has no
    /// gateway. Orders that need one then fail with `no-payment-gateway`.
    online_payment_blocked: bool,
    /// ISO 4217 code of all prices.
    currency: String,
    /// The concessions; the first is the default. Hidden ones are listed only for the organizer, as objects.
    concessions: Vec<ConcessionForm>,
    /// The price categories of the seat map.
    price_categories: Vec<CategoryForm>,
    /// Ticket prices as configured, before tiers, fees and any tax that is not included.
    prices: Vec<PriceForm>,
    /// The same tickets at the prices that an online buyer pays now, including tax and per-ticket fees.
    all_in_prices: Vec<PriceForm>,
    /// The early-bird tier that `all_in_prices` reflects.
    current_tier: Option<CurrentTier>,
    /// The tax that applies: the performance's own, or else the venue's.
    effective_tax: Option<TaxForm>,
    /// The sales rules.
    #[serde(flatten)]
    #[schema(value_type = RulesForm)]
    rules: PartialTermsForm,
    /// The text beside a donation on documents and confirmations. Omitted if there is none.
    #[serde(skip_serializing_if = "String::is_empty")]
    donation_note: String,
    /// The cancellation deadline and refund share for buyers.
    refund_policy: RefundPolicyForm,
    /// Maximum number of tickets per customer; 0 for no limit.
    ticket_limit: u16,
    /// Minutes until a hold expires.
    hold_minutes: u64,
    /// Minutes added when a hold is extended, which is possible once.
    extension_minutes: u64,
    /// Minimum time allowed for payment after an order is placed.
    payment_minutes: u64,
    /// Accessibility features: `captions`, `audio_description`, `sign_language`, `hearing`, `relaxed`.
    accessibility: Vec<&'static str>,
    /// Presentation formats: `3d`, `imax`, `original`, `dubbed`, `subtitled`.
    formats: Vec<&'static str>,
    /// Version of the hall's seat map that the performance uses.
    seat_map_version: u32,
    /// The owner's own identifier for the performance.
    key: Option<String>,
    /// Version number, incremented by every change but not by sales.
    version: u64,
    /// Capacity and available tickets.
    availability: AvailabilityBody,
    /// After a write: accepted rules that can never apply, and implausible values. Omitted if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    warnings: Option<Vec<WarningBody>>,
}

/// The early-bird tier that applies now.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct CurrentTier {
    /// Name of the tier.
    name: String,
    /// Time at which the tier ends, or else the sale. A tier with a quantity can end earlier.
    until: String,
}

/// Summary of an event.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct EventReference {
    /// The event's id.
    id: String,
    /// Title of the event.
    title: String,
    /// Kind of event, such as `concert`.
    kind: &'static str,
}

/// Details for creating or updating a performance.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct PerformanceForm {
    /// Your own identifier for the performance, unique among your performances.
    #[serde(default)]
    key: Option<String>,
    /// Id of the event. It cannot be changed later.
    #[serde(default)]
    event_id: Option<String>,
    /// Id of the hall. It cannot be changed later.
    #[serde(default)]
    hall_id: Option<String>,
    /// Start time: a timestamp, or a local time at the venue such as `2026-12-05T19:30`.
    #[schema(example = "2026-12-05T19:30")]
    starts_at: String,
    /// Time at which the doors open.
    #[serde(default)]
    doors_at: Option<String>,
    /// Start of ticket sales. Defaults to now.
    #[serde(default)]
    on_sale_from: Option<String>,
    /// End of ticket sales. Defaults to the start of the performance.
    #[serde(default)]
    on_sale_until: Option<String>,
    /// The id of a price list, `auto` for the event's list or else the best automatic one, or `none`. With this field
    /// or without `prices`, stated terms are overrides, and omitted ones are inherited instead of getting defaults.
    #[serde(default)]
    price_list: Option<String>,
    /// ISO 4217 code of all prices. Required unless it is inherited.
    #[serde(default)]
    #[schema(example = "USD")]
    currency: Option<String>,
    /// The concessions; the first is the default and cannot be hidden. Defaults to `["adult"]`.
    #[serde(default)]
    #[schema(example = json!(["adult", "child"]))]
    concessions: Vec<ConcessionForm>,
    /// Ticket prices. A price category without a price is not sold. Omit them to inherit the terms.
    #[serde(default)]
    prices: Option<Vec<PriceForm>>,
    /// The performance's own tax, or `null` to inherit the venue's. Unchanged if omitted.
    #[serde(default, deserialize_with = "nullable")]
    #[schema(value_type = Option<TaxForm>)]
    tax: Option<Option<TaxForm>>,
    /// Booking fees. Unchanged if omitted.
    #[serde(default)]
    fees: Option<Vec<FeeForm>>,
    /// Early-bird tiers. Of those that have not ended, the one that ends first applies. Unchanged if omitted.
    #[serde(default)]
    #[schema(value_type = Option<Vec<TierForm>>)]
    tiers: Option<Vec<LimitedTierForm>>,
    /// Group discounts, in the order in which they are tried. Unchanged if omitted.
    #[serde(default)]
    group_discounts: Option<Vec<GroupDiscountForm>>,
    /// Products that can be bought with tickets. Unchanged if omitted.
    #[serde(default)]
    #[schema(value_type = Option<Vec<AddOnRuleForm>>)]
    add_ons: Option<Vec<LimitedAddOnForm>>,
    /// The appeal for a donation at checkout, or `null` for none. Unchanged if omitted.
    #[serde(default, deserialize_with = "nullable")]
    #[schema(value_type = Option<DonationRuleForm>)]
    donation: Option<Option<DonationRuleForm>>,
    /// The text beside a donation on documents and confirmations, such as a statement for tax purposes. It requires
    /// `donation`. Unchanged if omitted, and removed if empty.
    #[serde(default)]
    donation_note: Option<String>,
    /// Questions at checkout. Unchanged if omitted.
    #[serde(default)]
    questions: Option<Vec<QuestionRuleForm>>,
    /// Whether buyers may exchange their tickets themselves. Off for a new performance, and unchanged if omitted.
    #[serde(default)]
    allows_exchange: Option<bool>,
    /// The conditions for paying by bank transfer, or `null` to not offer it. Unchanged if omitted.
    #[serde(default, deserialize_with = "nullable")]
    #[schema(value_type = Option<PayLaterRuleForm>)]
    pay_later: Option<Option<PayLaterRuleForm>>,
    /// The refund policy. Defaults to a full refund until 24 hours before the start.
    #[serde(default)]
    refund_policy: Option<RefundPolicyForm>,
    /// Maximum number of tickets per customer; 0 for no limit.
    #[serde(default)]
    ticket_limit: Option<u16>,
    /// Minutes until a hold expires.
    #[serde(default)]
    hold_minutes: Option<u32>,
    /// Minutes added when a hold is extended, which is possible once.
    #[serde(default)]
    extension_minutes: Option<u32>,
    /// Minimum time allowed for payment after an order is placed.
    #[serde(default)]
    payment_minutes: Option<u32>,
    /// Accessibility features: `captions`, `audio_description`, `sign_language`, `hearing`, `relaxed`.
    /// `hearing` means an induction loop or headsets. Wheelchair spaces are part of the hall's seat map.
    #[serde(default)]
    #[schema(example = json!(["captions"]))]
    accessibility: Vec<String>,
    /// Presentation formats: `3d`, `imax`, `original`, `dubbed`, `subtitled`. Unchanged if omitted.
    #[serde(default)]
    formats: Option<Vec<String>>,
    /// Whether the performance may overlap with others in the same hall.
    /// By default an overlap is rejected, because each seat would be sold twice.
    #[serde(default)]
    shares_hall: bool,
    /// Seat map version. Defaults to the latest on creation, and to the current one on update.
    #[serde(default)]
    seat_map_version: Option<u32>,
}

constraints!(PerformanceForm {
    key: non_blank_line(KEY_CHARS_MAX),
    event_id: prefixed_id(EventId::PREFIX),
    hall_id: prefixed_id(HallId::PREFIX),
    starts_at: local_date_time(),
    doors_at: local_date_time(),
    on_sale_from: local_date_time(),
    on_sale_until: local_date_time(),
    currency: currency_code(),
    concessions: json!({"minItems": 0, "maxItems": CONCESSIONS_MAX, "uniqueItems": true}),
    prices: item_count(1..=PRICES_MAX),
    ticket_limit: at_most(u16::MAX),
    hold_minutes: number_range(1..=TIMEOUT_MINUTES_MAX),
    extension_minutes: number_range(0..=TIMEOUT_MINUTES_MAX),
    payment_minutes: number_range(1..=TIMEOUT_MINUTES_MAX),
    accessibility: each_item(one_of(Aid::ALL.iter().map(|aid| aid.word()))),
    formats: each_item(one_of(Format::ALL.iter().map(|format| format.word()))),
    fees: max_items(MAX_RULES),
    tiers: max_items(MAX_RULES),
    group_discounts: max_items(MAX_RULES),
    add_ons: max_items(MAX_RULES),
    questions: max_items(MAX_RULES),
    donation_note: max_length(INSTRUCTIONS_CHARS_MAX),
    price_list: price_list_choice()
});

/// Details for cancelling a performance.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CancellationForm {
    /// The reason given to buyers.
    #[schema(example = "The soprano has lost her voice.")]
    reason: String,
}

constraints!(CancellationForm { reason: non_blank_text(REASON_CHARS_MAX) });

impl PerformanceBody {
    /// Renders performances with their availability.
    pub(crate) fn from_performances(app: &App, performances: &[Arc<Performance>]) -> Vec<Self> {
        Self::render(app, performances, false)
    }

    fn render(app: &App, performances: &[Arc<Performance>], with_hidden: bool) -> Vec<Self> {
        let now_ms = app.now_ms();
        let index = app.replica.catalog_cache().read();
        let bodies = performances.iter().filter_map(|performance| {
            let availability = app.replica.public_availability(performance, now_ms);
            let availability = AvailabilityBody::new(&availability, performance.sale.currency);
            let mut body = Self::new(app, &index, performance, availability, now_ms, with_hidden)?;
            body.online_payment_blocked |= app.selling.options_without_gateway(performance.id).is_some();
            Some(body)
        });
        bodies.collect()
    }

    /// Loads a performance for its organizer, with the hidden ticket types.
    fn load(app: &App, id: PerformanceId) -> Result<Self, Problem> {
        Self::render_one(app, find_performance(app, id)?, true)
    }

    fn load_with_warnings(app: &App, id: PerformanceId) -> Result<Self, Problem> {
        let performance = find_performance(app, id)?;
        let terms = app.replica.catalog_cache().read().current_terms(&performance);
        let warnings = WarningBody::for_terms(&terms, Some(performance.schedule), app.now_ms());
        Ok(Self { warnings, ..Self::render_one(app, performance, true)? })
    }

    fn render_one(app: &App, performance: Arc<Performance>, with_hidden: bool) -> Result<Self, Problem> {
        let mut bodies = Self::render(app, &[performance], with_hidden);
        bodies.pop().ok_or_else(|| Problem::new(kinds::UNKNOWN_PERFORMANCE))
    }

    /// Builds the response body. Returns `None` if the event, venue or hall is missing from the catalog,
    /// which means that the performance is being deleted too.
    fn new(
        app: &App,
        index: &CatalogIndex,
        performance: &Performance,
        availability: AvailabilityBody,
        now_ms: u64,
        with_hidden: bool,
    ) -> Option<Self> {
        let event = index.event_or_draft(performance.event)?;
        let venue = index.venue(performance.venue)?;
        let hall = index.hall(performance.hall)?;
        let categories = &hall.map_summary(performance.seat_map_version)?.categories;
        let schedule = performance.schedule;
        let sale = &performance.sale;
        let is_cancelled = performance.status == PerformanceStatus::Cancelled;
        let price_form = |price: &Price| {
            Some(PriceForm {
                category: categories.get(usize::from(price.category))?.key.clone(),
                concession: sale.concessions.get(usize::from(price.concession)).cloned(),
                amount: price.amount,
            })
        };
        let visible = sale.prices.iter().filter(|price| with_hidden || !sale.is_hidden(price.concession));
        let prices: Vec<_> = visible.filter_map(price_form).collect();
        let current = index.with_open_tiers(performance);
        let all_in = |price: &PriceForm| PriceForm {
            amount: current.price_list().ticket_price(price.amount, now_ms, SaleKind::Online),
            ..price.clone()
        };
        let all_in_prices = prices.iter().map(all_in).collect();
        Some(Self {
            id: performance.id.to_string(),
            url: performance_url(&app.replica, &app.shop_url(), event, performance.id),
            event: EventReference {
                id: event.id.to_string(),
                title: event.facts.title.clone(),
                kind: event.facts.kind.word(),
            },
            venue: VenueReference::new(venue),
            hall: HallReference::new(hall),
            starts_at: format_timestamp(schedule.starts_at_ms),
            local_starts_at: format_local_time(schedule.starts_at_ms, &index.time_zone(performance.venue)),
            ends_at: format_timestamp(schedule.occupied_until_ms()),
            shares_hall: schedule.shares_hall(),
            doors_at: schedule.doors_at_ms.map(format_timestamp),
            on_sale_from: format_timestamp(schedule.on_sale_from_ms),
            on_sale_until: format_timestamp(schedule.on_sale_until_ms),
            status: if is_cancelled { "cancelled" } else { "scheduled" },
            cancelled_because: is_cancelled.then(|| performance.cancelled_because.clone()),
            online_payment_blocked: is_payment_blocked(index, performance.id),
            currency: sale.currency.to_string(),
            concessions: ConcessionForm::from_sale(sale, with_hidden),
            prices,
            all_in_prices,
            current_tier: current.current_tier(now_ms).map(|(tier, ends_ms)| CurrentTier {
                name: tier.name.clone(),
                until: format_timestamp(if ends_ms == u64::MAX { schedule.sold_until_ms() } else { ends_ms }),
            }),
            effective_tax: sale.rules().tax.map(TaxForm::from),
            rules: PartialTermsForm::rules_of(performance, index.quantity_limits(performance.id)),
            donation_note: index.performance_supplement(performance.id).donation_note.clone(),
            price_categories: categories
                .iter()
                .map(|category| CategoryForm {
                    key: category.key.clone(),
                    name: category.name.clone(),
                    color: category.color.clone(),
                })
                .collect(),
            refund_policy: RefundPolicyForm {
                until_hours_before: u32::try_from(sale.refund.until_ms_before / HOUR_MS).unwrap_or(u32::MAX),
                share_percent: sale.refund.share_basis_points / 100,
            },
            ticket_limit: sale.ticket_limit,
            hold_minutes: sale.pace.hold_ms / MINUTE_MS,
            extension_minutes: sale.pace.extension_ms / MINUTE_MS,
            payment_minutes: sale.pace.payment_ms / MINUTE_MS,
            accessibility: performance.accessibility.iter().map(|aid| aid.word()).collect(),
            formats: performance.formats.iter().map(|format| format.word()).collect(),
            seat_map_version: performance.seat_map_version,
            key: performance.stamp.key.clone(),
            version: performance.stamp.version,
            availability,
            warnings: None,
        })
    }
}

/// Options for a write that sets a performance's times.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct TimesQuery {
    /// Whether to reject a new start in the past, and a sale that ends more than a day after the start.
    strict_times: Option<bool>,
}

impl TimesQuery {
    fn check(&self, app: &App, schedule: &Schedule, current_start_ms: Option<u64>, faults: &mut FieldFaults) {
        if self.strict_times == Some(true) {
            strict_times::check(schedule, current_start_ms, app.now_ms(), faults);
        }
    }
}

impl PerformanceForm {
    fn to_times_form(&self) -> TimesForm {
        TimesForm {
            starts_at: self.starts_at.clone(),
            doors_at: self.doors_at.clone(),
            on_sale_from: self.on_sale_from.clone(),
            on_sale_until: self.on_sale_until.clone(),
        }
    }

    /// Returns the stated terms, except for the visibility of ticket types.
    fn to_partial_form(&self) -> PartialTermsForm {
        let mut form = PartialTermsForm::default();
        form.currency.clone_from(&self.currency);
        let keys = self.concessions.iter().map(|concession| concession.key().to_owned());
        form.concessions = (!self.concessions.is_empty()).then(|| keys.collect());
        let price = |price: &PriceForm| {
            TermsPrice::new(Some(&price.category), price.concession.as_deref(), Some(price.amount))
        };
        form.prices = Some(self.prices.iter().flatten().map(price).map(Into::into).collect());
        form.refund_until_hours_before = self.refund_policy.map(|policy| policy.until_hours_before);
        form.refund_share_percent = self.refund_policy.map(|policy| policy.share_percent);
        form.ticket_limit = self.ticket_limit;
        form.hold_minutes = self.hold_minutes;
        form.extension_minutes = self.extension_minutes;
        form.payment_minutes = self.payment_minutes;
        form.allows_exchange = self.allows_exchange;
        form.tax.clone_from(&self.tax);
        form.fees.clone_from(&self.fees);
        form.tiers.clone_from(&self.tiers);
        form.group_discounts.clone_from(&self.group_discounts);
        form.add_ons.clone_from(&self.add_ons);
        form.donation.clone_from(&self.donation);
        form.donation_note.clone_from(&self.donation_note);
        form.questions.clone_from(&self.questions);
        form.pay_later.clone_from(&self.pay_later);
        form
    }

    fn to_terms_form(&self, rules: Vec<RuleChange>) -> TermsForm {
        TermsForm {
            currency: self.currency.clone().unwrap_or_default(),
            concessions: self.concessions.iter().map(|concession| concession.key().to_owned()).collect(),
            prices: self.prices.clone().unwrap_or_default(),
            refund_policy: self.refund_policy,
            ticket_limit: self.ticket_limit,
            hold_minutes: self.hold_minutes,
            extension_minutes: self.extension_minutes,
            payment_minutes: self.payment_minutes,
            accessibility: self.accessibility.clone(),
            formats: self.formats.clone(),
            shares_hall: self.shares_hall,
            rules,
        }
    }

    /// Validates the schedule and terms of a new or `known` performance.
    fn validate(
        &self,
        app: &App,
        event: EventId,
        hall: HallId,
        known: Option<&Performance>,
        faults: &mut FieldFaults,
    ) -> Option<(PerformanceOffer, OfferTerms)> {
        let catalog = app.replica.catalog_cache().read();
        let settings = app.settings();
        let hall = catalog.hall(hall)?;
        let selling = &settings.cluster.selling;
        let zone = catalog.time_zone(hall.venue);
        let from_ms = known.map_or(app.now_ms(), |known| known.schedule.default_sale_start_ms());
        let times = self.to_times_form().to_schedule(&zone, from_ms, selling.sale_ends_before, faults);
        // Validate the terms even if the times are invalid, so that all errors are reported at once.
        let schedule = times.unwrap_or(Schedule::PLACEHOLDER);
        let visibilities = self.concessions.iter().filter_map(ConcessionForm::to_change);
        let mut form = self.to_partial_form();
        if form.donation_note.is_none() && matches!(form.donation, Some(Some(_))) {
            form.donation_note =
                known.map(|known| catalog.performance_supplement(known.id).donation_note.clone());
        }
        if !self.inherits() {
            let mut stated = form.to_rules(self.currency.as_deref().unwrap_or_default(), &zone, faults);
            stated.rules.extend(visibilities);
            let offer = self.to_terms_form(stated.rules.clone()).to_offer(
                schedule,
                self.seat_map_version,
                selling,
                faults,
            )?;
            return times.and(Some((offer, OfferTerms::Stated(Box::new(stated)))));
        }
        let mut request = match known {
            Some(known) => TermsRequest::for_performance(&catalog, known)?,
            None => TermsRequest::new(&catalog, event, hall.id, schedule.starts_at_ms)?,
        };
        if let Some(version) = self.seat_map_version {
            faults.ok_or_record(
                "/seat_map_version",
                hall.map_summary(version).ok_or("the hall has no such version"),
            )?;
            request = request.in_hall(&catalog, hall, Some(version));
        }
        if let Some(choice) = &self.price_list {
            request = request.with_list(faults.ok_or_record("/price_list", choice.parse::<ListChoice>())?);
        }
        let schedule = self.to_terms_form(Vec::new()).describe_performance(&mut request, schedule, faults);
        let resolver = Resolver::new(&catalog, selling);
        let mut stated = form.to_terms(resolver.resolve(&request).terms.currency, &zone, faults);
        stated.rules.extend(visibilities.take(CONCESSIONS_MAX));
        let resolved = resolver.resolve(&request.with_overrides(stated));
        times.and(Some((
            resolved.to_offer(schedule, faults)?,
            OfferTerms::Resolved(Box::new(resolved.supplement())),
        )))
    }

    const fn inherits(&self) -> bool {
        self.price_list.is_some() || self.prices.is_none()
    }
}

/// The data that accompanies a validated offer.
enum OfferTerms {
    /// The request states all terms, with these quantities and this note.
    Stated(Box<PartialTerms>),
    /// The terms are inherited.
    Resolved(Box<RecordSupplement>),
}

impl OfferTerms {
    async fn write(
        self,
        writer: &CatalogWriter,
        key: Option<RequestKey>,
        action: Action,
    ) -> Result<Outcome, Problem> {
        Ok(match self {
            Self::Stated(stated) => writer.write_with_rules(key, action, &stated).await?,
            Self::Resolved(supplement) => writer.write_with_terms(key, action, *supplement).await?,
        })
    }
}

/// Looks up a performance in the catalog, including those of drafts.
pub(super) fn find_performance(app: &App, id: PerformanceId) -> Result<Arc<Performance>, Problem> {
    let copy = app.replica.catalog_cache();
    if !copy.may_contain(id.0) {
        return Err(Problem::new(kinds::UNKNOWN_PERFORMANCE));
    }
    let index = copy.read();
    index.performance_or_draft(id).cloned().ok_or_else(|| Problem::new(kinds::UNKNOWN_PERFORMANCE))
}

/// Get a performance
///
/// Hidden ticket types and their prices are included only for the organizer.
#[utoipa::path(
    operation_id = "read_performance",
    get, path = routes::PERFORMANCE.path, tag = "catalog", params(("id" = String, Path, description = "The performance's id")),
    responses((status = 200, description = "The performance", body = PerformanceBody)),
)]
async fn read_performance(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    own: DraftAccess,
    has: IfNoneMatch,
    request: Request,
) -> Result<Response, Problem> {
    let performance = find_performance(&app, id)?;
    // The caller is authenticated only if the response depends on it.
    let with_hidden = !performance.rules().hidden_concessions.is_empty()
        && Caller::authenticate(&mut request.into_parts().0, &app)
            .and_then(|caller| app.authorize(&caller, Permission::View, Resource::Performance(id)))
            .is_ok();
    let body = PerformanceBody::render_one(&app, performance, with_hidden)?;
    if !own.can_see_performance(&app, id) {
        return Err(Problem::new(kinds::UNKNOWN_PERFORMANCE));
    }
    let private = DraftAccess(own.0 || with_hidden);
    versioned_response(&has, body.version, &body).map(|answer| private.prevent_caching(answer))
}

/// Create a performance and put it on sale
///
/// For organizers, who must own the event and the hall. Times without an offset are in the venue's time zone.
/// A local time that is skipped or repeated by a daylight saving change is rejected.
#[utoipa::path(
    operation_id = "create_performance",
    post, path = routes::PERFORMANCES.path, tag = "organizing", request_body = PerformanceForm,
    params(TimesQuery),
    responses((status = 201, description = "The new performance", body = PerformanceBody)),
)]
async fn create_performance(
    State(app): State<App>,
    Access(grant): Access,
    Query(query): Query<TimesQuery>,
    key: IdempotencyKey,
    Json(form): Json<PerformanceForm>,
) -> Result<Response, Problem> {
    let writer = CatalogWriter::for_grant(&app.replica, &grant);
    let event = parse_required_id::<EventId>("/event_id", form.event_id.as_deref())?;
    let hall = parse_required_id::<HallId>("/hall_id", form.hall_id.as_deref())?;
    if app.replica.catalog_cache().read().hall(hall).is_none() {
        return Err(Problem::new(kinds::UNKNOWN_HALL));
    }
    if form.inherits() {
        // Errors in resolved terms would reveal another organization's price lists.
        let owner = app.replica.catalog_cache().read().event_or_draft(event).map(|event| event.stamp.owner);
        if !grant.covers(owner.ok_or(Refusal::UnknownEvent)?, Some(hall.partition())) {
            return Err(Refusal::NotYours.into());
        }
    }
    let (offer, terms) = validate_form(|faults| {
        faults.check_external_key(form.key.as_deref());
        form.validate(&app, event, hall, None, faults)
            .inspect(|(offer, _terms)| query.check(&app, &offer.schedule, None, faults))
    })?;
    let action = Action::CreatePerformance { key: form.key, event, event_owner: None, hall, offer };
    let outcome = terms.write(&writer, key.key(), action).await?;
    let Outcome::Created(created) = &outcome else { return Err(Problem::unexpected(&outcome)) };
    let [CreatedEntity::Performance(id)] = created[..] else { return Err(Problem::unexpected(&outcome)) };
    let body = PerformanceBody::load_with_warnings(&app, id)?;
    Ok(created_response(&format!("{}/{id}", routes::PERFORMANCES.path), body.version, body))
}

fn parse_required_id<T: std::str::FromStr<Err: std::fmt::Display>>(
    pointer: &str,
    text: Option<&str>,
) -> Result<T, Problem> {
    let text = text.ok_or_else(|| Problem::invalid(pointer, "is required"))?;
    text.parse().map_err(|error: T::Err| Problem::invalid(pointer, &error.to_string()))
}

/// Update a performance's times and terms
///
/// Existing orders keep their original terms. Fails if the change would remove seats that are in use.
#[utoipa::path(
    operation_id = "update_performance",
    put, path = routes::PERFORMANCE_PUT.path, tag = "organizing", request_body = PerformanceForm,
    params(TimesQuery, ("id" = String, Path, description = "The performance's id"), ("If-Match" = String, Header, description = "The performance's current ETag")),
    responses((status = 200, description = "The updated performance", body = PerformanceBody)),
)]
async fn update_performance(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    Access(grant): Access,
    if_match: IfMatch,
    Query(query): Query<TimesQuery>,
    key: IdempotencyKey,
    Json(form): Json<PerformanceForm>,
) -> Result<Response, Problem> {
    let writer = CatalogWriter::for_grant(&app.replica, &grant);
    let known = find_performance(&app, id)?;
    let (offer, terms) = validate_form(|faults| {
        check_key_unchanged(form.key.as_deref(), known.stamp.key.as_deref(), faults);
        let event = known.event.to_string();
        let hall = known.hall.to_string();
        for (pointer, written, is) in
            [("/event_id", &form.event_id, event), ("/hall_id", &form.hall_id, hall)]
        {
            if written.as_ref().is_some_and(|written| *written != is) {
                faults.add(pointer, "cannot be changed: create a new performance instead");
            }
        }
        form.validate(&app, known.event, known.hall, Some(&*known), faults).inspect(|(offer, _terms)| {
            query.check(&app, &offer.schedule, Some(known.schedule.starts_at_ms), faults)
        })
    })?;
    // Resolved terms include the overrides of the known version.
    let version = if_match.version().or(form.inherits().then_some(known.stamp.version));
    let action = Action::UpdatePerformance { performance: id, version, offer };
    terms.write(&writer, key.key(), action).await?;
    let body = PerformanceBody::load_with_warnings(&app, id)?;
    Ok(updated_response(body.version, body))
}

/// Delete a performance
///
/// Possible only if it never had an order, or if all its orders belong to undone imports. Otherwise, cancel it.
#[utoipa::path(
    operation_id = "delete_performance",
    delete, path = routes::PERFORMANCE_DELETE.path, tag = "organizing", params(("id" = String, Path, description = "The performance's id")),
    responses((status = 204, description = "The performance was deleted")),
)]
async fn delete_performance(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    Access(grant): Access,
    if_match: Option<IfMatch>,
    key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    let delete = Action::DeletePerformance { performance: id, version: expected_version(if_match) };
    CatalogWriter::for_grant(&app.replica, &grant).write(key.key(), delete).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Cancel a performance
///
/// Stops sales and refunds all buyers automatically.
#[utoipa::path(
    operation_id = "cancel_performance",
    post, path = routes::PERFORMANCE_CANCELLATION.path, tag = "organizing", request_body = CancellationForm,
    params(("id" = String, Path, description = "The performance's id")),
    responses((status = 200, description = "The cancelled performance", body = PerformanceBody)),
)]
async fn cancel_performance(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    Access(grant): Access,
    if_match: Option<IfMatch>,
    key: IdempotencyKey,
    Json(form): Json<CancellationForm>,
) -> Result<Response, Problem> {
    let action = Action::CancelPerformance {
        performance: id,
        version: expected_version(if_match),
        reason: form.reason,
    };
    CatalogWriter::for_grant(&app.replica, &grant).write(key.key(), action).await?;
    let body = PerformanceBody::load(&app, id)?;
    Ok(updated_response(body.version, body))
}

/// Reschedule a performance
///
/// Tickets stay valid, and a later start extends their cancellation deadline. If the door time or the end of
/// sales is omitted, it moves by the same amount as the start. Scanned tickets stay used, unless you undo the
/// performance's scans.
#[utoipa::path(
    post, operation_id = "reschedule_performance", path = routes::PERFORMANCE_RESCHEDULE.path, tag = "organizing", request_body = TimesForm,
    params(TimesQuery, ("id" = String, Path, description = "The performance's id")),
    responses((status = 200, description = "The rescheduled performance", body = PerformanceBody)),
)]
async fn reschedule_performance(
    State(app): State<App>,
    Id(id): Id<PerformanceId>,
    Access(grant): Access,
    if_match: Option<IfMatch>,
    Query(query): Query<TimesQuery>,
    key: IdempotencyKey,
    Json(form): Json<TimesForm>,
) -> Result<Response, Problem> {
    let writer = CatalogWriter::for_grant(&app.replica, &grant);
    let known = find_performance(&app, id)?;
    let zone = app.replica.catalog_cache().read().time_zone(known.venue);
    let schedule = validate_form(|faults| {
        form.reschedule(known.schedule, &zone, faults)
            .inspect(|schedule| query.check(&app, schedule, None, faults))
    })?;
    let action = Action::Reschedule { performance: id, version: expected_version(if_match), schedule };
    writer.write(key.key(), action).await?;
    let body = PerformanceBody::load(&app, id)?;
    Ok(updated_response(body.version, body))
}
