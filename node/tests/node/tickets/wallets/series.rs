//! The pass of a seat in a series.

use marquee_http::credentials::guest_tokens::encode;
use marquee_services::orders::remote_records::RemoteRecords;
use marquee_services::tickets::wallets::subscriptions::SubscriptionWalletPass;
use marquee_state::wallets::PassId;
use serde_json::{Value, json};

use super::providers::MockProviders;
use super::{MockPhone, WalletFixture, expect_str, pass_barcode};
use crate::orders::purchase_page::{Subscription, open_link};
use crate::web::pages::Browser;

fn title(pass: &Value) -> &str {
    expect_str(&pass["eventTicket"]["primaryFields"][0]["value"])
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_series_pass_displays_the_next_performance_until_the_buyer_changes() {
    let providers = MockProviders::start("1s").await;
    let show = WalletFixture::open_with(providers.settings()).await.show;
    let phone = MockPhone("a1", show.house.address);
    let subscription = Box::pin(Subscription::buy(&show)).await;
    let [hamlet, medea, faust] = &subscription.orders[..] else { panic!("three orders") };
    let mut ada = Browser::new(&show.house);
    open_link(&mut ada, hamlet).await;
    let button = |wallet| format!("/bookings/{}/wallets/{wallet}/{}", medea.id, medea.id.ticket(0));
    let pass = providers.verify_pass(&ada.get(&button("apple")).await);
    let object = providers.saved_object_id(ada.get(&button("google")).await.header("location"));
    let token = encode(hamlet.secret);
    let guest = [("x-order-token", token.as_str())];
    let booking = show.get(&format!("/v1/bookings/{}", faust.id), &guest).await.json();
    assert_eq!(*pass_barcode(&pass), booking["tickets"][0]["series_barcode"]);
    assert_eq!(providers.google_resource(&object)["barcode"]["value"], *pass_barcode(&pass));
    assert_eq!(title(&pass), "Fridays: Hamlet");
    assert!(expect_str(&pass["expirationDate"]) > "2099-12-03T19:30", "{pass}");
    let single = show.get(&format!("/v1/tickets/{}/ticket.pkpass", faust.id.ticket(0)), &guest).await;
    assert_eq!(*pass_barcode(&providers.verify_pass(&single)), booking["tickets"][0]["code"]);

    let selling = &show.house.app.selling;
    let id = PassId::parse(expect_str(&pass["serialNumber"])).unwrap();
    let first = subscription.orders.iter().find(|order| order.id == id.ticket.order()).unwrap();
    for (over, next) in [(hamlet, medea), (faust, faust)] {
        let now_ms = selling.performance(over.performance).unwrap().schedule.ticket_expiry_ms();
        let later = SubscriptionWalletPass::read(selling, first, RemoteRecords::none(), &id, now_ms)
            .unwrap()
            .unwrap();
        assert_eq!(later.order.id, next.id);
    }

    let transfer = format!("/v1/tickets/{}/transfer", hamlet.id.ticket(0));
    let offered = show.post(&transfer, &guest, &json!({"email": "cy@example.com", "name": "Cy"})).await;
    assert!(offered.status.is_success(), "{offered:?}");
    subscription.cancel_performance(1).await;
    let class = expect_str(&providers.google_resource(&object)["classId"]).to_owned();
    let shows_faust = |class: &Value| class["eventName"]["defaultValue"]["value"] == "Fridays: Faust";
    providers.wait_until("the next performance", |state| shows_faust(&state.resources[&class])).await;
    let moved_on = providers.verify_pass(&phone.fetch_pass(&pass).await);
    assert_eq!((title(&moved_on), pass_barcode(&moved_on)), ("Fridays: Faust", pass_barcode(&pass)));

    subscription.change_buyer(2).await;
    let void = providers.verify_pass(&phone.fetch_pass(&pass).await);
    assert!(void["voided"] == true && pass_barcode(&void).is_null(), "{void}");
    show.close().await;
}
