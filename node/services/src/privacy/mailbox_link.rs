//! The e-mailed link with which a guest downloads or erases all data under their e-mail address.
//!
//! The link proves the mailbox. Its token is the encrypted e-mail address with an expiry time, so nothing is stored.

use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::customers::contact::ContactDetails;
use marquee_ledger::privacy::erasure::RetainedData;
use marquee_state::accounts::EmailAddress;
use marquee_state::keys::SecretKey;
use marquee_state::messages::{Command, DirectEmail, DirectSubject};

use super::download::{Download, read_retained};
use super::erasure::ErasureOptions;
use super::inventory::PersonalData;
use super::subjects::MailboxRequest;
use crate::accounts::recovery::DEDUP_WINDOW_MS;
use crate::context::seller_host::HostCipher;
use crate::sales::SalesService;
use crate::{Problem, RequestContext, kinds};

/// How long a link is valid after it was requested, in milliseconds.
const LIFETIME_MS: u64 = 3_600_000;
const PURPOSE: &str = "marquee 2027 link to a guest's personal data";

/// The data under the e-mail address of a valid link.
pub struct GuestData {
    /// The e-mail address that the link was sent to.
    pub email: EmailAddress,
    /// The guest's records.
    pub data: PersonalData,
    /// The data that an erasure leaves for now.
    pub retained: RetainedData,
}

/// The content of a guest's download.
pub struct GuestDownload {
    /// The e-mail address that the link was sent to.
    pub email: EmailAddress,
    /// The guest's records.
    pub download: Download,
    /// The contact details at those sellers who know nobody else under the e-mail address.
    pub details: Vec<ContactDetails>,
}

/// Returns the token of a link that expires at `until_ms`, or `None` if the encryption fails.
#[must_use]
pub fn link_token(secret: &SecretKey, email: &EmailAddress, until_ms: u64) -> Option<String> {
    cipher(secret).encrypt(PURPOSE, &[&until_ms.to_be_bytes(), email.as_str().as_bytes()].concat())
}

/// Lists the data that a link gives access to.
///
/// # Errors
/// `not-found` if the link is forged or has expired, `forbidden` if too many names share the e-mail address, or if a
/// leader is unavailable.
#[compile_once]
pub async fn review(context: &RequestContext, token: &str) -> Result<GuestData, Problem> {
    let email = verify(context, token)?;
    let mut data = find_own(context.selling(), &email).await?;
    let (retained, gaps) = read_retained(context.replica(), &data).await;
    data.gaps.venues.extend(gaps.unreachable);
    Ok(GuestData { email, data, retained })
}

/// Erases the data that a link gives access to, and returns it.
///
/// # Errors
/// See [`review`].
#[compile_once]
pub async fn erase(context: &RequestContext, token: &str) -> Result<GuestData, Problem> {
    let guest = review(context, token).await?;
    context.selling().erase_data(&guest.data, ErasureOptions::default()).await?;
    Ok(guest)
}

/// Reads the data that a link gives access to, for a download.
///
/// # Errors
/// See [`review`].
#[compile_once]
pub async fn download(context: &RequestContext, token: &str) -> Result<GuestDownload, Problem> {
    let email = verify(context, token)?;
    let mut download = Download::load(context.replica(), find_own(context.selling(), &email).await?).await?;
    let details = download.release_details(context.selling(), &email, None).await;
    Ok(GuestDownload { email, download, details })
}

/// E-mails the link, unless a complete search finds no guest under the e-mail address.
#[compile_once]
pub(crate) async fn send_link(
    selling: &SalesService,
    to: EmailAddress,
    language: &str,
) -> Result<(), Failure> {
    let data = find(selling, &to).await?;
    if data.is_empty() && data.gaps.is_empty() {
        return Ok(());
    }
    let replica = &selling.0.replica;
    let about = DirectSubject::PersonalDataLink(replica.now_ms() + LIFETIME_MS);
    let window = (replica.now_ms() / DEDUP_WINDOW_MS).to_be_bytes();
    let draft = DirectEmail::new(to, language, about, &[b"personal data", &window]);
    replica.submit(None, Command::Queue(Box::new(draft))).await.map(drop)
}

async fn find(selling: &SalesService, email: &EmailAddress) -> Result<PersonalData, Failure> {
    selling.find_guest_data(email, selling.seller_selection(None), MailboxRequest::Link).await
}

/// The owner of an agency's or a placeholder mailbox has no right to the data of all who were booked under it.
async fn find_own(selling: &SalesService, email: &EmailAddress) -> Result<PersonalData, Problem> {
    let data = find(selling, email).await?;
    if data.has_too_many_names(email) {
        return Err(Problem::forbidden("too many people share this e-mail address; contact support"));
    }
    Ok(data)
}

fn verify(context: &RequestContext, token: &str) -> Result<EmailAddress, Problem> {
    let parse = || {
        let bytes = cipher(context.node().request_secret()).decrypt(PURPOSE, token)?;
        let (until_ms, email) = bytes.split_first_chunk()?;
        let email: EmailAddress = std::str::from_utf8(email).ok()?.parse().ok()?;
        (context.now_ms() < u64::from_be_bytes(*until_ms)).then_some(email)
    };
    parse().ok_or_else(|| Problem::new(kinds::NOT_FOUND))
}

fn cipher(secret: &SecretKey) -> HostCipher {
    HostCipher(blake3::derive_key(PURPOSE, secret.as_slice()))
}
