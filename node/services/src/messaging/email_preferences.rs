//! E-mail preferences, and the unsubscribe links that change them without signing in.
//!
//! A link contains a hash of the e-mail address, never the address itself, and the e-mail's topic. It is
//! signed with the cluster's secret. It never expires, so that an old e-mail can still be used to
//! unsubscribe.
//!
//! A reply to a seller quotes the link. Such a link names a separate mailbox for that seller, so it can neither read
//! nor change any other preferences.

use data_encoding::BASE64URL_NOPAD;
use marquee_cluster::queries::accounts::AccountById;
use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::{AccountId, OrganizationId};
use marquee_state::accounts::EmailAddress;
use marquee_state::keys::SecretKey;
use marquee_state::messages::{Command, MailboxId, MessageDraft, OptOutScope, OptOuts, Topic};
use marquee_state::partition::Partition;
use subtle::ConstantTimeEq;

use crate::messaging::queries::OptOutsQuery;
use crate::messaging::queueing::submit_message_command;
use crate::organizations::payouts::payment_blocks::seller_id;

/// The topics that a recipient can stop for one seller.
pub const SELLER_TOPICS: [Topic; 3] = [Topic::Reminders, Topic::Announcements, Topic::Returns];

const PAYLOAD_BYTES: usize = 4 + 8 + 16 + 1;
const MAC_BYTES: usize = 16;

/// An unsubscribe link, which authorizes changing a mailbox's e-mail preferences.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UnsubscribeLink {
    /// The recipient's mailbox.
    pub at: MailboxId,
    /// The recipient's account, if any.
    pub account: Option<AccountId>,
    /// The topic of the e-mail.
    pub topic: Topic,
}

impl UnsubscribeLink {
    /// Returns the link's token, signed with the cluster's `secret`.
    #[must_use]
    pub fn token(&self, secret: &SecretKey) -> String {
        let mut bytes = self.payload().to_vec();
        bytes.extend(mac(secret, &self.payload()));
        BASE64URL_NOPAD.encode(&bytes)
    }

    /// Parses a token. Returns `None` if it is malformed or forged.
    #[must_use]
    pub fn from_token(token: &str, secret: &SecretKey) -> Option<Self> {
        let bytes = BASE64URL_NOPAD.decode(token.as_bytes()).ok()?;
        let (body, signed) = bytes.split_first_chunk::<PAYLOAD_BYTES>()?;
        let is_ours = signed.len() == MAC_BYTES && bool::from(mac(secret, body).ct_eq(signed));
        if is_ours { Self::from_payload(body) } else { None }
    }

    fn payload(&self) -> [u8; PAYLOAD_BYTES] {
        let mut body = [0; PAYLOAD_BYTES];
        body[..4].copy_from_slice(&self.at.shard.to_be_bytes());
        body[4..12].copy_from_slice(&self.at.hash.to_be_bytes());
        body[12..28].copy_from_slice(&self.account.map_or(0, |account| account.0).to_be_bytes());
        body[28] = self.topic.bit();
        body
    }

    fn from_payload(body: &[u8; PAYLOAD_BYTES]) -> Option<Self> {
        let number = |bytes: &[u8]| bytes.iter().fold(0, |sum: u128, byte| sum << 8 | u128::from(*byte));
        let at = MailboxId {
            shard: u32::try_from(number(&body[..4])).ok()?,
            hash: u64::try_from(number(&body[4..12])).ok()?,
        };
        let account = Some(number(&body[12..28])).filter(|account| *account != 0).map(AccountId);
        let topic = Topic::ALL.into_iter().find(|topic| topic.bit() == body[28])?;
        Some(Self { at, account, topic })
    }
}

fn mac(secret: &SecretKey, body: &[u8; PAYLOAD_BYTES]) -> [u8; MAC_BYTES] {
    let key = blake3::derive_key("marquee 2026 link to choose what is written", &**secret);
    let mut mac = [0; MAC_BYTES];
    mac.copy_from_slice(&blake3::keyed_hash(&key, body).as_bytes()[..MAC_BYTES]);
    mac
}

/// Returns a message's seller, and the link that covers only that seller. Returns `None` outside [`SELLER_TOPICS`].
#[must_use]
pub fn seller_link(replica: &Replica, draft: &MessageDraft) -> Option<(OrganizationId, UnsubscribeLink)> {
    let topic = draft.about.topic()?;
    if !SELLER_TOPICS.contains(&topic) {
        return None;
    }
    let seller = seller_id(&replica.catalog_cache().read(), draft.performance?)?;
    let at = seller_mailbox(MailboxId::from_email(&draft.to), seller);
    Some((seller, UnsubscribeLink { at, account: None, topic }))
}

/// Returns the link that covers one seller, if the recipient has opted out of any of that seller's e-mails.
/// `replica` must hold the recipient's shard.
///
/// # Errors
/// Fails on a storage error.
pub fn resubscribe_link(
    replica: &Replica,
    to: &EmailAddress,
    seller: OrganizationId,
) -> Result<Option<UnsubscribeLink>, Failure> {
    let at = seller_mailbox(MailboxId::from_email(to), seller);
    let opt_outs = replica.snapshot()?.messages().opt_outs(at, None)?;
    let topic = SELLER_TOPICS.into_iter().find(|topic| opt_outs.has(*topic));
    Ok(topic.map(|topic| UnsubscribeLink { at, account: None, topic }))
}

/// Derives the key of an e-mail address's opt-outs from one seller. It is stored, so the derivation must never change.
pub(crate) fn seller_mailbox(at: MailboxId, seller: OrganizationId) -> MailboxId {
    let mut hasher = blake3::Hasher::new();
    hasher.update(&at.hash.to_be_bytes()).update(&seller.owner().0.to_be_bytes());
    let mut hash = [0; 8];
    hasher.finalize_xof().fill(&mut hash);
    MailboxId { shard: at.shard, hash: u64::from_be_bytes(hash) }
}

/// Returns the topics from which an account or guest has unsubscribed at a mailbox.
///
/// # Errors
/// If the mailbox's group does not respond.
pub async fn fetch_opt_outs(
    replica: &Replica,
    at: MailboxId,
    account: Option<AccountId>,
) -> Result<OptOuts, Failure> {
    let group = replica.context().owning_group(Partition::Shard(at.shard), replica.id());
    replica.context().query(group, OptOutsQuery { at, account }).await
}

/// Returns the opt-outs stored for the account's current e-mail address, if that differs from the mailbox
/// `at`. They also apply to `at`, because e-mails about tickets go to the e-mail address on the order, which
/// can differ from the account's.
///
/// # Errors
/// If the account's group or its mailbox's group does not respond.
pub(crate) async fn opt_outs_at_current_email(
    replica: &Replica,
    at: MailboxId,
    account: AccountId,
) -> Result<OptOuts, Failure> {
    let known = replica.query_shard(account.partition(), AccountById(account)).await?;
    let present = known.map(|known| MailboxId::from_email(&known.email)).filter(|present| *present != at);
    let Some(present) = present else { return Ok(OptOuts::default()) };
    replica.query_shard(present.shard, OptOutsQuery { at: present, account: Some(account) }).await
}

/// Stores the topics from which a recipient has unsubscribed.
///
/// # Errors
/// If the group does not respond.
#[compile_once]
pub async fn set_opt_outs(
    replica: &Replica,
    at: MailboxId,
    by: OptOutScope,
    unwanted: OptOuts,
) -> Result<(), Failure> {
    let choose = |unwanted| submit_message_command(replica, Command::Choose { at, by, unwanted });
    choose(unwanted).await
}

/// Unsubscribes everyone at a mailbox from a topic.
///
/// # Errors
/// If the group does not respond.
pub async fn unsubscribe(replica: &Replica, at: MailboxId, topic: Topic) -> Result<(), Failure> {
    submit_message_command(replica, Command::Refuse { at, topic }).await
}

/// Keeps a seller's unwanted e-mails stopped when that seller gives a person's bookings another e-mail address. Call it
/// before the change. It is safe to repeat.
///
/// The old mailbox's opt-outs from all sellers are copied too, but only for this seller, who must not decide what the
/// new mailbox gets from others.
///
/// # Errors
/// If the group of either mailbox does not respond.
#[compile_once]
pub(crate) async fn copy_seller_opt_outs(
    replica: &Replica,
    seller: OrganizationId,
    from: &str,
    to: &str,
) -> Result<(), Failure> {
    let Some((from, to)) = changed_mailboxes(from, to) else { return Ok(()) };
    let target = seller_mailbox(to, seller);
    add_seller_topics(replica, seller_mailbox(from, seller), target).await?;
    add_seller_topics(replica, from, target).await
}

/// Copies the opt-outs from each seller at a venue to an account's new e-mail address. Call it before the account's
/// bookings there follow. It is safe to repeat.
///
/// # Errors
/// If the group of either mailbox does not respond.
pub(crate) async fn copy_venue_opt_outs(
    replica: &Replica,
    venue: u32,
    from: &str,
    to: &str,
) -> Result<(), Failure> {
    let Some((from, to)) = changed_mailboxes(from, to) else { return Ok(()) };
    let sellers: Vec<OrganizationId> = replica
        .catalog_cache()
        .read()
        .sellers_and_venues()
        .filter_map(|(seller, at)| (at.partition() == venue).then_some(seller))
        .collect();
    for seller in sellers {
        add_seller_topics(replica, seller_mailbox(from, seller), seller_mailbox(to, seller)).await?;
    }
    Ok(())
}

/// Returns `None` if both texts name one mailbox, or if either is no e-mail address.
fn changed_mailboxes(from: &str, to: &str) -> Option<(MailboxId, MailboxId)> {
    let from = MailboxId::from_email(&from.parse::<EmailAddress>().ok()?);
    let to = MailboxId::from_email(&to.parse::<EmailAddress>().ok()?);
    (from != to).then_some((from, to))
}

/// Unsubscribes `to` from the [`SELLER_TOPICS`] that `from` has stopped. It never resubscribes.
async fn add_seller_topics(replica: &Replica, from: MailboxId, to: MailboxId) -> Result<(), Failure> {
    let stopped = fetch_opt_outs(replica, from, None).await?;
    for topic in SELLER_TOPICS {
        if stopped.has(topic) {
            unsubscribe(replica, to, topic).await?;
        }
    }
    Ok(())
}

/// Copies an account's opt-outs to its new e-mail address before the change, so that no unwanted e-mail is
/// sent there.
///
/// # Errors
/// If a group does not respond.
async fn copy_opt_outs(
    replica: &Replica,
    account: AccountId,
    from: &EmailAddress,
    to: &EmailAddress,
) -> Result<(), Failure> {
    let chosen = fetch_opt_outs(replica, MailboxId::from_email(from), Some(account)).await?;
    if chosen == OptOuts::default() {
        return Ok(());
    }
    set_opt_outs(replica, MailboxId::from_email(to), OptOutScope::Account(account), chosen).await
}

/// Clears an account's opt-outs at its previous e-mail address. From then on, those at its current address
/// apply ([`opt_outs_at_current_email`]).
///
/// # Errors
/// If the group does not respond.
async fn clear_opt_outs(replica: &Replica, account: AccountId, from: &EmailAddress) -> Result<(), Failure> {
    let at = MailboxId::from_email(from);
    let own = fetch_opt_outs(replica, at, Some(account)).await?;
    let others = fetch_opt_outs(replica, at, None).await?;
    if own == others {
        return Ok(());
    }
    set_opt_outs(replica, at, OptOutScope::Account(account), others).await
}

/// Calls [`copy_opt_outs`] before an e-mail address change. A failure is logged and does not block the change.
pub(crate) async fn before_email_change(
    replica: &Replica,
    account: AccountId,
    from: &EmailAddress,
    to: &EmailAddress,
) {
    if from.folded() != to.folded()
        && let Err(failure) = copy_opt_outs(replica, account, from, to).await
    {
        tracing::warn!(%account, %failure, "failed to copy an account's e-mail preferences to its new address; it will receive all topics \
         there");
    }
}

/// Calls [`clear_opt_outs`] after an e-mail address change. A failure is only logged.
pub(crate) async fn after_email_change(
    replica: &Replica,
    account: AccountId,
    from: &EmailAddress,
    to: &EmailAddress,
) {
    if from.folded() != to.folded()
        && let Err(failure) = clear_opt_outs(replica, account, from).await
    {
        tracing::warn!(%account, %failure, "failed to clear an account's e-mail preferences at its previous address");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_recipient_and_seller_have_their_own_mailbox_in_the_recipients_shard() {
        let mailbox = |hash, owner| {
            seller_mailbox(MailboxId { shard: 3, hash }, OrganizationId::from_owner(AccountId(owner)))
        };
        assert_ne!(mailbox(1, 1), mailbox(1, 2));
        assert_ne!(mailbox(1, 1), mailbox(2, 1));
        assert_eq!(mailbox(1, 1).shard, 3);
    }

    #[test]
    fn link_round_trips_and_cannot_be_forged() {
        let ours = SecretKey::new([7; 32]);
        let others = SecretKey::new([8; 32]);
        let at = MailboxId::from_email(&"ann@example.com".parse().unwrap());
        for (account, topic) in [(None, Topic::Reminders), (Some(AccountId(u128::MAX)), Topic::Announcements)]
        {
            let link = UnsubscribeLink { at, account, topic };
            let token = link.token(&ours);
            assert_eq!(UnsubscribeLink::from_token(&token, &ours), Some(link));
            assert_eq!(UnsubscribeLink::from_token(&token, &others), None);
            for wrong in ["", "x", &token[1..], &format!("{token}AAAA")] {
                assert_eq!(UnsubscribeLink::from_token(wrong, &ours), None, "{wrong}");
            }
        }
    }
}
