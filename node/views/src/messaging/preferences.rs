//! The JSON forms of an account's message preferences.

use marquee_formats::timestamps::format_timestamp;
use marquee_http::App;
use marquee_services::messaging::preferences;
use marquee_services::problem::Problem;
use marquee_state::messages;
use marquee_state::messages::preferences::{Channel, NotificationKind, Preferences, ReminderLeadTime};
use marquee_state::messages::sms_push::{PhoneMessage, PhoneMessageContent, PhoneProfile};
use marquee_state::messages::{OptOuts, Topic};
use marquee_texts::Locale;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Your e-mail preferences. E-mails about your own purchases are always sent.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
#[schema(as = LetterChoices)]
#[serde(deny_unknown_fields)]
pub struct EmailPreferencesBody {
    /// The organizer's reminder before a performance for which you have tickets.
    reminders: bool,
    /// New performances of the events, venues and performers that you follow.
    news: bool,
    /// Announcements from organizers to ticket holders.
    announcements: bool,
    /// Waitlist alerts, sent when sales open or tickets become available. Defaults to true.
    #[serde(default = "default_true")]
    returns: bool,
}

impl From<OptOuts> for EmailPreferencesBody {
    fn from(unwanted: OptOuts) -> Self {
        Self {
            reminders: !unwanted.has(Topic::Reminders),
            news: !unwanted.has(Topic::News),
            announcements: !unwanted.has(Topic::Announcements),
            returns: !unwanted.has(Topic::Returns),
        }
    }
}

impl From<EmailPreferencesBody> for OptOuts {
    fn from(EmailPreferencesBody { reminders, news, announcements, returns }: EmailPreferencesBody) -> Self {
        let nothing = Self::default().with(Topic::Reminders, !reminders).with(Topic::News, !news);
        nothing.with(Topic::Announcements, !announcements).with(Topic::Returns, !returns)
    }
}

/// Your SMS, push and reminder preferences. Anything omitted is turned off.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[schema(as = NotificationPreferences)]
#[serde(default, deny_unknown_fields)]
pub struct PreferencesBody {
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
    /// Converts the request to stored preferences, with `locale` as the language of the messages.
    ///
    /// # Errors
    /// If a notification kind or a reminder time is unknown.
    pub fn to_preferences(&self, locale: Locale) -> Result<Preferences, Problem> {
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
pub struct PhoneBody {
    /// The channels that are enabled on this site: `sms`, `push` or both.
    channels: Vec<&'static str>,
    /// Your verified number.
    pub number: Option<String>,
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
    /// Describes an account's phone, with the delivery status of the SMS and push messages in `written`.
    pub fn new(app: &App, PhoneProfile { phone, .. }: &PhoneProfile, written: &[PhoneMessage]) -> Self {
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

const fn default_true() -> bool {
    true
}
