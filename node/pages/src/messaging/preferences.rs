//! `/account/preferences`: extra reminders, the mobile number, and SMS and push preferences.

use askama::Template;
use axum::response::Response;
use marquee_http::extract::Query;
use marquee_services::messaging::preferences;
use marquee_services::problem::Problem;
use marquee_state::messages::command::ProfileChange;
use marquee_state::messages::preferences::{Channel, NotificationKind, Preferences, ReminderLeadTime};
use marquee_state::messages::{MessageStatus, Topic};
use marquee_texts::Texts;
use serde::Deserialize;

use crate::back_office::forms::form::FormValues;
use crate::back_office::forms::form_state::FormState;
use crate::messaging::notifications::{SavedFlagQuery, topic_label};
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{EmptyForm, NavItem, PageContext, PageLayout, PostedForm, redirect_to};

const PAGE_PATH: &str = "/account/preferences";
const SAVED_REDIRECT_PATH: &str = "/account/preferences?saved=yes";

#[derive(Template)]
#[template(path = "messaging/preferences.html")]
struct PreferencesPage {
    frame: PageLayout,
    problem: Option<ProblemView>,
    saved: bool,
    has_sms: bool,
    number: Option<String>,
    /// The number that is awaiting verification.
    next_number: Option<String>,
    /// Current value of the number field.
    typed: String,
    /// Whether the last SMS could not be delivered.
    is_unreached: bool,
    sections: Vec<CheckboxSection>,
    original: String,
}

struct CheckboxSection {
    /// Message keys of the heading and the hint.
    heading: &'static str,
    hint: &'static str,
    boxes: Vec<Checkbox>,
}

struct Checkbox {
    name: String,
    words: String,
    is_ticked: bool,
}

/// Shows the preferences.
pub(crate) async fn show_preferences(
    page_context: PageContext,
    Query(SavedFlagQuery { saved }): Query<SavedFlagQuery>,
) -> Result<Response, Problem> {
    page_context.render(&PreferencesPage { saved: saved.is_some(), ..build_page(&page_context)? })
}

/// Saves the preferences.
pub(crate) async fn save_preferences(
    page_context: PageContext,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let (profile, _messages) =
        preferences::load_profile(&page_context.app, page_context.caller.caller().account()?)?;
    let fields = FormState::from_submission(&posted).merged_with(&stored_values(&profile.preferences)).fields;
    let all = Channel::ALL.into_iter().flat_map(|channel| NotificationKind::ALL.map(|kind| (channel, kind)));
    let chosen = Preferences {
        wanted: all.filter(|(channel, kind)| fields.contains(&checkbox_name(*channel, *kind))).collect(),
        reminders: ReminderLeadTime::ALL.into_iter().filter(|lead| fields.contains(lead.name())).collect(),
        language: page_context.texts().tag().to_owned(),
    };
    preferences::update_profile(&page_context.context(), ProfileChange::Prefer(chosen)).await?;
    Ok(redirect_to(SAVED_REDIRECT_PATH))
}

#[derive(Deserialize)]
pub(crate) struct PhoneNumberForm {
    number: String,
}

/// Sends a verification code to a mobile number.
pub(crate) async fn send_verification_code(
    page_context: PageContext,
    posted: PostedForm<PhoneNumberForm>,
) -> Result<Response, Problem> {
    let typed = posted.form.number;
    match preferences::send_verification_code(&page_context.context(), &typed).await {
        Ok(()) => Ok(redirect_to(PAGE_PATH)),
        Err(problem) => show_rejected_form(&page_context, problem, Some(typed)),
    }
}

#[derive(Deserialize)]
pub(crate) struct VerificationCodeForm {
    code: String,
}

/// Verifies the mobile number with the code.
pub(crate) async fn verify_phone_number(
    page_context: PageContext,
    posted: PostedForm<VerificationCodeForm>,
) -> Result<Response, Problem> {
    match preferences::verify_code(&page_context.context(), &posted.form.code).await {
        Ok(()) => Ok(redirect_to(SAVED_REDIRECT_PATH)),
        Err(problem) => show_rejected_form(&page_context, problem, None),
    }
}

/// Removes the mobile number.
pub(crate) async fn remove_phone_number(
    page_context: PageContext,
    _posted: PostedForm<EmptyForm>,
) -> Result<Response, Problem> {
    preferences::update_profile(&page_context.context(), ProfileChange::RemovePhone).await?;
    Ok(redirect_to(SAVED_REDIRECT_PATH))
}

fn show_rejected_form(
    page_context: &PageContext,
    problem: Problem,
    typed_number: Option<String>,
) -> Result<Response, Problem> {
    page_context.reject(problem, |problem| {
        let mut page = build_page(page_context)?;
        page.problem = Some(ProblemView::new(&problem));
        if let Some(number) = typed_number {
            page.typed = number;
        }
        Ok(page)
    })
}

fn build_page(page_context: &PageContext) -> Result<PreferencesPage, Problem> {
    let app = &page_context.app;
    let texts = page_context.texts();
    let (profile, written) = preferences::load_profile(app, page_context.caller.caller().account()?)?;
    let channels = preferences::enabled_channels(app);
    let number = profile.phone.number.as_ref().map(|number| number.as_str().to_owned());
    let next_number = profile.phone.unverified_number().map(|number| number.as_str().to_owned());
    let last = written.iter().find(|message| message.channel == Channel::Sms);
    let sections = channels.iter().map(|channel| channel_section(texts, *channel, &profile.preferences));
    Ok(PreferencesPage {
        frame: page_context.layout(NavItem::Account),
        problem: None,
        saved: false,
        has_sms: channels.contains(&Channel::Sms) || number.is_some(),
        typed: next_number.clone().unwrap_or_default(),
        is_unreached: (number.is_some() || next_number.is_some())
            && last.is_some_and(|last| matches!(last.state, MessageStatus::GivenUp { .. })),
        number,
        next_number,
        sections: sections.chain([reminder_section(texts, &profile.preferences)]).collect(),
        original: stored_values(&profile.preferences).original(),
    })
}

fn stored_values(chosen: &Preferences) -> FormValues {
    let wanted = chosen.wanted.iter().map(|(channel, kind)| checkbox_name(*channel, *kind));
    let reminders = chosen.reminders.iter().map(|lead| lead.name().to_owned());
    FormValues::from_pairs(wanted.chain(reminders).map(|name| (name, "on")))
}

fn channel_section(texts: Texts, channel: Channel, chosen: &Preferences) -> CheckboxSection {
    let (heading, hint) = match channel {
        Channel::Sms => ("phone-sms", "phone-sms-hint"),
        Channel::Push => ("phone-push", "phone-push-hint"),
    };
    let boxes = NotificationKind::ALL.map(|kind| Checkbox {
        name: checkbox_name(channel, kind),
        words: match kind {
            NotificationKind::Changes => texts.t("phone-changes").into_owned(),
            NotificationKind::Bookings => texts.t("phone-bookings").into_owned(),
            NotificationKind::Support => texts.t("phone-support").into_owned(),
            NotificationKind::Reminders => topic_label(texts, Topic::Reminders),
            NotificationKind::Announcements => topic_label(texts, Topic::Announcements),
            NotificationKind::Returns => topic_label(texts, Topic::Returns),
            NotificationKind::News => topic_label(texts, Topic::News),
        },
        is_ticked: chosen.wanted.contains(&(channel, kind)),
    });
    CheckboxSection { heading, hint, boxes: boxes.into() }
}

fn reminder_section(texts: Texts, chosen: &Preferences) -> CheckboxSection {
    let boxes = ReminderLeadTime::ALL.map(|lead| Checkbox {
        name: lead.name().to_owned(),
        words: match lead {
            ReminderLeadTime::Week => texts.t("remind-week").into_owned(),
            ReminderLeadTime::Hours => texts.t("remind-hours").into_owned(),
        },
        is_ticked: chosen.reminders.contains(&lead),
    });
    CheckboxSection { heading: "remind-also", hint: "remind-also-hint", boxes: boxes.into() }
}

fn checkbox_name(channel: Channel, kind: NotificationKind) -> String {
    format!("{}_{}", channel.name(), kind.name())
}
