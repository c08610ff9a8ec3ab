//! The review form on the event page. It is prefilled with the visitor's existing review. Errors appear at
//! their fields, and input is preserved.

use std::borrow::Cow;

use axum::http::StatusCode;
use axum::response::Response;
use marquee_http::extract::{Id, Storefront};
use marquee_http::{Problem, kinds, reviews};
use marquee_ledger::EventId;
use marquee_services::reviews as service;
use marquee_state::reviews::entity::TEXT_MAX;
use marquee_state::reviews::{Review, Stars};
use marquee_texts::Texts;
use serde::Deserialize;

use super::event::{Excerpt, event_page};
use super::problems::ProblemView;
use super::visit::{Posted, Visit, go_to, if_prompt};

/// View model of the review form.
#[derive(Default)]
pub(super) struct Reviewing {
    /// 0 if no rating is selected.
    pub(super) stars: u8,
    pub(super) text: String,
    /// Whether the form edits an existing review.
    pub(super) is_written: bool,
    /// The reason support hid the existing review.
    pub(super) hidden: Option<String>,
    /// Whether a submission was rejected.
    pub(super) is_refused: bool,
    pub(super) stars_fault: Option<Cow<'static, str>>,
    pub(super) text_fault: Option<String>,
    /// An error that belongs to neither field.
    pub(super) problem: Option<ProblemView>,
}

/// The submitted review form.
#[derive(Debug, Default, Deserialize)]
pub(super) struct ReviewForm {
    /// The selected rating, or empty if there is none.
    #[serde(default)]
    stars: String,
    #[serde(default)]
    text: String,
}

impl Reviewing {
    /// Prefills the form with the visitor's existing review.
    pub(super) fn of(own: Option<Review>) -> Self {
        own.map_or_else(Self::default, |own| Self {
            stars: own.stars.into(),
            text: own.text,
            is_written: true,
            hidden: own.hidden.map(|hidden| hidden.because),
            ..Self::default()
        })
    }

    /// Applies a submission to the form. Also returns the rating and text if both are valid.
    fn sent(self, texts: Texts, form: &ReviewForm) -> (Self, Option<(Stars, String)>) {
        let stars = form.stars.parse().ok().and_then(|stars: u8| Stars::try_from(stars).ok());
        let text = reviews::sound("/text", &form.text);
        let letters = form.text.trim().replace("\r\n", "\n").chars().count();
        let text_fault = text.as_ref().err().map(|_unsound| match letters > TEXT_MAX {
            true => texts.with2(
                "review-too-long",
                "max",
                texts.number(TEXT_MAX as u64),
                "count",
                texts.number(letters as u64),
            ),
            false => texts.t("review-unreadable").into_owned(),
        });
        let shown = Self {
            stars: stars.map_or(0, Into::into),
            text: form.text.clone(),
            stars_fault: stars.is_none().then(|| texts.t("wrong-stars")),
            text_fault,
            ..self
        };
        (shown, stars.zip(text.ok()))
    }
}

/// Loads the signed-in visitor's review of an event. Returns `None` if the home node does not respond in
/// time.
pub(super) async fn own(visit: &Visit, event: EventId) -> Option<Review> {
    let replica = &visit.app.replica;
    let account = visit.caller.signed()?.account;
    let found = replica.context().reviews_by(replica.id(), account, vec![event]);
    if_prompt(found).await?.into_iter().next()
}

/// Saves a review and redirects to the event page, or shows that page with the errors.
pub(super) async fn review(
    visit: Visit,
    front: Storefront,
    Id(event): Id<EventId>,
    posted: Posted<ReviewForm>,
) -> Result<Response, Problem> {
    let by = *visit.caller.signed().ok_or_else(|| Problem::new(kinds::UNAUTHENTICATED))?;
    let (mut form, sound) = Reviewing::of(own(&visit, event).await).sent(visit.texts(), &posted.form);
    let status = match sound {
        None => StatusCode::UNPROCESSABLE_ENTITY,
        Some((stars, text)) => match service::write(&visit.app.replica, &by, event, stars, text).await {
            Ok(_review) => return Ok(go_to(&format!("/events/{event}#reviews"))),
            Err(error) => {
                let problem = Problem::from(error);
                if problem.status().is_server_error() || problem.status() == StatusCode::NOT_FOUND {
                    return Err(problem);
                }
                form.problem = Some(ProblemView::new(&problem));
                problem.status()
            }
        },
    };
    form.is_refused = true;
    let page = event_page(&visit, &front, event, Excerpt::default(), form).await?;
    visit.show_refused(status, &page)
}
