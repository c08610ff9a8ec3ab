//! Receives the text of the back office's search box by POST, so that a gift card's code never reaches a URL.

use axum::http::StatusCode;
use axum::response::Response;
use futures_util::future::join_all;
use marquee_http::extract::Query;
use marquee_ledger::gift_cards::{CardCode, CardState};
use marquee_services::gift_cards::{VenueCards, count_searched_code};
use marquee_services::orders::seller_list::OrderListParams;
use marquee_services::problem::Problem;

use super::card::selling_venues;
use crate::back_office::access::OrganizerContext;
use crate::back_office::overview::search::{SearchPage, SearchQuery};
use crate::orders::staff::order_filters::select_orders;
use crate::site::formatting::url_encode;
use crate::site::page_context::{PostedForm, ok_within_timeout, redirect_to};

/// A code is printed in groups of this length. The card search reads a single group as the end of a code.
const GROUP_CHARS: usize = 4;

/// Opens the card that has the posted code, or else redirects to the results.
pub(crate) async fn submit_search(
    organizer: OrganizerContext,
    Query(mut params): Query<OrderListParams>,
    posted: PostedForm<SearchQuery>,
) -> Result<Response, Problem> {
    let text = posted.form.text();
    // Staff need no PIN.
    let entered = text.split(':').next().unwrap_or_default();
    if let Some(code) = as_code(entered) {
        params.q = Some(entered.to_owned());
        let orders = select_orders(&organizer, &params)?;
        // A short code is more likely a phone number or a booking number, which must not count as a wrong code.
        let is_secret = !code.is_short() || entered != text;
        if is_secret || orders.page(None, 1).await.orders.is_empty() {
            let found = find_card(&organizer, entered, &code).await;
            if let Ok(Some(state)) = &found {
                return Ok(redirect_to(&format!("/organizer/gift-cards/{}", state.card.id)));
            }
            // An imported barcode can look like a code. Any other text may be a mistyped code, which is still secret.
            if is_secret && orders.page(None, 1).await.orders.is_empty() {
                found?;
                return organizer.render(&SearchPage::new(&organizer, text));
            }
        }
    }
    let mut response = redirect_to(&format!("/organizer/search?q={}", url_encode(&text)));
    // The audit log would record status 303 as a card search.
    *response.status_mut() = StatusCode::FOUND;
    Ok(response)
}

/// Returns the code if the text is written like one. Any name would parse too.
fn as_code(text: &str) -> Option<CardCode> {
    let code = CardCode::parse(text).filter(|_code| text.len() > GROUP_CHARS)?;
    let has_digit = text.contains(char::is_numeric);
    let is_printed_form =
        text.split(['-', ' ']).map(str::len).eq([GROUP_CHARS; 4]) && (has_digit || !text.contains(' '));
    // A name, or the extension of a phone number.
    let is_word = |word: &str| {
        (word.len() > GROUP_CHARS && !word.contains(char::is_numeric))
            || ["x", "ext"].contains(&word.trim_matches(|letter: char| !letter.is_alphabetic()))
    };
    // Parsing ignores the punctuation of e-mail addresses, ids and phone numbers.
    let is_other_text =
        text.contains(['@', '_', '+', '(']) || (text.contains(' ') && text.split(' ').any(is_word));
    (is_printed_form || (has_digit && !is_other_text)).then_some(code)
}

/// Searches all of the caller's venues.
async fn find_card(
    organizer: &OrganizerContext,
    text: &str,
    code: &CardCode,
) -> Result<Option<CardState>, Problem> {
    let context = organizer.context();
    let mut venues = Vec::new();
    for (_name, venue) in selling_venues(organizer) {
        venues.push(VenueCards::new(&context, organizer.grant.organization, venue)?);
    }
    let mut searches = Vec::new();
    for cards in &venues {
        searches.push(ok_within_timeout(cards.find(&context, text, None, 1)));
    }
    let found = join_all(searches).await.into_iter().flatten().flat_map(|(cards, _next)| cards).next();
    count_searched_code(&context, code, found.as_ref())?;
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_are_distinguished_from_names() {
        for text in ["7K2M-9XQ4-B1TD-5RWE", "7k2m 9xq4 b1td 5rwe", "ABCD-EFGH-JKMN-PQRS", "GC123456"] {
            assert!(as_code(text).is_some(), "{text}");
        }
        for text in [
            "Christopher Smith",
            "Meyer-Schmidt",
            "Smith 312 555 0199",
            "a1@example.org",
            "5RWE",
            "312 555 0199 x12",
        ] {
            assert!(as_code(text).is_none(), "{text}");
        }
    }
}
