//! The end of a pass's updates.

use serde_json::json;

use super::providers::MockProviders;
use super::{WalletFixture, wait_for_registrations};
use crate::accounts::reviews_and_follows::move_start_to_past;
use crate::tickets::attendees::{rename, set_policy};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_google_pass_loses_its_name_before_its_registration_ends() {
    let providers = MockProviders::start("1s").await;
    let sale = WalletFixture::open_with(providers.settings()).await;
    let show = &sale.show;
    set_policy(show, json!({"attendee_names": true})).await;
    assert_eq!(rename(show, &sale.order, "Ida Lund").await.status, 200);
    let (_pass, object) = sale.fetch_passes(&providers, &sale.buyer_headers()).await;
    assert_eq!(sale.wait_until_settled().await.len(), 1);
    let is_named = || providers.google_resource(&object).to_string().contains("Ida Lund");
    assert!(is_named());

    move_start_to_past(show, 8 * 24).await;
    wait_for_registrations(&show.house.app, show.performance, |_registration| false).await;
    assert!(!is_named());
    sale.show.close().await;
}
