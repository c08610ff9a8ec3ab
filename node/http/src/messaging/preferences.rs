//! SMS and push preferences, the account's mobile number, and extra reminders. The leader of the account's
//! Raft group handles these requests.

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_services::quotas::Quotas;
use marquee_state::messages::command::ProfileChange;
use marquee_state::messages::phone::{CODE_UPPER_BOUND, PhoneNumber};
use marquee_state::messages::preferences::{Channel, NotificationKind, Preferences, ReminderLeadTime};
use marquee_state::messages::sms_push::{PhoneMessage, PhoneMessageContent, PhoneProfile};
use marquee_state::messages::{self, Command, Outcome, Refusal};
use marquee_state::sanitize::normalize_to_ascii;
use marquee_texts::Language;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::api::timestamps::format_timestamp;
use crate::extract::{Caller, ClientIp, IdempotencyKey, Json, VerifiedClaims};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::web::rate_limits::ClientNetwork;
use crate::{App, kinds, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::NOTIFICATION_PREFERENCES, routes!(read_preferences))
        .api_route(&routes::NOTIFICATION_PREFERENCES_PUT, routes!(put_preferences))
        .api_route(&routes::PHONE, routes!(read_phone))
        .api_route(&routes::PHONE_PUT, routes!(put_phone))
        .api_route(&routes::PHONE_DELETE, routes!(delete_phone))
        .api_route(&routes::PHONE_PROOF, routes!(verify_phone))
}

/// Returns the channels that the operator has enabled.
#[must_use]
pub fn enabled_channels(app: &App) -> Vec<Channel> {
    let relay = &app.settings.cluster.relay;
    let is_offered = |channel: &Channel| match channel {
        Channel::Sms => !relay.sms.is_empty(),
        Channel::Push => relay.push,
    };
    Channel::ALL.into_iter().filter(is_offered).collect()
}

/// Returns an account's preferences and its recent SMS and push messages, newest first.
pub fn load_profile(app: &App, by: &VerifiedClaims) -> Result<(PhoneProfile, Vec<PhoneMessage>), Failure> {
    let state = app.replica.snapshot()?;
    let messages = state.messages();
    Ok((messages.phone_messages().profile(by.account)?, messages.phone_messages().messages(by.account)?))
}

/// Changes an account's preferences or mobile number.
///
/// # Errors
/// `wrong-code` or `codes-enough`.
#[compile_once]
pub async fn update_profile(app: &App, by: &VerifiedClaims, change: ProfileChange) -> Result<(), Problem> {
    // An access token can outlive its account. Do not store data for a deleted account.
    let account = app.accounts().read(by, by.account)?.id;
    match app.replica.submit_messages(Command::Profile { account, change }).await? {
        Ok(Outcome::Noted) => Ok(()),
        Ok(Outcome::WrongCode) => Err(Problem::new(kinds::WRONG_CODE)),
        Err(Refusal::EnoughCodes) => Err(Problem::new(kinds::CODES_ENOUGH)),
        other @ (Ok(Outcome::Written { .. } | Outcome::Counted { .. }) | Err(_)) => {
            Err(Problem::unexpected(&other))
        }
    }
}

/// Like [`send_verification_code_from`], for a client that is exempt from the quotas per network.
///
/// # Errors
/// See [`send_verification_code_from`].
pub async fn send_verification_code(
    app: &App,
    by: &VerifiedClaims,
    typed: &str,
    language: Language,
) -> Result<(), Problem> {
    send_verification_code_from(app, None, by, typed, language).await
}

/// Sends a verification code to the number `typed`, which is unvalidated user input. `network` is `None` for
/// exempt clients.
///
/// # Errors
/// `invalid`, `number-unreached`, `codes-enough` or `message-quota`. Also `address-unproved` if the e-mail
/// address is unconfirmed, because every SMS costs the operator money and accounts are free.
#[compile_once]
pub async fn send_verification_code_from(
    app: &App,
    network: Option<ClientNetwork>,
    by: &VerifiedClaims,
    typed: &str,
    language: Language,
) -> Result<(), Problem> {
    let number =
        typed.parse::<PhoneNumber>().map_err(|error| Problem::invalid("/number", &error.to_string()))?;
    if !app.settings.cluster.relay.allows_sms_to(number.as_str()) {
        return Err(Problem::new(kinds::NUMBER_UNREACHED));
    }
    let account = app.accounts().read(by, by.account)?;
    if !account.address.is_proved {
        return Err(Problem::new(kinds::ADDRESS_UNPROVED));
    }
    let (profile, _messages) = load_profile(app, by)?;
    if !profile.phone.needs_code(&number, app.replica.now_ms()) {
        return Ok(());
    }
    let quotas = Quotas::for_phone_code(app, network, &account, &number);
    let (code, language) = ((app.random() % u128::from(CODE_UPPER_BOUND)) as u32, language.tag().to_owned());
    quotas.enforce(None, update_profile(app, by, ProfileChange::SendCode { number, code, language })).await
}

/// Verifies the mobile number with the code that the user typed.
///
/// # Errors
/// `wrong-code`.
pub async fn verify_code(app: &App, by: &VerifiedClaims, typed: &str) -> Result<(), Problem> {
    let digits = normalize_to_ascii(typed).replace([' ', '-'], "");
    let code = digits.parse().map_err(|_no_number| Problem::new(kinds::WRONG_CODE))?;
    update_profile(app, by, ProfileChange::Prove(code)).await
}

/// Your SMS, push and reminder preferences. Anything omitted is turned off.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = NotificationPreferences)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct PreferencesBody {
    /// Notification kinds to send by SMS, once your number is verified.
    sms: Vec<String>,
    /// Notification kinds to send as push messages.
    push: Vec<String>,
    /// Lead times for extra reminders before a performance, in addition to the organizer's reminder.
    reminders: Vec<String>,
}

impl From<&Preferences> for PreferencesBody {
    fn from(preferences: &Preferences) -> Self {
        let [sms, push] = [Channel::Sms, Channel::Push].map(|channel| {
            let wanted = preferences.wanted.iter().filter(|(on, _kind)| *on == channel);
            wanted.map(|(_on, kind)| kind.name().to_owned()).collect()
        });
        Self {
            sms,
            push,
            reminders: preferences.reminders.iter().map(|lead| lead.name().to_owned()).collect(),
        }
    }
}

impl PreferencesBody {
    fn to_preferences(&self, language: Language) -> Result<Preferences, Problem> {
        let mut preferences = Preferences { language: language.tag().to_owned(), ..Preferences::default() };
        for (channel, words) in [(Channel::Sms, &self.sms), (Channel::Push, &self.push)] {
            let kinds =
                parse_enum_names(channel.name(), words, NotificationKind::ALL, NotificationKind::name)?;
            preferences.wanted.extend(kinds.into_iter().map(|kind| (channel, kind)));
        }
        preferences.reminders.extend(parse_enum_names(
            "reminders",
            &self.reminders,
            ReminderLeadTime::ALL,
            ReminderLeadTime::name,
        )?);
        Ok(preferences)
    }
}

/// Parses the names in a field into enum values.
fn parse_enum_names<T: Copy, const N: usize>(
    field: &str,
    words: &[String],
    all: [T; N],
    name: fn(T) -> &'static str,
) -> Result<Vec<T>, Problem> {
    let found = words.iter().enumerate().map(|(nth, word)| {
        let unknown = || {
            Problem::invalid(
                &format!("/{field}/{nth}"),
                &format!("must be one of {}", all.map(name).join(", ")),
            )
        };
        all.into_iter().find(|one| name(*one) == word).ok_or_else(unknown)
    });
    found.collect()
}

/// Your mobile number and recent messages.
#[derive(Serialize, ToSchema)]
#[schema(as = Phone)]
pub(crate) struct PhoneBody {
    /// The channels that are enabled on this site: `sms`, `push` or both.
    channels: Vec<&'static str>,
    /// Your verified number.
    number: Option<String>,
    /// A number that is awaiting verification.
    next_number: Option<String>,
    /// The last 80 SMS and push messages, newest first.
    messages: Vec<SmsOrPushBody>,
}

/// An SMS or push message.
#[derive(Serialize, ToSchema)]
#[schema(as = ShortMessage)]
struct SmsOrPushBody {
    /// Time at which the message was created.
    at: String,
    /// `sms` or `push`.
    channel: &'static str,
    /// `code`, or one of the kinds in your preferences.
    kind: Option<&'static str>,
    /// `waiting`, `sent`, `unwanted` or `given_up`.
    state: &'static str,
}

impl PhoneBody {
    pub(crate) fn new(
        app: &App,
        PhoneProfile { phone, .. }: &PhoneProfile,
        written: &[PhoneMessage],
    ) -> Self {
        let messages = written.iter().map(|message| SmsOrPushBody {
            at: format_timestamp(message.written_ms),
            channel: message.channel.name(),
            kind: match &message.content {
                PhoneMessageContent::Code => Some("code"),
                PhoneMessageContent::Notification(noted) => {
                    NotificationKind::from_subject(&noted.about).map(NotificationKind::name)
                }
            },
            state: match message.state {
                messages::MessageStatus::Waiting { .. } => "waiting",
                messages::MessageStatus::Sent { .. } => "sent",
                messages::MessageStatus::Unwanted { .. } => "unwanted",
                messages::MessageStatus::GivenUp { .. } | messages::MessageStatus::Bounced { .. } => {
                    "given_up"
                }
            },
        });
        Self {
            channels: enabled_channels(app).into_iter().map(Channel::name).collect(),
            number: phone.number.as_ref().map(|number| number.as_str().to_owned()),
            next_number: phone.unverified_number().map(|number| number.as_str().to_owned()),
            messages: messages.collect(),
        }
    }
}

/// A mobile number for SMS.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PhoneForm {
    /// A mobile number with its country code.
    number: String,
}

/// A verification code for a mobile number.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = PhoneProof)]
struct PhoneVerificationForm {
    /// The six-digit code sent to the number.
    code: String,
}

/// Get your SMS, push and reminder preferences
#[utoipa::path(
    get, path = routes::NOTIFICATION_PREFERENCES.path, tag = "accounts",
    responses((status = 200, description = "Your preferences", body = PreferencesBody)),
)]
async fn read_preferences(
    State(app): State<App>,
    caller: Caller,
) -> Result<axum::Json<PreferencesBody>, Problem> {
    let (profile, _written) = load_profile(&app, caller.account()?)?;
    Ok(axum::Json((&profile.preferences).into()))
}

/// Set your SMS, push and reminder preferences
///
/// SMS and push messages use the first supported language in `Accept-Language`.
#[utoipa::path(
    put, path = routes::NOTIFICATION_PREFERENCES_PUT.path, tag = "accounts",
    request_body = PreferencesBody,
    responses((status = 200, description = "Your preferences", body = PreferencesBody)),
)]
async fn put_preferences(
    State(app): State<App>,
    caller: Caller,
    headers: HeaderMap,
    Json(body): Json<PreferencesBody>,
) -> Result<axum::Json<PreferencesBody>, Problem> {
    let preferences = body.to_preferences(Language::negotiate(&headers, None))?;
    let body = (&preferences).into();
    update_profile(&app, caller.account()?, ProfileChange::Prefer(preferences)).await?;
    Ok(axum::Json(body))
}

/// Get your mobile number and recent messages
#[utoipa::path(
    get, path = routes::PHONE.path, tag = "accounts",
    responses((status = 200, description = "Your mobile number and recent messages", body = PhoneBody)),
)]
async fn read_phone(State(app): State<App>, caller: Caller) -> Result<axum::Json<PhoneBody>, Problem> {
    let (profile, written) = load_profile(&app, caller.account()?)?;
    Ok(axum::Json(PhoneBody::new(&app, &profile, &written)))
}

/// Set your mobile number
///
/// Sends a verification code that is valid for ten minutes, at most five times a day. Your e-mail address
/// must be confirmed first.
#[utoipa::path(
    put, path = routes::PHONE_PUT.path, tag = "accounts",
    request_body = PhoneForm,
    responses((status = 202, description = "A code is being sent, unless the number is already verified")),
)]
async fn put_phone(
    State(app): State<App>,
    caller: Caller,
    ClientIp(address): ClientIp,
    headers: HeaderMap,
    Json(form): Json<PhoneForm>,
) -> Result<StatusCode, Problem> {
    let (network, language) =
        (app.limits.buyer_network(&caller, address), Language::negotiate(&headers, None));
    send_verification_code_from(&app, network, caller.account()?, &form.number, language).await?;
    Ok(StatusCode::ACCEPTED)
}

/// Verify your mobile number
#[utoipa::path(
    post, operation_id = "prove_phone", path = routes::PHONE_PROOF.path, tag = "accounts",
    request_body = PhoneVerificationForm,
    responses((status = 204, description = "The number is verified")),
)]
async fn verify_phone(
    State(app): State<App>,
    caller: Caller,
    // Verifying is idempotent, with or without a key.
    _key: IdempotencyKey,
    Json(form): Json<PhoneVerificationForm>,
) -> Result<StatusCode, Problem> {
    verify_code(&app, caller.account()?, &form.code).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Remove your mobile number
#[utoipa::path(
    delete, path = routes::PHONE_DELETE.path, tag = "accounts",
    responses((status = 204, description = "The number was removed")),
)]
async fn delete_phone(State(app): State<App>, caller: Caller) -> Result<StatusCode, Problem> {
    update_profile(&app, caller.account()?, ProfileChange::RemovePhone).await?;
    Ok(StatusCode::NO_CONTENT)
}
