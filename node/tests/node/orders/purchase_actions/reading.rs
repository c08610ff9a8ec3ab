//! Reading pages and using their forms as a person does, so that the checks depend on little markup.

use data_encoding::BASE64;
use marquee_print::qr_code::QrMatrix;

use crate::fixtures::test_node::TestResponse;
use crate::web::pages::{Browser, body_text};

/// The text with which the product refused an action.
pub(super) struct Refusal(pub(super) String);

/// Returns the response, or its explanation if it is a refusal.
#[track_caller]
pub(super) fn accepted(response: TestResponse) -> Result<TestResponse, Refusal> {
    assert!(!response.status.is_server_error(), "{response:?}");
    if !response.status.is_client_error() {
        Ok(response)
    } else if response.header("content-type").starts_with("text/html") {
        Err(Refusal(page_text(&response)))
    } else {
        Err(Refusal(body_text(&response).to_owned()))
    }
}

/// Opens a page, and follows its redirects.
pub(super) async fn open(browser: &mut Browser<'_>, path: &str) -> Result<TestResponse, Refusal> {
    let mut page = browser.get(path).await;
    while page.status == 303 {
        page = browser.get(page.header("location").split('#').next().unwrap()).await;
    }
    accepted(page)
}

/// Like [`open`], for a page that must exist.
pub(super) async fn expect_page(browser: &mut Browser<'_>, path: &str) -> TestResponse {
    open(browser, path).await.unwrap_or_else(|Refusal(reason)| panic!("{path} was refused: {reason}"))
}

/// Submits the first form that contains the element with this test id, with its hidden fields.
pub(super) async fn press(
    browser: &mut Browser<'_>,
    page: &TestResponse,
    test_id: &str,
) -> Result<TestResponse, Refusal> {
    let mark = format!("data-testid=\"{test_id}\"");
    let forms = body_text(page).split("<form").skip(1);
    let form = forms.map(|rest| between(rest, "", "</form>")).find(|form| form.contains(&mark));
    let form = form.unwrap_or_else(|| panic!("no {test_id} in: {}", page_text(page)));
    let inputs = form.split("<input type=\"hidden\"").skip(1);
    let fields = inputs.map(|input| (between(input, "name=\"", "\""), between(input, "value=\"", "\"")));
    // The browser adds these two itself.
    let fields: Vec<_> = fields.filter(|(name, _value)| !["csrf", "request"].contains(name)).collect();
    accepted(browser.submit_once(page, between(form, "action=\"", "\""), &fields).await)
}

/// Returns the text from the first `start` to the next `end`, without them.
#[track_caller]
fn between<'t>(text: &'t str, start: &str, end: &str) -> &'t str {
    let found = text.split_once(start).and_then(|(_before, rest)| rest.split_once(end));
    found.unwrap_or_else(|| panic!("no {start}…{end} in: {}", visible_text(text))).0
}

/// Returns the text of a page without its header and footer.
pub(super) fn page_text(page: &TestResponse) -> String {
    visible_text(between(body_text(page), "<main", "</main>"))
}

/// Returns the markup of each element with this test id, from the end of that attribute to its closing tag.
fn elements<'p>(page: &'p TestResponse, test_id: &str) -> Vec<&'p str> {
    let html = body_text(page);
    // Without the space, it would also match a selector in the page's styles.
    let mark = format!(" data-testid=\"{test_id}\"");
    let element = |(at, _mark): (usize, &str)| {
        let name = html[..at].rsplit('<').next().unwrap().split_whitespace().next().unwrap();
        let rest = &html[at + mark.len()..];
        let opening = format!("<{name}");
        let closing = format!("</{name}>");
        let mut ends = rest.match_indices(&closing).map(|(end, _tag)| &rest[..end]);
        ends.find(|inner| inner.matches(&opening).count() == inner.matches(&closing).count()).unwrap()
    };
    html.match_indices(&mark).map(element).collect()
}

/// Returns the text of each element with this test id.
pub(super) fn texts(page: &TestResponse, test_id: &str) -> Vec<String> {
    elements(page, test_id).into_iter().map(visible_text).collect()
}

/// Removes the tags from markup that may begin inside of one.
fn visible_text(html: &str) -> String {
    let texts = html.split('<').map(|part| part.split_once('>').map_or("", |(_tag, text)| text));
    texts.flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ")
}

/// Returns the content of each QR code of a page. Fails if one is not among the `valid` codes.
pub(super) fn shown_codes<'c>(page: &TestResponse, valid: &[&'c str]) -> Vec<&'c str> {
    let draws = |image: &str, code: &str| {
        let matrix = QrMatrix::encode(code).unwrap();
        if image.contains("<img") {
            image.contains(&BASE64.encode(&matrix.to_small_png().unwrap()))
        } else {
            // The longest attribute is the path, which does not depend on the size.
            image.contains(matrix.to_svg_element(1).split('"').max_by_key(|part| part.len()).unwrap())
        }
    };
    let read = |image: &str| valid.iter().copied().find(|code| draws(image, code));
    let codes = elements(page, "qr").into_iter().map(read);
    codes.map(|code| code.expect("the page shows a code that does not admit")).collect()
}

pub(super) fn dollars(cents: i64) -> String {
    format!("${}.{:02}", cents / 100, cents % 100)
}

#[track_caller]
pub(super) fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is missing from: {text}");
    }
}

#[track_caller]
pub(super) fn assert_lacks(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(!text.contains(part), "{part:?} must not be in: {text}");
    }
}
