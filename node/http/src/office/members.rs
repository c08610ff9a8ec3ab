//! Box office members (clerks, scanners and reseller API clients): adding them, issuing keys and removing
//! them.

use axum::extract::State;
use axum::http::StatusCode;
use marquee_ledger::OfficeId;
use marquee_ledger::office::member::{Duty, MemberAct};
use marquee_ledger::office::{OfficeAct, OfficeOutcome, OfficeRefusal};
use marquee_services::accounts;
use marquee_services::office::staff::{MemberKey, hash_of};
use marquee_services::office::{act, read, staff};
use marquee_state::accounts::passwords::Password;
use marquee_state::accounts::{EmailAddress, Role};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::fields::{NAME_CHARS_MAX, said};
use super::staff::{Numbered, OfficePath, Staff, Work, manager};
use crate::extract::{Caller, Client, Id, Idempotency, Json, List};
use crate::routing::Routes;
use crate::{App, Problem, routes, tokens};

pub(super) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::OFFICE_MEMBERS, routes!(members))
        .api(&routes::OFFICE_MEMBERS_POST, routes!(enrol))
        .api(&routes::OFFICE_MEMBER_DELETE, routes!(dismiss))
        .api(&routes::OFFICE_SHIFTS_POST, routes!(begin_shift))
        .api(&routes::OFFICE_KEYS_POST, routes!(set_up))
        .api(&routes::OFFICE_KEY_DELETE, routes!(end_key))
}

/// The role of a box office member.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum DutyWord {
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
    duty: DutyWord,
    /// A clerk's password for this box office. It is stored locally, so it also works offline.
    password: Option<String>,
    /// E-mail address of a clerk's account with the `box_office` role. The clerk then needs no password.
    email: Option<String>,
    /// A scanner's assigned gate. Defaults to the scanner's name.
    gate: Option<String>,
    /// Whether a scanner may search attendees by name and admit them without a code.
    #[serde(default)]
    may_search: bool,
}

/// A clerk, scanner or reseller that has access to a box office.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = OfficeMember)]
struct MemberBody {
    /// Member number, used in URLs.
    number: u64,
    name: String,
    /// `clerk`, `scanner` or `reseller`.
    duty: &'static str,
    /// A scanner's assigned gate.
    gate: Option<String>,
    /// Whether the member may search attendees by name.
    may_search: bool,
    /// Whether the member's setup code is still unused.
    is_invited: bool,
    /// Returned only once, when a scanner or reseller is added.
    #[serde(skip_serializing_if = "Option::is_none")]
    setup: Option<Setup>,
}

/// A single-use setup code that a device exchanges for its key. It expires after one day.
#[derive(Debug, Serialize, ToSchema)]
struct Setup {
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
struct ShiftForm {
    name: String,
    /// The clerk's password for this box office.
    password: String,
}

/// A request to set up a device.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct SetupForm {
    /// The device's setup code.
    code: String,
}

/// A member's API key.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = MemberKey)]
struct KeyBody {
    /// Send it as `Authorization: Bearer …`.
    key: String,
    /// The box office at which the key is valid.
    #[schema(value_type = String)]
    office_id: OfficeId,
}

/// Returns the API name of a member's role, the member's gate, and whether the member may search by name.
pub(super) fn duty_words(duty: Duty) -> (&'static str, Option<String>, bool) {
    match duty {
        Duty::Clerk { .. } => ("clerk", None, true),
        Duty::Scanner { gate, may_search } => ("scanner", Some(gate), may_search),
        Duty::Reseller => ("reseller", None, false),
    }
}

/// List a box office's members
#[utoipa::path(
    get, path = routes::OFFICE_MEMBERS.path, tag = "box office",
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office")),
    responses((status = 200, description = "All members", body = List<MemberBody>)),
)]
async fn members(
    State(app): State<App>,
    Id(OfficePath(id)): Id<OfficePath>,
    caller: Caller,
) -> Result<axum::Json<List<MemberBody>>, Problem> {
    manager(&app, &caller, id)?;
    let items = read(&app.replica, |ledger| ledger.members(id))?.into_iter().map(|member| {
        let (duty, gate, may_search) = duty_words(member.duty);
        MemberBody {
            number: member.number,
            name: member.name,
            duty,
            gate,
            may_search,
            is_invited: member.invitation.is_some(),
            setup: None,
        }
    });
    Ok(axum::Json(List::new(items.collect(), None::<()>)))
}

/// Add a clerk, scanner or reseller
///
/// Scanners belong to a venue's own box office, and resellers to a branch.
#[utoipa::path(
    post, path = routes::OFFICE_MEMBERS_POST.path, tag = "box office", request_body = MemberForm,
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office")),
    responses((status = 201, description = "The member; for a device, with its setup code", body = MemberBody)),
)]
async fn enrol(
    State(app): State<App>,
    Id(OfficePath(office)): Id<OfficePath>,
    caller: Caller,
    key: Idempotency,
    Json(form): Json<MemberForm>,
) -> Result<(StatusCode, axum::Json<MemberBody>), Problem> {
    manager(&app, &caller, office)?;
    let name = said(&form.name, "/name", NAME_CHARS_MAX)?;
    let gate = said(form.gate.as_ref().unwrap_or(&name), "/gate", NAME_CHARS_MAX)?;
    let (duty, secret) = match form.duty {
        DutyWord::Clerk => (clerk(&app, &form).await?, None),
        DutyWord::Scanner => (Duty::Scanner { gate, may_search: form.may_search }, Some(tokens::fresh(&key))),
        DutyWord::Reseller => (Duty::Reseller, Some(tokens::fresh(&key))),
    };
    let enrol = MemberAct::Enrol { name: name.clone(), duty: duty.clone(), invitation: secret.map(hash_of) };
    let outcome = act(&app.replica, key.key(), office, OfficeAct::Member(enrol)).await?;
    let Some(OfficeOutcome::Member(number)) = outcome else { return Err(Problem::unexpected(&outcome)) };
    let setup = secret.map(|secret| setup(&app, MemberKey { office, member: number, secret })).transpose()?;
    let (duty, gate, may_search) = duty_words(duty);
    Ok((
        StatusCode::CREATED,
        axum::Json(MemberBody { number, name, duty, gate, may_search, is_invited: setup.is_some(), setup }),
    ))
}

async fn clerk(app: &App, form: &MemberForm) -> Result<Duty, Problem> {
    let (mut account, mut password) = (None, None);
    if let Some(email) = &form.email {
        let forms =
            EmailAddress::known_as(email).map_err(|wrong| Problem::invalid("/email", &wrong.to_string()))?;
        let known = app.replica.context().account_known_as(app.replica.id(), &forms).await?;
        let known = known.filter(|known| known.roles.contains(Role::BoxOffice));
        let words = "no account with the role box_office has this e-mail address: ask an operator, or set a password \
         instead";
        account = Some(known.ok_or_else(|| Problem::not_found("account").error("/email", words))?.id);
    }
    if let Some(chosen) = form.password.as_deref().map(Password::new) {
        chosen.fits_name(&form.name.to_lowercase()).map_err(accounts::Error::from)?;
        password = staff::kept(&app.passwords.hash(chosen).await.map_err(accounts::Error::from)?);
    }
    if account.is_none() && password.is_none() {
        return Err(Problem::invalid(
            "/password",
            "a clerk needs a password or the e-mail address of an account",
        ));
    }
    Ok(Duty::Clerk { account, password })
}

fn setup(app: &App, invitation: MemberKey) -> Result<Setup, Problem> {
    // The code goes in the URL fragment, which never appears in server logs.
    let url = format!("{}/door#{invitation}", app.public_url);
    let code = qrcode::QrCode::new(&url).map_err(|error| Problem::internal(&error))?;
    let rows = code.render().quiet_zone(false).dark_color('#').light_color('.').build();
    Ok(Setup { code: invitation.to_string(), url, qr: rows.lines().map(str::to_owned).collect() })
}

/// Remove a member
///
/// The member's keys are revoked immediately.
#[utoipa::path(
    delete, path = routes::OFFICE_MEMBER_DELETE.path, tag = "box office",
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office"), ("number" = u64, Path, description = "The member's number")),
    responses((status = 204, description = "The member was removed")),
)]
async fn dismiss(
    State(app): State<App>,
    Numbered(OfficePath(id), number): Numbered<OfficePath>,
    caller: Caller,
) -> Result<StatusCode, Problem> {
    manager(&app, &caller, id)?;
    act(&app.replica, None, id, OfficeAct::Member(MemberAct::Dismiss(number))).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Sign in as a clerk
///
/// Requires only the box office's leader, so it works while other nodes are unreachable. The key is valid for
/// one day.
#[utoipa::path(
    post, path = routes::OFFICE_SHIFTS_POST.path, tag = "box office", request_body = ShiftForm,
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office")),
    responses((status = 201, description = "The clerk's key", body = KeyBody)),
)]
async fn begin_shift(
    State(app): State<App>,
    Id(OfficePath(office)): Id<OfficePath>,
    Client(address): Client,
    key: Idempotency,
    Json(form): Json<ShiftForm>,
) -> Result<(StatusCode, axum::Json<KeyBody>), Problem> {
    let name = said(&form.name, "/name", NAME_CHARS_MAX)?;
    let attempt = app.limits.attempt(&format!("{office} {}", name.to_lowercase()), address, false)?;
    let member = attempt.judge(
        staff::by_password(&app.replica, &app.passwords, office, &name, Password::new(&form.password)).await,
    )?;
    give_key(&app, &key, office, member.number, None).await
}

/// Set up a device
///
/// Exchanges a setup code for a key that is valid until the member is removed.
#[utoipa::path(
    post, path = routes::OFFICE_KEYS_POST.path, tag = "box office", request_body = SetupForm,
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office")),
    responses((status = 201, description = "The device's key", body = KeyBody)),
)]
async fn set_up(
    State(app): State<App>,
    Id(OfficePath(office)): Id<OfficePath>,
    key: Idempotency,
    Json(form): Json<SetupForm>,
) -> Result<(StatusCode, axum::Json<KeyBody>), Problem> {
    let invitation =
        form.code.trim().parse::<MemberKey>().ok().filter(|invitation| invitation.office == office);
    let invitation = invitation.ok_or(OfficeRefusal::InvitationSpent)?;
    give_key(&app, &key, office, invitation.member, Some(hash_of(invitation.secret))).await
}

async fn give_key(
    app: &App,
    key: &Idempotency,
    office: OfficeId,
    member: u64,
    invitation: Option<u128>,
) -> Result<(StatusCode, axum::Json<KeyBody>), Problem> {
    let secret = tokens::fresh(key);
    act(
        &app.replica,
        key.key(),
        office,
        OfficeAct::Member(MemberAct::SignIn { member, invitation, key: hash_of(secret) }),
    )
    .await?;
    Ok((
        StatusCode::CREATED,
        axum::Json(KeyBody { key: MemberKey { office, member, secret }.to_string(), office_id: office }),
    ))
}

/// Revoke the current member key
#[utoipa::path(
    delete, path = routes::OFFICE_KEY_DELETE.path, tag = "box office",
    params(("id" = String, Path, description = "The box office's id, or a venue's id for its own box office")),
    responses((status = 204, description = "The key was revoked")),
)]
async fn end_key(
    State(app): State<App>,
    Id(OfficePath(id)): Id<OfficePath>,
    who: Staff,
) -> Result<StatusCode, Problem> {
    who.at(&app, id, Work::Look)?;
    if let Staff::Key(MemberKey { member, secret, .. }) = who {
        act(&app.replica, None, id, OfficeAct::Member(MemberAct::SignOut { member, key: hash_of(secret) }))
            .await?;
    }
    Ok(StatusCode::NO_CONTENT)
}
