//! Box office members (clerks, scanners and reseller API clients): adding them, setting their permissions,
//! issuing keys and removing them.

use axum::extract::State;
use axum::http::StatusCode;
use marquee_http::credentials::guest_tokens;
use marquee_http::extract::{Caller, ClientIp, Id, IdempotencyKey, Json, PagedList};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::OfficeId;
use marquee_ledger::box_office::member::{ClerkPermission, ClerkPermissions, OfficeRole};
use marquee_print::qr_code::QrMatrix;
use marquee_services::RequestContext;
use marquee_services::box_office::members;
use marquee_services::box_office::members::{EnrolledMember, NewMember, NewRole};
use marquee_services::box_office::staff::MemberKey;
use marquee_services::box_office::staff_access::NAME_CHARS_MAX;
use marquee_services::organizations::credentials::{Creators, CredentialCreator};
use marquee_services::problem::Problem;
use marquee_state::accounts::passwords::{
    CHARS_MAX as PASSWORD_CHARS_MAX, CHARS_MIN as PASSWORD_CHARS_MIN, Password,
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::fields::validate_required_line;
use super::staff::{IdAndNumber, OfficePathId};
use crate::constraints::constraints;

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::OFFICE_MEMBERS, api_handler!(list_members))
        .api_route(&routes::OFFICE_MEMBERS_POST, api_handler!(add_member))
        .api_route(&routes::OFFICE_MEMBER_DELETE, api_handler!(remove_member))
        .api_route(&routes::OFFICE_PERMISSIONS_PUT, api_handler!(set_permissions))
        .api_route(&routes::OFFICE_SHIFTS_POST, api_handler!(begin_shift))
        .api_route(&routes::OFFICE_KEYS_POST, api_handler!(set_up_device))
        .api_route(&routes::OFFICE_KEY_DELETE, api_handler!(revoke_key))
}

/// The role of a box office member.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = DutyWord)]
enum MemberRole {
    Clerk,
    Scanner,
    Reseller,
}

/// A person or device to add to a box office.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct MemberForm {
    /// Name printed on receipts. A clerk signs in with it.
    name: String,
    #[serde(rename = "duty")]
    role: MemberRole,
    /// A clerk's password for this box office. It is stored locally, so it also works offline.
    password: Option<String>,
    /// E-mail address of a clerk's account with the `box_office` role. The clerk then needs no password.
    email: Option<String>,
    /// A scanner's assigned gate. Defaults to the scanner's name.
    gate: Option<String>,
    /// Whether a scanner may search attendees by name and admit them without a code.
    #[serde(default)]
    may_search: bool,
    /// A clerk's permissions: any of `refund`, `void`, `comp`, `cash_out`, `block` and `return_used`.
    /// Defaults to all except `return_used`.
    permissions: Option<Vec<String>>,
}

constraints!(MemberForm {
    name: non_blank_line(NAME_CHARS_MAX),
    password: length_range(PASSWORD_CHARS_MIN..=PASSWORD_CHARS_MAX),
    email: email_constraint(),
    gate: non_blank_line(NAME_CHARS_MAX),
    permissions: each_item(one_of(ClerkPermission::ALL.map(ClerkPermission::name)))
});

/// The new permissions of a clerk.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PermissionsForm {
    /// Any of `refund`, `void`, `comp`, `cash_out`, `block` and `return_used`. Replaces the previous list.
    permissions: Vec<String>,
}

constraints!(PermissionsForm {
    permissions: each_item(one_of(ClerkPermission::ALL.map(ClerkPermission::name)))
});

/// A clerk, scanner or reseller that has access to a box office.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OfficeMember)]
struct MemberBody {
    /// Member number, used in URLs.
    number: u64,
    name: String,
    /// `clerk`, `scanner` or `reseller`.
    #[serde(rename = "duty")]
    role: &'static str,
    /// A scanner's assigned gate.
    gate: Option<String>,
    /// Whether the member may search attendees by name.
    may_search: bool,
    /// A clerk's permissions. Empty for other roles.
    permissions: Vec<&'static str>,
    /// Whether the member's setup code is still unused.
    is_invited: bool,
    /// The creator; null if unknown.
    created_by: Option<CredentialCreator>,
    /// Returned only once, when a scanner or reseller is added.
    #[serde(skip_serializing_if = "Option::is_none")]
    setup: Option<DeviceSetupCode>,
}

/// A single-use setup code that a device exchanges for its key. It expires after one day.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Setup)]
struct DeviceSetupCode {
    /// The code for `POST /v1/offices/{id}/keys`.
    code: String,
    /// URL of the scanner page on the box office's leader. Opening it redeems the code.
    url: String,
    /// The URL as a QR code: rows of `#` and `.`, without a margin.
    qr: Vec<String>,
}

/// A clerk's credentials for starting a shift.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = ShiftForm)]
struct ClerkSignInForm {
    name: String,
    /// The clerk's password for this box office.
    password: String,
}

constraints!(ClerkSignInForm { name: non_blank_line(NAME_CHARS_MAX) });

/// A request to set up a device.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = SetupForm)]
struct DeviceSetupForm {
    /// The device's setup code.
    code: String,
}

/// A member's API key.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = MemberKey)]
struct MemberKeyBody {
    /// Send it as `Authorization: Bearer …`.
    key: String,
    /// The box office at which the key is valid.
    #[schema(value_type = String)]
    office_id: OfficeId,
}

/// Returns the API name of a member's role, the member's gate, and whether the member may search by name.
pub(super) fn describe_role(role: OfficeRole) -> (&'static str, Option<String>, bool) {
    match role {
        OfficeRole::Clerk { .. } => ("clerk", None, true),
        OfficeRole::Scanner { gate, may_search } => ("scanner", Some(gate), may_search),
        OfficeRole::Reseller => ("reseller", None, false),
    }
}

/// Returns the API names of the permissions that apply to a role. `None` stands for the venue's manager.
pub(super) fn permission_names(
    role: Option<&OfficeRole>,
    permissions: ClerkPermissions,
) -> Vec<&'static str> {
    match role {
        Some(OfficeRole::Clerk { .. }) | None => permissions.iter().map(ClerkPermission::name).collect(),
        Some(OfficeRole::Scanner { .. } | OfficeRole::Reseller) => Vec::new(),
    }
}

impl MemberForm {
    fn into_member(self, key: &IdempotencyKey) -> Result<NewMember, Problem> {
        let name = validate_required_line(&self.name, "/name", NAME_CHARS_MAX)?;
        let gate = validate_required_line(self.gate.as_ref().unwrap_or(&name), "/gate", NAME_CHARS_MAX)?;
        let permissions = match (&self.permissions, &self.role) {
            (None, _) => ClerkPermissions::default(),
            (Some(names), MemberRole::Clerk) => parse_permissions(names)?,
            (Some(_), MemberRole::Scanner | MemberRole::Reseller) => {
                return Err(Problem::invalid("/permissions", "only a clerk has permissions"));
            }
        };
        let device = |role| NewRole::Device(role, guest_tokens::new_secret(key));
        let role = match self.role {
            MemberRole::Clerk => NewRole::Clerk {
                email: self.email,
                password: self.password.as_deref().map(Password::new),
                username: self.name,
            },
            MemberRole::Scanner => device(OfficeRole::Scanner { gate, may_search: self.may_search }),
            MemberRole::Reseller => device(OfficeRole::Reseller),
        };
        Ok(NewMember { name, role, permissions })
    }
}

fn parse_permissions(names: &[String]) -> Result<ClerkPermissions, Problem> {
    let parse = |(index, name): (usize, &String)| {
        ClerkPermission::ALL.into_iter().find(|known| known.name() == name.as_str()).ok_or_else(|| {
            let known = ClerkPermission::ALL.map(ClerkPermission::name).join(", ");
            Problem::invalid(&format!("/permissions/{index}"), &format!("must be one of: {known}"))
        })
    };
    names.iter().enumerate().map(parse).collect()
}

/// List a box office's members
#[utoipa::path(
    get, operation_id = "list_office_members", path = routes::OFFICE_MEMBERS.path, tag = "box office",
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office")),
    responses((status = 200, description = "All members", body = PagedList<MemberBody>)),
)]
async fn list_members(
    Id(OfficePathId(id)): Id<OfficePathId>,
    context: RequestContext,
) -> Result<axum::Json<PagedList<MemberBody>>, Problem> {
    let members = members::list(&context, id)?;
    let ids = members.iter().filter_map(|(_member, creator)| *creator).collect();
    let creators = Creators::load(context.replica(), ids).await;
    let items = members.into_iter().map(|(member, creator)| {
        let permissions = permission_names(Some(&member.role), member.permissions);
        let (role, gate, may_search) = describe_role(member.role);
        MemberBody {
            number: member.number,
            name: member.name,
            role,
            gate,
            may_search,
            permissions,
            is_invited: member.invitation.is_some(),
            created_by: creators.get(creator),
            setup: None,
        }
    });
    Ok(axum::Json(PagedList::new(items.collect(), None::<()>)))
}

/// Add a clerk, scanner or reseller
///
/// Scanners belong to a venue's own box office, and resellers to a branch.
#[utoipa::path(
    post, operation_id = "add_office_member", path = routes::OFFICE_MEMBERS_POST.path, tag = "box office", request_body = MemberForm,
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office")),
    responses((status = 201, description = "The member; for a device, with its setup code", body = MemberBody)),
)]
async fn add_member(
    State(app): State<App>,
    Id(OfficePathId(office)): Id<OfficePathId>,
    context: RequestContext,
    key: IdempotencyKey,
    Json(form): Json<MemberForm>,
) -> Result<(StatusCode, axum::Json<MemberBody>), Problem> {
    let EnrolledMember { number, name, role, permissions, creator, invitation } =
        members::enroll(&context, key.key(), office, form.into_member(&key)).await?;
    let setup = invitation.map(|invitation| build_setup_code(&app, invitation)).transpose()?;
    let permissions = permission_names(Some(&role), permissions);
    let (role, gate, may_search) = describe_role(role);
    Ok((
        StatusCode::CREATED,
        axum::Json(MemberBody {
            number,
            name,
            role,
            gate,
            may_search,
            permissions,
            is_invited: setup.is_some(),
            created_by: Creators::load_one(&app.replica, creator).await,
            setup,
        }),
    ))
}

fn build_setup_code(app: &App, invitation: MemberKey) -> Result<DeviceSetupCode, Problem> {
    let base_url = app.staff_url(invitation.office).unwrap_or_else(|| app.shop_url());
    // The code goes in the URL fragment, which never appears in server logs.
    let url = format!("{base_url}/door#{invitation}");
    let code = QrMatrix::encode(&url).map_err(|error| Problem::internal(&error))?;
    Ok(DeviceSetupCode { code: invitation.to_string(), url, qr: code.to_text_rows() })
}

/// Set a clerk's permissions
///
/// The change applies to the clerk's next request, without a new sign-in.
#[utoipa::path(
    put, operation_id = "set_clerk_permissions", path = routes::OFFICE_PERMISSIONS_PUT.path, tag = "box office", request_body = PermissionsForm,
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office"), ("number" = u64, Path, description = "The member's number")),
    responses((status = 204, description = "The permissions were saved")),
)]
async fn set_permissions(
    IdAndNumber(OfficePathId(id), number): IdAndNumber<OfficePathId>,
    context: RequestContext,
    Json(form): Json<PermissionsForm>,
) -> Result<StatusCode, Problem> {
    members::set_permissions(&context, id, number, parse_permissions(&form.permissions)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Remove a member
///
/// The member's keys are revoked immediately.
#[utoipa::path(
    delete, operation_id = "remove_office_member", path = routes::OFFICE_MEMBER_DELETE.path, tag = "box office",
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office"), ("number" = u64, Path, description = "The member's number")),
    responses((status = 204, description = "The member was removed")),
)]
async fn remove_member(
    IdAndNumber(OfficePathId(id), number): IdAndNumber<OfficePathId>,
    context: RequestContext,
) -> Result<StatusCode, Problem> {
    members::dismiss(&context, id, number).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Sign in as a clerk
///
/// Requires only the box office's leader, so it works while other nodes are unreachable. The key is valid for
/// one day.
#[utoipa::path(
    post, path = routes::OFFICE_SHIFTS_POST.path, tag = "box office", request_body = ClerkSignInForm,
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office")),
    responses((status = 201, description = "The clerk's key", body = MemberKeyBody)),
)]
async fn begin_shift(
    State(app): State<App>,
    Id(OfficePathId(office)): Id<OfficePathId>,
    ClientIp(address): ClientIp,
    key: IdempotencyKey,
    Json(form): Json<ClerkSignInForm>,
) -> Result<(StatusCode, axum::Json<MemberKeyBody>), Problem> {
    let name = validate_required_line(&form.name, "/name", NAME_CHARS_MAX)?;
    // Extracting the context would reject a request that has an expired token or cookie.
    let context = app.context(&Caller::Guest(None)).with_ip(address);
    let password = Password::new(&form.password);
    let secret = guest_tokens::new_secret(&key);
    members::begin_shift(&context, key.key(), office, &name, password, secret).await.map(key_response)
}

/// Set up a device
///
/// Exchanges a setup code for a key that is valid until the member is removed.
#[utoipa::path(
    post, operation_id = "set_up", path = routes::OFFICE_KEYS_POST.path, tag = "box office", request_body = DeviceSetupForm,
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office")),
    responses((status = 201, description = "The device's key", body = MemberKeyBody)),
)]
async fn set_up_device(
    State(app): State<App>,
    Id(OfficePathId(office)): Id<OfficePathId>,
    key: IdempotencyKey,
    Json(form): Json<DeviceSetupForm>,
) -> Result<(StatusCode, axum::Json<MemberKeyBody>), Problem> {
    let secret = guest_tokens::new_secret(&key);
    members::set_up_device(&app.replica, key.key(), office, form.code.trim(), secret).await.map(key_response)
}

fn key_response(issued: MemberKey) -> (StatusCode, axum::Json<MemberKeyBody>) {
    (StatusCode::CREATED, axum::Json(MemberKeyBody { key: issued.to_string(), office_id: issued.office }))
}

/// Revoke the current member key
#[utoipa::path(
    delete, operation_id = "end_key", path = routes::OFFICE_KEY_DELETE.path, tag = "box office",
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office")),
    responses((status = 204, description = "The key was revoked")),
)]
async fn revoke_key(
    Id(OfficePathId(id)): Id<OfficePathId>,
    context: RequestContext,
) -> Result<StatusCode, Problem> {
    members::revoke_key(&context, id).await?;
    Ok(StatusCode::NO_CONTENT)
}
