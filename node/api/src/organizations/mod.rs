//! Routes for organizations: profiles, teams, API keys, storefronts, payouts, venue shares, the audit log and the
//! operator's decisions.

mod api_keys;
pub mod audit_log;
mod controls;
mod credentials;
mod host_name;
mod invoicing;
mod logo;
pub mod payouts;
mod shares;
mod storefront;
pub mod team;

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::{FromRequestParts, Path};
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::response::Response;
use futures_util::future::try_join_all;
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{Caller, IdempotencyKey, Json, PagedList, Pagination, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{OrganizationId, RequestKey, VenueId};
use marquee_services::RequestContext;
use marquee_services::organizations::payouts::payout_account;
use marquee_services::organizations::seller_branding::Logo;
use marquee_services::organizations::{FEE_BASIS_POINTS_MAX, SESSION_MINUTES_RANGE, fee_for, use_cases};
use marquee_services::problem::{Problem, kinds};
use marquee_state::accounts::{Claims, Role};
use marquee_state::catalog::validation::{DESCRIPTION_CHARS_MAX, TEXT_CHARS_MAX};
use marquee_state::organizations::{
    Edit, Organization, OrganizationStatus, PlatformFee, ProfileField, SecurityPolicy, VenueShare,
};
use marquee_views::organizations::input::parse_color;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use self::controls::ControlsBody;
use crate::accounting::daily_summary;
use crate::constraints::constraints;
use crate::created::created_response;
use crate::orders::seller_list;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ORGANIZATIONS, api_handler!(list_organizations))
        .api_route(&routes::ORGANIZATIONS_POST, api_handler!(create_organization))
        .api_route(&routes::ORGANIZATION, api_handler!(read_organization))
        .api_route(&routes::ORGANIZATION_PATCH, api_handler!(update_organization))
        .api_route(&routes::ORGANIZATION_POLICY_PUT, api_handler!(set_security_policy))
        .api_route(&routes::ORGANIZATION_STATUS_PUT, api_handler!(set_organization_status))
        .api_route(&routes::ORGANIZATION_FEE_PUT, api_handler!(set_organization_fee))
        .api_route(&routes::ORGANIZATION_FEE_DELETE, api_handler!(reset_organization_fee))
        .merge(controls::router(app))
        .merge(host_name::router(app))
        .merge(invoicing::router(app))
        .merge(storefront::router(app))
        .merge(daily_summary::router(app))
        .merge(logo::router(app))
        .merge(seller_list::router(app))
        .merge(team::router(app))
        .merge(api_keys::router(app))
        .merge(payouts::router(app))
        .merge(shares::router(app))
        .merge(credentials::router(app))
}

/// An API request about the organization in its path.
pub(crate) struct OrganizationRequest {
    pub(crate) context: RequestContext,
    /// The caller.
    pub by: Claims,
    /// The organization as it was when the request arrived.
    pub record: Arc<Organization>,
    parameters: BTreeMap<String, String>,
}

impl FromRequestParts<App> for OrganizationRequest {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let unknown = || Problem::new(kinds::UNKNOWN_ORGANIZATION);
        let context = RequestContext::from_request_parts(parts, app).await?;
        let by = *context.account()?;
        let path = Path::<BTreeMap<String, String>>::from_request_parts(parts, app).await;
        let Path(parameters) = path.map_err(|_not_utf8| unknown())?;
        let id: OrganizationId = parameters.get("id").and_then(|id| id.parse().ok()).ok_or_else(unknown)?;
        Ok(Self { context, parameters, ..Self::new(app, by, id).await? })
    }
}

impl OrganizationRequest {
    /// Loads the organization for an authorized caller.
    ///
    /// # Errors
    /// `unknown-organization`.
    pub(crate) async fn new(app: &App, by: Claims, id: OrganizationId) -> Result<Self, Problem> {
        let record = app.organizations().find(Some(&by), id).await?;
        Ok(Self { context: app.context(&Caller::Account(by)), by, record, parameters: BTreeMap::new() })
    }

    fn parameter(&self, name: &str) -> &str {
        self.parameters.get(name).map_or("", String::as_str)
    }

    async fn apply(&self, key: Option<RequestKey>, edit: Edit) -> Result<Arc<Organization>, Problem> {
        use_cases::change(&self.context, key, self.record.id, edit).await
    }

    async fn change_and_show(&self, key: Option<RequestKey>, edit: Edit) -> OrganizationResult {
        let record = self.apply(key, edit).await?;
        Ok(axum::Json(OrganizationBody::new(&self.context, &record)))
    }
}

type OrganizationResult = Result<axum::Json<OrganizationBody>, Problem>;

/// Details of a new organization.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct OrganizationForm {
    /// The name that buyers see.
    #[schema(example = "Riverside Theater")]
    name: String,
}

constraints!(OrganizationForm { name: non_blank_line(TEXT_CHARS_MAX) });

/// Profile fields to update. An empty string clears a field, except the name.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct OrganizationPatch {
    /// The name that buyers see.
    name: Option<String>,
    /// The registered name of the legal entity.
    legal_name: Option<String>,
    /// The tax or VAT number.
    tax_number: Option<String>,
    /// The street address, on one line.
    street_address: Option<String>,
    /// The e-mail address for customers' questions.
    contact_email: Option<String>,
    /// The phone number for customers' questions.
    contact_phone: Option<String>,
    /// The terms of sale, as plain text.
    terms: Option<String>,
    /// The brand color, such as `#1a2b3c`.
    color: Option<String>,
}

constraints!(OrganizationPatch {
    name: non_blank_line(TEXT_CHARS_MAX),
    legal_name: optional_line(TEXT_CHARS_MAX),
    tax_number: optional_line(TEXT_CHARS_MAX),
    street_address: optional_text(TEXT_CHARS_MAX),
    contact_email: optional_line(TEXT_CHARS_MAX),
    contact_phone: optional_line(TEXT_CHARS_MAX),
    terms: optional_text(DESCRIPTION_CHARS_MAX),
    color: matching_pattern("(#[0-9A-Fa-f]{6})?", "#1a2b3c")
});

/// Requirements for members' sessions.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = OrganizationPolicy)]
struct PolicyBody {
    /// Whether members need two-factor authentication.
    requires_second_factor: bool,
    /// How long after signing in a session has access. Null means as long as the session lasts.
    session_max_minutes: Option<u64>,
}

constraints!(PolicyBody { session_max_minutes: number_range(SESSION_MINUTES_RANGE) });

/// The operator's share of each charge on a connected account.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = OrganizationFee)]
struct FeeBody {
    /// The share of the total, in hundredths of a percent.
    basis_points: u32,
    /// The amount per order, in minor units of the order's currency.
    #[schema(format = Int64)]
    fixed: u32,
}

constraints!(FeeBody { basis_points: at_most(FEE_BASIS_POINTS_MAX), fixed: at_most(u32::MAX) });

/// Permission for another organization to schedule performances at a venue.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = OrganizationShare)]
struct ShareBody {
    /// The shared venue.
    #[schema(value_type = String)]
    venue_id: VenueId,
    /// The organization that may schedule there.
    #[schema(value_type = String)]
    organization_id: OrganizationId,
}

constraints!(ShareBody {
    venue_id: prefixed_id(VenueId::PREFIX),
    organization_id: prefixed_id(OrganizationId::PREFIX)
});

/// The operator's decision about an organization.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct OrganizationStatusForm {
    /// `active` approves or reinstates the organization. `suspended` stops its new sales. `declined` rejects an
    /// application.
    status: String,
}

constraints!(OrganizationStatusForm { status: one_of(["active", "suspended", "declined"]) });

/// A seller with its team.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Organization)]
struct OrganizationBody {
    /// Unique id of the organization.
    id: String,
    /// `pending`, `active`, `suspended` or `declined`.
    status: &'static str,
    /// The caller's role; null for an operator who is not a member.
    role: Option<&'static str>,
    /// Creation time.
    created_at: String,
    /// The name that buyers see.
    name: String,
    /// The registered name of the legal entity.
    legal_name: String,
    /// The tax or VAT number.
    tax_number: String,
    /// The street address.
    street_address: String,
    /// The e-mail address for customers' questions.
    contact_email: String,
    /// The phone number for customers' questions.
    contact_phone: String,
    /// The terms of sale.
    terms: String,
    /// The brand color, such as `#1a2b3c`.
    color: Option<String>,
    /// The URL path of the logo, at the size that buyers see.
    logo_url: Option<String>,
    /// Requirements for members' sessions.
    policy: PolicyBody,
    /// The fee that applies: the organization's own, or else the default.
    fee: FeeBody,
    /// Whether online orders are charged on the organization's own gateway account.
    is_connected: bool,
    /// Whether paid online sales wait for a connected account.
    needs_connected_account: bool,
    /// The stored size of its venues, halls, events and performances.
    catalog_bytes: u64,
    /// The operator's settings.
    controls: ControlsBody,
    /// Ids of the events that an operator has taken down.
    taken_down_events: Vec<String>,
    /// The venues that the organization shares with others.
    shares: Vec<ShareBody>,
}

impl OrganizationBody {
    fn new(context: &RequestContext, record: &Organization) -> Self {
        let profile = record.profile.clone();
        let fee = fee_for(record, &context.settings().cluster.organizations);
        let catalog = context.replica().catalog_cache().read();
        let extension = catalog.organizations().supplement(record.id);
        let membership = record.memberships().find(|(id, _access)| Some(*id) == context.account_id());
        let share = |share: &VenueShare| ShareBody { venue_id: share.venue, organization_id: share.guest };
        Self {
            id: record.id.to_string(),
            status: record.status.name(),
            role: membership.map(|(_id, membership)| membership.role.name()),
            created_at: format_timestamp(record.created_ms),
            name: profile.name,
            legal_name: profile.legal_name,
            tax_number: profile.tax_number,
            street_address: profile.street_address,
            contact_email: profile.contact_email,
            contact_phone: profile.contact_phone,
            terms: profile.terms,
            color: profile.color.map(|color| format!("#{color:06x}")),
            logo_url: profile.logo.as_ref().map(|image| Logo::new(image).path),
            policy: PolicyBody {
                requires_second_factor: record.policy.requires_second_factor,
                session_max_minutes: record.policy.session_max_ms.map(|ms| ms / 60_000),
            },
            fee: FeeBody { basis_points: fee.basis_points, fixed: fee.fixed },
            is_connected: payout_account(context.node(), record).is_some_and(|payout| payout.is_ready),
            needs_connected_account: context.selling().needs_connected_account(record.id),
            catalog_bytes: catalog.stored_bytes(record.id.owner()),
            controls: extension.controls.into(),
            taken_down_events: extension.taken_down.iter().map(ToString::to_string).collect(),
            shares: record.shares.iter().map(share).collect(),
        }
    }
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct OrganizationFilter {
    /// For operators: list every organization, not only your own.
    all: Option<bool>,
    /// Only organizations with this status: `pending`, `active`, `suspended` or `declined`.
    status: Option<String>,
}

/// List your organizations
///
/// An organizer's list includes the organization that owns the account's venues and events.
#[utoipa::path(
    get, path = routes::ORGANIZATIONS.path, tag = "organizing", params(OrganizationFilter, Pagination),
    responses((status = 200, description = "The organizations, oldest first", body = PagedList<OrganizationBody>)),
)]
async fn list_organizations(
    context: RequestContext,
    Query(filter): Query<OrganizationFilter>,
    page: Pagination,
) -> Result<axum::Json<PagedList<OrganizationBody>>, Problem> {
    let by = context.account()?;
    let service = context.organizations();
    let unknown = || {
        Problem::new(kinds::INVALID_QUERY).detail("status: must be pending, active, suspended or declined")
    };
    let status = filter.status.filter(|name| !name.is_empty());
    let status = status.map(|name| OrganizationStatus::from_name(&name).ok_or_else(unknown)).transpose()?;
    let ids = if filter.all == Some(true) {
        context.require(Role::Operator)?;
        service.all_ids()
    } else {
        service.ids_of(by)
    };
    let after = page.decode_cursor::<OrganizationId>()?;
    let mut ids: Vec<_> = {
        let catalog = context.replica().catalog_cache().read();
        let is_listed = |id: &OrganizationId| {
            Some(*id) > after && status.is_none_or(|status| catalog.organizations().status(*id) == status)
        };
        ids.into_iter().filter(is_listed).take(page.limit + 1).collect()
    };
    let next = (ids.len() > page.limit).then(|| ids[page.limit - 1]);
    ids.truncate(page.limit);
    let lookups: Vec<_> = ids.into_iter().map(|id| service.find(Some(by), id)).collect();
    let records = try_join_all(lookups).await?;
    let items = records.iter().map(|record| OrganizationBody::new(&context, record)).collect();
    Ok(axum::Json(PagedList::new(items, next)))
}

/// Create an organization
///
/// You become its owner. Unless sign-up is open, it waits for an operator's approval before it can sell.
/// If the cluster sends e-mail, your e-mail address must be confirmed.
#[utoipa::path(
    post, path = routes::ORGANIZATIONS_POST.path, tag = "organizing", request_body = OrganizationForm,
    responses((status = 201, description = "The organization", body = OrganizationBody)),
)]
async fn create_organization(
    context: RequestContext,
    key: IdempotencyKey,
    Json(form): Json<OrganizationForm>,
) -> Result<Response, Problem> {
    let record = use_cases::create(&context, key.key(), vec![ProfileField::Name(form.name)]).await?;
    let location = format!("{}/{}", routes::ORGANIZATIONS.path, record.id);
    created_response(location, &OrganizationBody::new(&context, &record))
}

/// Get an organization
#[utoipa::path(
    get, path = routes::ORGANIZATION.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The organization", body = OrganizationBody)),
)]
async fn read_organization(request: OrganizationRequest) -> axum::Json<OrganizationBody> {
    axum::Json(OrganizationBody::new(&request.context, &request.record))
}

/// Update an organization's profile
#[utoipa::path(
    patch, path = routes::ORGANIZATION_PATCH.path, tag = "organizing", request_body = OrganizationPatch,
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The updated organization", body = OrganizationBody)),
)]
async fn update_organization(
    request: OrganizationRequest,
    Json(patch): Json<OrganizationPatch>,
) -> OrganizationResult {
    let fields = [
        patch.name.map(ProfileField::Name),
        patch.legal_name.map(ProfileField::LegalName),
        patch.tax_number.map(ProfileField::TaxNumber),
        patch.street_address.map(ProfileField::StreetAddress),
        patch.contact_email.map(ProfileField::ContactEmail),
        patch.contact_phone.map(ProfileField::ContactPhone),
        patch.terms.map(ProfileField::Terms),
        patch.color.as_deref().map(parse_color).transpose()?.map(ProfileField::Color),
    ];
    request.change_and_show(None, Edit::Profile(fields.into_iter().flatten().collect())).await
}

/// Set an organization's security policy
///
/// To require two-factor authentication, you must have signed in with it.
#[utoipa::path(
    put, path = routes::ORGANIZATION_POLICY_PUT.path, tag = "organizing", request_body = PolicyBody,
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The updated organization", body = OrganizationBody)),
)]
async fn set_security_policy(
    request: OrganizationRequest,
    Json(form): Json<PolicyBody>,
) -> OrganizationResult {
    let session_max_ms = form.session_max_minutes.map(|minutes| minutes.saturating_mul(60_000));
    let policy = SecurityPolicy { requires_second_factor: form.requires_second_factor, session_max_ms };
    request.change_and_show(None, Edit::Policy(policy)).await
}

/// Approve, decline, suspend or reinstate an organization
///
/// Suspension stops sales, publishing, announcements and invitations.
/// Refunds and admission continue. The owners are notified by e-mail.
#[utoipa::path(
    put, path = routes::ORGANIZATION_STATUS_PUT.path, tag = "organizing", request_body = OrganizationStatusForm,
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The updated organization", body = OrganizationBody)),
)]
async fn set_organization_status(
    request: OrganizationRequest,
    Json(form): Json<OrganizationStatusForm>,
) -> OrganizationResult {
    let status = OrganizationStatus::from_name(&form.status);
    let status =
        status.ok_or_else(|| Problem::invalid("/status", "must be active, suspended or declined"))?;
    request.change_and_show(None, Edit::Status(status)).await
}

/// Set an organization's fee
#[utoipa::path(
    put, path = routes::ORGANIZATION_FEE_PUT.path, tag = "organizing", request_body = FeeBody,
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The updated organization", body = OrganizationBody)),
)]
async fn set_organization_fee(request: OrganizationRequest, Json(form): Json<FeeBody>) -> OrganizationResult {
    let fee = PlatformFee { basis_points: form.basis_points, fixed: form.fixed };
    request.change_and_show(None, Edit::Fee(Some(fee))).await
}

/// Return an organization to the default fee
#[utoipa::path(
    delete, path = routes::ORGANIZATION_FEE_DELETE.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 204, description = "The default fee applies")),
)]
async fn reset_organization_fee(request: OrganizationRequest) -> Result<StatusCode, Problem> {
    request.apply(None, Edit::Fee(None)).await?;
    Ok(StatusCode::NO_CONTENT)
}
