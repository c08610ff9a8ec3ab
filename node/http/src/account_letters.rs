//! Account e-mails: address confirmation and new-device alerts. They are queued in the background, so that
//! requests do not wait.

use axum::http::HeaderMap;
use marquee_services::accounts::SignedIn;
use marquee_services::selling::unpaid::Network;
use marquee_services::{addresses, devices};
use marquee_state::accounts::Account;
use marquee_state::levels;
use marquee_texts::Language;

use super::App;
use super::extract::Client;
use super::sessions::agent;

/// Returns the language tag for account e-mails, or an empty string if e-mail is disabled or the cluster's
/// feature level does not support them yet.
#[must_use]
pub fn language(app: &App, language: Language) -> String {
    let writes = app.settings.cluster.mail.is_sent() && app.replica.group().level() >= levels::ADDRESSES;
    if writes { language.tag().to_owned() } else { String::new() }
}

/// Queues a confirmation e-mail if the account has an unconfirmed e-mail address.
pub fn ask_for_proof(app: &App, account: Account, read_in: Language) {
    let (replica, language) = (app.replica.clone(), language(app, read_in));
    if language.is_empty() {
        return;
    }
    tokio::spawn(async move {
        if let Err(failure) = addresses::ask_for_proof(&replica, &account, &language).await {
            tracing::warn!(account = %account.id, %failure, "failed to queue the e-mail address confirmation");
        }
    });
}

/// Queues an e-mail about a sign-in from an unrecognized device.
pub fn tell_of_sign_in(
    app: &App,
    signed_in: &SignedIn,
    (headers, Client(address)): (&HeaderMap, Client),
    read_in: Language,
) {
    let (replica, language) = (app.replica.clone(), language(app, read_in));
    if language.is_empty() {
        return;
    }
    let (began, device) = (signed_in.claims, (agent(headers), Network::of(address)));
    tokio::spawn(async move {
        if let Err(failure) = devices::tell_of_sign_in(&replica, &began, device, &language).await {
            tracing::warn!(account = %began.account, %failure, "failed to queue the new-device sign-in alert");
        }
    });
}
