//! The brand of the site and of a seller's pages.

use marquee_cluster::settings::standalone_brand;
use marquee_config::Settings;
use marquee_ledger::OrganizationId;
use marquee_services::organizations::branding::Branding;
use marquee_services::organizations::storefronts::storefront_path;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use crate::fixtures::host_fixture::give_host;
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::TestResponse;
use crate::messaging::transactional_email::start_with_mail;
use crate::operations::administration::create_and_sign_in;
use crate::organizations::teams::call_ok;
use crate::web::pages::{Browser, body_text, field_value};

const SELLER: OrganizationId = OrganizationId::from_owner(ORGANIZER);
const LEGAL_NAME: &str = "Millbrook Arts LLC";

async fn edit_profile(show: &SalesFixture, profile: Value) {
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    call_ok(show, &bearer, "PATCH", &format!("organizations/{SELLER}"), profile).await;
}

pub(crate) async fn open_branded_sale() -> SalesFixture {
    let show = SalesFixture::open().await;
    edit_profile(&show, json!({"name": "Riverside", "legal_name": LEGAL_NAME, "color": "#ffff00"})).await;
    show
}

#[track_caller]
fn assert_sellers_brand(page: &TestResponse, home: &str) {
    let text = body_text(page);
    let link = format!("class=\"brand\" href=\"{home}\"");
    for expected in
        [" · Riverside</title>", link.as_str(), "/brand/ffff00.css", "href=\"/help\"", "/search-box.js"]
    {
        assert!(text.contains(expected), "{expected}: {text}");
    }
    let search = format!("action=\"{}/search\"", home.trim_end_matches('/'));
    assert!(text.contains(&search), "{search}: {text}");
    // The gateway's script has its own name, which buyers do not see.
    let text = text.replace("data-function=\"MarqueeSandbox\"", "");
    for marketplace in ["Marquee", "href=\"/sell\"", "/help/selling"] {
        assert!(!text.contains(marketplace), "{marketplace}: {text}");
    }
}

#[tokio::test]
async fn purchase_pages_have_the_sellers_brand_and_name_the_legal_seller_once() {
    let show = open_branded_sale().await;
    let home = storefront_path(&show.house.app.replica.catalog_cache().read(), SELLER);
    let mut browser = Browser::new(&show.house);
    let path = format!("/performances/{}", show.performance);
    let map = browser.get(&path).await;
    let held = browser.submit(&map, &format!("{path}/hold"), &[("quantity", "2")]).await;
    let checkout = browser.follow(&held).await;
    assert_sellers_brand(&map, &home);
    assert_sellers_brand(&checkout, &home);
    for page in [&map, &checkout] {
        assert_eq!(body_text(page).matches(LEGAL_NAME).count(), 1, "{}", body_text(page));
    }
    let rejected = browser.send("POST", &format!("{path}/hold"), "csrf=outdated&quantity=2").await;
    assert_eq!(rejected.status, 403);
    assert_sellers_brand(&rejected, &home);
    assert!(body_text(&browser.get("/").await).contains(" · Marquee</title>"));

    edit_profile(&show, json!({"color": "#1a2b3c"})).await;
    let map = browser.get(&path).await;
    let sheet = body_text(&map).split('"').find(|value| value.ends_with("/brand/1a2b3c.css")).unwrap();
    let sheet = show.house.get(sheet).await;
    assert!(body_text(&sheet).starts_with(":root{--accent:#1a2b3c;"), "{sheet:?}");
    assert!(sheet.header("cache-control").contains("immutable"));
    show.close().await;
}

#[tokio::test]
async fn waiting_room_has_the_sellers_brand() {
    let show = open_branded_sale().await;
    let home = storefront_path(&show.house.app.replica.catalog_cache().read(), SELLER);
    let room = show.performance_path("waiting-room");
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let organizer = [("authorization", bearer.as_str())];
    assert_eq!(show.send("PUT", &room, &organizer, &json!({"require_account": false})).await.status, 200);
    let page = Browser::new(&show.house).get(&format!("/performances/{}/queue", show.performance)).await;
    assert!(body_text(&page).contains("data-testid=\"room\""), "{page:?}");
    assert_sellers_brand(&page, &home);
    show.close().await;
}

#[tokio::test]
async fn signing_in_during_a_purchase_keeps_the_sellers_brand() {
    let show = open_branded_sale().await;
    let home = storefront_path(&show.house.app.replica.catalog_cache().read(), SELLER);
    let mut browser = Browser::new(&show.house);
    let path = format!("/performances/{}", show.performance);
    let map = browser.get(&path).await;
    let held = browser.submit(&map, &format!("{path}/hold"), &[("quantity", "2")]).await;
    let checkout = browser.follow(&held).await;
    let links: Vec<_> =
        body_text(&checkout).split('"').filter(|value| value.starts_with("/sign-in")).collect();
    assert_eq!(links.len(), 2, "the header and the form each have a link: {links:?}");
    for link in links {
        // A real browser sends the checkout's cookies only to the checkout.
        let mut visitor = Browser::new(&show.house);
        assert_sellers_brand(&visitor.get(&link.replace("sign-in", "sign-up")).await, &home);
        let form = visitor.get(link).await;
        assert_sellers_brand(&form, &home);
        let then = field_value(&form, "then");
        let fields =
            [("email", "nobody@example.com"), ("password", "not the password"), ("then", then.as_str())];
        assert_sellers_brand(&visitor.submit(&form, "/sign-in", &fields).await, &home);
        assert_eq!(browser.get(&then).await.status, 200, "{then}");
    }
    assert!(body_text(&browser.get("/sign-in").await).contains(" · Marquee</title>"));
    show.close().await;
}

#[tokio::test]
async fn forgotten_password_page_keeps_the_brand_of_the_sign_in_page() {
    let (show, _catcher) = start_with_mail().await;
    edit_profile(&show, json!({"name": "Riverside", "color": "#ffff00"})).await;
    let home = storefront_path(&show.house.app.replica.catalog_cache().read(), SELLER);
    let mut browser = Browser::new(&show.house);
    let sign_in = browser.get(&format!("/sign-in?then={home}")).await;
    let link = body_text(&sign_in).split('"').find(|value| value.starts_with("/forgotten-password")).unwrap();
    let form = browser.get(link).await;
    assert_sellers_brand(&form, &home);
    let then = field_value(&form, "then");
    let fields = [("email", "nobody@example.com"), ("then", then.as_str())];
    assert_sellers_brand(&browser.submit(&form, "/forgotten-password", &fields).await, &home);
    show.close().await;
}

#[tokio::test]
async fn downloads_and_the_question_form_of_a_booking_do_not_name_the_platform() {
    let show = open_branded_sale().await;
    let home = storefront_path(&show.house.app.replica.catalog_cache().read(), SELLER);
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let mut browser = Browser::new(&show.house);
    let path = format!("/bookings/{}", order["id"].as_str().unwrap());
    browser.get(&format!("{path}?key={}", order["token"].as_str().unwrap())).await;
    for (file, name) in [("tickets.pdf", "tickets.pdf"), ("calendar.ics", "booking.ics")] {
        let download = browser.get(&format!("{path}/{file}")).await;
        let disposition = download.header("content-disposition");
        assert!(disposition.ends_with(&format!("filename=\"{name}\"")), "{disposition}");
    }
    let form = browser.get(&format!("{path}/question")).await;
    assert_sellers_brand(&form, &home);
    let performance = field_value(&form, "performance");
    let fields = [("performance", performance.as_str()), ("subject", " ")];
    let rejected = browser.submit_once(&form, "/conversations/new", &fields).await;
    assert_eq!(rejected.status, 422);
    assert_sellers_brand(&rejected, &home);
    show.close().await;
}

#[tokio::test]
async fn brand_does_not_reveal_another_buyers_booking() {
    let show = open_branded_sale().await;
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let page = Browser::new(&show.house).get(&format!("/bookings/{}", order["id"].as_str().unwrap())).await;
    assert!(body_text(&page).contains(" · Marquee</title>"), "{page:?}");
    show.close().await;
}

#[tokio::test]
async fn single_seller_brands_pages_without_a_subject() {
    let show = open_branded_sale().await;
    let context = show.house.app.replica.context();
    context.change_settings(|settings| {
        settings.cluster.site.single_seller = SELLER.to_string();
    });
    for path in ["/help", "/sign-in", "/terms", "/help/no-such-article"] {
        assert_sellers_brand(&Browser::new(&show.house).get(path).await, "/");
    }
    show.close().await;
}

#[tokio::test]
async fn operator_names_the_site_of_a_standalone_node() {
    const PATH: &str = "/operator/site";
    let show = SalesFixture::without_webhooks().await;
    let node = &show.house;
    let mut operator = Browser::new(node);
    let token = create_and_sign_in(node, "ops@example.com", Some(Role::Operator)).await;
    operator.cookies.insert("marquee_access".to_owned(), token);
    let form = operator.get(PATH).await;
    let name = ("name", "Quay <b>Tickets");
    let unknown = OrganizationId(999).to_string();
    for invalid in [("color", "blue"), ("single_seller", unknown.as_str())] {
        assert_eq!(operator.submit(&form, PATH, &[name, invalid]).await.status, 422, "{invalid:?}");
    }
    assert!(body_text(&Browser::new(node).get("/").await).contains(" · Marquee</title>"));

    // This seller has a catalog, but has never changed its profile.
    assert!(node.app.replica.catalog_cache().read().organizations().get(SELLER).is_none());
    assert!(body_text(&form).contains(&format!("value=\"{SELLER}\"")), "{form:?}");
    let seller = SELLER.to_string();
    assert_eq!(operator.submit(&form, PATH, &[name, ("single_seller", &seller)]).await.status, 303);

    assert_eq!(
        operator.submit(&form, PATH, &[name, ("color", "#1A2B3C"), ("single_seller", "")]).await.status,
        303
    );
    for path in ["/", "/help", "/sign-in"] {
        let page = Browser::new(node).get(path).await;
        let text = body_text(&page);
        assert!(text.contains(" · Quay ") && text.contains("/brand/1a2b3c.svg"), "{text}");
        assert!(!text.contains("Marquee") && !text.contains("<b>Tickets"), "{text}");
    }
    for path in ["/till", "/door"] {
        assert!(body_text(&Browser::new(node).get(path).await).contains(" · Quay "), "{path}");
    }
    assert!(body_text(&operator.get("/cluster/setup").await).contains("launch-brand\" data-done=\"true"));

    // A restart begins with the settings of the configuration file.
    node.app
        .replica
        .context()
        .change_settings(|settings| settings.cluster.site = Settings::default().cluster.site);
    standalone_brand::load(node.app.replica.context()).await.unwrap();
    assert_eq!(Branding::for_site(&node.app.selling).name, name.1);
    show.close().await;
}

#[tokio::test]
async fn every_page_on_a_sellers_host_has_its_brand() {
    let show = open_branded_sale().await;
    give_host(&show.house.app, SELLER, "own.test").await;
    for path in
        ["/", "/search", "/help", "/help/no-such-article", &format!("/performances/{}", show.performance)]
    {
        assert_sellers_brand(&Browser::on_host(&show.house.address, "own.test").get(path).await, "/");
    }
    assert!(body_text(&Browser::new(&show.house).get("/help").await).contains(" · Marquee</title>"));
    show.close().await;
}
