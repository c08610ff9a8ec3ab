//! A purchase has one brand and one legal seller in its e-mail, PDF, passes and receipt.

use http_body_util::Full;
use marquee_ledger::OrganizationId;
use marquee_services::organizations::branding::Color;
use marquee_state::accounts::Role;
use serde_json::{Value, json};

use super::providers::{MockProviders, run_shell};
use super::{WalletFixture, expect_str};
use crate::back_office::organizer_browser;
use crate::catalog::images::generate_gif;
use crate::fixtures::sales_fixture::{ORGANIZER, SalesFixture};
use crate::fixtures::test_node::{TestResponse, build_request};
use crate::messaging::transactional_email::{start_with_mail_settings, wait_for_email};
use crate::organizations::teams::call_ok;
use crate::payments::payouts::call_gateway;
use crate::web::pages::{Browser, body_text};

const BRAND: &str = "Bühne \"Süd\", <Zoë>";
const COMPANY: &str = "O'Neill & Söhne GmbH";
const OPERATOR: &str = "Example Tickets Ltd";
const SITE: &str = "Kartenbüro";

/// Names the site, and gives the seller a brand with too little contrast. Returns the path of its logo.
async fn set_brands(show: &SalesFixture, mut profile: Value) -> String {
    show.house
        .app
        .replica
        .context()
        .change_settings(|settings| SITE.clone_into(&mut settings.cluster.site.name));
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    let path = format!("organizations/{}", OrganizationId::from_owner(ORGANIZER));
    profile["name"] = json!(BRAND);
    profile["color"] = json!("#ffff00");
    call_ok(show, &bearer, "PATCH", &path, profile).await;
    let upload = build_request("PUT", &format!("/v1/{path}/logo")).header("authorization", &bearer);
    let uploaded = show.house.send(upload.body(Full::from(generate_gif(200, 100))).unwrap()).await.json();
    let logo = expect_str(&uploaded["logo_url"]);
    assert_eq!(show.house.get(logo).await.status, 200);
    logo.to_owned()
}

async fn connect_account(show: &SalesFixture) {
    let id = OrganizationId::from_owner(ORGANIZER);
    let bearer = show.bearer(ORGANIZER, &[Role::Organizer]);
    call_ok(show, &bearer, "POST", &format!("organizations/{id}/payouts/onboarding"), Value::Null).await;
    let record = show.house.app.replica.catalog_cache().read().organizations().get(id).cloned().unwrap();
    let control = format!("/control/accounts/{}", record.payout_account.as_ref().unwrap().account);
    call_gateway(show.gateway_address(), "POST", &control, None, &json!({"status": "ready"})).await;
    organizer_browser(&show.house).get("/organizer/payouts").await;
    assert!(show.house.app.selling.connected_seller(show.performance).is_some());
}

/// Returns a download's file name and the output of a script that reads it as `file`, on one line.
fn inspect(download: &TestResponse, script: &str) -> String {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("file"), &download.body).unwrap();
    let text = format!("{} {}", download.header("content-disposition"), run_shell(folder.path(), script));
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[tokio::test]
async fn brand_and_legal_seller_follow_a_purchase() {
    let company = json!({"legal_name": COMPANY, "contact_email": "kasse@example.org"});
    for (is_connected, profile, legal_seller, reply_to) in
        [(true, company, COMPANY, "kasse@example.org"), (false, json!({}), OPERATOR, "help@example.com")]
    {
        let providers = MockProviders::start("1h").await;
        let mut settings = providers.settings();
        settings.cluster.seller.name = OPERATOR.to_owned();
        settings.cluster.seller.email = "help@example.com".to_owned();
        let (show, catcher) = Box::pin(start_with_mail_settings(settings)).await;
        let logo = set_brands(&show, profile).await;
        if is_connected {
            connect_account(&show).await;
        }
        let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
        let purchase = WalletFixture { show, order };
        let show = &purchase.show;
        let buyer = purchase.buyer_headers();
        let booking = format!("/bookings/{}", expect_str(&purchase.order["id"]));

        let text = wait_for_email(&catcher, "ada@example.com", "Your tickets: Harbour Lights").await;
        let email = catcher.messages().into_iter().find(|email| email.to == ["ada@example.com"]).unwrap();
        assert_eq!((email.from, &*email.reply_to), (format!("{BRAND} <tickets@example.com>"), reply_to));
        assert!(email.html.contains(&logo) && !email.html.contains("<Zoë>"), "{}", email.html);
        assert!(text.contains(&format!("{}/s/", show.house.app.shop_url())), "{text}");

        let read_pdf = "pdftotext -raw file -; pdfinfo file; pdfimages -list file";
        let ticket = inspect(&show.get(&format!("/v1{booking}/tickets.pdf"), &buyer).await, read_pdf);
        assert!(ticket.contains(BRAND) && ticket.contains(" jpeg "), "{ticket}");
        let documents = show.post(&format!("/v1{booking}/documents"), &buyer, &json!({})).await.json();
        let receipt = show.get(expect_str(&documents["items"][0]["pdf_path"]), &buyer).await;

        let (apple, google_id) = purchase.fetch_passes(&providers, &buyer).await;
        let google = providers.google_resource(&google_id);
        let class = providers.google_resource(expect_str(&google["classId"]));
        assert_eq!([expect_str(&apple["logoText"]), expect_str(&class["issuerName"])], [BRAND; 2]);
        assert!(expect_str(&class["wideLogo"]["sourceUri"]["uri"]).ends_with(&logo), "{class}");
        let color = Color::parse(expect_str(&class["hexBackgroundColor"])).unwrap();
        assert!(color.contrast(Color([0xff; 3])) >= 4.5, "{color}");
        assert_eq!(apple["backgroundColor"], format!("rgb({0}, {0}, 0)", color.0[0]));
        assert!(email.html.contains(&format!("background:{color}")), "{}", email.html);
        let archive = show.get(&purchase.ticket_path("/ticket.pkpass"), &buyer).await;
        let pass = inspect(&archive, "unzip -q file; test -s logo@2x.png; cat pass.json");

        for output in [text, ticket, inspect(&receipt, read_pdf), pass, google.to_string()] {
            for name in [COMPANY, OPERATOR] {
                assert_eq!(output.matches(name).count(), usize::from(name == legal_seller), "{output}");
            }
            assert!(!output.to_lowercase().contains("marquee"), "{output}");
            assert!(output.contains("TEST: this sale will be deleted"), "{output}");
        }

        let mut browser = Browser::new(&show.house);
        browser.get(&purchase.booking_link()).await;
        let calendar = browser.get(&format!("{booking}/calendar.ics")).await;
        assert!(body_text(&calendar).replace("\r\n ", "").contains("Organizer: Bühne"), "{calendar:?}");

        // This e-mail links to the bookings of all sellers.
        let form = browser.get("/find-bookings").await;
        browser.submit(&form, "/find-bookings", &[("email", "ada@example.com")]).await;
        wait_for_email(&catcher, "ada@example.com", "Your bookings").await;
        let email = catcher.messages().into_iter().find(|email| email.subject == "Your bookings").unwrap();
        assert_eq!((email.from, &*email.reply_to), (format!("{SITE} <tickets@example.com>"), ""));
        assert!(email.html.contains(SITE) && !email.html.contains("Marquee"), "{}", email.html);
        purchase.show.close().await;
    }
}

#[tokio::test]
async fn a_pass_is_issued_without_a_logo_that_google_cannot_fetch() {
    let providers = MockProviders::start("1h").await;
    providers.reject_images();
    let (show, _catcher) = Box::pin(start_with_mail_settings(providers.settings())).await;
    set_brands(&show, json!({})).await;
    let order = show.book(&show.hold(&[0]).await, "card_ok").await.json();
    let purchase = WalletFixture { show, order };
    let (_apple, google_id) = purchase.fetch_passes(&providers, &purchase.buyer_headers()).await;
    let class = providers.google_resource(expect_str(&providers.google_resource(&google_id)["classId"]));
    assert_eq!((&class["issuerName"], &class["wideLogo"]), (&json!(BRAND), &Value::Null));
    purchase.show.close().await;
}
