//! `/organizer/performances/{id}/announcements`: e-mails to ticket holders. A preview and the number of
//! recipients are shown before sending.

use askama::Template;
use axum::response::Response;
use marquee_http::Problem;
use marquee_http::announcements::{self, AnnouncementForm};
use marquee_http::extract::{Id, Query};
use marquee_ledger::PerformanceId;
use marquee_services::announcing::reach;
use marquee_services::selling::Showing;
use marquee_state::messages::announcements::TEXT_CHARS_MAX;
use marquee_texts::When;
use serde::Deserialize;

use super::super::visit::{Frame, Here, Posted, Visit, go_to, random_text};
use super::rights::Desk;
use super::shown::Crumb;
use crate::problems::ProblemView;

#[derive(Template)]
#[template(path = "organizer/announcing.html")]
struct AnnouncingPage {
    frame: Frame,
    trail: Vec<Crumb>,
    lead: String,
    here: String,
    /// Link to the page for scheduled messages.
    timed_href: String,
    problem: Option<ProblemView>,
    is_sent: bool,
    form: AnnouncingForm,
    chars_max: usize,
    preview: Option<Preview>,
    written: Vec<Written>,
}

/// The e-mail as recipients will see it.
struct Preview {
    subject: String,
    lines: Vec<String>,
    recipients: usize,
    /// Idempotency key, so that repeated clicks send only once.
    request: String,
}

/// A previous announcement.
struct Written {
    text: String,
    at: When,
    /// Number of recipients. `None` while it is being sent.
    recipients: Option<u32>,
}

/// The announcement form.
#[derive(Default, Deserialize)]
pub(super) struct AnnouncingForm {
    #[serde(default)]
    text: String,
    #[serde(default)]
    reply_to: String,
    /// `this` or `all`.
    #[serde(default)]
    dates: String,
    /// `preview`, `change` or `send`.
    #[serde(default)]
    step: String,
}

/// Query flag that is set by the redirect after sending.
#[derive(Debug, Deserialize)]
pub(super) struct Done {
    done: Option<String>,
}

/// Shows the form and the previous announcements.
pub(super) async fn ask(
    visit: Visit,
    Id(id): Id<PerformanceId>,
    Query(Done { done }): Query<Done>,
) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    announcements::sends(&desk.visit.app)?;
    let showing = desk.showing(id)?;
    let by = desk.visit.caller.caller().account()?;
    // If the account no longer exists, the organizer has to enter a reply-to e-mail address.
    let reply_to = desk.visit.app.accounts().read(by, by.account).map(|account| account.email.to_string());
    let form = AnnouncingForm { reply_to: reply_to.unwrap_or_default(), ..AnnouncingForm::default() };
    desk.visit.show(&AnnouncingPage { is_sent: done.is_some(), ..page(&desk, &showing, form)? })
}

/// Shows the preview, or sends the announcement once it is confirmed.
pub(super) async fn write(
    visit: Visit,
    Id(id): Id<PerformanceId>,
    posted: Posted<AnnouncingForm>,
) -> Result<Response, Problem> {
    let desk = Desk::open(visit)?;
    let showing = desk.showing(id)?;
    let secret = posted.token().0;
    let form = posted.form;
    if form.step == "change" {
        return desk.visit.show(&page(&desk, &showing, form)?);
    }
    match announced(&desk, id, &form, secret).await {
        Ok(None) => Ok(go_to(&format!("/organizer/performances/{id}/announcements?done=yes"))),
        Ok(Some((text, recipients))) => {
            let subject = desk.visit.texts().with("letter-announcement", "title", &showing.event.facts.title);
            let lines = text.lines().filter(|line| !line.trim().is_empty()).map(str::to_owned).collect();
            let preview = Some(Preview { subject, lines, recipients, request: random_text() });
            desk.visit.show(&AnnouncingPage { preview, ..page(&desk, &showing, form)? })
        }
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(problem) => {
            let view = Some(ProblemView::new(&problem));
            let page = AnnouncingPage { problem: view, ..page(&desk, &showing, form)? };
            desk.visit.show_refused(problem.status(), &page)
        }
    }
}

/// Returns the text and the number of recipients for the preview, or `None` after sending.
async fn announced(
    desk: &Desk,
    performance: PerformanceId,
    form: &AnnouncingForm,
    secret: u128,
) -> Result<Option<(String, usize)>, Problem> {
    let (app, by) = (&desk.visit.app, desk.visit.caller.caller().account()?);
    let wish = AnnouncementForm {
        text: form.text.clone(),
        reply_to: Some(form.reply_to.clone()),
        all_dates: form.dates == "all",
    };
    let announced = announcements::announced(app, by, performance, &wish)?;
    if form.step == "send" {
        announcements::announce(app, by, secret, announced).await?;
        return Ok(None);
    }
    let recipients = reach(&app.replica, &announced.performances).await?;
    Ok(Some((announced.text, recipients)))
}

fn page(desk: &Desk, showing: &Showing, form: AnnouncingForm) -> Result<AnnouncingPage, Problem> {
    let (app, by) = (&desk.visit.app, desk.visit.caller.caller().account()?);
    let id = showing.performance.id;
    let when = desk.say.when(showing.performance.schedule.starts_at_ms, &showing.zone);
    let written = announcements::written(app, by, id)?.into_iter().map(|announcement| Written {
        text: announcement.announced.text,
        at: desk.say.when(announcement.at_ms, &showing.zone),
        recipients: announcement.recipients,
    });
    Ok(AnnouncingPage {
        frame: desk.visit.frame(Here::Organize),
        trail: Crumb::to_performance(&desk.say, showing, &when),
        lead: format!("{}, {}", showing.event.facts.title, when.text),
        here: format!("/organizer/performances/{id}"),
        timed_href: format!("/organizer/events/{}/messages?performance={id}", showing.event.id),
        problem: None,
        is_sent: false,
        form,
        chars_max: TEXT_CHARS_MAX,
        preview: None,
        written: written.collect(),
    })
}
