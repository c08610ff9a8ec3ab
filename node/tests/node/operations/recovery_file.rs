//! The download of the recovery file, and its status on the setup page.

use std::fs;

use marquee_config::{RecoveryFile, Settings, SettingsSource};
use marquee_state::accounts::Role;

use super::administration::{PASSWORD, create_and_sign_in};
use crate::accounts::two_factor::enroll;
use crate::fixtures::test_node::TestResponse;
use crate::messaging::transactional_email::{start_with_mail_settings, wait_for_email};
use crate::web::pages::{Browser, body_text};

const PATH: &str = "/operator/recovery-file";

#[track_caller]
fn assert_attribute(page: &TestResponse, name: &str, value: &str) {
    let page = body_text(page);
    assert!(page.contains(&format!("data-{name}=\"{value}\"")), "{page}");
}

#[tokio::test]
async fn download_needs_both_factors_notifies_all_operators_and_goes_out_of_date() {
    let folder = tempfile::tempdir().unwrap();
    let [config, key, ca_file, archive] =
        ["node.toml", "archive.key", "ca.pem", "archive"].map(|name| folder.path().join(name));
    fs::write(&key, "a1".repeat(32)).unwrap();
    fs::write(&ca_file, "first CA").unwrap();
    let section = format!("[cluster.archive]\nlocation = {archive:?}\nkey_file = {key:?}\n");
    fs::write(&config, format!("node.extra_ca_file = {ca_file:?}\n{section}")).unwrap();
    let (show, catcher) = start_with_mail_settings(Settings::parse(&section, "x").unwrap()).await;
    let house = &show.house;
    house.app.replica.context().set_settings_source(SettingsSource::load(&config).unwrap());
    let token = create_and_sign_in(house, "ops@example.org", Some(Role::Operator)).await;
    create_and_sign_in(house, "second@example.org", Some(Role::Operator)).await;
    let mut browser = Browser::new(house);
    browser.cookies.insert("marquee_access".to_owned(), token.clone());

    let page = browser.get(PATH).await;
    let without_factor = [("current_password", PASSWORD), ("code", "123456")];
    assert_attribute(&browser.submit(&page, PATH, &without_factor).await, "code", "two-factor-disabled");
    let (code, _recovery_codes) =
        enroll(house.address, &format!("Bearer {token}"), PASSWORD, house.app.now_ms()).await;
    let wrong_password = [("current_password", "wrong horse"), ("code", code.as_str())];
    assert_attribute(&browser.submit(&page, PATH, &wrong_password).await, "testid", "problem");
    let without_code = [("current_password", PASSWORD)];
    assert_attribute(&browser.submit(&page, PATH, &without_code).await, "code", "code-required");
    assert_attribute(&browser.get("/cluster/setup").await, "state", "missing");

    let fields = [("current_password", PASSWORD), ("code", code.as_str())];
    let download = browser.submit(&page, PATH, &fields).await;
    assert!(download.header("content-disposition").starts_with("attachment"), "{download:?}");
    assert!(download.header("cache-control").contains("no-store"));
    let saved = folder.path().join("marquee-recovery.toml");
    fs::write(&saved, body_text(&download)).unwrap();
    let recovered = RecoveryFile::load(&saved).unwrap().archive().unwrap();
    assert_eq!(recovered.key_source().unwrap().read().unwrap().expose(), "a1".repeat(32));
    assert_attribute(&browser.submit(&page, PATH, &fields).await, "code", "code-wrong");
    for operator in ["ops@example.org", "second@example.org"] {
        let email = wait_for_email(&catcher, operator, "The recovery file was downloaded").await;
        assert!(email.contains("ops@example.org"), "{email}");
    }

    assert_attribute(&browser.get("/cluster/setup").await, "state", "current");
    fs::write(&ca_file, "second CA").unwrap();
    assert_attribute(&browser.get("/cluster/setup").await, "state", "outdated");
    show.close().await;
}
