//! The text that the gateway stores with a charge or refund, so that it can be recovered after a rollback.
//!
//! The text is a function of the outbox task and of the cluster's key, so every leader retries with the same request.
//! An order's secret gives access to its tickets. It is therefore encrypted, and the rest is not: the cluster must be
//! able to read the purchases of a confined box office, which has a key of its own.

use data_encoding::BASE64URL_NOPAD;
use marquee_ledger::OrderId;
use marquee_ledger::command::Secret;
use marquee_ledger::recovery::lost_payments::{LostPurchase, PurchaseHistory};
use marquee_ledger::store::record;

/// Maximum length of an encoded purchase. Stripe stores 20,000 characters, including the cluster's tag.
const PURCHASE_CHARS_MAX: usize = 19_900;

/// Begins an encoded history. Earlier releases read a refund with one as a refund that does not name its tickets.
const HISTORY_MARK: char = '~';

/// The key that encrypts order secrets.
pub(crate) type MetadataKey = [u8; 32];

/// Returns the name under which a cluster marks its payments. It reveals nothing about `cluster_secret`.
pub(crate) fn cluster_tag(cluster_secret: &[u8]) -> String {
    BASE64URL_NOPAD.encode(&blake3::derive_key("marquee gateway cluster tag v1", cluster_secret)[..9])
}

/// Prefixes an encoded purchase with the cluster's tag, if there is one.
pub(crate) fn add_tag(tag: Option<&str>, text: &str) -> String {
    tag.map_or_else(|| text.to_owned(), |tag| [tag, ".", text].concat())
}

/// Returns the encoded purchase in a charge's text, and whether it has a tag other than `own`.
pub(crate) fn strip_tag<'t>(own: Option<&str>, text: &'t str) -> (&'t str, bool) {
    let text = text.split_once(HISTORY_MARK).map_or(text, |(purchase, _history)| purchase);
    text.split_once('.').map_or((text, false), |(tag, rest)| (rest, own.is_some_and(|own| own != tag)))
}

/// Encodes a purchase. Without a key, the secret is left out. Order lines that do not fit are left out too if the
/// seats' prices add up to the total, because an order without lines can still be recovered.
pub(crate) fn encode_purchase(order: OrderId, purchase: &LostPurchase, key: Option<&MetadataKey>) -> String {
    let (secret, check) = key.map_or((0, 0), |key| {
        let (pad, check) = keystream(key, order);
        (purchase.secret.0 ^ pad, check)
    });
    let purchase = LostPurchase { secret: Secret(secret), ..purchase.clone() };
    let encode = |purchase: &LostPurchase| BASE64URL_NOPAD.encode(&record::encode(&(purchase, check)));
    let text = encode(&purchase);
    if text.len() > PURCHASE_CHARS_MAX
        && purchase.pricing.as_ref().is_some_and(|pricing| pricing.extras() == 0)
    {
        return encode(&LostPurchase { pricing: None, ..purchase });
    }
    text
}

/// Decodes a purchase. If another key encrypted the secret, the purchase gets a random one.
pub(crate) fn decode_purchase(order: OrderId, text: &str, key: Option<&MetadataKey>) -> Option<LostPurchase> {
    let bytes = BASE64URL_NOPAD.decode(text.as_bytes()).ok()?;
    let (purchase, check): (LostPurchase, u64) = record::decode(&bytes).ok()?;
    let secret = match key.map(|key| keystream(key, order)) {
        Some((pad, expected)) if check == expected => purchase.secret.0 ^ pad,
        Some(_) | None => u128::from_be_bytes(marquee_state::keys::random_bytes()),
    };
    Some(LostPurchase { secret: Secret(secret), ..purchase })
}

/// Encodes a history. Without a key, its secrets are left out.
pub(crate) fn encode_history(mut history: PurchaseHistory, key: Option<&MetadataKey>) -> String {
    // An order's secret can change between two refunds, so each history needs its own pads.
    let nonce = key.map_or(0, |key| {
        keystream(blake3::keyed_hash(key, &record::encode(&history)).as_bytes(), OrderId(0)).0
    });
    let key = key.map(|key| history_key(key, nonce));
    replace_secrets(&mut history, |order, secret| key.map_or(0, |key| secret ^ keystream(&key, order).0));
    let check = key.map_or(0, |key| keystream(&key, OrderId(0)).1);
    format!("{HISTORY_MARK}{}", BASE64URL_NOPAD.encode(&record::encode(&(history, Secret(nonce), check))))
}

/// Appends an encoded history, unless the gateway cannot store that much.
pub(crate) fn add_history(mut text: String, history: &str) -> String {
    if text.len() + history.len() <= PURCHASE_CHARS_MAX {
        text.push_str(history);
    }
    text
}

/// Decodes the history in a charge's or refund's text. If another key encrypted the secrets, they become random.
pub(crate) fn decode_history(text: &str, key: Option<&MetadataKey>) -> Option<PurchaseHistory> {
    let bytes = BASE64URL_NOPAD.decode(text.split_once(HISTORY_MARK)?.1.as_bytes()).ok()?;
    let (mut history, nonce, check): (PurchaseHistory, Secret, u64) = record::decode(&bytes).ok()?;
    let key = key.map(|key| history_key(key, nonce.0)).filter(|key| keystream(key, OrderId(0)).1 == check);
    replace_secrets(&mut history, |order, secret| match key {
        Some(key) => secret ^ keystream(&key, order).0,
        None => u128::from_be_bytes(marquee_state::keys::random_bytes()),
    });
    Some(history)
}

fn history_key(key: &MetadataKey, nonce: u128) -> MetadataKey {
    blake3::derive_key(
        "marquee gateway history v1",
        &[key.as_slice(), nonce.to_be_bytes().as_slice()].concat(),
    )
}

fn replace_secrets(history: &mut PurchaseHistory, replace: impl Fn(OrderId, u128) -> u128) {
    for order in &mut history.orders {
        if let Some(exchange) = &mut order.exchange {
            exchange.purchase.secret = Secret(replace(order.id, exchange.purchase.secret.0));
        }
    }
}

/// Encodes the indices of an order's canceled tickets and the fees kept for them, such as `0,2;150`.
pub(crate) fn encode_cancellations(tickets: &[u8], fees: i64) -> String {
    format!("{};{fees}", tickets.iter().map(u8::to_string).collect::<Vec<_>>().join(","))
}

pub(crate) fn decode_cancellations(text: &str) -> Option<(Vec<u8>, i64)> {
    let (tickets, fees) = text.split_once(';')?;
    let tickets: Option<Vec<u8>> = tickets.split_terminator(',').map(|index| index.parse().ok()).collect();
    Some((tickets?, fees.parse().ok()?))
}

/// Returns the one-time pad for an order's secret, and a value that shows whether the reader has the same key.
fn keystream(key: &MetadataKey, order: OrderId) -> (u128, u64) {
    let mut pad = [0; 16];
    let mut check = [0; 8];
    let hash = blake3::keyed_hash(key, &order.0.to_be_bytes());
    pad.copy_from_slice(&hash.as_bytes()[..16]);
    check.copy_from_slice(&hash.as_bytes()[16..24]);
    (u128::from_be_bytes(pad), u64::from_be_bytes(check))
}

#[cfg(test)]
mod tests {
    use marquee_ledger::orders::order::Buyer;
    use marquee_ledger::{HoldId, PerformanceId};

    use super::*;

    #[test]
    fn only_the_same_key_reveals_the_secret() {
        let purchase = LostPurchase {
            performance: PerformanceId(1),
            layout_version: 1,
            hold: HoldId(2),
            seats: Vec::new(),
            buyer: Buyer::default(),
            secret: Secret(u128::MAX / 3),
            seller: String::new(),
            connected: None,
            pricing: None,
            replaces: None,
        };
        let order = OrderId(3);
        let key = [1; 32];
        let text = encode_purchase(order, &purchase, Some(&key));
        assert_eq!(decode_purchase(order, &text, Some(&key)).as_ref(), Some(&purchase));
        assert_ne!(decode_purchase(order, &text, Some(&[2; 32])).unwrap().secret, purchase.secret);
        for damaged in ["", "?", &text[4..]] {
            assert_eq!(decode_purchase(order, damaged, Some(&key)), None);
        }
    }

    #[test]
    fn missing_ticket_list_differs_from_an_empty_one() {
        for tickets in [vec![], vec![0, 199]] {
            assert_eq!(decode_cancellations(&encode_cancellations(&tickets, 150)), Some((tickets, 150)));
        }
        assert_eq!(decode_cancellations(""), None);
    }
}
