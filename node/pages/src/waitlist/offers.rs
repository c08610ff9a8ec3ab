//! `/waitlist/{performance}`: confirming a party's entry, and accepting or declining its offer. The links in e-mails
//! change nothing until a form is submitted, because mail scanners open them.

use askama::Template;
use axum::http::header;
use axum::response::Response;
use marquee_http::extract::{Id, Query};
use marquee_ledger::PerformanceId;
use marquee_ledger::command::Holder;
use marquee_ledger::holds::hold::CustomerKey;
use marquee_services::problem::{Problem, kinds};
use marquee_services::sales::PerformanceDetails;
use marquee_services::waitlist::offers::ConfirmationToken;
use marquee_services::waitlist::use_cases::{
    add_party, confirm_party, load_party, own_entries, remove_party, unconfirmed_party,
};
use marquee_views::waitlist::links::{acceptance_path, decode_confirmation_token, decode_token, entry_path};
use marquee_views::waitlist::wording::{describe_offer, describe_party, describe_performance};
use serde::Deserialize;

use crate::holds::seat_selection::show_rejected_form;
use crate::site::page_context::{PageContext, PageLayout, PostedForm, ok_within_timeout, redirect_to};
use crate::waitlist::party_form::PartyForm;

#[derive(Template)]
#[template(path = "waitlist/waitlist.html")]
struct WaitlistPage {
    frame: PageLayout,
    heading: String,
    words: String,
    title: String,
    event_href: String,
    facts: Vec<String>,
    accept_href: Option<String>,
    /// States what the button of `form` gives up.
    warning: Option<String>,
    form: Option<TokenForm>,
}

/// The signed-in visitor's entry on a performance's list.
pub(crate) struct OwnEntry {
    pub(crate) href: String,
    pub(crate) has_offer: bool,
}

impl OwnEntry {
    /// Also returns `None` if the lookup fails or is slow.
    pub(crate) async fn find(page_context: &PageContext, id: PerformanceId) -> Option<Self> {
        let context = page_context.context();
        let (_performance, status) = ok_within_timeout(own_entries(&context, Some(id))).await?.pop()?;
        Some(Self { href: entry_path(id, status.entry.token()), has_offer: status.hold.is_some() })
    }
}

/// A button that posts the page's token.
struct TokenForm {
    action: String,
    token: String,
    label: String,
    is_primary: bool,
}

/// The token of an e-mailed link, in a query or a form.
#[derive(Deserialize)]
pub(crate) struct LinkToken {
    #[serde(default)]
    token: String,
}

/// Adds the visitor's party to the waitlist, or e-mails a confirmation link.
pub(crate) async fn join(
    page_context: PageContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<PartyForm>,
) -> Result<Response, Problem> {
    // In an older tab, another party would replace the entry and move it to the end of the list.
    if let Some(entry) = OwnEntry::find(&page_context, id).await {
        return Ok(redirect_to(&entry.href));
    }
    match add_party(&page_context.context(), id, posted.form.to_request(), posted.derive_token()).await {
        Ok(Some(token)) => Ok(redirect_to(&entry_path(id, token))),
        Ok(None) => Ok(redirect_to(&format!("/waitlist/{id}/confirmation"))),
        Err(problem) => show_rejected_form(&page_context, id, problem, Some(posted.form)),
    }
}

/// Shows a request to join with a button that confirms it. Without a token, asks the visitor to open the e-mail.
pub(crate) async fn show_confirmation(
    page_context: PageContext,
    Id(id): Id<PerformanceId>,
    Query(LinkToken { token }): Query<LinkToken>,
) -> Result<Response, Problem> {
    let texts = page_context.texts();
    let details = load_performance(&page_context, id)?;
    if token.is_empty() {
        return page_context.render(&build_page(
            &page_context,
            &details,
            "waitlist-inbox",
            "waitlist-inbox-words",
        ));
    }
    let (party, contact) =
        unconfirmed_party(&page_context.context(), id, parse_confirmation(&token)?).await?;
    let mut page = build_page(&page_context, &details, "waitlist-confirm", "waitlist-confirm-words");
    page.facts.extend(describe_party(&page_context.app, texts, &details, &party)?);
    let earlier = page_context.app.selling.live_party(id, CustomerKey::from_email(&contact.email))?;
    if earlier.is_some_and(|entry| entry.offer.is_none() && entry.party != party) {
        page.warning = Some(texts.t("waitlist-replace-words").into_owned());
    }
    let action = format!("/waitlist/{id}/confirmation");
    let label = texts.t("returns-tell").into_owned();
    page.form = Some(TokenForm { action, token, label, is_primary: true });
    page_context.render(&page)
}

/// Adds the party of a confirmation link to the waitlist.
pub(crate) async fn confirm(
    page_context: PageContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<LinkToken>,
) -> Result<Response, Problem> {
    match confirm_party(&page_context.context(), id, parse_confirmation(&posted.form.token)?).await {
        Ok(token) => Ok(redirect_to(&entry_path(id, token))),
        Err(problem) if problem.code() == kinds::WAITLIST_ENTRY_ENDED.code => Err(problem),
        Err(problem) => show_rejected_form(&page_context, id, problem, None),
    }
}

/// Shows an entry or its offer, with a button to leave or decline.
pub(crate) async fn show_entry(
    page_context: PageContext,
    Id(id): Id<PerformanceId>,
    Query(LinkToken { token }): Query<LinkToken>,
) -> Result<Response, Problem> {
    let texts = page_context.texts();
    let details = load_performance(&page_context, id)?;
    if token.is_empty() {
        return page_context.render(&build_page(
            &page_context,
            &details,
            "waitlist-left",
            "waitlist-left-words",
        ));
    }
    let status = load_party(&page_context.app, id, decode_token(&token)).await?;
    let (mut page, label) = if let Some(hold) = &status.hold {
        let mut page = build_page(&page_context, &details, "waitlist-offer", "waitlist-offer-words");
        page.facts.extend(describe_offer(&page_context.app, texts, &details, hold)?);
        page.accept_href = Some(acceptance_path(id, status.entry.token()));
        (page, texts.t("waitlist-decline"))
    } else {
        let mut page = build_page(&page_context, &details, "waitlist-joined", "waitlist-joined-words");
        page.facts.extend(describe_party(&page_context.app, texts, &details, &status.entry.party)?);
        page.warning = Some(texts.t("waitlist-leave-words").into_owned());
        (page, texts.t("waitlist-leave"))
    };
    let action = format!("/waitlist/{id}");
    let label = label.into_owned();
    page.form = Some(TokenForm { action, token, label, is_primary: false });
    page_context.render(&page)
}

/// Leaves the waitlist, declining the offer if there is one.
pub(crate) async fn leave(
    page_context: PageContext,
    Id(id): Id<PerformanceId>,
    posted: PostedForm<LinkToken>,
) -> Result<Response, Problem> {
    remove_party(&page_context.app, id, decode_token(&posted.form.token)).await?;
    Ok(redirect_to(&format!("/waitlist/{id}")))
}

/// Gives this browser access to the offer's hold, and redirects to its checkout.
pub(crate) async fn accept(
    page_context: PageContext,
    Id(id): Id<PerformanceId>,
    Query(LinkToken { token }): Query<LinkToken>,
) -> Result<Response, Problem> {
    let status = load_party(&page_context.app, id, decode_token(&token)).await?;
    let (Some(hold), Some(Holder::Guest(guest))) = (status.entry.offer, status.hold.map(|hold| hold.holder))
    else {
        return Ok(redirect_to(&entry_path(id, status.entry.token())));
    };
    let checkout = format!("/checkout/{hold}");
    let mut response = redirect_to(&checkout);
    // After a declined payment, the booking page links back to the checkout only for the hold's owner.
    for path in [checkout.as_str(), "/bookings"] {
        if let Some(cookie) = page_context.offer_cookie(guest, path) {
            response.headers_mut().append(header::SET_COOKIE, cookie);
        }
    }
    Ok(response)
}

fn parse_confirmation(token: &str) -> Result<ConfirmationToken, Problem> {
    decode_confirmation_token(token).ok_or_else(|| Problem::new(kinds::WAITLIST_ENTRY_ENDED))
}

fn load_performance(page_context: &PageContext, id: PerformanceId) -> Result<PerformanceDetails, Problem> {
    page_context.app.selling.performance_details(id).ok_or_else(|| Problem::not_found("performance"))
}

fn build_page(
    page_context: &PageContext,
    details: &PerformanceDetails,
    heading: &str,
    words: &str,
) -> WaitlistPage {
    let texts = page_context.texts();
    WaitlistPage {
        frame: page_context.performance_layout(details),
        heading: texts.t(heading).into_owned(),
        words: texts.t(words).into_owned(),
        title: details.event.facts.title.clone(),
        event_href: page_context.event_href(&details.event),
        facts: describe_performance(texts, details),
        accept_href: None,
        warning: None,
        form: None,
    }
}
