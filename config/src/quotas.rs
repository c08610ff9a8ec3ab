//! Quotas on the catalog data that an organizer can store, and on the e-mails, SMS and free bookings that visitors
//! can cause.

use serde::Deserialize;

use crate::ByteSize;

/// Quotas per organizer. Zero means no limit. Operators are exempt, and past seasons do not count.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CatalogQuotas {
    /// Maximum number of venues. Default: 2,000.
    pub venues: u64,
    /// Maximum number of halls. Default: 20,000.
    pub halls: u64,
    /// Maximum number of seats in all versions of all seat maps. Default: 20,000,000.
    pub seats: u64,
    /// Maximum number of events, including drafts. Default: 100,000.
    pub events: u64,
    /// Maximum number of performances. Default: 2,000,000.
    pub performances: u64,
    /// Maximum total size of the stored images of events and venues. Default: 20 GiB.
    pub images: ByteSize,
    /// The quota on the catalog of an organizer account's own organization. 0 means no limit.
    pub size: ByteSize,
    /// The same quota for an approved organization that was created by sign-up.
    pub signed_up_size: ByteSize,
    /// The same quota before approval.
    pub applicant_size: ByteSize,
    /// The allowance of imported orders with an e-mail address, for an organizer account. 0 means no limit.
    pub imported_emails: u64,
    /// The same allowance for an organization that was created by sign-up.
    pub signed_up_imported_emails: u64,
}

impl Default for CatalogQuotas {
    fn default() -> Self {
        Self {
            venues: 2_000,
            halls: 20_000,
            seats: 20_000_000,
            events: 100_000,
            performances: 2_000_000,
            images: ByteSize::mib(20 * 1_024),
            size: ByteSize::mib(1_024),
            signed_up_size: ByteSize::mib(32),
            applicant_size: ByteSize::kib(256),
            imported_emails: 500_000,
            signed_up_imported_emails: 25_000,
        }
    }
}

/// Quotas on the e-mails, SMS and free bookings that visitors can cause. 0 disables a quota.
///
/// A network is an IPv4 address or an IPv6 /64.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct VisitorQuotas {
    /// Maximum seats in free bookings per performance and network, in 30 days, in a hall of any size.
    /// If unset, the limit is 200, rises to 2 % of capacity in a large hall, and falls to half of capacity in a
    /// small one, but not below 30.
    pub free_seats_per_network: Option<u32>,
    /// Maximum free bookings per recipient and day. Default: 20.
    pub free_bookings_per_recipient: u32,
    /// Maximum accepted transfers per ticket and day. Default: 5.
    pub transfers_per_ticket: u32,
    /// Maximum accepted transfers per recipient and day. Default: 100.
    pub transfers_per_recipient: u32,
    /// Maximum requests per account and day to change its e-mail address. Default: 10.
    pub email_changes_per_account: u32,
    /// Maximum e-mails per network and day. Free bookings and accepted transfers are counted together;
    /// sign-ups, e-mail address changes and support questions are counted together. Default: 2,000.
    pub emails_per_network: u32,
    /// Maximum verification codes per phone number and day. Default: 5.
    pub codes_per_number: u32,
    /// Maximum phone verification codes per network and day. Default: 200.
    pub codes_per_network: u32,
    /// The cluster's daily SMS budget. Verification codes are limited to half of it. They and SMS about
    /// cancellations and time changes are sent even if it is used up. Default: 10,000.
    pub sms_per_day: u32,
}

impl Default for VisitorQuotas {
    fn default() -> Self {
        Self {
            free_seats_per_network: None,
            free_bookings_per_recipient: 20,
            transfers_per_ticket: 5,
            transfers_per_recipient: 100,
            email_changes_per_account: 10,
            emails_per_network: 2_000,
            codes_per_number: 5,
            codes_per_network: 200,
            sms_per_day: 10_000,
        }
    }
}
