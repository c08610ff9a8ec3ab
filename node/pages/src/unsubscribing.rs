//! `/letters/{token}`: the target of unsubscribe links. It works without signing in.
//!
//! A `GET` changes nothing, because mail scanners also follow links. A `POST` needs no CSRF token: mail
//! clients post here directly (RFC 8058), and the token in the URL is the authorization.

use askama::Template;
use axum::extract::Path;
use axum::response::Response;
use marquee_http::extract::RawBody;
use marquee_http::{Problem, kinds};
use marquee_services::choices::{self, LetterLink};
use marquee_state::messages::{Chooser, Unwanted};

use super::notifications::{Choice, ChoicesForm, choices as listed, topic_words};
use super::visit::{Frame, Here, Visit};

#[derive(Template)]
#[template(path = "letters.html")]
struct LettersPage {
    frame: Frame,
    /// Action URL of the forms, which is this page.
    here: String,
    /// Topic of the e-mail that contained the link.
    topic: String,
    is_wanted: bool,
    saved: bool,
    choices: Vec<Choice>,
}

/// Asks the visitor to confirm unsubscribing from the e-mail's topic.
pub(super) async fn ask(visit: Visit, Path(token): Path<String>) -> Result<Response, Problem> {
    let link = read(&visit, &token)?;
    let unwanted = choices::unwanted(&visit.app.replica, link.at, link.account).await?;
    show(&visit, &token, &link, unwanted, false)
}

/// Unsubscribes from the topic, or saves the preferences for all topics.
pub(super) async fn choose(
    visit: Visit,
    Path(token): Path<String>,
    RawBody(body): RawBody,
) -> Result<Response, Problem> {
    let link = read(&visit, &token)?;
    let replica = &visit.app.replica;
    let chooses = form_urlencoded::parse(&body).any(|(name, _value)| name == "choices");
    let unwanted = if chooses {
        let form: ChoicesForm = serde_urlencoded::from_bytes(&body)
            .map_err(|error| Problem::new(kinds::INVALID_BODY).detail(error.to_string()))?;
        choices::choose(replica, link.at, Chooser::Reader, form.unwanted()).await?;
        form.unwanted()
    } else {
        choices::refuse(replica, link.at, link.topic).await?;
        choices::unwanted(replica, link.at, link.account).await?
    };
    show(&visit, &token, &link, unwanted, true)
}

fn read(visit: &Visit, token: &str) -> Result<LetterLink, Problem> {
    LetterLink::read(token, &visit.app.request_secret).ok_or_else(|| Problem::new(kinds::NOT_FOUND))
}

fn show(
    visit: &Visit,
    token: &str,
    link: &LetterLink,
    unwanted: Unwanted,
    saved: bool,
) -> Result<Response, Problem> {
    visit.show(&LettersPage {
        frame: visit.frame(Here::Elsewhere),
        here: format!("/letters/{token}"),
        topic: topic_words(visit.texts(), link.topic),
        is_wanted: !unwanted.has(link.topic),
        saved,
        choices: listed(visit.texts(), unwanted),
    })
}
