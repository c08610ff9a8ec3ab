//! A new e-mail address for an existing customer. It stays unused until its owner follows an e-mailed link and enters a
//! code that staff gave them, because the link alone would let the recipient of a typo confirm it.
//!
//! Each venue stores the request with its own orders, so a confirmation changes only what its author could see. Only the
//! link of the request's venue is sent, so only that venue counts wrong codes.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;

use marquee_cluster::queries::indexed::Selection;
use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::command::Secret;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{
    Customer, CustomerAction, CustomerCommand, CustomerOutcome, CustomerRef, EmailRequest,
    MAX_LISTED_RECORDS, PendingEmail, is_same_text,
};
use marquee_ledger::{CustomerId, Order, OrderId, OrganizationId, RequestKey};
use marquee_state::accounts::EmailAddress;
use marquee_state::keys::random_bytes;
use marquee_state::messages::{self, DirectEmail, DirectSubject};
use marquee_state::partition::Partition;
use marquee_state::sales_index::views::customers::is_purchase;

use super::{require_complete, submit};
use crate::context::quotas::Quotas;
use crate::customers::contacts::CustomerProfile;
use crate::customers::queries::contacts::{CustomerRecords, person_records};
use crate::customers::queries::customer_lookup::FindPersonQuery;
use crate::customers::queries::people::PersonQuery;
use crate::messaging::email_preferences::copy_seller_opt_outs;
use crate::{Problem, RequestContext, kinds};

const CODE_DIGITS: usize = 6;

/// An e-mail address as staff have entered it.
#[derive(Debug)]
pub struct NewEmail {
    email: String,
    orders: Option<Vec<OrderId>>,
    seed: [u8; 32],
}

/// The secret part of a confirmation link.
#[derive(Debug, Clone, Copy)]
pub struct EmailToken {
    customer: CustomerId,
    link: Secret,
}

/// The result of entering a code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EmailConfirmation {
    /// The customer has the new e-mail address, and so do all their bookings.
    Confirmed,
    /// The customer has the new e-mail address. Bookings of an account, or that staff did not select, keep theirs.
    BookingsKept,
    /// The code is correct, but a venue has failed and keeps the old e-mail address until staff enter the new one again.
    Partial,
    /// The code is wrong, and this many attempts remain.
    WrongCode(u8),
}

/// A request that has passed its checks.
pub(super) struct CheckedRequest {
    to: EmailAddress,
    request: EmailRequest,
    orders: Vec<OrderId>,
}

impl NewEmail {
    /// `orders` defaults to [`CustomerProfile::default_email_orders`]. `seed` must be unpredictable, and equal for the
    /// retries of a request.
    #[must_use]
    pub const fn new(email: String, orders: Option<Vec<OrderId>>, seed: [u8; 32]) -> Self {
        Self { email, orders, seed }
    }

    /// Returns `None` if the e-mail address is the current one and no order is named.
    pub(super) fn check(
        self,
        context: &RequestContext,
        customer: &CustomerProfile,
    ) -> Result<Option<CheckedRequest>, Problem> {
        if is_same_text(&self.email, &customer.email) && self.orders.as_ref().is_none_or(Vec::is_empty) {
            return Ok(None);
        }
        let to: EmailAddress =
            self.email.parse().map_err(|error| Problem::invalid("/email", &format!("{error}")))?;
        if !context.settings().cluster.mail.is_enabled() {
            return Err(Problem::invalid("/email", "cannot be confirmed, because this site sends no e-mail"));
        }
        let (default, omitted) = customer.default_email_orders();
        if self.orders.is_none() && omitted > 0 {
            let detail = format!(
                "is required for a customer with more than {MAX_LISTED_RECORDS} purchases at a venue"
            );
            return Err(Problem::invalid("/bookings", &detail));
        }
        let orders = self.orders.unwrap_or(default);
        if !orders.iter().all(|id| customer.changeable_orders().any(|order| order.id == *id)) {
            return Err(Problem::invalid(
                "/bookings",
                "must be the customer's own bookings without an account",
            ));
        }
        if orders.is_empty() && customer.is_held_by_account(to.as_str()) {
            let detail = "would reach no booking, because an account's bookings follow only the account";
            return Err(Problem::invalid("/email", detail));
        }
        let count_at = |venue: u32| orders.iter().filter(|id| id.partition() == venue).count();
        if customer.venues().into_iter().any(|venue| count_at(venue) > MAX_LISTED_RECORDS) {
            let detail = format!("must have at most {MAX_LISTED_RECORDS} items");
            return Err(Problem::invalid("/bookings", &detail));
        }
        let known = customer.customer().map_or(&customer.buyer.language, |known| &known.language);
        let language = if known.is_empty() { context.locale().tag() } else { known.as_str() };
        let code = secret_from(&self.seed[16..]).0 % 1_000_000;
        let code = format!("{code:0CODE_DIGITS$}");
        let request = EmailRequest::new(to.to_string(), language.to_owned(), secret_from(&self.seed), code);
        Ok(Some(CheckedRequest { to, request, orders }))
    }
}

impl CheckedRequest {
    /// Stores the request at every venue, and queues its e-mail.
    pub(super) async fn submit(
        self,
        context: &RequestContext,
        key: Option<RequestKey>,
        customer: &CustomerProfile,
    ) -> Result<(), Problem> {
        let replica = context.replica();
        let quotas = Quotas::for_customer_email(context.node(), customer.grant.organization, &self.to);
        let id = quotas.enforce(key, self.store(replica, key, customer)).await?;
        let about = DirectSubject::CustomerEmailConfirmation(id);
        let cause = self.request.link.0.to_be_bytes();
        let draft = DirectEmail::new(self.to, &self.request.language, about, &[b"customer-email", &cause]);
        // The command is never rejected.
        _ = replica.submit(None, messages::Command::Queue(Box::new(draft))).await?;
        Ok(())
    }

    /// Returns the customer that has the link.
    async fn store(
        &self,
        replica: &Replica,
        key: Option<RequestKey>,
        customer: &CustomerProfile,
    ) -> Result<CustomerId, Problem> {
        let mut last = None;
        for venue in customer.venues() {
            let is_own = venue == customer.record.partition();
            for id in customer.link_at(replica, venue).await? {
                let mut request = self.request.clone();
                if !is_own {
                    request.link = secret_from(&random_bytes::<16>());
                }
                let action = CustomerAction::RequestEmail(request);
                let mut command =
                    CustomerCommand::new(customer.grant.organization, CustomerRef::Id(id), action);
                let orders = self.orders.iter().filter(|order| order.partition() == venue);
                command.records = orders.copied().map(CustomerRecord::Order).collect();
                submit(replica, key.filter(|_key| is_own), command).await?;
                last = Some(id);
            }
        }
        last.ok_or_else(|| Problem::not_found("customer"))
    }
}

impl CustomerProfile {
    /// Returns the e-mail address that waits for its confirmation. Show its code only to those who may edit orders.
    #[must_use]
    pub fn pending_email(&self, now_ms: u64) -> Option<&PendingEmail> {
        self.customer()
            .into_iter()
            .chain(&self.records.customers)
            .find_map(|known| known.pending_email(now_ms))
    }

    /// Returns the orders that can get a new e-mail address, newest first. An account's orders follow the account.
    pub fn changeable_orders(&self) -> impl Iterator<Item = &Order> {
        let venues = self.venues();
        self.own_orders()
            .filter(move |order| order.buyer.account.is_none() && venues.contains(&order.id.partition()))
    }

    /// Returns whether an account keeps the customer's records from getting `email`, and no renewal gets it either.
    fn is_held_by_account(&self, email: &str) -> bool {
        let subscribers = || self.records.renewals.iter().map(|(_name, renewal)| &renewal.buyer);
        let mut buyers = self.own_orders().map(|order| &order.buyer).chain(subscribers());
        subscribers().all(|buyer| buyer.account.is_some())
            && buyers.any(|buyer| buyer.account.is_some() && !is_same_text(&buyer.email, email))
    }

    /// Returns one order of each purchase under the customer's name, and the number of purchases that exceed the limit
    /// of 100 at a venue. Another name may be a relative who shares the old mailbox.
    #[must_use]
    pub fn default_email_orders(&self) -> (Vec<OrderId>, usize) {
        let mut purchases = BTreeSet::new();
        let mut orders: Vec<&Order> = self.changeable_orders().collect();
        orders.retain(|order| {
            (order.buyer.name.is_empty() || is_same_text(&order.buyer.name, &self.name))
                && purchases.insert(order.purchase_id())
        });
        // A second request then selects the purchases that the first had to omit.
        orders.sort_by_cached_key(|order| is_same_text(&order.buyer.email, &self.email));
        let mut counts = BTreeMap::<u32, usize>::new();
        orders.retain(|order| {
            let count = counts.entry(order.id.partition()).or_default();
            *count += 1;
            *count <= MAX_LISTED_RECORDS
        });
        (orders.iter().map(|order| order.id).collect(), purchases.len() - orders.len())
    }
}

/// Returns the seller and the token for a confirmation e-mail, or `None` if `to` is no longer pending.
///
/// # Errors
/// If the venue's leader does not respond.
#[compile_once]
pub async fn pending_link(
    replica: &Replica,
    id: CustomerId,
    to: &EmailAddress,
) -> Result<Option<(OrganizationId, EmailToken)>, Problem> {
    let Some((customer, _query)) = read_customer(replica, id).await? else { return Ok(None) };
    let pending = customer.pending_email(replica.now_ms());
    let pending = pending.filter(|pending| is_same_text(&pending.request.email, to.as_str()));
    Ok(pending.map(|pending| (customer.seller, EmailToken { customer: id, link: pending.request.link })))
}

/// Returns the seller whose staff have the code for a link.
///
/// # Errors
/// `email-change-ended`.
#[compile_once]
pub async fn pending_confirmation(replica: &Replica, token: EmailToken) -> Result<OrganizationId, Problem> {
    let (customer, _query) = read_customer(replica, token.customer).await?.ok_or_else(ended)?;
    customer.pending_email_for(token.link, replica.now_ms()).map(|_pending| customer.seller).ok_or_else(ended)
}

/// Confirms a pending e-mail address at all venues, or counts a wrong code. Spaces and hyphens in `code` are ignored.
///
/// # Errors
/// `email-change-ended`, also for the last wrong code. `invalid` at `/code` and `result-incomplete` use no attempt.
#[compile_once]
pub async fn confirm_email(
    context: &RequestContext,
    key: Option<RequestKey>,
    token: EmailToken,
    code: &str,
) -> Result<EmailConfirmation, Problem> {
    let code: String = code.chars().filter(|letter| !letter.is_whitespace() && *letter != '-').collect();
    if code.len() != CODE_DIGITS || !code.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err(Problem::invalid("/code", "must be six digits"));
    }
    let replica = context.replica().clone();
    let (customer, query) = read_customer(&replica, token.customer).await?.ok_or_else(ended)?;
    let mut records = CustomerRecords::default();
    if let Some(pending) = customer.pending_email_for(token.link, replica.now_ms()) {
        records = read_records(context, &customer, query).await?;
        // The opt-outs must be in place before the first e-mail goes to the new mailbox.
        if pending.request.code == code {
            let old_emails: Vec<&str> = customer.emails().collect();
            for old_email in old_emails {
                copy_seller_opt_outs(&replica, customer.seller, old_email, &pending.request.email).await?;
            }
        }
    } else if key.is_none() {
        return Err(ended());
    }
    // A client that disconnects must not stop the change between two venues.
    let change =
        Box::pin(async move { apply_code(&replica, key, &customer, token.link, code, &records).await });
    let result = tokio::spawn(change).await.map_err(|error| Problem::unexpected(&error))??;
    // The change has succeeded, so a failed check only selects the more cautious result.
    if result == EmailConfirmation::Confirmed
        && Box::pin(has_kept_bookings(context, token.customer)).await.unwrap_or(true)
    {
        return Ok(EmailConfirmation::BookingsKept);
    }
    Ok(result)
}

/// Returns whether a purchase of the customer, or a renewal, lacks their current e-mail address.
async fn has_kept_bookings(context: &RequestContext, id: CustomerId) -> Result<bool, Problem> {
    let (customer, query) = read_customer(context.replica(), id).await?.ok_or_else(ended)?;
    let mut records = read_records(context, &customer, query).await?;
    records.exclude_other_names();
    let purchases = records.history.orders.iter().filter(|order| is_purchase(order, u64::MAX));
    let subscribers = records.renewals.iter().map(|(_name, renewal)| &renewal.buyer);
    let mut buyers = purchases.map(|order| &order.buyer).chain(subscribers);
    Ok(buyers.any(|buyer| customer.owns(buyer) && !is_same_text(&buyer.email, &customer.email)))
}

/// Reads the customer's records at all of the seller's venues.
async fn read_records(
    context: &RequestContext,
    customer: &Customer,
    query: PersonQuery,
) -> Result<CustomerRecords, Problem> {
    let others = if query.has_email() {
        context.selling().seller_selection(Some(customer.seller.owner())).venues
    } else {
        Vec::new()
    };
    let selection =
        Selection::new(Some(customer.seller), others.into_iter().chain([customer.id.partition()]));
    let (records, gaps) = person_records(context.replica(), &selection, query).await;
    require_complete(&gaps)?;
    Ok(records)
}

/// If the request has ended, the ledger only repeats the outcome for `key`.
async fn apply_code(
    replica: &Replica,
    key: Option<RequestKey>,
    customer: &Customer,
    link: Secret,
    code: String,
    records: &CustomerRecords,
) -> Result<EmailConfirmation, Problem> {
    let now_ms = replica.now_ms();
    let pending = customer.pending_email_for(link, now_ms);
    let email = pending.map_or(&customer.email, |pending| &pending.request.email);
    let command = |id: CustomerId, action| CustomerCommand::new(customer.seller, CustomerRef::Id(id), action);
    let confirmation = |id, link| command(id, CustomerAction::ConfirmEmail { link, code: code.clone() });
    let others = pending
        .map(|pending| requests_elsewhere(records, customer.id, &pending.request, now_ms))
        .unwrap_or_default();
    let outcome = submit(replica, key, confirmation(customer.id, link)).await?;
    if let CustomerOutcome::WrongCode(left) = outcome {
        if left > 0 {
            return Ok(EmailConfirmation::WrongCode(left));
        }
        // Otherwise staff would still see the code. If this fails, the request expires.
        for (id, _link) in others {
            _ = submit(replica, None, command(id, CustomerAction::CancelEmail)).await;
        }
        return Err(ended());
    }
    let CustomerOutcome::EmailChanged(mut orders) = outcome else {
        return Err(Problem::unexpected(&outcome));
    };
    let mut unchanged: BTreeSet<u32> = records.all.iter().map(|record| record.partition()).collect();
    unchanged.remove(&customer.id.partition());
    let mut result = EmailConfirmation::Confirmed;
    for (id, link) in others {
        if let Ok(CustomerOutcome::EmailChanged(changed)) =
            submit(replica, None, confirmation(id, link)).await
        {
            orders.extend(changed);
            unchanged.remove(&id.partition());
        } else {
            result = EmailConfirmation::Partial;
            tracing::warn!(customer = %id, "failed to confirm an e-mail address at another venue; staff must enter it again");
        }
    }
    if !unchanged.is_empty() && !customer.email.is_empty() {
        // Only the old e-mail address still joins those venues to this one.
        submit(replica, None, command(customer.id, CustomerAction::AddEmail(customer.email.clone()))).await?;
    }
    let to: EmailAddress = email.parse().map_err(|error| Problem::unexpected(&error))?;
    for order in orders {
        let command = messages::Command::RegisterOrder { to: to.clone(), order, account: None };
        // The command is never rejected.
        _ = replica.submit(None, command).await?;
    }
    Ok(result)
}

/// Returns the person's other customers that store the same request, each with the secret of its link.
fn requests_elsewhere(
    records: &CustomerRecords,
    own: CustomerId,
    request: &EmailRequest,
    now_ms: u64,
) -> Vec<(CustomerId, Secret)> {
    let others = records.customers.iter().filter(|other| other.id != own);
    let links = others.filter_map(|other| {
        let stored = &other.pending_email(now_ms)?.request;
        (stored.email == request.email && stored.code == request.code).then_some((other.id, stored.link))
    });
    links.collect()
}

/// Reads from the leader, because a replica may lack a request that was just stored.
async fn read_customer(
    replica: &Replica,
    id: CustomerId,
) -> Result<Option<(Customer, PersonQuery)>, Problem> {
    let query = FindPersonQuery::of_pick(CustomerRef::Id(id));
    let lookup = replica.context().query_owner(replica.id(), Partition::Venue(id.partition()), query).await?;
    let found = lookup.person.and_then(|person| Some((person.customer?, person.query)));
    // A box office is trusted only for its own venue.
    Ok(found.filter(|(customer, _query)| customer.id.partition() == id.partition()))
}

fn secret_from(bytes: &[u8]) -> Secret {
    Secret(bytes.first_chunk().copied().map_or(0, u128::from_be_bytes))
}

fn ended() -> Problem {
    Problem::new(kinds::EMAIL_CHANGE_ENDED)
}

impl fmt::Display for EmailToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{:032x}", self.customer, self.link.0)
    }
}

impl FromStr for EmailToken {
    type Err = Problem;

    fn from_str(text: &str) -> Result<Self, Problem> {
        let parts = text.split_once('-').and_then(|(customer, link)| {
            Some(Self {
                customer: customer.parse().ok()?,
                link: Secret(u128::from_str_radix(link, 16).ok()?),
            })
        });
        parts.ok_or_else(ended)
    }
}
