//! The form that creates or edits a package, including its renewal period.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use askama::Template;
use axum::http::Uri;
use axum::response::Response;
use jiff::tz::TimeZone;
use marquee_formats::datetime::{parse_end_ms, parse_instant_ms};
use marquee_formats::forms::amount::{format_for_input, parse_amount};
use marquee_formats::forms::recurrence::format_local_minute;
use marquee_http::extract::Id;
use marquee_ledger::catalog::terms::PerformanceStatus;
use marquee_ledger::packages::{
    MAX_DESCRIPTION_CHARS, MAX_NAME_CHARS, OfferPrice, Package, PackageDefinition, PackageKind, PackagePrice,
    RenewalTerms,
};
use marquee_ledger::pricing::{PriceList, SaleKind, SalesRules};
use marquee_ledger::{EventId, OrganizationId, PackageId, PerformanceId, VenueId};
use marquee_services::packages;
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_state::catalog::entity::{PriceCategory, Venue};
use marquee_views::packages::pass_wording::{is_pass, pass_key};

use super::{LIST_PATH, played_venues, sample_performance};
use crate::back_office::access::OrganizerContext;
use crate::back_office::forms::form::{
    Field, FieldGroup, FieldOption, FormValues, FormView, PriceCell, PriceGrid, PriceGridRow,
    first_pointer_segment,
};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::view_models::Breadcrumb;
use crate::catalog::performances::performance_form::{time_field, time_zone_hint};
use crate::pricing::category_rows::merge_by_key;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{EmptyForm, NavItem, PageContext, PageLayout, PostedForm, redirect_to};

/// The number of upcoming performances that the form offers.
const OFFERED_PERFORMANCES: usize = 1_000;
/// An event with more performances is collapsed, unless one of them is selected.
const EXPANDED_PERFORMANCES_MAX: usize = 30;
/// The value of `renewal` for a series whose subscribers are all imported.
const IMPORTED: &str = "import";

#[derive(Template)]
#[template(path = "packages/form.html")]
struct PackageFormPage<'f> {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    heading: String,
    problem: Option<ProblemView>,
    form: FormView,
    /// The URL that deletes a stored package.
    deletion: Option<String>,
    delete_label: String,
    delete_words: String,
    venue: VenueId,
    schedule: &'f Schedule,
}

/// The upcoming performances that the form offers. The URL's `event` parameters narrow them.
#[derive(Default)]
struct Schedule {
    offered: BTreeSet<PerformanceId>,
    is_truncated: bool,
    /// The events that have performances beyond the limit.
    truncated_events: BTreeSet<EventId>,
    events: BTreeMap<EventId, FieldOption>,
    /// The query that repeats the filter, with its `?`. Empty without a filter.
    filter: String,
}

/// The choices that the form offers at one venue.
struct PackageForm {
    organizer: OrganizerContext,
    stored: Option<Package>,
    /// The prices that buyers pay for the stored package.
    current_prices: Vec<OfferPrice>,
    can_delete: bool,
    venue: Arc<Venue>,
    zone: TimeZone,
    schedule: Schedule,
    /// The upcoming performances and those of the stored package, earliest first.
    dates: Vec<PerformanceDetails>,
    categories: Vec<PriceCategory>,
    ticket_types: Vec<String>,
    /// The series that this one can renew.
    earlier: Vec<Package>,
}

pub(crate) async fn show_new(organizer: OrganizerContext, uri: Uri) -> Result<Response, Problem> {
    PackageForm::load(organizer, None, &uri, &FormValues::from_query(&uri).get("venue")).await?.show()
}

pub(crate) async fn create(
    organizer: OrganizerContext,
    uri: Uri,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    PackageForm::load(organizer, None, &uri, &posted.form.get("venue")).await?.submit(&posted).await
}

pub(crate) async fn show_stored(
    organizer: OrganizerContext,
    Id(id): Id<PackageId>,
    uri: Uri,
) -> Result<Response, Problem> {
    PackageForm::load(organizer, Some(id), &uri, "").await?.show()
}

pub(crate) async fn update(
    organizer: OrganizerContext,
    Id(id): Id<PackageId>,
    uri: Uri,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    PackageForm::load(organizer, Some(id), &uri, "").await?.submit(&posted).await
}

pub(crate) async fn delete(
    page_context: PageContext,
    Id(id): Id<PackageId>,
    posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    packages::delete_package(&page_context.context(), posted.idempotency_key(), id).await?;
    Ok(redirect_to(LIST_PATH))
}

impl Schedule {
    fn load(page_context: &PageContext, seller: OrganizationId, venue: VenueId, uri: &Uri) -> Self {
        let values = FormValues::from_query(uri).get_all("event");
        let chosen: BTreeSet<EventId> = values.iter().filter_map(|id| id.parse().ok()).collect();
        let query = uri.query().filter(|_query| !chosen.is_empty());
        let mut schedule =
            Self { filter: query.map(|query| format!("?{query}")).unwrap_or_default(), ..Self::default() };
        let catalog = page_context.app.replica.catalog_cache().read();
        let upcoming = catalog.organization_schedule(seller, page_context.app.now_ms()..u64::MAX);
        for date in upcoming.filter(|date| date.venue == venue && date.status == PerformanceStatus::Scheduled)
        {
            let Some(event) = catalog.event_or_draft(date.event) else { continue };
            let is_chosen = chosen.contains(&event.id);
            let option =
                || FieldOption { is_chosen, ..FieldOption::new(event.id.to_string(), &event.facts.title) };
            schedule.events.entry(event.id).or_insert_with(option);
            if is_chosen || chosen.is_empty() {
                schedule.is_truncated = schedule.offered.len() == OFFERED_PERFORMANCES;
                schedule.offered.extend((!schedule.is_truncated).then_some(date.id));
                schedule.truncated_events.extend(schedule.is_truncated.then_some(event.id));
            }
        }
        schedule
    }

    fn truncated_titles(&self) -> String {
        let events = self.truncated_events.iter().filter_map(|id| self.events.get(id));
        events.map(|event| event.label.as_str()).collect::<Vec<_>>().join(" · ")
    }
}

impl PackageForm {
    /// A new package belongs to `venue`, which defaults to the organization's first one.
    async fn load(
        organizer: OrganizerContext,
        id: Option<PackageId>,
        uri: &Uri,
        venue: &str,
    ) -> Result<Self, Problem> {
        let context = organizer.context();
        let stored = match id {
            Some(id) => Some(packages::managed_package(&context, id).await?),
            None => None,
        };
        let is_requested = |known: &Arc<Venue>| match id {
            Some(id) => known.id.partition() == id.partition(),
            None => venue.is_empty() || known.id.to_string() == venue,
        };
        let venue = stored
            .as_ref()
            .and_then(|offer| sample_performance(&organizer, offer))
            .map(|date| date.venue)
            .or_else(|| played_venues(&organizer).into_iter().find(is_requested))
            .ok_or_else(|| Problem::not_found("venue"))?;
        let can_delete = stored
            .as_ref()
            .is_some_and(|offer| offer.package.subscriptions == 0 && offer.package.renewal_count == 0);
        let (stored, current_prices) = stored.map(|offer| (offer.package, offer.prices)).unzip();
        let seller = stored.as_ref().map_or(organizer.grant.organization, |package| package.seller);
        let others = packages::managed_packages(&context, venue.id.partition()).await?;
        let mut earlier: Vec<Package> = others.into_iter().map(|offer| offer.package).collect();
        earlier.retain(|other| other.is_fixed() && other.seller == seller && Some(other.id) != id);

        let zone = context.replica().catalog_cache().read().time_zone(venue.id);
        let schedule = Schedule::load(&organizer.page_context, seller, venue.id, uri);
        let mut ids = schedule.offered.clone();
        ids.extend(stored.iter().flat_map(|package| &package.definition.performances));
        let mut dates: Vec<_> =
            ids.into_iter().filter_map(|id| context.selling().performance_details_or_draft(id)).collect();
        dates.sort_by_key(|date| date.performance.schedule.starts_at_ms);
        let categories =
            dates.iter().flat_map(|date| date.hall.categories(date.performance.seat_map_version));
        let categories = merge_by_key(categories);
        let mut seen = BTreeSet::new();
        let ticket_types = dates.iter().flat_map(|date| date.performance.price_table(0, &[]).concessions);
        // The API can also price hidden types.
        let priced = stored
            .iter()
            .flat_map(|package| &package.definition.prices)
            .map(|price| price.ticket_type.clone());
        let ticket_types = ticket_types.chain(priced).filter(|key| seen.insert(key.clone())).collect();
        Ok(Self {
            organizer,
            stored,
            current_prices: current_prices.unwrap_or_default(),
            can_delete,
            venue,
            zone,
            schedule,
            dates,
            categories,
            ticket_types,
            earlier,
        })
    }

    /// Translates a text about the package. A new one is a pass if none of the offered dates has seats.
    fn text(&self, key: &str) -> String {
        let is_pass = match &self.stored {
            Some(package) => is_pass(&self.organizer.app.selling, package),
            None => !self.dates.is_empty() && !self.dates.iter().any(PerformanceDetails::has_seats),
        };
        self.organizer.localizer.t(pass_key(key, is_pass))
    }

    fn show(&self) -> Result<Response, Problem> {
        let state = match &self.stored {
            Some(package) => FormState::for_edit(self.stored_fields(package)),
            None => FormState::from_fields(FormValues::from_pairs([("kind", "series"), ("min_events", "3")])),
        };
        self.organizer.render(&self.build_page(&state))
    }

    async fn submit(&self, posted: &PostedForm<FormValues>) -> Result<Response, Problem> {
        let mut state = FormState::from_submission(posted);
        if let Some(package) = &self.stored {
            state = state.merged_with(&self.stored_fields(package));
        }
        if state.has_conflict() {
            return self.organizer.show_rejected_form(&state, &self.build_page(&state));
        }
        let definition = self.parse(&mut state);
        if state.errors.is_empty() && state.confirm_warnings(self.warnings(&definition)?) {
            // A repeated submission no longer differs from the stored dates, but must lead to the same page.
            let keeps_seats = definition.renewal.is_some()
                || (self.stored.is_some() && state.fields.contains("confirmed_warnings"));
            let id = self.stored.as_ref().map(|package| package.id);
            let saved =
                packages::save_package(&self.organizer.context(), posted.idempotency_key(), id, definition)
                    .await;
            match state.record_result(saved, first_pointer_segment)? {
                Some(id) if keeps_seats => return Ok(redirect_to(&format!("{LIST_PATH}/{id}/renewals"))),
                Some(_id) => return Ok(redirect_to(LIST_PATH)),
                None => {}
            }
        }
        self.organizer.show_rejected_form(&state, &self.build_page(&state))
    }

    fn warnings(&self, definition: &PackageDefinition) -> Result<Vec<String>, Problem> {
        let mut warnings = self.describe_date_change(definition)?;
        // The message about other dates already compares the prices.
        if warnings.is_empty() {
            let is_new = |price: &&PackagePrice| {
                self.stored.as_ref().is_none_or(|package| !package.definition.prices.contains(price))
            };
            let new_prices = definition.prices.iter().filter(is_new);
            warnings.extend(new_prices.filter_map(|price| self.describe_higher_price(definition, price)));
        }
        warnings.extend(self.describe_unpriced_renewals(definition));
        Ok(warnings)
    }

    /// Warns about each price category of last season's series in which its subscribers could not renew.
    fn describe_unpriced_renewals(&self, definition: &PackageDefinition) -> Vec<String> {
        let is_previous =
            |other: &&Package| Some(other.id) == definition.previous() && other.subscriptions > 0;
        let Some(previous) = self.earlier.iter().find(is_previous) else { return Vec::new() };
        let is_unpriced =
            |known: &PackageDefinition, key: &str| known.prices.iter().all(|price| price.category != key);
        // The user has confirmed the gaps of the stored series.
        let confirmed = self.stored.as_ref().filter(|old| old.definition.previous() == Some(previous.id));
        let lost = self.categories.iter().filter(|category| {
            is_unpriced(definition, &category.key)
                && !is_unpriced(&previous.definition, &category.key)
                && confirmed.is_none_or(|old| !is_unpriced(&old.definition, &category.key))
        });
        let localizer = &self.organizer.localizer;
        lost.map(|category| localizer.with("renewals-category-unpriced", "name", &category.name)).collect()
    }

    /// Returns a warning if single tickets cost less now. For a choice, it compares with the cheapest events.
    fn describe_higher_price(&self, definition: &PackageDefinition, price: &PackagePrice) -> Option<String> {
        let chosen =
            || self.dates.iter().filter(|date| definition.performances.contains(&date.performance.id));
        let mut singles: Vec<(i64, EventId)> =
            chosen().filter_map(|date| Some((self.single_price(date, price)?, date.event.id))).collect();
        let mut needed = definition.performances.len();
        if let PackageKind::Choice { min_events } = definition.kind {
            let mut events = BTreeSet::new();
            singles.sort_unstable();
            singles.retain(|(_amount, event)| events.insert(*event));
            needed = min_events.into();
        }
        let total: i64 =
            singles.get(..needed).filter(|_singles| needed > 1)?.iter().map(|single| single.0).sum();
        let localizer = &self.organizer.localizer;
        let currency = chosen().next()?.performance.sale.currency;
        let money = |amount| localizer.format_money(amount, currency);
        let words = localizer.texts().with2(
            "season-costs-more",
            "amount",
            money(price.amount),
            "singles",
            money(total),
        );
        (price.amount > total)
            .then(|| format!("{}: {words}", self.price_label(&price.category, &price.ticket_type)))
    }

    /// Returns the current price of a single ticket. Like a typed price, it has no fees or added tax.
    fn single_price(&self, date: &PerformanceDetails, price: &PackagePrice) -> Option<i64> {
        let performance = self.organizer.app.selling.with_open_tiers(Arc::clone(&date.performance));
        let categories = date.hall.categories(performance.seat_map_version);
        let single = performance.sale.prices.iter().find(|single| {
            categories
                .get(usize::from(single.category))
                .is_some_and(|category| category.key == price.category)
                && performance.sale.concessions.get(usize::from(single.concession))
                    == Some(&price.ticket_type)
        })?;
        let rules = SalesRules { tiers: performance.rules().tiers.clone(), ..SalesRules::default() };
        let list = PriceList { rules: &rules, ..performance.price_list() };
        Some(list.ticket_price(single.amount, self.organizer.localizer.now_ms(), SaleKind::Online))
    }

    fn price_label(&self, category_key: &str, ticket_type: &str) -> String {
        let category = self.categories.iter().find(|category| category.key == category_key);
        let name = category.map_or(category_key, |category| &category.name);
        format!("{name}, {}", self.organizer.localizer.concession_label(ticket_type))
    }

    /// States the prices that a stored series would have with other dates, because they need not be the typed ones.
    fn describe_date_change(&self, definition: &PackageDefinition) -> Result<Vec<String>, Problem> {
        let dates = |known: &PackageDefinition| known.performances.iter().copied().collect::<BTreeSet<_>>();
        let changed =
            self.stored.clone().filter(|old| old.is_fixed() && dates(&old.definition) != dates(definition));
        let Some(package) = changed else { return Ok(Vec::new()) };
        let gains_date = !dates(definition).is_subset(&dates(&package.definition));
        let localizer = &self.organizer.localizer;
        let offer = self.organizer.app.selling.changed_package_offer(
            package,
            definition.clone(),
            localizer.now_ms(),
        )?;
        let Some(offer) = offer else { return Ok(Vec::new()) };
        let money = |amount| localizer.format_money(amount, offer.package.currency);
        let mut messages = Vec::new();
        for price in &offer.prices {
            let is_same =
                |old: &&OfferPrice| old.category == price.category && old.ticket_type == price.ticket_type;
            let old = self
                .current_prices
                .iter()
                .find(is_same)
                .map_or_else(|| "–".to_owned(), |old| money(old.amount));
            let words = localizer.texts().with3(
                "season-price-change",
                ("amount", money(price.amount)),
                ("before", old),
                ("singles", money(price.singles)),
            );
            messages.push(format!("{}: {words}", self.price_label(&price.category, &price.ticket_type)));
        }
        messages.extend((gains_date && !self.can_delete).then(|| self.text("season-date-added")));
        Ok(messages)
    }

    fn stored_fields(&self, package: &Package) -> FormValues {
        let definition = &package.definition;
        let mut fields =
            FormValues::from_pairs([("name", &definition.name), ("description", &definition.description)]);
        fields.push("kind", if package.is_fixed() { "series" } else { "choice" });
        if let PackageKind::Choice { min_events } = definition.kind {
            fields.push("min_events", min_events.to_string());
        }
        for date in self.dates.iter().filter(|date| definition.performances.contains(&date.performance.id)) {
            fields.push(date.event.id.to_string(), date.performance.id.to_string());
        }
        for price in &definition.prices {
            fields.push(
                price_field(&price.category, &price.ticket_type),
                format_for_input(price.amount, package.currency),
            );
        }
        let mut times = vec![
            ("on_sale_from", definition.on_sale_from_ms),
            ("on_sale_until", definition.on_sale_until_ms),
        ];
        if let Some(terms) = definition.renewal {
            fields.push("renewal", terms.previous.map_or_else(|| IMPORTED.to_owned(), |id| id.to_string()));
            times.push(("renew_until", terms.until_ms));
        }
        for (name, at_ms) in times.into_iter().filter(|(_name, at_ms)| (1..u64::MAX).contains(at_ms)) {
            fields.push(name, format_local_minute(at_ms, &self.zone));
        }
        fields
    }

    /// The result is meaningless if errors were recorded. The use case checks the package's rules.
    fn parse(&self, state: &mut FormState) -> PackageDefinition {
        let FormState { fields, errors, .. } = state;
        self.organizer.localizer.normalize_time_fields(&self.venue.facts.country, fields);
        let kind = match fields.get("kind").as_str() {
            "choice" => {
                PackageKind::Choice { min_events: fields.parse_number("min_events", errors).unwrap_or(0) }
            }
            _series => PackageKind::Fixed,
        };
        let is_chosen = |date: &&PerformanceDetails| {
            fields.get_all(&date.event.id.to_string()).contains(&date.performance.id.to_string())
        };
        let chosen: Vec<&PerformanceDetails> = self.dates.iter().filter(is_chosen).collect();
        let performances = chosen.iter().map(|date| date.performance.id).collect();
        let mut definition = PackageDefinition::new(fields.get("name"), kind, performances, Vec::new());
        definition.description = fields.get("description");
        for category in &self.categories {
            for ticket_type in &self.ticket_types {
                let name = price_field(&category.key, ticket_type);
                let Some((text, first)) = fields.get_non_empty(&name).zip(chosen.first()) else { continue };
                match parse_amount(&text, first.performance.sale.currency) {
                    Ok(amount) => definition.prices.push(PackagePrice::new(
                        category.key.clone(),
                        ticket_type.clone(),
                        amount,
                    )),
                    Err(error) => errors.add(name, error.to_string()),
                }
            }
        }
        let mut time = |name: &str, parse: fn(&str, &TimeZone) -> Result<u64, String>| {
            parse(&fields.get_non_empty(name)?, &self.zone).map_err(|detail| errors.add(name, detail)).ok()
        };
        definition.on_sale_from_ms = time("on_sale_from", parse_instant_ms).unwrap_or(0);
        definition.on_sale_until_ms = time("on_sale_until", parse_end_ms).unwrap_or(u64::MAX);
        if let Some(previous) = fields.get_non_empty("renewal").filter(|_value| kind == PackageKind::Fixed) {
            let until_ms = time("renew_until", parse_end_ms).unwrap_or(0);
            let now_ms = self.organizer.localizer.now_ms();
            // A mistyped year must not release all seats.
            let has_ended = self
                .stored
                .as_ref()
                .and_then(|package| package.definition.renewal)
                .is_some_and(|terms| terms.until_ms <= now_ms);
            if until_ms <= now_ms && !has_ended {
                errors.add("renew_until", self.organizer.localizer.t("renewals-deadline-fault"));
            }
            definition.renewal = Some(RenewalTerms::new(previous.parse().ok(), until_ms));
        }
        definition
    }

    fn build_page(&self, state: &FormState) -> PackageFormPage<'_> {
        let localizer = &self.organizer.localizer;
        let kinds = vec![
            FieldOption::new("series", self.text("season-kind-series")),
            FieldOption::new("choice", localizer.t("season-kind-choice")),
        ];
        let about = vec![
            Field::text("name", localizer.t("rules-name")).with_max_chars(MAX_NAME_CHARS).required(),
            Field::select("kind", localizer.t("kind"), kinds).required(),
            Field::number("min_events", localizer.t("season-min-events"))
                .required()
                .shown_when("kind", &["choice"]),
            Field::with_kind("textarea", "description", localizer.t("org-description"))
                .with_max_chars(MAX_DESCRIPTION_CHARS)
                .full_width(),
        ];
        let prices = Field {
            grid: Some(self.price_grid()),
            ..Field::with_kind("prices", "prices", self.text("season-price-per-seat"))
        };
        let current =
            self.stored.as_ref().filter(|_package| !self.current_prices.is_empty()).map(|package| {
                let range = localizer
                    .texts()
                    .price_range(self.current_prices.iter().map(|price| price.amount), package.currency);
                format!("{}: {range}", localizer.t("season-buyers-pay"))
            });
        let sale = vec![
            time_field("on_sale_from", localizer.t("org-on-sale-from"))
                .with_hint(localizer.t("season-on-sale-from-hint")),
            time_field("on_sale_until", localizer.t("org-on-sale-until"))
                .with_hint(localizer.t("season-on-sale-until-hint")),
        ];
        let mut sources = vec![
            FieldOption::new("", localizer.t("renewals-source-none")),
            FieldOption::new(IMPORTED, localizer.t("renewals-source-import")),
        ];
        sources.extend(
            self.earlier
                .iter()
                .map(|series| FieldOption::new(series.id.to_string(), &series.definition.name)),
        );
        let renewing: Vec<&str> = sources.iter().skip(1).map(|option| option.value.as_str()).collect();
        let deadline = time_field("renew_until", localizer.t("renewals-deadline"))
            .required()
            .shown_when("renewal", &renewing);
        let renewal = vec![Field::select("renewal", self.text("renewals-source"), sources), deadline];
        let (dates, long_events) = self.split_date_fields(&state.fields);
        let mut groups = vec![
            FieldGroup::new(self.venue.facts.name.clone(), about),
            FieldGroup::new(self.text("season-performances"), dates)
                .with_hint(self.text("season-performances-hint")),
            FieldGroup::new(
                localizer.t("org-prices"),
                vec![prices.with_hint(localizer.t("season-prices-hint"))],
            )
            .with_hint(current.unwrap_or_default()),
            FieldGroup::new(localizer.t("season-sales-period"), sale)
                .with_hint(time_zone_hint(localizer, &self.zone)),
            FieldGroup::new(localizer.t("renewals-title"), renewal)
                .with_hint(self.text("renewals-source-hint"))
                .shown_when("kind", &["series"]),
        ];
        groups.splice(2..2, long_events);
        let stored = self.stored.as_ref();
        let action = stored
            .map_or_else(|| format!("{LIST_PATH}/new"), |package| format!("{LIST_PATH}/{}", package.id));
        PackageFormPage {
            frame: self.organizer.layout(NavItem::Organize),
            trail: Vec::new(),
            heading: stored
                .map_or_else(|| self.text("season-new"), |package| package.definition.name.clone()),
            problem: state.problem_view(),
            deletion: self.can_delete.then(|| format!("{action}/deletion")),
            delete_label: self.text("season-delete"),
            delete_words: self.text("season-delete-words"),
            venue: self.venue.id,
            schedule: &self.schedule,
            form: FormView::new(localizer, format!("{action}{}", self.schedule.filter), groups, state)
                .with_hidden_field("venue", self.venue.id.to_string())
                .with_cancel_link(LIST_PATH),
        }
    }

    /// Returns the fields of the events with few performances, and a group for each other event.
    fn split_date_fields(&self, values: &FormValues) -> (Vec<Field>, Vec<FieldGroup>) {
        let (short, long): (Vec<Field>, Vec<Field>) = self
            .date_fields()
            .into_iter()
            .partition(|field| field.options.len() <= EXPANDED_PERFORMANCES_MAX);
        let groups = long.into_iter().map(|field| {
            let count = self.organizer.localizer.count("org-dates-all", field.options.len() as u64);
            let legend = format!("{} · {count}", field.label);
            let is_collapsed = !values.contains(&field.name);
            FieldGroup { is_collapsed, ..FieldGroup::new(legend, vec![field]) }
        });
        (short, groups.collect())
    }

    /// Returns one field per event, named by the event's id.
    fn date_fields(&self) -> Vec<Field> {
        let has_several_halls = self.dates.windows(2).any(|pair| pair[0].hall.id != pair[1].hall.id);
        let mut fields: Vec<Field> = Vec::new();
        for date in &self.dates {
            let name = date.event.id.to_string();
            let start =
                self.organizer.localizer.format_time(date.performance.schedule.starts_at_ms, &self.zone).text;
            let label = if has_several_halls { format!("{start} · {}", date.hall.name) } else { start };
            let mut option = FieldOption::new(date.performance.id.to_string(), label);
            if date.performance.status == PerformanceStatus::Cancelled {
                option.label = format!("{} · {}", option.label, self.organizer.localizer.t("cancelled"));
            }
            match fields.iter_mut().find(|field| field.name == name) {
                Some(field) => field.options.push(option),
                None => fields.push(Field {
                    options: vec![option],
                    is_alternative: true,
                    ..Field::with_kind("checks", &name, date.event.facts.title.clone())
                }),
            }
        }
        fields
    }

    fn price_grid(&self) -> PriceGrid {
        let columns: Vec<String> =
            self.ticket_types.iter().map(|key| self.organizer.localizer.concession_label(key)).collect();
        let mut rows = Vec::new();
        for category in &self.categories {
            let cells = self.ticket_types.iter().zip(&columns).map(|(key, label)| PriceCell {
                name: price_field(&category.key, key),
                label: format!("{}, {label}", category.name),
                ..PriceCell::default()
            });
            rows.push(PriceGridRow {
                label: category.name.clone(),
                color: category.color.clone(),
                cells: cells.collect(),
            });
        }
        PriceGrid { columns, rows }
    }
}

fn price_field(category: &str, ticket_type: &str) -> String {
    format!("price.{category}.{ticket_type}")
}
