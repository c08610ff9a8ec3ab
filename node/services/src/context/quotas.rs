//! Quotas on requests that send an e-mail or SMS to a recipient of the caller's choice, or book free seats.
//!
//! A request is counted before it is carried out, so that it can be rejected instead of losing its message, and
//! concurrent requests cannot exceed a quota. It is uncounted if it is then rejected for another reason.
//!
//! In this module, `network` is `None` for staff and exempt networks; see
//! `RequestContext::buyer_network`.

use std::time::Duration;

use marquee_config::VisitorQuotas;
use marquee_ledger::checkout::guest_list::Guest;
use marquee_ledger::command::PaymentChoice;
use marquee_ledger::holds::person;
use marquee_ledger::orders::order::{BANK_TRANSFER_GATEWAY, Buyer};
use marquee_ledger::{AccountId, OrganizationId, PerformanceId, RequestKey, TicketId};
use marquee_state::accounts::{Account, Claims, EmailAddress};
use marquee_state::messages::MessageDraft;
use marquee_state::messages::phone::PhoneNumber;
use marquee_state::messages::quotas::{QuotaCharge, QuotaKind};
use marquee_state::messages::sms_push::CODES_PER_DAY_MAX;

use crate::context::access::is_team_member;
use crate::holds::unpaid_limit::ClientNetwork;
use crate::messaging::quotas;
use crate::problem::Problem;
use crate::problem::kinds::ProblemKind;
use crate::{NodeServices, kinds};

/// The quota of an IPv6 /48 as a multiple of that of a /64.
const IPV6_SITE_MULTIPLIER: u32 = 4;
/// The e-mails of all visitors of a Website key, as a multiple of the quota of a network.
const WEBSITE_MULTIPLIER: u32 = 4;
/// The free seats per network and performance if the operator sets no limit, before adjusting for the hall.
const DEFAULT_FREE_SEATS: u32 = 200;
/// By default, a network may always book 1/`HALL_SHARE_DIVISOR` of a hall for free.
const HALL_SHARE_DIVISOR: u32 = 50;
/// By default, a network may book at most half of a hall for free, but never less than a school class.
const MIN_FREE_SEAT_CAP: u32 = 30;
/// Invitations per account and day to organizations that are not approved.
const APPLICANT_INVITATIONS_MAX: u32 = 5;
/// The timeout for checking whether a recipient is the caller's own verified e-mail address.
const ACCOUNT_LOOKUP_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum number of complimentary orders that one member or API key may e-mail per day.
const COMP_ORDERS_PER_ACCOUNT: u32 = 500;
/// The payment links that a venue can send, and a mailbox can receive, per day.
const PAYMENT_LINKS_PER_VENUE: u32 = 1_000;
const PAYMENT_LINKS_PER_RECIPIENT: u32 = 20;
/// The links to confirm a customer's e-mail address that a seller can send, and a mailbox can receive, per day.
const CUSTOMER_EMAILS_PER_SELLER: u32 = 1_000;
const CUSTOMER_EMAILS_PER_RECIPIENT: u32 = 10;
/// Maximum number of imported orders that one organization may e-mail per day.
pub(crate) const IMPORT_EMAILS_PER_SELLER: u32 = 10_000;
/// Maximum number of e-mails about its imported orders that one organization may send to one mailbox per day.
const IMPORT_EMAILS_PER_RECIPIENT: u32 = 20;
/// Reminders and announcements stop earlier, so that they cannot delay the notice of a cancellation.
const OPTIONAL_IMPORT_EMAILS_PER_RECIPIENT: u32 = 15;
/// Maximum number of orders by bank transfer per mailbox and day.
const BANK_TRANSFERS_PER_PERSON: u32 = 10;

/// The quotas that one request counts toward.
pub struct Quotas<'a> {
    node: &'a dyn NodeServices,
    /// Each charge with the name of its quota and the problem to report if it is exceeded.
    charges: Vec<(QuotaCharge, &'static str, &'static ProblemKind)>,
}

impl<'a> Quotas<'a> {
    /// Returns the quotas for a sign-up or a support question, which sends one e-mail.
    #[must_use]
    pub(crate) fn for_email(node: &'a dyn NodeServices, network: Option<ClientNetwork>) -> Self {
        let mut all = Self::none(node);
        all.add_network_email(QuotaKind::AccountMessages, network);
        all
    }

    /// Returns the quotas for changing one's own e-mail address to `to`.
    #[must_use]
    pub(crate) fn for_email_change(
        node: &'a dyn NodeServices,
        network: Option<ClientNetwork>,
        account: &Account,
        to: &EmailAddress,
    ) -> Self {
        if !node.settings().cluster.mail.is_enabled() || account.email.folded() == to.folded() {
            return Self::none(node);
        }
        let mut all = Self::for_email(node, network);
        // The sender is identified by mailbox, which stays the same if the account is deleted and created again.
        let sender = mailbox(&account.email);
        let max = settings(node).email_changes_per_account;
        all.add(QuotaKind::AccountMessages, "email_changes_per_account", sender.as_bytes(), 1, max);
        all
    }

    /// Returns the quotas for an invitation to an organization.
    #[must_use]
    pub(crate) fn for_invitation(node: &'a dyn NodeServices, sender: AccountId) -> Self {
        let mut all = Self::none(node);
        let max = node.settings().cluster.organizations.invitations_per_account;
        all.add(QuotaKind::AccountMessages, "invitations_per_account", &sender.0.to_be_bytes(), 1, max);
        all
    }

    /// Like [`for_invitation`](Self::for_invitation), with a lower limit for an organization that is not approved.
    pub(crate) fn for_invitation_to(
        node: &'a dyn NodeServices,
        organization: OrganizationId,
        sender: AccountId,
    ) -> Self {
        let mut all = Self::for_invitation(node, sender);
        if !node.replica().catalog_cache().read().organizations().status(organization).is_approved() {
            let kind = QuotaKind::AccountMessages;
            let subject = sender.0.to_be_bytes();
            all.add(kind, "invitations_per_applicant", &subject, 1, APPLICANT_INVITATIONS_MAX);
        }
        all
    }

    /// Returns the quotas for sending a verification code to a phone number.
    #[must_use]
    pub(crate) fn for_phone_code(
        node: &'a dyn NodeServices,
        network: Option<ClientNetwork>,
        account: &Account,
        number: &PhoneNumber,
    ) -> Self {
        let mut all = Self::none(node);
        let limits = settings(node);
        let kind = QuotaKind::AccountMessages;
        let name = "codes_per_account";
        let sender = mailbox(&account.email);
        let subject = all.subject(name, sender.as_bytes());
        let by_sender = QuotaCharge { kind, subject, amount: 1, max: CODES_PER_DAY_MAX as u32 };
        all.charges.push((by_sender, name, kinds::CODES_ENOUGH));
        all.add(kind, "codes_per_number", number.as_str().as_bytes(), 1, limits.codes_per_number);
        for (range, networks) in network_ranges(network) {
            all.add(kind, "codes_per_network", &range, 1, limits.codes_per_network.saturating_mul(networks));
        }
        // A code counts toward the SMS budget, but only the limit on codes can reject it.
        for charge in [QuotaCharge::sms(0), QuotaCharge::sms_code(limits.sms_per_day)] {
            all.charges.push((charge, "sms_per_day", kinds::MESSAGE_QUOTA));
        }
        all
    }

    /// Returns the quotas for accepting a ticket transfer, which e-mails the ticket to `holder`.
    pub(crate) async fn for_transfer(
        node: &'a dyn NodeServices,
        network: Option<ClientNetwork>,
        ticket: TicketId,
        holder: &Buyer,
    ) -> Self {
        let mut all = Self::none(node);
        let limits = settings(node);
        let kind = QuotaKind::TicketEmails;
        if !node.settings().cluster.mail.is_enabled() {
            return all;
        }
        all.add(kind, "transfers_per_ticket", &ticket.0.to_be_bytes(), 1, limits.transfers_per_ticket);
        if network.is_some() {
            let recipient = recipient_key(node, holder).await;
            all.add(kind, "transfers_per_recipient", &recipient, 1, limits.transfers_per_recipient);
            all.add_network_email(kind, network);
        }
        all
    }

    /// Returns the quotas for a buyer's correction of their e-mail address. Like a transfer, it e-mails tickets
    /// to a recipient of the caller's choice.
    pub(crate) async fn for_buyer_correction(
        node: &'a dyn NodeServices,
        network: Option<ClientNetwork>,
        buyer: &Buyer,
    ) -> Self {
        let mut all = Self::none(node);
        let kind = QuotaKind::TicketEmails;
        if network.is_some() {
            let recipient = recipient_key(node, buyer).await;
            all.add(kind, "transfers_per_recipient", &recipient, 1, settings(node).transfers_per_recipient);
            all.add_network_email(kind, network);
        }
        all
    }

    /// Returns the quotas for booking `seats` seats of a performance without paying.
    pub(crate) async fn for_free_booking(
        node: &'a dyn NodeServices,
        network: ClientNetwork,
        performance: PerformanceId,
        seats: u32,
        buyer: &Buyer,
    ) -> Self {
        let mut all = Self::none(node);
        let limits = settings(node);
        let capacity = node.selling().capacity(performance);
        for (range, networks) in network_ranges(Some(network)) {
            let subject = [range.as_slice(), performance.0.to_be_bytes().as_slice()].concat();
            let max = free_seat_limit(limits.free_seats_per_network, capacity, networks);
            all.add(QuotaKind::FreeSeats, "free_seats_per_network", &subject, seats, max);
        }
        let kind = QuotaKind::TicketEmails;
        let recipient = recipient_key(node, buyer).await;
        all.add(kind, "free_bookings_per_recipient", &recipient, 1, limits.free_bookings_per_recipient);
        all.add_network_email(kind, Some(network));
        all
    }

    /// Removes the quota on free seats if the caller's team sells the performance. The quotas on e-mails remain,
    /// because they protect the recipients.
    pub(crate) fn exempt_team(mut self, claims: Option<&Claims>, performance: PerformanceId) -> Self {
        if is_team_member(self.node.replica(), claims, performance) {
            self.charges.retain(|(charge, _name, _problem)| charge.kind != QuotaKind::FreeSeats);
        }
        self
    }

    /// Adds the quotas of another order in the same basket. Its free seats add up, and the shared e-mail counts once.
    pub(crate) fn merge(&mut self, other: Self) {
        for added in other.charges {
            match self.charges.iter_mut().find(|known| known.0.subject == added.0.subject) {
                Some(known) if added.0.kind == QuotaKind::FreeSeats => known.0.amount += added.0.amount,
                Some(_counted) => {}
                None => self.charges.push(added),
            }
        }
    }

    /// Returns the quotas for a payment method. An order by bank transfer adds numbered documents to the seller's
    /// books, even if it is withdrawn.
    pub(crate) fn for_payment(node: &'a dyn NodeServices, payment: &PaymentChoice, buyer: &Buyer) -> Self {
        let mut all = Self::none(node);
        let name = "bank_transfers_per_person";
        if payment.method == BANK_TRANSFER_GATEWAY && buyer.account.is_some() {
            let subject = all.subject(name, person::mailbox(&buyer.email).as_bytes());
            let charge = QuotaCharge {
                kind: QuotaKind::TicketEmails,
                subject,
                amount: 1,
                max: BANK_TRANSFERS_PER_PERSON,
            };
            all.charges.push((charge, name, kinds::BANK_TRANSFER_QUOTA));
        }
        all
    }

    /// Returns the quotas for e-mailing an order of complimentary tickets.
    pub(crate) async fn for_comps(node: &'a dyn NodeServices, issuer: AccountId, recipient: &Buyer) -> Self {
        let mut all = Self::none(node);
        let kind = QuotaKind::TicketEmails;
        if node.settings().cluster.mail.is_enabled() {
            let recipient = recipient_key(node, recipient).await;
            let max = settings(node).free_bookings_per_recipient;
            all.add(kind, "free_bookings_per_recipient", &recipient, 1, max);
            all.add(kind, "comp_orders_per_account", &issuer.0.to_be_bytes(), 1, COMP_ORDERS_PER_ACCOUNT);
        }
        all
    }

    /// Returns the quotas for adding guests to a guest list: those of comps for each guest with an e-mail address.
    pub(crate) async fn for_guests(
        node: &'a dyn NodeServices,
        issuer: AccountId,
        guests: &[Guest],
    ) -> Result<Self, Problem> {
        let mut all = Self::none(node);
        for guest in guests.iter().filter(|guest| !guest.person.email.is_empty()) {
            for added in Self::for_comps(node, issuer, &guest.person).await.charges {
                let Some(known) = all.charges.iter_mut().find(|known| known.0.subject == added.0.subject)
                else {
                    all.charges.push(added);
                    continue;
                };
                known.0.amount += added.0.amount;
                // A counter at zero would accept any amount.
                if known.0.amount > known.0.max {
                    return Err(quota_problem(*known));
                }
            }
        }
        Ok(all)
    }

    /// Returns the quotas for e-mailing the payment link of a phone order.
    pub(crate) fn for_payment_link(node: &'a dyn NodeServices, venue: u32, to: &EmailAddress) -> Self {
        let mut all = Self::none(node);
        let kind = QuotaKind::TicketEmails;
        all.add(kind, "payment_links_per_venue", &venue.to_be_bytes(), 1, PAYMENT_LINKS_PER_VENUE);
        all.add(kind, "payment_links_per_recipient", mailbox(to).as_bytes(), 1, PAYMENT_LINKS_PER_RECIPIENT);
        all
    }

    /// Returns the quotas for asking `to` to confirm that it is a customer's e-mail address.
    pub(crate) fn for_customer_email(
        node: &'a dyn NodeServices,
        seller: OrganizationId,
        to: &EmailAddress,
    ) -> Self {
        let mut all = Self::none(node);
        let kind = QuotaKind::TicketEmails;
        all.add(kind, "customer_emails_per_seller", &seller.0.to_be_bytes(), 1, CUSTOMER_EMAILS_PER_SELLER);
        all.add(
            kind,
            "customer_emails_per_recipient",
            mailbox(to).as_bytes(),
            1,
            CUSTOMER_EMAILS_PER_RECIPIENT,
        );
        all
    }

    /// Returns the quotas for e-mailing this many imported orders.
    pub(crate) fn for_order_import(node: &'a dyn NodeServices, seller: OrganizationId, emails: u32) -> Self {
        let mut all = Self::none(node);
        let kind = QuotaKind::TicketEmails;
        if emails > 0 && node.settings().cluster.mail.is_enabled() {
            all.add(
                kind,
                "import_emails_per_seller",
                &seller.0.to_be_bytes(),
                emails,
                IMPORT_EMAILS_PER_SELLER,
            );
        }
        all
    }

    /// Returns the quota that allows one use of a buyer's sign-in code across all nodes.
    pub(crate) fn for_sign_in_code(node: &'a dyn NodeServices, code: &str) -> Self {
        let mut all = Self::none(node);
        all.add(QuotaKind::AccountMessages, "uses_per_sign_in_code", code.as_bytes(), 1, 1);
        all
    }

    /// Returns the recipient's quota for the confirmation of one imported order. It lets an import report the orders
    /// that it does not e-mail.
    pub(crate) fn for_imported_order(
        node: &'a dyn NodeServices,
        seller: OrganizationId,
        email: &str,
    ) -> Self {
        Self::for_imported_recipient(
            node,
            "import_emails_per_recipient",
            seller,
            email,
            IMPORT_EMAILS_PER_RECIPIENT,
        )
    }

    /// Returns the recipient's quota for delivering any e-mail about an imported order.
    #[must_use]
    pub fn for_imported_delivery(
        node: &'a dyn NodeServices,
        seller: OrganizationId,
        draft: &MessageDraft,
    ) -> Self {
        let is_optional = draft.about.topic().is_some();
        let max =
            if is_optional { OPTIONAL_IMPORT_EMAILS_PER_RECIPIENT } else { IMPORT_EMAILS_PER_RECIPIENT };
        Self::for_imported_recipient(
            node,
            "deliveries_per_imported_recipient",
            seller,
            &draft.to.folded(),
            max,
        )
    }

    /// Returns the recipient's quota for a renewal e-mail, which it shares with e-mails about imported orders.
    #[must_use]
    pub fn for_renewal_delivery(
        node: &'a dyn NodeServices,
        seller: OrganizationId,
        to: &EmailAddress,
    ) -> Self {
        let name = "deliveries_per_imported_recipient";
        Self::for_imported_recipient(node, name, seller, &to.folded(), IMPORT_EMAILS_PER_RECIPIENT)
    }

    fn for_imported_recipient(
        node: &'a dyn NodeServices,
        name: &'static str,
        seller: OrganizationId,
        email: &str,
        max: u32,
    ) -> Self {
        let mut all = Self::none(node);
        let kind = QuotaKind::TicketEmails;
        if node.settings().cluster.mail.is_enabled() {
            let subject = format!("{} {}", seller.0, person::mailbox(email));
            all.add(kind, name, subject.as_bytes(), 1, max);
        }
        all
    }

    /// Returns an empty set, for a request that sends nothing.
    #[must_use]
    pub const fn none(node: &'a dyn NodeServices) -> Self {
        Self { node, charges: Vec::new() }
    }

    /// Counts the request and then runs `action`. A retry with the same idempotency key counts once.
    ///
    /// # Errors
    /// `message-quota`, `free-seat-limit` or `codes-enough`, in which case `action` does not run. Also the error
    /// of `action`.
    pub(crate) async fn enforce<T>(
        self,
        key: Option<RequestKey>,
        action: impl Future<Output = Result<T, Problem>>,
    ) -> Result<T, Problem> {
        let counted = self.count(key).await?;
        let result = action.await;
        // After a server error the outcome is unknown, so the request still counts.
        if result.as_ref().is_err_and(|problem| problem.status().is_client_error()) {
            self.uncount(counted).await;
        }
        result
    }

    /// Counts the request. Returns the action id for `uncount` if this call added the charges.
    ///
    /// # Errors
    /// See `enforce`.
    pub async fn count(&self, key: Option<RequestKey>) -> Result<Option<u128>, Problem> {
        let action = key.map_or_else(
            || u128::from_be_bytes(marquee_state::keys::random_bytes()),
            |key| key.id ^ key.body.rotate_left(1),
        );
        match quotas::count(self.node.replica(), action, self.plain_charges()).await {
            Ok(is_new) => Ok(is_new.then_some(action)),
            Err(exceeded) => {
                let quota =
                    *self.charges.get(exceeded.index).ok_or_else(|| Problem::unexpected(&exceeded))?;
                Err(quota_problem(quota).retry_after(exceeded.wait))
            }
        }
    }

    /// Reverts [`count`](Self::count).
    pub(crate) async fn uncount(&self, counted: Option<u128>) {
        if let Some(action) = counted {
            quotas::uncount(self.node.replica(), action, self.plain_charges()).await;
        }
    }

    fn plain_charges(&self) -> Vec<QuotaCharge> {
        self.charges.iter().map(|(charge, _name, _problem)| *charge).collect()
    }

    fn add_network_email(&mut self, kind: QuotaKind, network: Option<ClientNetwork>) {
        let max = settings(self.node).emails_per_network;
        let network = network.filter(|_| self.node.settings().cluster.mail.is_enabled());
        let website = network.and_then(ClientNetwork::whole_website);
        let website = website.map(|all| (all.to_bytes().to_vec(), WEBSITE_MULTIPLIER));
        for (range, networks) in network_ranges(network).into_iter().chain(website) {
            self.add(kind, "emails_per_network", &range, 1, max.saturating_mul(networks));
        }
    }

    /// Adds a charge, unless its quota is disabled.
    fn add(&mut self, kind: QuotaKind, name: &'static str, subject: &[u8], amount: u32, max: u32) {
        let problem =
            if kind == QuotaKind::FreeSeats { kinds::FREE_SEAT_LIMIT } else { kinds::MESSAGE_QUOTA };
        let charge = QuotaCharge { kind, subject: self.subject(name, subject), amount, max };
        if max > 0 {
            self.charges.push((charge, name, problem));
        }
    }

    /// Hashes a counter's subject with the cluster's secret. Phone numbers and IP addresses could be recovered
    /// from an unkeyed hash by trying them all.
    fn subject(&self, name: &str, subject: &[u8]) -> u128 {
        let key = blake3::derive_key("marquee 2026 quota counters", self.node.request_secret().as_slice());
        let mut hash = [0; 16];
        let mut hasher = blake3::Hasher::new_keyed(&key);
        hasher.update(name.as_bytes()).update(&[0]).update(subject).finalize_xof().fill(&mut hash);
        u128::from_be_bytes(hash)
    }
}

fn quota_problem((charge, name, kind): (QuotaCharge, &'static str, &'static ProblemKind)) -> Problem {
    tracing::info!(quota = name, max = charge.max, "request rejected: a quota is used up");
    Problem::new(kind)
        .detail(format!("the quota {name} allows at most {}", charge.max))
        .with_extension("limit", name)
        .with_extension("max", charge.max)
}

fn settings(node: &dyn NodeServices) -> VisitorQuotas {
    node.settings().cluster.visitor_quotas.clone()
}

/// Returns a key for the network and, for IPv6, one for its /48. Each comes with the number of networks that it
/// counts as.
fn network_ranges(network: Option<ClientNetwork>) -> Vec<(Vec<u8>, u32)> {
    let own = network.map(|network| (network.to_bytes().to_vec(), 1));
    let site = network.and_then(ClientNetwork::ipv6_site_range);
    let site = site.map(|(first, last)| ([first.to_bytes(), last.to_bytes()].concat(), IPV6_SITE_MULTIPLIER));
    own.into_iter().chain(site).collect()
}

/// Returns the free seats that a range of `networks` networks may book in a hall, or 0 for no limit.
fn free_seat_limit(setting: Option<u32>, capacity: u32, networks: u32) -> u32 {
    if let Some(seats) = setting {
        return seats.saturating_mul(networks);
    }
    let capped = DEFAULT_FREE_SEATS.saturating_mul(networks).min((capacity / 2).max(MIN_FREE_SEAT_CAP));
    capped.max((capacity / HALL_SHARE_DIVISOR).saturating_mul(networks))
}

fn mailbox(email: &EmailAddress) -> String {
    person::mailbox(&email.folded())
}

/// Identifies the recipient of a ticket e-mail. The verified owner of an e-mail address has a separate counter,
/// which strangers cannot use up.
async fn recipient_key(node: &dyn NodeServices, to: &Buyer) -> Vec<u8> {
    let Ok(email) = to.email.parse::<EmailAddress>() else { return to.email.clone().into_bytes() };
    let mut is_owner = false;
    if let Some(account) = to.account {
        let context = node.replica().context();
        let group = node.replica().id();
        let found = tokio::time::timeout(ACCOUNT_LOOKUP_TIMEOUT, context.account(group, account)).await;
        is_owner = matches!(found, Ok(Ok(Some(own))) if own.address.is_proved && own.email.folded() == email.folded());
    }
    format!("{is_owner} {}", mailbox(&email)).into_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_default_free_seat_limit_depends_on_the_hall() {
        for (capacity, limit) in [(20, 30), (110, 55), (500, 200), (50_000, 1_000)] {
            assert_eq!(free_seat_limit(None, capacity, 1), limit, "of {capacity}");
            assert_eq!(free_seat_limit(Some(200), capacity, 1), 200, "configured, of {capacity}");
        }
        assert_eq!(free_seat_limit(None, 500, IPV6_SITE_MULTIPLIER), 250, "a /48 gets at most half, too");
        assert_eq!(free_seat_limit(Some(0), 50_000, 1), 0);
    }

    #[test]
    fn tags_and_case_do_not_make_a_new_mailbox() {
        assert_eq!(mailbox(&"Ann+1+2@Example.com".parse().unwrap()), "ann@example.com");
    }

    #[test]
    fn networks_in_one_ipv6_48_share_a_counter() {
        let ranges = |ip: &str| network_ranges(Some(ClientNetwork::from_ip(ip.parse().unwrap())));
        let first = ranges("2001:db8:1::1");
        let second = ranges("2001:db8:1:2::1");
        assert!(first[0].0 != second[0].0 && first[0].0 != first[1].0 && first[1] == second[1]);
        assert_eq!((ranges("192.0.2.1").len(), network_ranges(None).len()), (1, 0));
    }
}
