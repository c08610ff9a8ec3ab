//! Tells buyers how they can pay when no gateway takes their card, before they choose seats.

use marquee_ledger::PerformanceId;
use marquee_ledger::packages::PackageOffer;
use marquee_services::payments::without_gateway::PaymentOptions;
use marquee_texts::Texts;

use crate::site::page_context::PageContext;

/// Returns the notice for a page that offers any of these performances, or `None` if buyers can pay by card.
pub(crate) fn payment_notice(page_context: &PageContext, ids: &[PerformanceId]) -> Option<String> {
    let selling = &page_context.app.selling;
    if ids.iter().any(|id| selling.is_payment_blocked(*id)) {
        return Some(page_context.texts().t("payment-blocked").into_owned());
    }
    let options = ids.iter().filter_map(|id| selling.options_without_gateway(*id));
    let best = options.max_by_key(|options| (options.has_bank_transfer, options.has_cards))?;
    Some(describe_options(page_context.texts(), best.has_bank_transfer, best.has_cards))
}

/// Returns the ways to pay for a package without a gateway. A series needs a bank transfer for each of its dates.
pub(crate) fn package_options(page_context: &PageContext, offer: &PackageOffer) -> Option<PaymentOptions> {
    let options = offer.dates.iter().filter_map(|id| page_context.app.selling.options_without_gateway(*id));
    if offer.package.is_fixed() {
        options.min_by_key(|options| options.has_bank_transfer)
    } else {
        options.max_by_key(|options| options.has_bank_transfer)
    }
}

pub(crate) fn describe_options(texts: Texts, has_bank_transfer: bool, has_cards: bool) -> String {
    let key = match (has_bank_transfer, has_cards) {
        (true, true) => "no-gateway-transfer-or-card",
        (true, false) => "no-gateway-transfer",
        (false, true) => "no-gateway-card",
        (false, false) => "no-gateway-box-office",
    };
    texts.t(key).into_owned()
}

/// A bank transfer cannot pay for an exchange.
pub(crate) fn describe_surcharge(texts: Texts, has_cards: bool) -> String {
    texts.t(if has_cards { "no-gateway-surcharge-card" } else { "no-gateway-surcharge" }).into_owned()
}
