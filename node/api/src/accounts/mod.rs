//! Routes for accounts: sign-up, sessions, two-factor authentication, roles, follows, lists, export and deletion.

pub mod export;
pub mod follows;
pub mod lists;
pub mod second_factor;
pub mod sessions;

use std::str::FromStr;

use axum::extract::{FromRequestParts, Path, State};
use axum::http::request::Parts;
use axum::http::{HeaderName, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use marquee_http::extract::{
    Caller, ClientIp, ETag, IdempotencyKey, IfMatch, IfNoneMatch, Json, PagedList, Query, RawBody,
    VerifiedClaims, parse_json,
};
use marquee_http::routing::Routes;
use marquee_http::{App, api_handler, routes};
use marquee_ledger::AccountId;
use marquee_services::RequestContext;
use marquee_services::accounts::{AccountPatch, NewAccount, authentication, use_cases};
use marquee_services::problem::{Problem, kinds};
use marquee_state::accounts::passwords::{CHARS_MAX as PASSWORD_CHARS_MAX, CHARS_MIN as PASSWORD_CHARS_MIN};
use marquee_state::accounts::personal_data::NAME_CHARS_MAX;
use marquee_state::accounts::{Account, EmailAddress, Password, Role};
use marquee_texts::Locale;
use marquee_views::accounts::bodies::{AccountBody, RoleName, account_body, deserialize_password};
use serde::{Deserialize, Deserializer};
use utoipa::ToSchema;
use zeroize::Zeroizing;

use crate::constraints::constraints;

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::ACCOUNTS, api_handler!(sign_up))
        .api_route(&routes::ACCOUNT_SEARCH, api_handler!(find_accounts))
        .api_route(&routes::ACCOUNT, api_handler!(read_account))
        .api_route(&routes::ACCOUNT_PATCH, api_handler!(update_account))
        .api_route(&routes::ACCOUNT_DELETE, api_handler!(delete_account))
        .api_route(&routes::ACCOUNT_ROLES, api_handler!(set_roles))
        .api_route(&routes::ACCOUNT_SIGN_OUT, api_handler!(sign_out_account))
}

/// Details of a new account.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = SignUp)]
struct SignUpForm {
    #[schema(example = "ann@example.com")]
    email: String,
    /// Must differ from the e-mail address.
    #[serde(deserialize_with = "deserialize_password")]
    #[schema(value_type = String, format = Password, example = "correct horse battery staple")]
    password: Password,
    /// Name printed on tickets.
    #[schema(example = "Ann Archer")]
    name: String,
    /// Postal code used to find nearby events.
    #[schema(example = "94612")]
    zip: Option<String>,
}

constraints!(SignUpForm {
    email: email_constraint(),
    password: length_range(PASSWORD_CHARS_MIN..=PASSWORD_CHARS_MAX),
    name: non_blank_line(NAME_CHARS_MAX),
    zip: postal_code()
});

/// Account fields to update. Omitted fields are unchanged; a null `zip` removes the postal code.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = AccountPatch)]
struct AccountPatchBody {
    /// Requires `current_password`. If e-mail is enabled, it is stored as `next_email` until confirmed.
    email: Option<String>,
    name: Option<String>,
    #[serde(default, deserialize_with = "deserialize_nullable")]
    #[schema(value_type = Option<String>)]
    zip: Option<Option<String>>,
    /// Requires `current_password`, and ends the account's other sessions.
    #[serde(default, deserialize_with = "deserialize_optional_password")]
    #[schema(value_type = Option<String>, format = Password)]
    password: Option<Password>,
    #[serde(default, deserialize_with = "deserialize_optional_password")]
    #[schema(value_type = Option<String>, format = Password)]
    current_password: Option<Password>,
}

constraints!(AccountPatchBody {
    email: email_constraint(),
    password: length_range(PASSWORD_CHARS_MIN..=PASSWORD_CHARS_MAX),
    name: non_blank_line(NAME_CHARS_MAX),
    zip: postal_code()
});

/// Confirmation for deleting an account.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = Deletion)]
struct AccountDeletionForm {
    /// Required to delete your own account.
    #[serde(default, deserialize_with = "deserialize_optional_password")]
    #[schema(value_type = Option<String>, format = Password)]
    current_password: Option<Password>,
}

/// The account's new set of roles.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct RolesBody {
    roles: Vec<RoleName>,
}

/// The context of a sign-up or sign-in. It ignores the caller's access token, which may have expired.
struct GuestContext(RequestContext);

impl FromRequestParts<App> for GuestContext {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let Ok(ClientIp(ip)) = ClientIp::from_request_parts(parts, app).await;
        let locale = Locale::negotiate(&parts.headers, None);
        Ok(Self(RequestContext::new(app.clone(), None).with_ip(ip).with_locale(locale)))
    }
}

/// The account in the path, where `me` means the caller.
struct TargetAccount {
    by: VerifiedClaims,
    account: AccountId,
}

impl FromRequestParts<App> for TargetAccount {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, app: &App) -> Result<Self, Problem> {
        let by = *Caller::from_request_parts(parts, app).await?.account()?;
        let unknown = || Problem::new(kinds::UNKNOWN_ACCOUNT);
        let Path(text) = Path::<String>::from_request_parts(parts, app).await.map_err(|_none| unknown())?;
        let account = match text.as_str() {
            "me" => by.account,
            id => id.parse().map_err(|_no_id| unknown())?,
        };
        Ok(Self { by, account })
    }
}

/// Sign up
///
/// Creates a customer account and sends a confirmation link to its e-mail address. Then sign in with
/// `POST /v1/sessions`.
#[utoipa::path(
    post, path = routes::ACCOUNTS.path, tag = "accounts",
    request_body = SignUpForm,
    responses((
        status = 201, description = "The new account", body = AccountBody,
        headers(("Location" = String, description = "URL of the account"), ("ETag" = String, description = "The account's version")),
    )),
)]
async fn sign_up(
    GuestContext(context): GuestContext,
    idempotency: IdempotencyKey,
    Json(body): Json<SignUpForm>,
) -> Result<Response, Problem> {
    let mut fields = FieldErrors::default();
    let email = fields.parse_field("/email", &body.email);
    let name = fields.parse_field("/name", &body.name);
    let zip = body.zip.map(|zip| fields.parse_field("/zip", &zip));
    let (Some(email), Some(name), Some(zip)) = (email, name, zip.map_or(Some(None), |zip| zip.map(Some)))
    else {
        return Err(fields.into_problem());
    };
    let account = NewAccount { email, name, zip, password: body.password };
    let account = authentication::sign_up(&context, idempotency.key(), account).await?;
    let location = HeaderValue::try_from(format!("{}/{}", routes::ACCOUNTS.path, account.id));
    // Ids are ASCII, so the header value is valid.
    let location = (header::LOCATION, location.unwrap_or(HeaderValue::from_static(routes::ACCOUNTS.path)));
    Ok((StatusCode::CREATED, [location, etag_header(&account)], axum::Json(account_body(&account)))
        .into_response())
}

#[derive(Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct AccountFilter {
    /// The complete e-mail address, in any case.
    #[param(example = "ann@example.com")]
    email: String,
}

/// Find an account by e-mail address
///
/// For support and operators.
#[utoipa::path(
    get, path = routes::ACCOUNT_SEARCH.path, tag = "accounts", params(AccountFilter),
    responses((status = 200, description = "A list with the account, or an empty list", body = PagedList<AccountBody>)),
)]
async fn find_accounts(
    State(app): State<App>,
    caller: Caller,
    Query(filter): Query<AccountFilter>,
) -> Result<axum::Json<PagedList<AccountBody>>, Problem> {
    let forms = EmailAddress::lookup_forms(&filter.email)
        .map_err(|error| Problem::new(kinds::INVALID_QUERY).detail(format!("email: {error}")))?;
    let account = app.accounts().find_by_email(caller.account()?, &forms).await?;
    Ok(axum::Json(PagedList::new(account.iter().map(account_body).collect(), None::<AccountId>)))
}

/// Get an account
///
/// Returns your own account, by id or as `me`. Support can read any account.
#[utoipa::path(
    operation_id = "read_account",
    get, path = routes::ACCOUNT.path, tag = "accounts",
    params(("id" = String, Path, description = "`me` or an account's id")),
    responses(
        (status = 200, description = "The account", body = AccountBody,
            headers(("ETag" = String, description = "The account's version"))),
        (status = 304, description = "Not modified"),
    ),
)]
async fn read_account(
    State(app): State<App>,
    subject: TargetAccount,
    has: IfNoneMatch,
) -> Result<Response, Problem> {
    let account = app.accounts().read(&subject.by, subject.account)?;
    Ok(has.respond(&ETag::from_version(account.version), || axum::Json(account_body(&account))))
}

/// Update an account
///
/// The update is atomic. Changing your own e-mail address or password requires `current_password`, and a new
/// password ends your other sessions. If e-mail is enabled, your new e-mail address takes effect once you
/// open the link sent to it, and the current e-mail address receives a link that cancels the change. Support
/// can change the names and postal codes of customers; operators can change every field.
#[utoipa::path(
    patch, operation_id = "update_account", path = routes::ACCOUNT_PATCH.path, tag = "accounts",
    params(
        ("id" = String, Path, description = "`me` or an account's id"),
        ("If-Match" = String, Header, description = "The account's current ETag, or `*`"),
        ("Marquee-OTP" = Option<String>, Header, description = "A one-time code, if you use two-factor authentication"),
    ),
    request_body = AccountPatchBody,
    responses((status = 200, description = "The updated account", body = AccountBody,
        headers(("ETag" = String, description = "The account's version")))),
)]
async fn update_account(
    context: RequestContext,
    subject: TargetAccount,
    version: IfMatch,
    Json(body): Json<AccountPatchBody>,
) -> Result<Response, Problem> {
    let mut fields = FieldErrors::default();
    let patch = AccountPatch {
        email: body.email.and_then(|email| fields.parse_field("/email", &email)),
        name: body.name.and_then(|name| fields.parse_field("/name", &name)),
        zip: body.zip.map(|zip| zip.and_then(|zip| fields.parse_field("/zip", &zip))),
        password: body.password,
        current_password: body.current_password,
        ..AccountPatch::default()
    };
    fields.finish()?;
    let account = use_cases::update(&context, subject.account, version.version(), patch).await?;
    Ok(([etag_header(&account)], axum::Json(account_body(&account))).into_response())
}

/// Delete an account
///
/// Deletes your personal data and ends all sessions. Orders are anonymized and retained for accounting. An invoice keeps
/// its recipient for the legal period, an order keeps your contact details until its money is settled, and a
/// pseudonymous ticket count stays until the sale ends.
/// Tickets for upcoming performances stay valid, but can no longer be opened from the account, and their holder
/// is not notified of a cancellation or time change.
/// Deleting your own account requires `current_password`. Support (for customer accounts) and operators send
/// no body. Fails with `still-selling` if the account has performances that are on sale or upcoming.
#[utoipa::path(
    operation_id = "delete_account",
    delete, path = routes::ACCOUNT_DELETE.path, tag = "accounts",
    params(
        ("id" = String, Path, description = "`me` or an account's id"),
        ("Marquee-OTP" = Option<String>, Header, description = "A one-time code, if you use two-factor authentication"),
    ),
    request_body = AccountDeletionForm,
    responses((status = 204, description = "The account was deleted", headers(
        ("Marquee-Retained-Data" = String, description = "The data that stays in your orders for now: a comma-separated \
            list like the `retained` field of an erasure. Absent for another person's account, or if a venue is offline."),
    ))),
)]
async fn delete_account(
    context: RequestContext,
    subject: TargetAccount,
    idempotency: IdempotencyKey,
    RawBody(body): RawBody,
) -> Result<Response, Problem> {
    let body = match body.is_empty() {
        true => AccountDeletionForm { current_password: None },
        false => parse_json(&body)?,
    };
    let retained =
        use_cases::delete(&context, idempotency.key(), subject.account, body.current_password).await?;
    let report = retained.map(|retained| [("marquee-retained-data", retained.names().join(", "))]);
    Ok((StatusCode::NO_CONTENT, report, ()).into_response())
}

/// Set an account's roles
///
/// For operators. Removing a role ends the account's sessions. An added role also applies to existing access
/// tokens. With `If-Match`, the update applies only to that version.
#[utoipa::path(
    put, path = routes::ACCOUNT_ROLES.path, tag = "accounts",
    params(
        ("id" = String, Path, description = "An account's id"),
        ("Marquee-OTP" = Option<String>, Header, description = "A one-time code, if you use two-factor authentication"),
    ),
    request_body = RolesBody,
    responses((status = 200, description = "The updated account", body = AccountBody,
        headers(("ETag" = String, description = "The account's version")))),
)]
async fn set_roles(
    context: RequestContext,
    subject: TargetAccount,
    version: Option<IfMatch>,
    Json(body): Json<RolesBody>,
) -> Result<Response, Problem> {
    let roles = body.roles.into_iter().map(Role::from).collect();
    let version = version.and_then(IfMatch::version);
    let account = use_cases::set_roles(&context, subject.account, version, roles).await?;
    Ok(([etag_header(&account)], axum::Json(account_body(&account))).into_response())
}

/// End an account's sessions
///
/// For operators. Signs the account out on all devices. Its password stays valid.
#[utoipa::path(
    post, path = routes::ACCOUNT_SIGN_OUT.path, tag = "accounts",
    params(("id" = String, Path, description = "An account's id")),
    responses((status = 204, description = "The account has no session")),
)]
async fn sign_out_account(
    context: RequestContext,
    subject: TargetAccount,
    _key: IdempotencyKey,
) -> Result<StatusCode, Problem> {
    use_cases::end_sessions(&context, subject.account).await?;
    Ok(StatusCode::NO_CONTENT)
}

fn etag_header(account: &Account) -> (HeaderName, HeaderValue) {
    (header::ETAG, ETag::from_version(account.version).to_header_value())
}

/// Collects field errors, so that one response reports all of them.
#[derive(Default)]
struct FieldErrors(Option<Problem>);

impl FieldErrors {
    fn parse_field<T: FromStr<Err: std::fmt::Display>>(&mut self, pointer: &str, text: &str) -> Option<T> {
        match text.parse() {
            Ok(value) => Some(value),
            Err(error) => {
                let problem = self.0.take().unwrap_or_else(|| Problem::new(kinds::INVALID));
                self.0 = Some(problem.with_field_error(pointer, error.to_string()));
                None
            }
        }
    }

    fn finish(self) -> Result<(), Problem> {
        self.0.map_or(Ok(()), Err)
    }

    fn into_problem(self) -> Problem {
        self.0.unwrap_or_else(|| Problem::new(kinds::INVALID))
    }
}

fn deserialize_optional_password<'de, D: Deserializer<'de>>(source: D) -> Result<Option<Password>, D::Error> {
    let text = Option::<String>::deserialize(source)?.map(Zeroizing::new);
    Ok(text.map(|text| Password::new(&text)))
}

/// Deserializes a patch field, so that an explicit null (`Some(None)`) differs from an omitted field
/// (`None`).
fn deserialize_nullable<'de, D: Deserializer<'de>>(source: D) -> Result<Option<Option<String>>, D::Error> {
    Option::deserialize(source).map(Some)
}
