//! The sidebar, its search box, and the Events and Box office pages.

use marquee_ledger::{OfficeId, OrganizationId};
use marquee_state::accounts::Role;
use marquee_state::organizations::{MemberRole, Membership};

use super::{organizer_browser, poll_page, signed_in_browser};
use crate::accounts::access_matrix::add_member;
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::web::pages::{Browser, body_text};

fn count(page: &TestResponse, test_id: &str) -> usize {
    body_text(page).matches(&format!("data-testid=\"{test_id}\"")).count()
}

#[tokio::test]
async fn sidebar_offers_only_what_the_role_may_use() {
    let show = SalesFixture::open().await;
    let membership = Membership { role: MemberRole::Support, venues: Vec::new() };
    let token = add_member(&show.house.app, OrganizationId::from_owner(ORGANIZER), 201, membership).await;
    let mut member = Browser::new(&show.house);
    member.cookies.insert("marquee_access".to_owned(), token);
    let links = [
        "events-link",
        "box-office-section",
        "analytics-link",
        "api-keys-link",
        "nav-accounts",
        "cluster-link",
    ];
    for (mut browser, path, expected) in [
        (organizer_browser(&show.house), "/organizer/settings", [1, 1, 1, 1, 0, 0]),
        (organizer_browser(&show.house), "/support", [1, 1, 1, 0, 0, 0]),
        (member, "/organizer/settings", [1, 0, 0, 0, 0, 0]),
        (signed_in_browser(&show.house, STRANGER, &[Role::Support]), "/support", [0, 0, 0, 0, 1, 0]),
        (signed_in_browser(&show.house, STRANGER, &[Role::Operator]), "/support", [0, 0, 0, 0, 1, 1]),
    ] {
        let page = browser.get(path).await;
        assert_eq!(links.map(|link| count(&page, link)), expected, "{path}");
        assert_eq!(["staff-search", "search-box", "sell-link"].map(|id| count(&page, id)), [1, 0, 0]);
    }
    show.close().await;
}

#[tokio::test]
async fn search_finds_only_the_organizations_own_records() {
    let show = SalesFixture::open().await;
    let booked = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let order = booked["id"].as_str().unwrap();
    let email = "ada@example.com";
    let mut owner = organizer_browser(&show.house);
    let mut stranger = signed_in_browser(&show.house, STRANGER, &[Role::Organizer]);
    for (text, group) in [("lig+HARB", "found-events"), (email, "found-orders"), (email, "found-customers")] {
        let path = format!("/organizer/search?q={text}");
        poll_page(&mut owner, &path, |page| count(page, group) == 1).await;
        assert_eq!(count(&stranger.get(&path).await, "no-matches"), 1, "{path}");
    }
    let found = owner.get(&format!("/organizer/search?q={order}")).await;
    assert_eq!(found.header("location"), format!("/organizer/orders/{order}"));
    show.close().await;
}

#[tokio::test]
async fn event_list_is_filtered_before_it_is_paged() {
    let show = SalesFixture::open().await;
    let mut browser = organizer_browser(&show.house);
    for number in 0..26 {
        let form = browser.get("/organizer/events/new").await;
        let title = format!("Café {number}");
        let fields = [("kind", "concert"), ("title", title.as_str())];
        assert_eq!(browser.submit(&form, "/organizer/events/new", &fields).await.status, 303);
    }
    let first = browser.get("/organizer/events?q=cafe").await;
    assert_eq!(count(&first, "own-event"), 25);
    let link = body_text(&first).split_once("\" rel=\"next\"").unwrap().0.rsplit('"').next().unwrap();
    assert_eq!(count(&browser.get(&link.replace("&#38;", "&")).await, "own-event"), 1);
    show.close().await;
}

#[tokio::test]
async fn box_office_links_name_the_venue() {
    let show = SalesFixture::open().await;
    let office = OfficeId::for_venue(show.performance.partition());
    let page = organizer_browser(&show.house).get("/organizer/box-office").await;
    for link in [format!("/till?office={office}"), format!("/door?office={office}&amp;start")] {
        assert!(body_text(&page).contains(&link), "{link}");
    }
    show.close().await;
}
