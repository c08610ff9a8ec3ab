//! The operator's checklist and the sandbox notice.

use std::fs;
use std::sync::Arc;

use marquee_cluster::payments::payment_mode::PaymentMode;
use marquee_config::Seller;
use marquee_state::accounts::Role;

use crate::accounts::two_factor::enroll;
use crate::back_office::signed_in_browser;
use crate::fixtures::sales_fixture::{ORGANIZER, STRANGER, SalesFixture};
use crate::fixtures::test_node::{TestNode, TestResponse};
use crate::operations::administration::{PASSWORD, create_and_sign_in};
use crate::web::pages::{Browser, body_text};

const NOTICE: &str = "data-testid=\"sandbox-notice\"";

#[track_caller]
fn assert_step(page: &TestResponse, step: &str, is_done: bool) {
    let page = body_text(page);
    assert!(page.contains(&format!("data-step=\"launch-{step}\" data-done=\"{is_done}\"")), "{page}");
}

#[tokio::test]
async fn new_operator_lands_on_the_checklist() {
    let node = TestNode::start().await;
    create_and_sign_in(&node, "ops@example.org", Some(Role::Operator)).await;
    let mut browser = Browser::new(&node);
    assert!(!body_text(&browser.get("/").await).contains("/cluster/setup"));
    let form = browser.get("/sign-in").await;
    let signed_in =
        browser.submit(&form, "/sign-in", &[("email", "ops@example.org"), ("password", PASSWORD)]).await;
    assert_eq!(signed_in.header("location"), "/cluster/setup");
    assert!(body_text(&browser.get("/").await).contains("/cluster/setup"));
    let page = browser.get("/cluster/setup").await;
    for step in [
        "second-factor",
        "brand",
        "legal",
        "mail",
        "gateway",
        "seller",
        "event",
        "purchase",
        "backup",
        "live",
    ] {
        assert_step(&page, step, false);
    }
    let page = browser.get("/organizer/setup").await;
    let seller_steps = body_text(&page);
    assert!(
        seller_steps.contains("setup-page") && !seller_steps.contains("setup-complete"),
        "{seller_steps}"
    );

    PaymentMode::Sandbox.store(&node.app.replica, 0).await.unwrap();
    node.app.replica.context().set_config_argument("node-a.toml".to_owned());
    assert!(!body_text(&browser.get("/cluster/setup").await).contains("marquee go-live"));
    let bearer = format!("Bearer {}", browser.cookies["marquee_access"]);
    enroll(node.address, &bearer, PASSWORD, node.app.now_ms()).await;
    let page = browser.get("/cluster/setup").await;
    assert_step(&page, "second-factor", true);
    assert!(body_text(&page).contains("marquee go-live --config node-a.toml"));

    let form = browser.get("/cluster/setup/seller").await;
    assert_eq!(
        browser.submit(&form, "/cluster/setup/seller", &[("name", "Globe Theatre")]).await.status,
        303
    );
    assert_step(&browser.get("/cluster/setup").await, "seller", true);
    assert!(body_text(&Browser::new(&node).get("/").await).contains("Globe Theatre"));
    assert_eq!(node.app.settings().cluster.site.name, "Globe Theatre");
    node.close().await;
}

#[tokio::test]
async fn each_role_lands_on_its_work_unless_a_page_was_requested() {
    let show = SalesFixture::open().await;
    for (email, role, landing) in [
        ("buyer@example.org", None, "/"),
        ("seller@example.org", Some(Role::Organizer), "/organizer"),
        ("clerk@example.org", Some(Role::BoxOffice), "/till"),
        ("agent@example.org", Some(Role::Support), "/support"),
        ("ops@example.org", Some(Role::Operator), "/operator/cluster"),
    ] {
        create_and_sign_in(&show.house, email, role).await;
        for (then, expected) in [("/", landing), ("/help", "/help")] {
            let mut browser = Browser::new(&show.house);
            let form = browser.get("/sign-in").await;
            let fields = [("email", email), ("password", PASSWORD), ("then", then)];
            assert_eq!(browser.submit(&form, "/sign-in", &fields).await.header("location"), expected);
            assert_eq!(browser.get(expected).await.status, 200, "{expected}");
        }
    }
    show.close().await;
}

#[tokio::test]
async fn checklist_and_notice_follow_the_state() {
    let show = SalesFixture::open().await;
    let mut operator = signed_in_browser(&show.house, STRANGER, &[Role::Operator]);
    let mut organizer = signed_in_browser(&show.house, ORGANIZER, &[Role::Organizer]);
    show.book(&show.hold(&[0]).await, "card_ok").await;
    let page = operator.get("/cluster/setup").await;
    for step in ["seller", "event", "purchase"] {
        assert_step(&page, step, true);
    }
    assert!(body_text(&page).contains(NOTICE));
    assert!(body_text(&organizer.get("/organizer").await).contains(NOTICE));
    assert!(body_text(&organizer.get("/").await).contains(NOTICE));
    assert!(body_text(&organizer.get("/till").await).contains("Every sale is a test"));

    show.house.app.replica.context().set_test_payments(false);
    assert_step(&operator.get("/cluster/setup").await, "live", true);
    for path in ["/organizer", "/bookings", "/till"] {
        assert!(!body_text(&organizer.get(path).await).contains("Every sale is a test"), "{path}");
    }
    show.close().await;
}

#[tokio::test]
async fn legal_pages_are_done_once_their_templates_are_filled_in() {
    let node = TestNode::start().await;
    let folder = tempfile::tempdir().unwrap();
    let context = node.app.replica.context();
    let mut settings = Arc::unwrap_or_clone(context.settings());
    settings.cluster.seller = Seller {
        name: "Globe".into(),
        address: "Bankside".into(),
        email: "globe@example.org".into(),
        pages: Some(folder.path().to_owned()),
    };
    context.replace_settings(settings);
    let finished = "We sell in the [EU]. See [FAQ](/help).";
    for name in ["terms.md", "privacy.md", "imprint.md"] {
        fs::write(folder.path().join(name), finished).unwrap();
    }
    let mut operator = signed_in_browser(&node, STRANGER, &[Role::Operator]);
    for (name, label, text) in [
        ("terms.md", "Terms", include_str!("../../../../config/pages/terms.md")),
        ("privacy.md", "Privacy", "**TEMPLATE: replace every Globe, and delete this paragraph.**"),
        ("imprint.de.md", "Legal (de)", "Telefon: [PHONE NUMBER]"),
    ] {
        fs::write(folder.path().join(name), text).unwrap();
        let page = operator.get("/cluster/setup").await;
        assert_step(&page, "legal", false);
        assert!(body_text(&page).contains(&format!("<code>{label}</code>")), "{name}");
        fs::write(folder.path().join(name), finished).unwrap();
    }
    assert_step(&operator.get("/cluster/setup").await, "legal", true);
    node.close().await;
}
