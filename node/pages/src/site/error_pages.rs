//! Displays errors to visitors, either as an error page or within a page.

use askama::Template;
use axum::body::Body;
use axum::extract::{FromRequestParts, Request, State};
use axum::http::{Method, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Redirect, Response};
use http_body_util::BodyExt;
use marquee_http::{App, routes};
use marquee_services::problem::{CommandDisposition, PROBLEM_JSON, Problem, ProblemCode, kinds};
use marquee_state::accounts::roles::StaffRestriction;
use marquee_texts::Texts;
use serde::Deserialize;

use crate::site::page_context::{NavItem, PageContext, PageLayout};

/// The extension of a problem whose text a page has already translated.
pub(crate) const TRANSLATED_WORDS: &str = "translated_words";

/// An error shown next to the form that caused it. Problem documents are in English and meant for API
/// clients, so the displayed text is looked up by the problem code.
pub(crate) struct ProblemView {
    /// CSS class.
    pub(crate) kind: &'static str,
    pub(crate) code: &'static str,
    title: &'static str,
    words: String,
    is_search: bool,
    /// Replaces the text that is looked up by the problem code.
    translated_words: Option<String>,
    restriction: Option<String>,
    /// Why the sale of a card cannot be refunded. Its code is that of a used ticket.
    card_use: Option<String>,
}

/// The translated title and text of a problem.
pub(crate) struct ProblemText {
    pub(crate) title: String,
    pub(crate) words: String,
}

impl ProblemView {
    pub(crate) fn new(problem: &Problem) -> Self {
        let reported = problem.reported_kind();
        // The form is shown again with a fresh idempotency key, so the visitor can submit it once more.
        let code = if reported.code == kinds::KEY_REUSED.code { "sent-before" } else { reported.code };
        Self {
            kind: "bad",
            code,
            title: reported.title,
            words: problem.message(),
            is_search: false,
            translated_words: problem
                .extension(TRANSLATED_WORDS)
                .and_then(|words| words.as_str())
                .map(str::to_owned),
            restriction: problem.extension("restriction").and_then(|name| name.as_str()).map(str::to_owned),
            card_use: problem.extension("card_use").and_then(|name| name.as_str()).map(str::to_owned),
        }
    }

    /// Like `new`, for search errors. Omits the parameter name, which visitors never see.
    pub(crate) fn for_search(problem: &Problem) -> Self {
        Self { is_search: problem.code() == "invalid-query", ..Self::new(problem) }
    }

    /// Like `new`, with a text that is already in the visitor's language.
    pub(crate) fn with_words(problem: &Problem, words: String) -> Self {
        Self { translated_words: Some(words), ..Self::new(problem) }
    }

    pub(crate) fn translate(&self, texts: Texts) -> ProblemText {
        if let Some(name) = &self.card_use {
            let title = texts.t("cards-not-refundable").into_owned();
            return ProblemText { title, words: texts.word("office-refused-card", name) };
        }
        let text = match self.is_search {
            true => translate_search_error(texts, &self.words),
            false => ProblemText::new(texts, self.code, self.title, &self.words)
                .or_restriction(texts, self.restriction.as_deref()),
        };
        ProblemText { title: text.title, words: self.translated_words.clone().unwrap_or(text.words) }
    }
}

impl ProblemText {
    /// Explains why an organization cannot do something. `name` is a restriction's name in the API.
    pub(crate) fn for_restriction(texts: Texts, name: &str) -> Self {
        Self { title: texts.word("decision-title", name), words: texts.word("decision-text", name) }
    }

    fn or_restriction(self, texts: Texts, name: Option<&str>) -> Self {
        name.map_or(self, |name| Self::for_restriction(texts, name))
    }

    fn new(texts: Texts, code: &str, title: &str, words: &str) -> Self {
        let Some(translated) = texts.try_translate(&format!("problem-{code}")) else {
            // Problems without a translation are rare. Only operators, and organizers who write catalog
            // files, see them.
            let title = if texts.locale().is_english() {
                title.to_owned()
            } else {
                texts.t("problem-other").into_owned()
            };
            return Self { title, words: words.to_owned() };
        };
        let details: Vec<_> = field_error_keys(words).map(|key| texts.t(key)).collect();
        // An untranslated field error is better than none.
        let is_about_fields = matches!(code, "invalid" | "password-unfit") && details.is_empty();
        let words = match is_about_fields {
            true => words.to_owned(),
            false if details.is_empty() => texts.t(&format!("problem-{code}-words")).into_owned(),
            false => details.join(" "),
        };
        Self { title: translated, words }
    }
}

/// English field errors and the message keys of their translations.
const FIELD_ERROR_TRANSLATIONS: [(&str, &str); 17] = [
    ("must be a mobile number with its country code", "wrong-number"),
    ("must be an e-mail address, such as name@example.com", "wrong-email"),
    ("must be one line of 1 to 200 characters", "wrong-line"),
    ("enter the name of each attendee", "attendees-missing"),
    ("must be a postal code of up to 20 letters, digits, blanks and hyphens", "wrong-zip"),
    (
        "a password has 8 to 256 characters, is not the e-mail address and none that is guessed first",
        "wrong-password",
    ),
    ("stars are a number from 1 to 5", "wrong-stars"),
    (INVALID_KIND_MESSAGE, "wrong-kind"),
    (INVALID_DATE_MESSAGE, "wrong-date"),
    (UNKNOWN_LOCATION_MESSAGE, "unknown-place"),
    ("must contain a subject", "wrong-subject"),
    ("must contain a message", "wrong-message"),
    ("is not a booking number; omit it if you have none", "wrong-booking"),
    ("only the box office can renew with other seats", "renewal-other-seats"),
    ("publish all performances of the series", "renewals-stage-unpublished"),
    ("to change the tickets of a package", "season-choose-again"),
    ("a season ticket can only be exchanged within its event", "season-exchange-event"),
];

/// Validation errors for the filters of the event list.
pub(crate) const INVALID_KIND_MESSAGE: &str = "choose one of the kinds";
pub(crate) const INVALID_DATE_MESSAGE: &str = "write the date as 2026-12-05";
pub(crate) const UNKNOWN_LOCATION_MESSAGE: &str = "this place is not known";

fn field_error_keys(words: &str) -> impl Iterator<Item = &'static str> {
    // Skip the first character, which is capitalized in the problem document.
    let said = FIELD_ERROR_TRANSLATIONS.iter().filter(|(english, _key)| words.contains(&english[1..]));
    said.map(|(_english, key)| *key)
}

fn translate_search_error(texts: Texts, words: &str) -> ProblemText {
    let (parameter, detail) = words.split_once(": ").unwrap_or(("", words));
    let title = texts.t("problem-search").into_owned();
    if !texts.locale().is_english() {
        let key = match parameter.to_ascii_lowercase().as_str() {
            "place" | "zip" | "city" | "near" => "problem-search-place",
            "from" | "to" => "problem-search-dates",
            "price_max" => "problem-search-price",
            _others => "problem-search-words",
        };
        return ProblemText { title, words: texts.t(key).into_owned() };
    }
    let detail = detail.split(". ").next().unwrap_or(detail).trim_end_matches('.');
    let mut letters = detail.chars();
    let first = letters.next().map(|first| first.to_uppercase().to_string()).unwrap_or_default();
    ProblemText { title, words: format!("{first}{}.", letters.as_str()) }
}

#[derive(Template)]
#[template(path = "site/error.html")]
struct ErrorPage {
    frame: PageLayout,
    status: u16,
    code: String,
    title: String,
    words: String,
    /// The link that signs in and returns to the requested page.
    sign_in: Option<String>,
    way_on: ErrorPageLink,
    /// The request id, for server errors only.
    request: String,
}

/// A link and the message key of its label.
struct ErrorPageLink {
    href: String,
    name: &'static str,
}

/// The fields of a problem document that an error page shows.
#[derive(Deserialize)]
struct ProblemDocument {
    title: String,
    status: u16,
    detail: String,
    code: String,
    restriction: Option<String>,
    #[serde(default)]
    errors: Vec<InvalidField>,
}

#[derive(Deserialize)]
struct InvalidField {
    pointer: String,
}

/// Middleware that renders problem documents as error pages. Unauthenticated visitors are redirected to sign
/// in and then back. Staff who do not meet the staff policy are redirected to the page that resolves it.
/// Accounts without an organization are redirected from the dashboard to `/sell`.
pub(crate) async fn render_error_pages(State(app): State<App>, request: Request, next: Next) -> Response {
    let (mut parts, body) = request.into_parts();
    let asked = OriginalRequest { method: parts.method.clone(), path: path_with_query(&parts.uri) };
    let page_context = PageContext::from_request_parts(&mut parts, &app).await.ok();
    let response = next.run(Request::from_parts(parts, body)).await;
    to_error_page(asked, page_context, response).await
}

struct OriginalRequest {
    method: Method,
    path: String,
}

impl OriginalRequest {
    /// Returns the path of the sign-in page, which leads back to a requested page.
    fn sign_in_path(&self) -> String {
        let back = if self.method == Method::GET { self.path.as_str() } else { "/" };
        let then: String = form_urlencoded::byte_serialize(back.as_bytes()).collect();
        format!("/sign-in?then={then}")
    }
}

fn path_with_query(uri: &axum::http::Uri) -> String {
    uri.path_and_query().map_or_else(|| "/".to_owned(), ToString::to_string)
}

async fn to_error_page(
    asked: OriginalRequest,
    page_context: Option<PageContext>,
    response: Response,
) -> Response {
    if response.headers().get(header::CONTENT_TYPE).is_none_or(|content| content != PROBLEM_JSON) {
        return response;
    }
    let (parts, body) = response.into_parts();
    let Some(document) = read_problem_document(body).await else { return parts.status.into_response() };
    let claims = page_context.as_ref().and_then(|page_context| page_context.caller.claims());
    let is_denied = document.code == kinds::FORBIDDEN.code || document.code.starts_with("staff-");
    let restriction = claims.and_then(|signed| signed.roles.staff_restriction()).filter(|_reason| is_denied);
    if restriction == Some(StaffRestriction::NoSecondFactor) || document.code == "two-factor-required" {
        return Redirect::to("/account/two-factor").into_response();
    }
    if restriction.is_some() || matches!(document.code.as_str(), "unauthenticated" | "session-too-old") {
        let again = if document.code == "session-too-old" { "&again" } else { "" };
        return Redirect::to(&format!("{}{again}", asked.sign_in_path())).into_response();
    }
    // An ended session has no page context to render with, so return the problem's detail as plain text. It
    // explains how to sign in again.
    let Some(page_context) = page_context else { return (parts.status, document.detail).into_response() };
    let is_entrance = [routes::ORGANIZER.path, routes::ORGANIZER_SETUP.path].contains(&asked.path.as_str());
    let is_customer =
        || page_context.caller.claims().is_some_and(|claims| !page_context.app.is_seller(claims));
    if is_entrance && document.code == kinds::FORBIDDEN.code && is_customer() {
        return Redirect::to(routes::PAGE_SELL.path).into_response();
    }
    let texts = page_context.texts();
    let is_unknown_customer = is_unknown_customer(&asked.path, &document.code);
    let translated = if is_unknown_customer {
        ProblemText {
            title: texts.t("customer-unknown").into_owned(),
            words: texts.t("customer-unknown-words").into_owned(),
        }
    } else {
        ProblemText::new(texts, &document.code, &document.title, &document.detail)
            .or_restriction(texts, document.restriction.as_deref())
    };
    let is_ours = parts.status.is_server_error();
    let trace = marquee_cluster::trace::current().filter(|_trace| is_ours);
    let frame = page_context.layout_for_path(NavItem::Elsewhere, &asked.path);
    let way_on = if is_unknown_customer {
        ErrorPageLink { href: routes::ORGANIZER_CUSTOMERS.path.to_owned(), name: "customers-all" }
    } else {
        next_step_link(&document.code, &frame)
    };
    // The link does not depend on the booking, so it does not reveal whether one exists.
    let may_need_account = document.code == "unknown-order" && page_context.caller.claims().is_none();
    let page = ErrorPage {
        frame,
        status: document.status,
        title: translated.title,
        words: translated.words,
        sign_in: may_need_account.then(|| asked.sign_in_path()),
        way_on,
        code: document.code,
        request: trace.map(|trace| trace.request_id().to_owned()).unwrap_or_default(),
    };
    let mut page = match page_context.render_with_status(parts.status, &page) {
        Ok(page) => page,
        Err(problem) => return problem.into_response(),
    };
    if let Some(fate) = parts.extensions.get::<CommandDisposition>() {
        page.extensions_mut().insert(*fate);
    }
    if let Some(refused) = parts.extensions.get::<ProblemCode>() {
        page.extensions_mut().insert(*refused);
    }
    for name in [header::RETRY_AFTER, header::ALLOW] {
        page.headers_mut().extend(parts.headers.get(&name).map(|value| (name, value.clone())));
    }
    page
}

/// Removes the JSON pointers from the `detail`, because they mean nothing on a page.
async fn read_problem_document(body: Body) -> Option<ProblemDocument> {
    let bytes = body.collect().await.ok()?.to_bytes();
    let mut document: ProblemDocument = serde_json::from_slice(&bytes).ok()?;
    for field in document.errors.iter().filter(|field| !field.pointer.is_empty()) {
        document.detail = document.detail.replacen(&format!("{}: ", field.pointer), "", 1);
    }
    Some(document)
}

/// A customer's pages are addressed by an order or a renewal, whose own error texts are written for buyers.
fn is_unknown_customer(path: &str, code: &str) -> bool {
    matches!(code, "unknown-order" | "unknown-renewal")
        && path.starts_with("/organizer/")
        && path.contains("/customer")
}

fn next_step_link(code: &str, frame: &PageLayout) -> ErrorPageLink {
    let (href, name) = match code {
        "unknown-order" | "unknown-ticket" | "hold-ordered" => ("/bookings", "my-bookings"),
        "token-invalid" | "token-expired" | "session-ended" => ("/sign-in", "sign-in"),
        _others => (frame.home_path(), "see-whats-on"),
    };
    ErrorPageLink { href: href.to_owned(), name }
}

#[cfg(test)]
mod tests {
    use marquee_state::accounts::passwords::InvalidPassword;
    use marquee_state::accounts::{EmailAddress, PersonName, ZipCode};
    use marquee_state::reviews::Stars;
    use marquee_texts::Language;

    use super::*;

    #[test]
    fn field_errors_are_translated() {
        let details = [
            "nobody".parse::<EmailAddress>().unwrap_err().to_string(),
            "".parse::<PersonName>().unwrap_err().to_string(),
            "?!".parse::<ZipCode>().unwrap_err().to_string(),
            InvalidPassword.to_string(),
            Stars::try_from(9).unwrap_err().to_string(),
        ];
        for detail in details {
            let problem = Problem::invalid("/somewhere", &detail);
            assert_eq!(field_error_keys(&problem.message()).count(), 1, "{detail}");
            let translated = ProblemView::new(&problem).translate(Texts::for_language(Language::German));
            assert_eq!(translated.title, "Etwas stimmt noch nicht");
            assert!(!translated.words.contains(&detail[1..]), "{}", translated.words);
        }
        let rare = ProblemView::new(&Problem::invalid("/rows", "row C overlaps row D"));
        assert!(
            rare.translate(Texts::for_language(Language::Spanish)).words.contains("Row C overlaps row D.")
        );
    }

    #[tokio::test]
    async fn an_error_page_omits_json_pointers() {
        let problem = Problem::invalid("/rows/0", "is empty").with_field_error("", "size: too large");
        let expected = problem.message();
        let document = read_problem_document(problem.into_response().into_body()).await.unwrap();
        assert_eq!(document.detail, expected);
    }

    #[test]
    fn search_errors_omit_the_parameter_name() {
        let problem = Problem::new(kinds::INVALID_QUERY).detail("from: write a day, such as 2026-12-05");
        let translated =
            |language| ProblemView::for_search(&problem).translate(Texts::for_language(language));
        assert_eq!(translated(Language::English).words, "Write a day, such as 2026-12-05.");
        assert_eq!(translated(Language::German).words, "Prüfen Sie die Daten.");
        assert_eq!(translated(Language::German).title, "Danach lässt sich nicht suchen");
    }
}
