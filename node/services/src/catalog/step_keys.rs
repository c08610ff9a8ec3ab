//! Idempotency keys for the writes of a request that makes several.

use marquee_ledger::RequestKey;

/// Derives the key of the nth action. Key ids are hashes, so the index is spread over all bits to avoid
/// collisions.
#[must_use]
pub fn derive_idempotency_key(key: RequestKey, nth: u64) -> RequestKey {
    const SPREAD: u128 = 0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835;
    RequestKey { id: key.id ^ (u128::from(nth) + 1).wrapping_mul(SPREAD), body: key.body }
}

/// Derives a command's key from its subject. Its position would change once a part of the request is done.
pub(crate) fn derive_key(key: Option<RequestKey>, subject: [u128; 3]) -> Option<RequestKey> {
    let key = key?;
    let hash = blake3::hash(subject.map(u128::to_le_bytes).as_flattened());
    Some(RequestKey { id: key.id ^ u128::from_le_bytes(*hash.as_bytes().first_chunk()?), body: key.body })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_action_gets_a_distinct_key() {
        let key = RequestKey { id: 7, body: 9 };
        let keys: BTreeSet<u128> = (0..5_000).map(|nth| derive_idempotency_key(key, nth).id).collect();
        assert_eq!(keys.len(), 5_000);
        assert!(!keys.contains(&key.id));
        assert_eq!(derive_idempotency_key(key, 3), derive_idempotency_key(key, 3));
    }
}
