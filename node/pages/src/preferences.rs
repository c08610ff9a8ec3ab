//! `/account/preferences`: extra reminders, the mobile number, and SMS and push preferences.

use std::collections::BTreeMap;

use askama::Template;
use axum::response::Response;
use marquee_http::extract::Query;
use marquee_http::{Problem, preferences};
use marquee_state::messages::command::ProfileChange;
use marquee_state::messages::preferences::{Channel, Kind, Lead, Preferences};
use marquee_state::messages::{State, Topic};
use marquee_texts::Texts;
use serde::Deserialize;

use super::notifications::{Saved, topic_words};
use super::problems::ProblemView;
use super::visit::{Frame, Here, NoFields, Posted, Visit, go_to};

const PAGE: &str = "/account/preferences";
const SAVED: &str = "/account/preferences?saved=yes";

#[derive(Template)]
#[template(path = "preferences.html")]
struct PreferencesPage {
    frame: Frame,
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
    sections: Vec<Section>,
}

struct Section {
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
pub(super) async fn show(visit: Visit, Query(Saved { saved }): Query<Saved>) -> Result<Response, Problem> {
    visit.show(&PreferencesPage { saved: saved.is_some(), ..page(&visit)? })
}

/// Saves the preferences.
pub(super) async fn choose(
    visit: Visit,
    posted: Posted<BTreeMap<String, String>>,
) -> Result<Response, Problem> {
    let all = Channel::ALL.into_iter().flat_map(|channel| Kind::ALL.map(|kind| (channel, kind)));
    let chosen = Preferences {
        wanted: all.filter(|(channel, kind)| posted.form.contains_key(&name(*channel, *kind))).collect(),
        reminders: Lead::ALL.into_iter().filter(|lead| posted.form.contains_key(lead.name())).collect(),
        language: visit.texts().language().tag().to_owned(),
    };
    preferences::change(&visit.app, visit.caller.caller().account()?, ProfileChange::Prefer(chosen)).await?;
    Ok(go_to(SAVED))
}

#[derive(Deserialize)]
pub(super) struct NumberForm {
    number: String,
}

/// Sends a verification code to a mobile number.
pub(super) async fn send_code(visit: Visit, posted: Posted<NumberForm>) -> Result<Response, Problem> {
    let (by, typed) = (visit.caller.caller().account()?, posted.form.number);
    match preferences::send_code(&visit.app, by, &typed, visit.texts().language()).await {
        Ok(()) => Ok(go_to(PAGE)),
        Err(problem) => refused(&visit, problem, PreferencesPage { typed, ..page(&visit)? }),
    }
}

#[derive(Deserialize)]
pub(super) struct CodeForm {
    code: String,
}

/// Verifies the mobile number with the code.
pub(super) async fn prove(visit: Visit, posted: Posted<CodeForm>) -> Result<Response, Problem> {
    match preferences::prove(&visit.app, visit.caller.caller().account()?, &posted.form.code).await {
        Ok(()) => Ok(go_to(SAVED)),
        Err(problem) => refused(&visit, problem, page(&visit)?),
    }
}

/// Removes the mobile number.
pub(super) async fn remove(visit: Visit, _posted: Posted<NoFields>) -> Result<Response, Problem> {
    preferences::change(&visit.app, visit.caller.caller().account()?, ProfileChange::RemovePhone).await?;
    Ok(go_to(SAVED))
}

fn refused(visit: &Visit, problem: Problem, page: PreferencesPage) -> Result<Response, Problem> {
    if problem.status().is_server_error() {
        return Err(problem);
    }
    visit.show_refused(
        problem.status(),
        &PreferencesPage { problem: Some(ProblemView::new(&problem)), ..page },
    )
}

fn page(visit: &Visit) -> Result<PreferencesPage, Problem> {
    let (app, texts) = (&visit.app, visit.texts());
    let (profile, written) = preferences::profile(app, visit.caller.caller().account()?)?;
    let channels = preferences::channels(app);
    let number = profile.phone.number.as_ref().map(|number| number.as_str().to_owned());
    let next_number = profile.phone.unproved().map(|number| number.as_str().to_owned());
    let last = written.iter().find(|message| message.channel == Channel::Sms);
    let sections = channels.iter().map(|channel| kinds(texts, *channel, &profile.preferences));
    Ok(PreferencesPage {
        frame: visit.frame(Here::Account),
        problem: None,
        saved: false,
        has_sms: channels.contains(&Channel::Sms) || number.is_some(),
        typed: next_number.clone().unwrap_or_default(),
        is_unreached: (number.is_some() || next_number.is_some())
            && last.is_some_and(|last| matches!(last.state, State::GivenUp { .. })),
        number,
        next_number,
        sections: sections.chain([reminders(texts, &profile.preferences)]).collect(),
    })
}

fn kinds(texts: Texts, channel: Channel, chosen: &Preferences) -> Section {
    let (heading, hint) = match channel {
        Channel::Sms => ("phone-sms", "phone-sms-hint"),
        Channel::Push => ("phone-push", "phone-push-hint"),
    };
    let boxes = Kind::ALL.map(|kind| Checkbox {
        name: name(channel, kind),
        words: match kind {
            Kind::Changes => texts.t("phone-changes").into_owned(),
            Kind::Bookings => texts.t("phone-bookings").into_owned(),
            Kind::Support => texts.t("phone-support").into_owned(),
            Kind::Reminders => topic_words(texts, Topic::Reminders),
            Kind::Announcements => topic_words(texts, Topic::Announcements),
            Kind::Returns => topic_words(texts, Topic::Returns),
            Kind::News => topic_words(texts, Topic::News),
        },
        is_ticked: chosen.wanted.contains(&(channel, kind)),
    });
    Section { heading, hint, boxes: boxes.into() }
}

fn reminders(texts: Texts, chosen: &Preferences) -> Section {
    let boxes = Lead::ALL.map(|lead| Checkbox {
        name: lead.name().to_owned(),
        words: match lead {
            Lead::Week => texts.t("remind-week").into_owned(),
            Lead::Hours => texts.t("remind-hours").into_owned(),
        },
        is_ticked: chosen.reminders.contains(&lead),
    });
    Section { heading: "remind-also", hint: "remind-also-hint", boxes: boxes.into() }
}

fn name(channel: Channel, kind: Kind) -> String {
    format!("{}_{}", channel.name(), kind.name())
}
