//! Responds to TLS-ALPN-01 challenges (RFC 8737).
//!
//! If several nodes share a domain name, the CA may connect to any of them. A node therefore gossips its pending
//! challenges, and every node responds to them. Responding proves control of the name, so each gossiped
//! challenge carries a MAC under a cluster secret that confined box offices do not have. It also expires, so that
//! a box office cannot block renewals by repeating an old challenge.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use data_encoding::HEXLOWER;
use jiff::Timestamp;
use marquee_http::listener::tls::PublicCertificate;
use marquee_replication::gossip::Gossip;
use marquee_state::keys::SecretKey;
use parking_lot::Mutex;
use rcgen::{CertificateParams, CustomExtension, KeyPair};
use rustls::crypto::ring::sign::any_supported_type;
use rustls::pki_types::{PrivateKeyDer, PrivatePkcs8KeyDer};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;

use super::order::ORDER_TIMEOUT;

/// The ALPN protocol with which the CA requests the challenge certificate.
pub(crate) const ACME_PROTOCOL: &[u8] = b"acme-tls/1";
/// The time allowed for gossip to bring a challenge to all nodes.
const PROPAGATION_DELAY: Duration = Duration::from_secs(5);
/// The longest wait, in seconds, for another node to finish validating the same name.
const PEER_WAIT_SECONDS_MAX: u32 = 60;

/// SHA-256 hash of a challenge's key authorization.
pub(super) type Digest = [u8; 32];

/// A certificate resolver that serves challenge certificates to the CA, and the public certificate to all
/// other clients.
pub(crate) struct Challenges {
    served: Arc<PublicCertificate>,
    /// This node's pending challenges, by domain name.
    own: Mutex<BTreeMap<String, Digest>>,
    gossip: Option<Gossip>,
    mac_key: SecretKey,
}

/// Withdraws the challenges of one order when dropped.
pub(super) struct PendingChallenges<'a> {
    challenges: &'a Challenges,
    domains: Vec<String>,
}

impl Challenges {
    pub(crate) fn new(served: Arc<PublicCertificate>, gossip: Option<Gossip>, secret: &[u8; 32]) -> Self {
        let mac_key = SecretKey::new(blake3::derive_key("marquee 2026 ACME challenges", secret));
        Self { served, own: Mutex::default(), gossip, mac_key }
    }

    /// Starts the validation phase of an order.
    pub(super) const fn begin(&self) -> PendingChallenges<'_> {
        PendingChallenges { challenges: self, domains: Vec::new() }
    }

    /// Returns the pending challenge for `domain`. If several nodes have one, the lowest node id wins on every
    /// node, so that one of the orders succeeds.
    fn find(&self, domain: &str) -> Option<Digest> {
        let gossiped = self.gossip.as_ref().and_then(|gossip| {
            let nodes = Arc::clone(&gossip.watch_values().borrow());
            let key = gossip_key(domain);
            let now = Timestamp::now().as_second();
            nodes.values().find_map(|values| self.decode(domain, values.get(&key)?, now))
        });
        gossiped.or_else(|| self.own.lock().get(domain).copied())
    }

    /// Formats a challenge for gossip. `now` is in Unix seconds.
    fn encode(&self, domain: &str, digest: &Digest, now: i64) -> String {
        let expires_at = now.saturating_add_unsigned(ORDER_TIMEOUT.as_secs());
        format!("{} {expires_at} {}", HEXLOWER.encode(digest), self.mac(domain, digest, expires_at))
    }

    fn decode(&self, domain: &str, value: &str, now: i64) -> Option<Digest> {
        let (digest, rest) = value.split_once(' ')?;
        let (expires_at, mac) = rest.split_once(' ')?;
        let digest = Digest::try_from(HEXLOWER.decode(digest.as_bytes()).ok()?).ok()?;
        let expires_at: i64 = expires_at.parse().ok()?;
        // `Hash` compares in constant time.
        let is_authentic = blake3::Hash::from_hex(mac).ok()? == self.mac(domain, &digest, expires_at);
        (is_authentic && now < expires_at).then_some(digest)
    }

    fn mac(&self, domain: &str, digest: &Digest, expires_at: i64) -> blake3::Hash {
        let mut hasher = blake3::Hasher::new_keyed(&self.mac_key);
        hasher.update(digest).update(&expires_at.to_be_bytes()).update(domain.as_bytes()).finalize()
    }
}

impl ResolvesServerCert for Challenges {
    fn resolve(&self, client: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        if !client.alpn().is_some_and(|protocols| protocols.eq([ACME_PROTOCOL])) {
            return self.served.resolve(client);
        }
        let domain = client.server_name()?.to_ascii_lowercase();
        challenge_certificate(&domain, &self.find(&domain)?).map(Arc::new)
    }
}

impl fmt::Debug for Challenges {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Challenges").finish_non_exhaustive()
    }
}

impl PendingChallenges<'_> {
    /// Publishes a challenge, and returns when the other nodes should be able to respond to it.
    pub(super) async fn publish(&mut self, domain: &str, digest: Digest) {
        let challenges = self.challenges;
        for _second in 0..PEER_WAIT_SECONDS_MAX {
            if challenges.find(domain).is_none() {
                break;
            }
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        self.domains.push(domain.to_owned());
        challenges.own.lock().insert(domain.to_owned(), digest);
        if let Some(gossip) = &challenges.gossip {
            gossip.set(&gossip_key(domain), challenges.encode(domain, &digest, Timestamp::now().as_second()));
            tokio::time::sleep(PROPAGATION_DELAY).await;
        }
    }
}

impl Drop for PendingChallenges<'_> {
    fn drop(&mut self) {
        for domain in &self.domains {
            self.challenges.own.lock().remove(domain);
            if let Some(gossip) = &self.challenges.gossip {
                gossip.remove(&gossip_key(domain));
            }
        }
    }
}

fn gossip_key(domain: &str) -> String {
    format!("acme/{domain}")
}

fn challenge_certificate(domain: &str, digest: &Digest) -> Option<CertifiedKey> {
    let mut params = CertificateParams::new([domain.to_owned()]).ok()?;
    params.custom_extensions.push(CustomExtension::new_acme_identifier(digest));
    let key = KeyPair::generate().ok()?;
    let certificate = params.self_signed(&key).ok()?;
    let key = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(key.serialize_der()));
    // `CertifiedKey::from_der` would reject the challenge's critical extension.
    Some(CertifiedKey::new(vec![certificate.der().clone()], any_supported_type(&key).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gossiped_challenge_is_valid_only_for_its_domain_cluster_secret_and_lifetime() {
        let node = |secret: u8| Challenges::new(Arc::default(), None, &[secret; 32]);
        let value = node(1).encode("a.example", &[7; 32], 1_000);
        assert_eq!(node(1).decode("a.example", &value, 1_599), Some([7; 32]));
        assert_eq!(node(1).decode("b.example", &value, 1_000), None);
        assert_eq!(node(2).decode("a.example", &value, 1_000), None);
        assert_eq!(node(1).decode("a.example", &value[..80], 1_000), None);
        assert_eq!(node(1).decode("a.example", &value, 1_600), None);
        assert_eq!(node(1).decode("a.example", &value.replace(" 1600 ", " 9999 "), 1_600), None);
    }

    #[tokio::test]
    async fn challenges_are_withdrawn_when_the_order_ends() {
        let challenges = Challenges::new(Arc::default(), None, &[1; 32]);
        let mut pending = challenges.begin();
        let mut concurrent = challenges.begin();
        pending.publish("a.example", [7; 32]).await;
        assert_eq!((challenges.find("a.example"), challenges.find("b.example")), (Some([7; 32]), None));
        concurrent.publish("b.example", [8; 32]).await;
        drop(pending);
        assert_eq!((challenges.find("a.example"), challenges.find("b.example")), (None, Some([8; 32])));
    }
}
