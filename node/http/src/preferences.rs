//! How an account is reached beside e-mail: its mobile number, what goes to its phone, and further reminders. Answered at its home.

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use marquee_cluster::replica::Failure;
use marquee_state::messages::command::ProfileChange;
use marquee_state::messages::phone::{CODES, PhoneNumber};
use marquee_state::messages::preferences::{Channel, Kind, Lead, Preferences};
use marquee_state::messages::short::{Content, Profile, ShortMessage};
use marquee_state::messages::{self, Command, Outcome, Refusal};
use marquee_state::visible::plain;
use marquee_texts::Language;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::extract::{Caller, Idempotency, Json, Signed};
use super::instant::instant;
use super::problem::Problem;
use super::routing::Routes;
use super::{App, kinds, routes};

pub(crate) fn router(app: &App) -> Routes {
    Routes::new(app)
        .api(&routes::NOTIFICATION_PREFERENCES, routes!(read_preferences))
        .api(&routes::NOTIFICATION_PREFERENCES_PUT, routes!(put_preferences))
        .api(&routes::PHONE, routes!(read_phone))
        .api(&routes::PHONE_PUT, routes!(put_phone))
        .api(&routes::PHONE_DELETE, routes!(delete_phone))
        .api(&routes::PHONE_PROOF, routes!(prove_phone))
}

/// The channels that the operator offers.
#[must_use]
pub fn channels(app: &App) -> Vec<Channel> {
    let relay = &app.settings.cluster.relay;
    let is_offered = |channel: &Channel| match channel {
        Channel::Sms => !relay.sms.is_empty(),
        Channel::Push => relay.push,
    };
    Channel::ALL.into_iter().filter(is_offered).collect()
}

/// What an account chose, and what was sent to its phone lately, the latest first.
pub fn profile(app: &App, by: &Signed) -> Result<(Profile, Vec<ShortMessage>), Failure> {
    let state = app.replica.snapshot()?;
    let messages = state.messages();
    Ok((messages.short().profile(by.account)?, messages.short().written(by.account)?))
}

/// Changes how an account is reached.
///
/// # Errors
/// `wrong-code`, `codes-enough`.
pub async fn change(app: &App, by: &Signed, change: ProfileChange) -> Result<(), Problem> {
    // Nothing is kept for an account that was deleted while its token is good.
    let account = app.accounts().read(by, by.account)?.id;
    match app.replica.messages(Command::Profile { account, change }).await? {
        Ok(Outcome::Noted) => Ok(()),
        Ok(Outcome::WrongCode) => Err(Problem::new(kinds::WRONG_CODE)),
        Err(Refusal::EnoughCodes) => Err(Problem::new(kinds::CODES_ENOUGH)),
        other @ (Ok(Outcome::Written { .. }) | Err(_)) => Err(Problem::unexpected(&other)),
    }
}

/// Has a code sent to a number as somebody typed it.
///
/// # Errors
/// `invalid`, `number-unreached`, `codes-enough`; `address-unproved`, since each code costs the operator money and accounts are free.
pub async fn send_code(app: &App, by: &Signed, typed: &str, language: Language) -> Result<(), Problem> {
    let number =
        typed.parse::<PhoneNumber>().map_err(|error| Problem::invalid("/number", &error.to_string()))?;
    if !app.settings.cluster.relay.reaches(number.as_str()) {
        return Err(Problem::new(kinds::NUMBER_UNREACHED));
    }
    if !app.accounts().read(by, by.account)?.address.is_proved {
        return Err(Problem::new(kinds::ADDRESS_UNPROVED));
    }
    let (code, language) = ((app.random() % u128::from(CODES)) as u32, language.tag().to_owned());
    change(app, by, ProfileChange::SendCode { number, code, language }).await
}

/// Proves a number by its code as somebody typed it.
///
/// # Errors
/// `wrong-code`.
pub async fn prove(app: &App, by: &Signed, typed: &str) -> Result<(), Problem> {
    let digits = plain(typed).replace([' ', '-'], "");
    let code = digits.parse().map_err(|_no_number| Problem::new(kinds::WRONG_CODE))?;
    change(app, by, ProfileChange::Prove(code)).await
}

/// What you want beside e-mail. What is left out is off.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = NotificationPreferences)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct PreferencesBody {
    /// The kinds of notifications that come by SMS, once you have proved a number.
    sms: Vec<String>,
    /// Those that come as push messages.
    push: Vec<String>,
    /// How long before a performance you are reminded, beside the time that its organizer chose.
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
    fn read(&self, language: Language) -> Result<Preferences, Problem> {
        let mut preferences = Preferences { language: language.tag().to_owned(), ..Preferences::default() };
        for (channel, words) in [(Channel::Sms, &self.sms), (Channel::Push, &self.push)] {
            let kinds = named(channel.name(), words, Kind::ALL, Kind::name)?;
            preferences.wanted.extend(kinds.into_iter().map(|kind| (channel, kind)));
        }
        preferences.reminders.extend(named("reminders", &self.reminders, Lead::ALL, Lead::name)?);
        Ok(preferences)
    }
}

/// What the words of a field name.
fn named<T: Copy, const N: usize>(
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

/// Your phone.
#[derive(Serialize, ToSchema)]
#[schema(as = Phone)]
pub(crate) struct PhoneBody {
    /// Which of `sms` and `push` are sent here.
    channels: Vec<&'static str>,
    /// The number that you have proved.
    number: Option<String>,
    /// The number that you have named, and not proved.
    next_number: Option<String>,
    /// The last 80 messages to your phone, the latest first.
    messages: Vec<ShortMessageBody>,
}

/// A message to your phone.
#[derive(Serialize, ToSchema)]
#[schema(as = ShortMessage)]
struct ShortMessageBody {
    /// The time at which it was written.
    at: String,
    /// `sms` or `push`.
    channel: &'static str,
    /// `code`, or one of the kinds in your preferences.
    kind: Option<&'static str>,
    /// `waiting`, `sent`, `unwanted` or `given_up`.
    state: &'static str,
}

impl PhoneBody {
    pub(crate) fn new(app: &App, Profile { phone, .. }: &Profile, written: &[ShortMessage]) -> Self {
        let messages = written.iter().map(|message| ShortMessageBody {
            at: instant(message.written_ms),
            channel: message.channel.name(),
            kind: match &message.content {
                Content::Code => Some("code"),
                Content::Notification(noted) => Kind::of(&noted.about).map(Kind::name),
            },
            state: match message.state {
                messages::State::Waiting { .. } => "waiting",
                messages::State::Sent { .. } => "sent",
                messages::State::Unwanted { .. } => "unwanted",
                messages::State::GivenUp { .. } | messages::State::Bounced { .. } => "given_up",
            },
        });
        Self {
            channels: channels(app).into_iter().map(Channel::name).collect(),
            number: phone.number.as_ref().map(|number| number.as_str().to_owned()),
            next_number: phone.unproved().map(|number| number.as_str().to_owned()),
            messages: messages.collect(),
        }
    }
}

/// Where you want SMS.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PhoneForm {
    /// A mobile number with its country code.
    number: String,
}

/// What proves a number.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct PhoneProof {
    /// The six digits that were sent there.
    code: String,
}

/// Read what you want beside e-mail
#[utoipa::path(
    get, path = routes::NOTIFICATION_PREFERENCES.path, tag = "accounts",
    responses((status = 200, description = "Your preferences", body = PreferencesBody)),
)]
async fn read_preferences(
    State(app): State<App>,
    caller: Caller,
) -> Result<axum::Json<PreferencesBody>, Problem> {
    let (profile, _written) = profile(&app, caller.account()?)?;
    Ok(axum::Json((&profile.preferences).into()))
}

/// Choose what you want beside e-mail
///
/// Short messages come in the first language of `Accept-Language` that we have.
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
    let preferences = body.read(Language::of_visit(&headers, None))?;
    let body = (&preferences).into();
    change(&app, caller.account()?, ProfileChange::Prefer(preferences)).await?;
    Ok(axum::Json(body))
}

/// Read your number, and what was sent to your phone
#[utoipa::path(
    get, path = routes::PHONE.path, tag = "accounts",
    responses((status = 200, description = "Your phone", body = PhoneBody)),
)]
async fn read_phone(State(app): State<App>, caller: Caller) -> Result<axum::Json<PhoneBody>, Problem> {
    let (profile, written) = profile(&app, caller.account()?)?;
    Ok(axum::Json(PhoneBody::new(&app, &profile, &written)))
}

/// Name your mobile number
///
/// A code goes there, which is good for ten minutes; at most five a day. Your e-mail address has to be confirmed before.
#[utoipa::path(
    put, path = routes::PHONE_PUT.path, tag = "accounts",
    request_body = PhoneForm,
    responses((status = 202, description = "The code is on its way, unless the number is proved already")),
)]
async fn put_phone(
    State(app): State<App>,
    caller: Caller,
    headers: HeaderMap,
    Json(form): Json<PhoneForm>,
) -> Result<StatusCode, Problem> {
    send_code(&app, caller.account()?, &form.number, Language::of_visit(&headers, None)).await?;
    Ok(StatusCode::ACCEPTED)
}

/// Prove your mobile number
#[utoipa::path(
    post, path = routes::PHONE_PROOF.path, tag = "accounts",
    request_body = PhoneProof,
    responses((status = 204, description = "SMS goes to this number")),
)]
async fn prove_phone(
    State(app): State<App>,
    caller: Caller,
    // The right code stays right, with a key or without.
    _key: Idempotency,
    Json(form): Json<PhoneProof>,
) -> Result<StatusCode, Problem> {
    prove(&app, caller.account()?, &form.code).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Remove your mobile number
#[utoipa::path(
    delete, path = routes::PHONE_DELETE.path, tag = "accounts",
    responses((status = 204, description = "No more SMS comes")),
)]
async fn delete_phone(State(app): State<App>, caller: Caller) -> Result<StatusCode, Problem> {
    change(&app, caller.account()?, ProfileChange::RemovePhone).await?;
    Ok(StatusCode::NO_CONTENT)
}
