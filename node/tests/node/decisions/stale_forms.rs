//! Saves every edit form from tabs that were opened at the same time. The cases are in `routes.txt`.

use axum::http::Method;
use marquee_http::routing::find_route;
use marquee_services::messaging::email_preferences::UnsubscribeLink;
use marquee_state::messages::{MailboxId, Topic};
use serde_json::json;

use super::route_table::{ROWS, RouteRow, TABLE};
use super::scenario::Scenario;
use super::split_word;
use crate::back_office::override_fields;
use crate::fixtures::test_node::TestResponse;
use crate::pricing::sales_rule_pages::{between, form_fields};
use crate::web::pages::{Browser, body_text};

/// A page with one of these fields is the preview of a change.
const PREVIEW_FIELDS: [&str; 2] = ["seen", "shown-change"];

#[test]
fn every_form_is_an_edit_or_an_action() {
    let is_wrong = |row: &&RouteRow| {
        let is_form = row.route.method == Method::POST && !row.route.path.starts_with("/v1/");
        is_form != (row.is_action || !row.edits.is_empty())
    };
    let wrong: Vec<String> = ROWS.iter().filter(is_wrong).map(RouteRow::name).collect();
    assert!(wrong.is_empty(), "a form, and only a form, needs `edit` or `action` in {TABLE}: {wrong:#?}");
}

#[tokio::test]
async fn an_older_tab_does_not_undo_a_newer_edit() {
    let mut scenario = Box::pin(Scenario::open("active")).await;
    let at = MailboxId::from_email(&"reader@example.com".parse().unwrap());
    let link = UnsubscribeLink { at, account: None, topic: Topic::News };
    scenario.define("UnsubscribeToken", json!(link.token(&scenario.node().app.request_secret)));
    let mut failures = Vec::new();
    for row in ROWS.iter() {
        for line in row.edits.iter().filter(|line| !line.starts_with("elsewhere ")) {
            scenario.discard_temporary_resources();
            let (caller, case) = split_word(line);
            let token = scenario.expand(&format!("<{caller}.access_token>")).await.unwrap();
            let case = scenario.expand(case).await.unwrap();
            let mut browser = Browser::new(scenario.node());
            browser.cookies.insert("marquee_access".to_owned(), token);
            match Box::pin(save_from_tabs(&mut browser, &case)).await {
                Ok(path) if path == row.route.path => {}
                Ok(path) => failures.push(format!("{line}\n    belongs to {path}")),
                Err(error) => failures.push(format!("{line}\n    {error}")),
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    scenario.close().await;
}

/// Runs `PAGE | FIRST | RIVAL | OTHER | ALWAYS`, which `routes.txt` explains. Returns the path of the form's route.
pub(crate) async fn save_from_tabs(browser: &mut Browser<'_>, case: &str) -> Result<&'static str, String> {
    let mut columns = case.split('|').map(str::trim);
    let [url, first, rival, other, always] = std::array::from_fn(|_index| columns.next().unwrap_or_default());
    let (field, first_value) = first.split_once('=').unwrap();
    let form = Form { url, field, always };
    let first_tab = browser.get(url).await;
    let other_tab = browser.get(url).await;
    let rival_tab = browser.get(url).await;
    let markup = find_form(&first_tab, field)?;
    let path = form.action(markup).split('?').next().unwrap();
    let route = find_route(&Method::POST, path).unwrap().route;
    let has_version = markup.contains(" name=\"version\"");

    form.save(browser, &first_tab, first).await?;
    if has_version {
        let stale = form.submit(browser, &rival_tab, rival).await?;
        ensure(stale.status == 412, "the older version was not rejected", &stale)?;
        form.expect(&browser.get(url).await, first)?;
        return Ok(route.path);
    }
    form.save(browser, &other_tab, other).await?;
    form.expect(&browser.get(url).await, &format!("{first}&{other}"))?;
    if !rival.is_empty() {
        let conflict = form.submit(browser, &rival_tab, rival).await?;
        let note = format!("with your entry. Current value: {first_value}").to_lowercase();
        let is_named = body_text(&conflict).to_lowercase().contains(&note);
        ensure(conflict.status == 412 && is_named, "the conflict was not shown", &conflict)?;
        form.expect(&conflict, rival)?;
        form.expect(&browser.get(url).await, first)?;
        form.save(browser, &conflict, "").await?;
        form.expect(&browser.get(url).await, &format!("{rival}&{other}"))?;
    }
    Ok(route.path)
}

/// The form that has `field` on the page at `url`.
struct Form<'c> {
    url: &'c str,
    field: &'c str,
    always: &'c str,
}

impl Form<'_> {
    fn action<'m>(&'m self, markup: &'m str) -> &'m str {
        let tag = markup.split('>').next().unwrap();
        between(tag, " action=\"", "\"").unwrap_or(self.url).split('#').next().unwrap()
    }

    async fn submit(
        &self,
        browser: &mut Browser<'_>,
        page: &TestResponse,
        input: &str,
    ) -> Result<TestResponse, String> {
        let markup = find_form(page, self.field)?;
        let mut entered = parse_input(input);
        entered.extend(parse_input(self.always));
        let mut fields = override_fields(&form_fields(markup), &entered);
        fields.retain(|field| !field.1.is_empty() || !entered.contains(field));
        Ok(Box::pin(browser.submit(page, self.action(markup), &fields)).await)
    }

    /// Submits the form, and confirms any preview.
    async fn save(&self, browser: &mut Browser<'_>, page: &TestResponse, input: &str) -> Result<(), String> {
        let mut response = self.submit(browser, page, input).await?;
        if response.status == 200 && PREVIEW_FIELDS.iter().any(|field| find_form(&response, field).is_ok()) {
            response = self.submit(browser, &response, "").await?;
        }
        ensure([200, 303].contains(&response.status.as_u16()), &format!("`{input}` was rejected"), &response)
    }

    /// Checks that the form shows the `input`. An amount may have gained decimals.
    fn expect(&self, page: &TestResponse, input: &str) -> Result<(), String> {
        let fields = form_fields(find_form(page, self.field)?);
        for (name, expected) in parse_input(input) {
            let shown = fields.iter().find(|field| field.0 == name).map_or("", |field| field.1);
            if shown.strip_suffix(".00").unwrap_or(shown) != expected {
                return Err(format!("{name} is `{shown}` instead of `{expected}`"));
            }
        }
        Ok(())
    }
}

fn parse_input(input: &str) -> Vec<(&str, &str)> {
    input.split('&').filter_map(|field| field.split_once('=')).collect()
}

fn find_form<'p>(page: &'p TestResponse, field: &str) -> Result<&'p str, String> {
    let mark = format!(" name=\"{field}\"");
    let mut forms = main_content(page).split("<form").skip(1).filter_map(|rest| between(rest, "", "</form>"));
    let found = forms.find(|form| form.contains(" method=\"post\"") && form.contains(&mark));
    found.ok_or_else(|| format!("no form has {field} ({})", page.status))
}

fn main_content(page: &TestResponse) -> &str {
    between(body_text(page), "<main", "</main>").unwrap_or_default()
}

fn ensure(is_met: bool, failure: &str, response: &TestResponse) -> Result<(), String> {
    let alert = main_content(response).split_once("role=\"alert\"").unwrap_or_default().1;
    if is_met { Ok(()) } else { Err(format!("{failure} ({}): {alert:.600}", response.status)) }
}
