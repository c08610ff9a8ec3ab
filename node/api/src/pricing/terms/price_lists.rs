//! Price list routes.

use axum::response::Response;
use marquee_formats::forms::PartialTermsForm;
use marquee_formats::forms::recurrence::WEEKDAYS;
use marquee_http::extract::{Access, Id, IdempotencyKey, IfMatch, Json, PagedList, Pagination};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{OrganizationId, PriceListId, VenueId};
use marquee_services::RequestContext;
use marquee_services::pricing::terms::{LayerChange, layer_zone, new_list_id, price_lists, read_layer};
use marquee_services::problem::Problem;
use marquee_state::catalog::entity::Format;
use marquee_state::catalog::terms::{ListConditions, TermsLayer, TermsScope};
use marquee_state::catalog::validation::{FieldFaults, TEXT_CHARS_MAX};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::changes::{DryRunQuery, Preview, ReportBody, submit};
use crate::catalog::organizer_access::{expected_version, updated_response, validate_form};
use crate::constraints::constraints;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::PRICE_LISTS, api_handler!(list_price_lists))
        .api_route(&routes::PRICE_LISTS_POST, api_handler!(create_price_list))
        .api_route(&routes::PRICE_LIST, api_handler!(read_price_list))
        .api_route(&routes::PRICE_LIST_PUT, api_handler!(update_price_list))
        .api_route(&routes::PRICE_LIST_DELETE, api_handler!(delete_price_list))
}

/// Named ticket types, prices and sales rules that performances inherit.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PriceList)]
struct PriceListBody {
    /// Unique id of the price list.
    id: String,
    /// The name that staff see.
    name: String,
    /// Whether the list applies wherever its conditions hold, without being chosen.
    automatic: bool,
    /// The performances that the list is for.
    conditions: ListConditionsForm,
    /// The fields that the list sets.
    terms: PartialTermsForm,
    /// Version number, which grows with every change.
    version: u64,
}

/// Details for creating or replacing a price list.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PriceListForm {
    /// The name that staff see, unique in the organization.
    name: String,
    /// Whether the list applies wherever its conditions hold, without being chosen. Defaults to `true` if
    /// `conditions` is present.
    #[serde(default)]
    automatic: Option<bool>,
    /// The performances that the list is for.
    #[serde(default)]
    conditions: Option<ListConditionsForm>,
    /// The fields that the list sets.
    terms: PartialTermsForm,
}

constraints!(PriceListForm { name: non_blank_line(TEXT_CHARS_MAX) });

/// The conditions of a price list. An empty one holds for all performances. Only `venues` limits a chosen list.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ListConditionsForm {
    /// Ids of the venues.
    #[serde(default)]
    venues: Vec<String>,
    /// Local weekdays of the start, `mon` to `sun`.
    #[serde(default)]
    weekdays: Vec<String>,
    /// Local time of the start.
    #[serde(default)]
    time: Option<TimeRangeForm>,
    /// Formats, all of which a performance must have.
    #[serde(default)]
    formats: Vec<String>,
    /// Whether a weekday lasts from 6:00 to 6:00, so that a late show counts toward the evening before. Defaults to
    /// the list's current value, or to `false` for a new list.
    #[serde(default)]
    program_day: Option<bool>,
}

constraints!(ListConditionsForm {
    venues: each_item(prefixed_id(VenueId::PREFIX)),
    weekdays: each_item(one_of(WEEKDAYS.map(|day| day.0))),
    formats: each_item(one_of(Format::ALL.iter().map(|format| format.word())))
});

/// A range of local times. Without `program_day`, a range across midnight belongs to the weekday on which it begins.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct TimeRangeForm {
    /// The first time in the range.
    from: String,
    /// The first time after the range.
    until: String,
}

constraints!(TimeRangeForm { from: time_of_day("22:00"), until: time_of_day("02:00") });

impl PriceListBody {
    fn new(id: PriceListId, list: &TermsLayer) -> Self {
        let conditions = &list.conditions;
        let clock = |minute: u16| format!("{:02}:{:02}", minute / 60, minute % 60);
        let weekday = |day: &u8| WEEKDAYS.get(usize::from(*day)).map(|known| known.0.to_owned());
        Self {
            id: id.to_string(),
            name: list.name.clone(),
            automatic: list.is_automatic,
            conditions: ListConditionsForm {
                venues: conditions.venues.iter().map(ToString::to_string).collect(),
                weekdays: conditions.weekdays.iter().filter_map(weekday).collect(),
                time: conditions
                    .minutes
                    .map(|(from, until)| TimeRangeForm { from: clock(from), until: clock(until) }),
                formats: conditions.formats.iter().map(ToString::to_string).collect(),
                program_day: Some(conditions.uses_program_day),
            },
            terms: PartialTermsForm::from_terms(&list.terms),
            version: list.version,
        }
    }
}

impl PriceListForm {
    fn into_change(
        self,
        context: &RequestContext,
        organization: OrganizationId,
        id: PriceListId,
        version: Option<u64>,
    ) -> Result<LayerChange, Problem> {
        validate_form(|faults| {
            let conditions =
                self.conditions.as_ref().map(|form| form.to_conditions(faults)).unwrap_or_default();
            let scope =
                conditions.venues.first().map_or(TermsScope::Organization, |venue| TermsScope::Venue(*venue));
            let zone = layer_zone(context, organization, scope);
            let mut list = TermsLayer::new(
                faults.with_prefix("/terms", |faults| self.terms.to_terms(None, &zone, faults)),
            );
            list.is_automatic = self.automatic.unwrap_or(self.conditions.is_some());
            list.conditions = conditions;
            let program_day = self.conditions.as_ref().and_then(|form| form.program_day);
            list.conditions.uses_program_day = program_day.unwrap_or_else(|| {
                read_layer(context, organization, TermsScope::List(id))
                    .is_ok_and(|stored| stored.conditions.uses_program_day)
            });
            list.name = self.name;
            Some(LayerChange::new(organization, TermsScope::List(id), version, Some(list)))
        })
    }
}

impl ListConditionsForm {
    fn to_conditions(&self, faults: &mut FieldFaults) -> ListConditions {
        let mut conditions = ListConditions::default();
        for (nth, id) in self.venues.iter().enumerate() {
            conditions
                .venues
                .extend(faults.ok_or_record(&format!("/conditions/venues/{nth}"), id.parse::<VenueId>()));
        }
        for (nth, word) in self.weekdays.iter().enumerate() {
            let day = (0_u8..)
                .zip(WEEKDAYS)
                .find(|(_day, known)| known.0 == word.as_str())
                .map(|(day, _known)| day);
            let day = day.ok_or("must be one of mon, tue, wed, thu, fri, sat and sun");
            conditions.weekdays.extend(faults.ok_or_record(&format!("/conditions/weekdays/{nth}"), day));
        }
        for (nth, word) in self.formats.iter().enumerate() {
            conditions
                .formats
                .extend(faults.ok_or_record(&format!("/conditions/formats/{nth}"), word.parse::<Format>()));
        }
        if let Some(time) = &self.time {
            let from = faults.ok_or_record("/conditions/time/from", parse_minute(&time.from));
            conditions.minutes =
                from.zip(faults.ok_or_record("/conditions/time/until", parse_minute(&time.until)));
        }
        conditions
    }
}

fn parse_minute(text: &str) -> Result<u16, &'static str> {
    let parts = text
        .split_once(':')
        .and_then(|(hour, minute)| hour.parse::<u16>().ok().zip(minute.parse::<u16>().ok()));
    let valid = parts.filter(|(hour, minute)| *hour < 24 && *minute < 60);
    valid.map(|(hour, minute)| hour * 60 + minute).ok_or("must be a time from 00:00 to 23:59")
}

/// List your price lists
///
/// Sorted by name.
#[utoipa::path(
    get, path = routes::PRICE_LISTS.path, tag = "organizing", params(Pagination),
    responses((status = 200, description = "A page of price lists", body = PagedList<PriceListBody>)),
)]
async fn list_price_lists(
    context: RequestContext,
    Access(grant): Access,
    page: Pagination,
) -> Result<axum::Json<PagedList<PriceListBody>>, Problem> {
    let after = page.decode_cursor::<String>()?.unwrap_or_default();
    let mut lists = price_lists(&context, grant.organization)?;
    lists.retain(|(_id, list)| list.name > after);
    let items: Vec<_> =
        lists.iter().take(page.limit).map(|(id, list)| PriceListBody::new(*id, list)).collect();
    let next = items.last().filter(|_last| lists.len() > page.limit).map(|last| last.name.clone());
    Ok(axum::Json(PagedList::new(items, next)))
}

/// Create a price list
///
/// An automatic list also applies to the existing performances that inherit their terms.
#[utoipa::path(
    post, path = routes::PRICE_LISTS_POST.path, tag = "organizing", request_body = PriceListForm,
    params(DryRunQuery, Pagination),
    responses(
        (status = 201, description = "The list's id and its effect", body = ReportBody),
        (status = 200, description = "The result of a dry run", body = ReportBody),
    ),
)]
async fn create_price_list(
    context: RequestContext,
    Access(grant): Access,
    preview: Preview,
    key: IdempotencyKey,
    Json(form): Json<PriceListForm>,
) -> Result<Response, Problem> {
    let key = key.key();
    let change = form.into_change(&context, grant.organization, new_list_id(key), Some(0))?;
    submit(&context, key, preview, change).await
}

/// Get a price list
#[utoipa::path(
    get, path = routes::PRICE_LIST.path, tag = "organizing",
    params(("id" = String, Path, description = "The price list's id")),
    responses((status = 200, description = "The price list", body = PriceListBody)),
)]
async fn read_price_list(
    context: RequestContext,
    Id(id): Id<PriceListId>,
    Access(grant): Access,
) -> Result<Response, Problem> {
    let list = read_layer(&context, grant.organization, TermsScope::List(id))?;
    Ok(updated_response(list.version, PriceListBody::new(id, &list)))
}

/// Replace a price list
///
/// Updates the performances that inherit from it. Holds and sold tickets keep their prices.
#[utoipa::path(
    put, path = routes::PRICE_LIST_PUT.path, tag = "organizing", request_body = PriceListForm,
    params(
        DryRunQuery, Pagination, ("id" = String, Path, description = "The price list's id"),
        ("If-Match" = String, Header, description = "The price list's current ETag"),
    ),
    responses((status = 200, description = "The effect on performances", body = ReportBody)),
)]
async fn update_price_list(
    context: RequestContext,
    Id(id): Id<PriceListId>,
    Access(grant): Access,
    if_match: IfMatch,
    preview: Preview,
    key: IdempotencyKey,
    Json(form): Json<PriceListForm>,
) -> Result<Response, Problem> {
    let current = read_layer(&context, grant.organization, TermsScope::List(id))?;
    let change =
        form.into_change(&context, grant.organization, id, if_match.version().or(Some(current.version)))?;
    submit(&context, key.key(), preview, change).await
}

/// Delete a price list
///
/// Its performances get the next matching list. A performance that would have no prices keeps its terms.
#[utoipa::path(
    delete, path = routes::PRICE_LIST_DELETE.path, tag = "organizing",
    params(DryRunQuery, Pagination, ("id" = String, Path, description = "The price list's id")),
    responses((status = 200, description = "The effect on performances", body = ReportBody)),
)]
async fn delete_price_list(
    context: RequestContext,
    Id(id): Id<PriceListId>,
    Access(grant): Access,
    if_match: Option<IfMatch>,
    preview: Preview,
    key: IdempotencyKey,
) -> Result<Response, Problem> {
    let change = LayerChange::new(grant.organization, TermsScope::List(id), expected_version(if_match), None);
    submit(&context, key.key(), preview, change).await
}
