//! `/letters/{token}`: the target of unsubscribe links. It works without signing in.
//!
//! A `GET` changes nothing, because mail scanners also follow links. A `POST` needs no CSRF token: mail
//! clients post here directly (RFC 8058), and the token in the URL is the authorization.
//!
//! A token for one seller is followed by `~` and the seller's id. The id is unsigned, and only affects the display.

use askama::Template;
use axum::extract::Path;
use axum::response::Response;
use marquee_http::extract::RawBody;
use marquee_ledger::OrganizationId;
use marquee_services::messaging::email_preferences::{self, SELLER_TOPICS, UnsubscribeLink};
use marquee_services::problem::{Problem, kinds};
use marquee_state::messages::{OptOutScope, OptOuts};

use crate::back_office::forms::form::FormValues;
use crate::messaging::notifications::{
    TopicCheckbox, read_opt_outs, topic_checkboxes as listed, topic_label, topic_values,
};
use crate::site::page_context::{NavItem, PageContext, PageLayout};

#[derive(Template)]
#[template(path = "messaging/unsubscribe.html")]
struct UnsubscribePage {
    frame: PageLayout,
    /// Action URL of the forms, which is this page.
    here: String,
    /// Topic of the e-mail that contained the link.
    topic: String,
    is_wanted: bool,
    is_for_seller: bool,
    saved: bool,
    choices: Vec<TopicCheckbox>,
    original: String,
}

/// Asks the visitor to confirm unsubscribing from the e-mail's topic.
pub(crate) async fn show_unsubscribe(
    page_context: PageContext,
    Path(token): Path<String>,
) -> Result<Response, Problem> {
    let link = parse_unsubscribe_token(&page_context, &token)?;
    let unwanted =
        email_preferences::fetch_opt_outs(&page_context.app.replica, link.at, link.account).await?;
    render_page(&page_context, &token, &link, unwanted, false)
}

/// Unsubscribes from the topic, or saves the preferences for all topics.
pub(crate) async fn submit_unsubscribe(
    page_context: PageContext,
    Path(token): Path<String>,
    RawBody(body): RawBody,
) -> Result<Response, Problem> {
    let link = parse_unsubscribe_token(&page_context, &token)?;
    let replica = &page_context.app.replica;
    let form = FormValues::from_pairs(form_urlencoded::parse(&body));
    let unwanted = if form.contains("choices") {
        let chosen =
            read_opt_outs(form, email_preferences::fetch_opt_outs(replica, link.at, link.account).await?);
        email_preferences::set_opt_outs(replica, link.at, OptOutScope::Reader, chosen).await?;
        chosen
    } else {
        email_preferences::unsubscribe(replica, link.at, link.topic).await?;
        email_preferences::fetch_opt_outs(replica, link.at, link.account).await?
    };
    render_page(&page_context, &token, &link, unwanted, true)
}

fn parse_unsubscribe_token(page_context: &PageContext, token: &str) -> Result<UnsubscribeLink, Problem> {
    let token = split_seller(token).map_or(token, |(token, _seller)| token);
    UnsubscribeLink::from_token(token, &page_context.app.request_secret)
        .ok_or_else(|| Problem::new(kinds::NOT_FOUND))
}

fn split_seller(token: &str) -> Option<(&str, OrganizationId)> {
    let (token, seller) = token.split_once('~')?;
    Some((token, seller.parse().ok()?))
}

fn render_page(
    page_context: &PageContext,
    token: &str,
    link: &UnsubscribeLink,
    unwanted: OptOuts,
    saved: bool,
) -> Result<Response, Problem> {
    let seller = split_seller(token).map(|(_token, seller)| seller);
    let mut choices = listed(page_context.texts(), unwanted);
    choices
        .retain(|choice| seller.is_none() || SELLER_TOPICS.iter().any(|topic| topic.name() == choice.name));
    page_context.render(&UnsubscribePage {
        frame: match seller {
            Some(seller) => page_context.seller_layout(NavItem::Elsewhere, seller),
            None => page_context.layout(NavItem::Elsewhere),
        },
        is_for_seller: seller.is_some(),
        here: format!("/letters/{token}"),
        topic: topic_label(page_context.texts(), link.topic),
        is_wanted: !unwanted.has(link.topic),
        saved,
        choices,
        original: topic_values(unwanted).original(),
    })
}
