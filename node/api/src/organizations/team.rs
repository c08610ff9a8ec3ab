//! An organization's members and invitations.

use axum::http::StatusCode;
use futures_util::future::try_join_all;
use marquee_cluster::replica::{Failure, Replica};
use marquee_formats::timestamps::format_timestamp;
use marquee_http::extract::{IdempotencyKey, Json, PagedList, Query};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::{AccountId, VenueId};
use marquee_services::RequestContext;
use marquee_services::organizations::{Error, team, use_cases};
use marquee_services::problem::Problem;
use marquee_state::accounts::EmailAddress;
use marquee_state::organizations::command::{INVITATION_LIFETIME_MS, MEMBER_VENUES_MAX};
use marquee_state::organizations::{Edit, Member, MemberRole, Membership, Refusal};
use marquee_views::organizations::input::parse_membership;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{OrganizationBody, OrganizationRequest};
use crate::constraints::constraints;

const INVITATION_ID_PREFIX: &str = "inv_";

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ORGANIZATION_MEMBERS, api_handler!(list_team_members))
        .api_route(&routes::ORGANIZATION_MEMBER_PUT, api_handler!(set_team_member_role))
        .api_route(&routes::ORGANIZATION_MEMBER_DELETE, api_handler!(remove_team_member))
        .api_route(&routes::ORGANIZATION_INVITATIONS, api_handler!(list_invitations))
        .api_route(&routes::ORGANIZATION_INVITATIONS_POST, api_handler!(create_invitation))
        .api_route(&routes::ORGANIZATION_INVITATION_DELETE, api_handler!(revoke_invitation))
        .api_route(&routes::INVITATION_ACCEPTANCE, api_handler!(accept_invitation))
}

/// A member's access.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct MembershipForm {
    /// The member's role.
    role: String,
    /// The only venues that the role applies to. Defaults to the whole organization.
    #[schema(value_type = Option<Vec<String>>)]
    venues: Option<Vec<VenueId>>,
}

constraints!(MembershipForm {
    role: one_of(MemberRole::ALL.map(MemberRole::name)),
    venues: array_of(0..=MEMBER_VENUES_MAX, prefixed_id(VenueId::PREFIX))
});

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct RevocationQuery {
    /// For owners: also revoke the API keys, devices and webhooks that the member created and could no longer create.
    /// Clerk passwords and unused setup codes always end.
    revoke_credentials: Option<bool>,
}

/// Details of a new invitation.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct InvitationForm {
    /// The e-mail address to invite. Only the account with this address can accept.
    email: String,
    /// The new member's role.
    role: String,
    /// The only venues that the role applies to. Defaults to the whole organization.
    #[schema(value_type = Option<Vec<String>>)]
    venues: Option<Vec<VenueId>>,
}

constraints!(InvitationForm {
    email: email_constraint(),
    role: one_of(MemberRole::ALL.map(MemberRole::name)),
    venues: array_of(0..=MEMBER_VENUES_MAX, prefixed_id(VenueId::PREFIX))
});

/// The invitation to accept.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct InvitationAcceptanceForm {
    /// The last segment of the e-mailed link.
    token: String,
}

/// A member of an organization.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TeamMember)]
struct TeamMemberBody {
    /// The member's account.
    id: String,
    /// The member's name; null if the account no longer exists.
    name: Option<String>,
    /// The member's e-mail address; null if the account no longer exists.
    email: Option<String>,
    /// The member's role.
    role: &'static str,
    /// The only venues that the role applies to. Empty means the whole organization.
    venues: Vec<String>,
    /// Time of joining.
    joined_at: String,
}

/// An open invitation.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = TeamInvitation)]
struct InvitationBody {
    /// Unique id of the invitation.
    id: String,
    /// The invited e-mail address.
    email: String,
    /// The new member's role.
    role: &'static str,
    /// The only venues that the role applies to. Empty means the whole organization.
    venues: Vec<String>,
    /// Expiry time.
    expires_at: String,
    /// The link to pass on. Returned only on creation, and only if the cluster sends no e-mail.
    #[serde(skip_serializing_if = "Option::is_none")]
    url: Option<String>,
}

impl TeamMemberBody {
    async fn load(replica: &Replica, member: &Member) -> Result<Self, Failure> {
        let account = replica.context().account(replica.id(), member.account).await?;
        Ok(Self {
            id: member.account.to_string(),
            name: account.as_ref().map(|account| account.name.as_str().to_owned()),
            email: account.map(|account| account.email.to_string()),
            role: member.membership.role.name(),
            venues: venue_ids(&member.membership),
            joined_at: format_timestamp(member.joined_ms),
        })
    }
}

impl InvitationBody {
    fn new(id: u128, email: &EmailAddress, membership: &Membership, expires_ms: u64) -> Self {
        Self {
            id: format!("{INVITATION_ID_PREFIX}{id:032x}"),
            email: email.to_string(),
            role: membership.role.name(),
            venues: venue_ids(membership),
            expires_at: format_timestamp(expires_ms),
            url: None,
        }
    }
}

pub(super) fn venue_ids(membership: &Membership) -> Vec<String> {
    membership.venues.iter().map(ToString::to_string).collect()
}

fn member_in_path(request: &OrganizationRequest) -> Result<AccountId, Error> {
    match request.parameter("member") {
        "me" => Ok(request.by.account),
        id => id.parse().map_err(|_no_id| Error::Refused(Refusal::UnknownMember)),
    }
}

/// List an organization's members
#[utoipa::path(
    get, path = routes::ORGANIZATION_MEMBERS.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The members, in order of joining", body = PagedList<TeamMemberBody>)),
)]
async fn list_team_members(
    request: OrganizationRequest,
) -> Result<axum::Json<PagedList<TeamMemberBody>>, Problem> {
    let lookups: Vec<_> = request
        .record
        .members
        .iter()
        .map(|member| TeamMemberBody::load(request.context.replica(), member))
        .collect();
    Ok(axum::Json(PagedList::new(try_join_all(lookups).await?, None::<()>)))
}

/// Set a member's role and venues
#[utoipa::path(
    put, path = routes::ORGANIZATION_MEMBER_PUT.path, tag = "organizing", request_body = MembershipForm,
    params(
        ("id" = String, Path, description = "The organization"),
        ("member" = String, Path, description = "The member's account, or `me`"),
        RevocationQuery,
    ),
    responses((status = 204, description = "The member has the role")),
)]
async fn set_team_member_role(
    request: OrganizationRequest,
    Query(query): Query<RevocationQuery>,
    Json(form): Json<MembershipForm>,
) -> Result<StatusCode, Problem> {
    set_access(&request, Some(parse_membership(&form.role, form.venues)?), &query).await
}

/// Remove a member, or leave an organization
///
/// Only owners can remove others. The last owner cannot leave.
#[utoipa::path(
    delete, path = routes::ORGANIZATION_MEMBER_DELETE.path, tag = "organizing",
    params(
        ("id" = String, Path, description = "The organization"),
        ("member" = String, Path, description = "The member's account, or `me`"),
        RevocationQuery,
    ),
    responses((status = 204, description = "The member was removed")),
)]
async fn remove_team_member(
    request: OrganizationRequest,
    Query(query): Query<RevocationQuery>,
) -> Result<StatusCode, Problem> {
    set_access(&request, None, &query).await
}

async fn set_access(
    request: &OrganizationRequest,
    access: Option<Membership>,
    query: &RevocationQuery,
) -> Result<StatusCode, Problem> {
    let member = member_in_path(request)?;
    let revokes = query.revoke_credentials == Some(true);
    team::set_access(&request.context, None, request.record.id, member, access, revokes).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List an organization's open invitations
#[utoipa::path(
    get, path = routes::ORGANIZATION_INVITATIONS.path, tag = "organizing",
    params(("id" = String, Path, description = "The organization")),
    responses((status = 200, description = "The invitations, oldest first", body = PagedList<InvitationBody>)),
)]
async fn list_invitations(
    request: OrganizationRequest,
) -> Result<axum::Json<PagedList<InvitationBody>>, Problem> {
    let open = use_cases::open_invitations(&request.context, request.record.id)?;
    let items =
        open.iter().map(|open| InvitationBody::new(open.id, &open.email, &open.membership, open.expires_ms));
    Ok(axum::Json(PagedList::new(items.collect(), None::<()>)))
}

/// Invite someone to an organization
///
/// Sends an e-mail with a link that works once, for seven days. It replaces any earlier invitation to the same e-mail
/// address.
#[utoipa::path(
    post, path = routes::ORGANIZATION_INVITATIONS_POST.path, tag = "organizing", request_body = InvitationForm,
    params(("id" = String, Path, description = "The organization")),
    responses((status = 201, description = "The invitation", body = InvitationBody)),
)]
async fn create_invitation(
    request: OrganizationRequest,
    key: IdempotencyKey,
    Json(form): Json<InvitationForm>,
) -> Result<(StatusCode, axum::Json<InvitationBody>), Problem> {
    let email =
        form.email.parse::<EmailAddress>().map_err(|error| Problem::invalid("/email", &error.to_string()))?;
    let membership = parse_membership(&form.role, form.venues)?;
    let mut id = [0; 16];
    id.copy_from_slice(&key.derive_secret("invitation")[..16]);
    let id = u128::from_be_bytes(id);
    let expires_ms = request.context.replica().now_ms() + INVITATION_LIFETIME_MS;
    let mut body = InvitationBody::new(id, &email, &membership, expires_ms);
    body.url =
        use_cases::invite(&request.context, key.key(), request.record.id, id, email, membership).await?;
    Ok((StatusCode::CREATED, axum::Json(body)))
}

/// Revoke an invitation
#[utoipa::path(
    delete, path = routes::ORGANIZATION_INVITATION_DELETE.path, tag = "organizing",
    params(
        ("id" = String, Path, description = "The organization"),
        ("invitation" = String, Path, description = "The invitation's id"),
    ),
    responses((status = 204, description = "The invitation's link no longer works")),
)]
async fn revoke_invitation(request: OrganizationRequest) -> Result<StatusCode, Problem> {
    let digits = request.parameter("invitation").strip_prefix(INVITATION_ID_PREFIX);
    let id = digits.and_then(|digits| u128::from_str_radix(digits, 16).ok());
    request
        .apply(None, Edit::RevokeInvitation(id.ok_or(Error::Refused(Refusal::UnknownInvitation))?))
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Accept an invitation
///
/// Your account must have the invited e-mail address.
#[utoipa::path(
    post, path = routes::INVITATION_ACCEPTANCE.path, tag = "organizing", request_body = InvitationAcceptanceForm,
    responses((status = 200, description = "The organization that you joined", body = OrganizationBody)),
)]
async fn accept_invitation(
    context: RequestContext,
    key: IdempotencyKey,
    Json(form): Json<InvitationAcceptanceForm>,
) -> Result<axum::Json<OrganizationBody>, Problem> {
    let record = use_cases::accept_invitation(&context, key.key(), &form.token).await?;
    Ok(axum::Json(OrganizationBody::new(&context, &record)))
}
