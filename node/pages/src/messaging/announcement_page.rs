//! `/organizer/performances/{id}/announcements`: e-mails to ticket holders. A preview and the number of
//! recipients are shown before sending.

use askama::Template;
use axum::response::Response;
use marquee_http::extract::{Id, Query};
use marquee_ledger::PerformanceId;
use marquee_services::messaging::announcements::count_recipients;
use marquee_services::messaging::organizer_messages::{self, AnnouncementForm};
use marquee_services::problem::Problem;
use marquee_services::sales::PerformanceDetails;
use marquee_state::messages::announcements::TEXT_CHARS_MAX;
use marquee_texts::FormattedTime;
use serde::Deserialize;

use crate::back_office::access::OrganizerContext;
use crate::back_office::view_models::Breadcrumb;
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{NavItem, PageLayout, PostedForm, random_token, redirect_to};

#[derive(Template)]
#[template(path = "messaging/staff/announcing.html")]
struct AnnouncementPage {
    frame: PageLayout,
    trail: Vec<Breadcrumb>,
    lead: String,
    here: String,
    /// Link to the page for scheduled messages.
    timed_href: String,
    problem: Option<ProblemView>,
    is_sent: bool,
    form: AnnouncementDraftForm,
    chars_max: usize,
    preview: Option<AnnouncementPreview>,
    written: Vec<PastAnnouncement>,
}

/// The e-mail as recipients will see it.
struct AnnouncementPreview {
    subject: String,
    lines: Vec<String>,
    recipients: usize,
    /// Idempotency key, so that repeated clicks send only once.
    request: String,
}

/// A previous announcement.
struct PastAnnouncement {
    text: String,
    at: FormattedTime,
    /// Number of recipients. `None` while it is being sent.
    recipients: Option<u32>,
}

/// The announcement form.
#[derive(Default, Deserialize)]
pub(crate) struct AnnouncementDraftForm {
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
pub(crate) struct SentFlagQuery {
    done: Option<String>,
}

/// Shows the form and the previous announcements.
pub(crate) async fn show_announcements(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    Query(SentFlagQuery { done }): Query<SentFlagQuery>,
) -> Result<Response, Problem> {
    organizer_messages::require_email_enabled(&organizer.app)?;
    let details = organizer.load_performance(id)?;
    // Without a default, the organizer has to enter a reply-to e-mail address.
    let reply_to = organizer_messages::default_reply_to(&organizer.context(), details.event.id)
        .map(|email| email.to_string());
    let form =
        AnnouncementDraftForm { reply_to: reply_to.unwrap_or_default(), ..AnnouncementDraftForm::default() };
    organizer.render(&AnnouncementPage { is_sent: done.is_some(), ..build_page(&organizer, &details, form)? })
}

/// Shows the preview, or sends the announcement once it is confirmed.
pub(crate) async fn submit_announcement(
    organizer: OrganizerContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<AnnouncementDraftForm>,
) -> Result<Response, Problem> {
    let details = organizer.load_performance(id)?;
    let secret = posted.derive_token().0;
    let form = posted.form;
    if form.step == "change" {
        return organizer.render(&build_page(&organizer, &details, form)?);
    }
    match preview_or_send(&organizer, id, &form, secret).await {
        Ok(None) => Ok(redirect_to(&format!("/organizer/performances/{id}/announcements?done=yes"))),
        Ok(Some((text, recipients))) => {
            let subject = organizer.texts().with("letter-announcement", "title", &details.event.facts.title);
            let lines = text.lines().filter(|line| !line.trim().is_empty()).map(str::to_owned).collect();
            let preview = Some(AnnouncementPreview { subject, lines, recipients, request: random_token() });
            organizer.render(&AnnouncementPage { preview, ..build_page(&organizer, &details, form)? })
        }
        Err(problem) => organizer.reject(problem, |problem| {
            Ok(AnnouncementPage {
                problem: Some(ProblemView::new(&problem)),
                ..build_page(&organizer, &details, form)?
            })
        }),
    }
}

/// Returns the text and the number of recipients for the preview, or `None` after sending.
async fn preview_or_send(
    organizer: &OrganizerContext,
    performance: PerformanceId,
    form: &AnnouncementDraftForm,
    secret: u128,
) -> Result<Option<(String, usize)>, Problem> {
    let context = organizer.context();
    let announcement = AnnouncementForm {
        text: form.text.clone(),
        reply_to: Some(form.reply_to.clone()),
        all_dates: form.dates == "all",
    };
    if form.step == "send" {
        return organizer_messages::announce(&context, secret, performance, &announcement)
            .await
            .map(|()| None);
    }
    let announced = organizer_messages::validate_announcement(&context, performance, &announcement)?;
    let recipients = count_recipients(context.replica(), &announced.performances).await?;
    Ok(Some((announced.text, recipients)))
}

fn build_page(
    organizer: &OrganizerContext,
    details: &PerformanceDetails,
    form: AnnouncementDraftForm,
) -> Result<AnnouncementPage, Problem> {
    let id = details.performance.id;
    let when = organizer.localizer.format_time(details.performance.schedule.starts_at_ms, &details.zone);
    let written = organizer_messages::list_announcements(&organizer.context(), id)?;
    let written = written.into_iter().map(|announcement| PastAnnouncement {
        text: announcement.announced.text,
        at: organizer.localizer.format_time(announcement.at_ms, &details.zone),
        recipients: announcement.recipients,
    });
    Ok(AnnouncementPage {
        frame: organizer.layout(NavItem::Organize),
        trail: Breadcrumb::performance_trail(&organizer.localizer, details, &when),
        lead: format!("{}, {}", details.event.facts.title, when.text),
        here: format!("/organizer/performances/{id}"),
        timed_href: format!("/organizer/events/{}/messages?performance={id}", details.event.id),
        problem: None,
        is_sent: false,
        form,
        chars_max: TEXT_CHARS_MAX,
        preview: None,
        written: written.collect(),
    })
}
