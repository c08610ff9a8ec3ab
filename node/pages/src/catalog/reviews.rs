//! The review form on the event page. It is prefilled with the visitor's existing review. Errors appear at
//! their fields, and input is preserved.

use std::borrow::Cow;

use axum::http::StatusCode;
use axum::response::Response;
use marquee_http::extract::{CanonicalUrl, Id};
use marquee_ledger::{EventId, OrganizationId};
use marquee_services::catalog::reviews as service;
use marquee_services::organizations::storefronts::Shop;
use marquee_services::problem::{Problem, kinds};
use marquee_state::reviews::entity::REVIEW_CHARS_MAX;
use marquee_state::reviews::{Review, Stars};
use marquee_texts::Texts;

use crate::back_office::forms::form::{Field, FormValues};
use crate::back_office::forms::form_state::FormState;
use crate::back_office::localizer::Localizer;
use crate::catalog::event::{ShowtimeFilter, build_event_page};
use crate::site::error_pages::ProblemView;
use crate::site::page_context::{PageContext, PostedForm, ok_within_timeout, redirect_to};

/// View model of the review form.
#[derive(Default)]
pub(crate) struct ReviewFormView {
    /// 0 if no rating is selected.
    pub(crate) stars: u8,
    pub(crate) text: String,
    pub(crate) original: String,
    /// Whether the form edits an existing review.
    pub(crate) is_written: bool,
    /// The reason support hid the existing review.
    pub(crate) hidden: Option<String>,
    /// Whether a submission was rejected.
    pub(crate) is_refused: bool,
    pub(crate) stars_fault: Option<Cow<'static, str>>,
    pub(crate) text_fault: Option<String>,
    /// An error that belongs to neither field.
    pub(crate) problem: Option<ProblemView>,
}

impl ReviewFormView {
    /// Prefills the form with the visitor's existing review.
    pub(crate) fn from_review(own: Option<Review>) -> Self {
        own.map_or_else(Self::default, |own| Self {
            original: stored_values(&own).original(),
            stars: own.stars.into(),
            text: own.text,
            is_written: true,
            hidden: own.hidden.map(|hidden| hidden.because),
            ..Self::default()
        })
    }

    /// Applies a submission to the form. Also returns the rating and text if both are valid.
    fn apply_submission(self, texts: Texts, form: &FormValues) -> (Self, Option<(Stars, String)>) {
        let typed = form.get("text");
        let stars = form.get("stars").parse().ok().and_then(|stars: u8| Stars::try_from(stars).ok());
        let text = service::validate_text("/text", &typed);
        let letters = typed.chars().count();
        let text_fault = text.as_ref().err().map(|_unsound| match letters > REVIEW_CHARS_MAX {
            true => texts.with2(
                "review-too-long",
                "max",
                texts.number(REVIEW_CHARS_MAX as u64),
                "count",
                texts.number(letters as u64),
            ),
            false => texts.t("review-unreadable").into_owned(),
        });
        let shown = Self {
            stars: stars.map_or(0, Into::into),
            text: typed,
            stars_fault: stars.is_none().then(|| texts.t("wrong-stars")),
            text_fault,
            ..self
        };
        (shown, stars.zip(text.ok()))
    }
}

fn stored_values(review: &Review) -> FormValues {
    FormValues::from_pairs([("stars", u8::from(review.stars).to_string()), ("text", review.text.clone())])
}

/// Loads the signed-in visitor's review of an event. Returns `None` if the home node does not respond in
/// time.
pub(crate) async fn load_own_review(page_context: &PageContext, event: EventId) -> Option<Review> {
    let replica = &page_context.app.replica;
    let account = page_context.caller.claims()?.account;
    let found = replica.context().reviews_by(replica.id(), account, vec![event]);
    ok_within_timeout(found).await?.into_iter().next()
}

/// Saves a review and redirects to the event page, or shows that page with the errors.
pub(crate) async fn submit_review(
    page_context: PageContext,
    front: CanonicalUrl,
    Id(event): Id<EventId>,
    posted: PostedForm<FormValues>,
) -> Result<Response, Problem> {
    let by = *page_context.caller.claims().ok_or_else(|| Problem::new(kinds::UNAUTHENTICATED))?;
    let (shop, path) = {
        let replica = &page_context.app.replica;
        let mut shop = page_context.root_shop();
        let catalog = replica.catalog_cache().read();
        let record = catalog.event(event).filter(|record| shop.includes(record));
        let record = record.ok_or_else(|| Problem::not_found("event"))?;
        // The visitor returns to the storefront that had the form.
        if posted.form.get("in_storefront") == "true" && shop.seller().is_none() {
            shop = Shop::of_seller(replica, OrganizationId::from_owner(record.stamp.owner));
        }
        let path = shop.event_path(&catalog, record);
        (shop, path)
    };
    let own = load_own_review(&page_context, event).await;
    let mut submitted = FormState::from_submission(&posted);
    if let Some(own) = &own {
        submitted = submitted.merged_with(&stored_values(own));
    }
    let localizer = Localizer::new(&page_context);
    let checked = submitted.check_conflicts(&localizer, || {
        vec![Field::text("stars", localizer.t("stars")), Field::text("text", localizer.t("in-a-few-words"))]
    });
    let (mut form, sound) =
        ReviewFormView::from_review(own).apply_submission(page_context.texts(), &submitted.fields);
    form.problem = checked.err().map(|conflict| ProblemView::new(&conflict));
    let status = match sound {
        _ if submitted.has_conflict() => StatusCode::PRECONDITION_FAILED,
        None => StatusCode::UNPROCESSABLE_ENTITY,
        Some((stars, text)) => match service::write(&page_context.app.replica, &by, event, stars, text).await
        {
            Ok(_review) => return Ok(redirect_to(&format!("{path}#reviews"))),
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
    let page = build_event_page(&page_context, &shop, &front, event, ShowtimeFilter::default(), form).await?;
    page_context.render_with_status(status, &page)
}
