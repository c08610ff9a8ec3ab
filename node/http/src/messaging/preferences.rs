//! SMS and push preferences, the account's mobile number, and extra reminders. The leader of the account's
//! Raft group handles these requests.

use axum::extract::State;
use axum::http::StatusCode;
use marquee_services::RequestContext;
use marquee_services::messaging::preferences;
use marquee_state::messages;
use marquee_state::messages::command::ProfileChange;
use marquee_state::messages::preferences::{Channel, NotificationKind, Preferences, ReminderLeadTime};
use marquee_state::messages::sms_push::{PhoneMessage, PhoneMessageContent, PhoneProfile};
use marquee_texts::Locale;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::api::timestamps::format_timestamp;
use crate::extract::{Caller, IdempotencyKey, Json};
use crate::problem::Problem;
use crate::routing::Routes;
use crate::routing::erased_handler::routes;
use crate::{App, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api_route(&routes::NOTIFICATION_PREFERENCES, routes!(read_preferences))
        .api_route(&routes::NOTIFICATION_PREFERENCES_PUT, routes!(put_preferences))
        .api_route(&routes::PHONE, routes!(read_phone))
        .api_route(&routes::PHONE_PUT, routes!(put_phone))
        .api_route(&routes::PHONE_DELETE, routes!(delete_phone))
        .api_route(&routes::PHONE_PROOF, routes!(verify_phone))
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
    fn to_preferences(&self, locale: Locale) -> Result<Preferences, Problem> {
        let mut preferences = Preferences { language: locale.tag().to_owned(), ..Preferences::default() };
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
            channels: preferences::enabled_channels(app).into_iter().map(Channel::name).collect(),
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
    let (profile, _written) = preferences::load_profile(&app, caller.account()?)?;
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
    context: RequestContext,
    Json(body): Json<PreferencesBody>,
) -> Result<axum::Json<PreferencesBody>, Problem> {
    let chosen = body.to_preferences(context.locale())?;
    let body = (&chosen).into();
    preferences::update_profile(&context, ProfileChange::Prefer(chosen)).await?;
    Ok(axum::Json(body))
}

/// Get your mobile number and recent messages
#[utoipa::path(
    get, path = routes::PHONE.path, tag = "accounts",
    responses((status = 200, description = "Your mobile number and recent messages", body = PhoneBody)),
)]
async fn read_phone(State(app): State<App>, caller: Caller) -> Result<axum::Json<PhoneBody>, Problem> {
    let (profile, written) = preferences::load_profile(&app, caller.account()?)?;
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
async fn put_phone(context: RequestContext, Json(form): Json<PhoneForm>) -> Result<StatusCode, Problem> {
    preferences::send_verification_code(&context, &form.number).await?;
    Ok(StatusCode::ACCEPTED)
}

/// Verify your mobile number
#[utoipa::path(
    post, operation_id = "prove_phone", path = routes::PHONE_PROOF.path, tag = "accounts",
    request_body = PhoneVerificationForm,
    responses((status = 204, description = "The number is verified")),
)]
async fn verify_phone(
    context: RequestContext,
    // Verifying is idempotent, with or without a key.
    _key: IdempotencyKey,
    Json(form): Json<PhoneVerificationForm>,
) -> Result<StatusCode, Problem> {
    preferences::verify_code(&context, &form.code).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Remove your mobile number
#[utoipa::path(
    delete, path = routes::PHONE_DELETE.path, tag = "accounts",
    responses((status = 204, description = "The number was removed")),
)]
async fn delete_phone(context: RequestContext) -> Result<StatusCode, Problem> {
    preferences::update_profile(&context, ProfileChange::RemovePhone).await?;
    Ok(StatusCode::NO_CONTENT)
}
