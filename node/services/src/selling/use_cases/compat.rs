//! Released use cases that take a `Language`, which cannot name every locale. Do not use them in new code.

#![doc(hidden)]

use marquee_ledger::{PerformanceId, TicketId};
use marquee_state::wallets::PassId;
use marquee_texts::Language;
use marquee_wallets::Pass;

use super::PassRequest;
use crate::selling::permissions::CallerCredentials;
use crate::{NodeServices, Problem};

pub async fn create_google_link(
    node: &dyn NodeServices,
    ticket: TicketId,
    credentials: &CallerCredentials,
    language: Language,
) -> Result<String, Problem> {
    super::save_google_pass(node, PassRequest::new(ticket, credentials, language.into())).await
}

pub async fn build_pass(
    node: &dyn NodeServices,
    ticket: TicketId,
    credentials: &CallerCredentials,
    language: Language,
) -> Result<(PerformanceId, PassId, Pass), Problem> {
    super::build_wallet_pass(node, PassRequest::new(ticket, credentials, language.into())).await
}

pub async fn build_booking_pass(
    node: &dyn NodeServices,
    ticket: TicketId,
    credentials: &CallerCredentials,
    language: Language,
) -> Result<(PerformanceId, PassId, Pass), Problem> {
    super::build_wallet_pass(node, PassRequest::new(ticket, credentials, language.into()).for_booking_page())
        .await
}
