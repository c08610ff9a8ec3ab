//! Erasing one customer of one seller. Accounts, and the records of other sellers, stay unchanged.

use std::collections::BTreeMap;

use marquee_cluster::audit_notes;
use marquee_compile_once::compile_once;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{
    CustomerAction, CustomerCommand, CustomerRef, MAX_LISTED_RECORDS, is_same_text,
};
use marquee_ledger::packages::{PackageAction, Renewal, RenewalStatus};
use marquee_ledger::plural::counted;
use marquee_ledger::privacy::erasure::{Erasure, ErasureScope, RetainedData};
use marquee_ledger::{Command, Order, OrderId, PackageId, PerformanceId, RenewalId, RequestKey};
use marquee_state::accounts::EmailAddress;
use marquee_state::organizations::Capability;

use super::{authorize_manager, load_managed_customer, require_complete, submit, succeed_if_repeated};
use crate::customers::contacts::CustomerProfile;
use crate::waitlist::offers::erase_selected_entries;
use crate::{Problem, RequestContext, kinds, packages};

/// The effects of an erasure.
pub struct ErasureReview {
    /// The customer with the records to erase.
    pub customer: CustomerProfile,
    /// Changes whenever the customer gains or loses a record.
    pub version: String,
    /// The number of valid tickets of each order whose performance has not started. They stay valid.
    pub upcoming: BTreeMap<OrderId, usize>,
    /// The data that is erased later.
    pub retained: RetainedData,
}

/// One command. A restore repeats each of them from the archive, so they name every order and renewal.
enum Step {
    Orders(Vec<OrderId>, ErasureScope),
    Renewal(PackageId, RenewalId),
    Customer(CustomerCommand),
}

impl ErasureReview {
    /// Returns the number of seats that go on sale with a renewal's erasure.
    #[must_use]
    pub fn reserved_seats(renewal: &Renewal) -> usize {
        if renewal.status == RenewalStatus::Open { renewal.seats.len() } else { 0 }
    }
}

/// Returns the effects of [`erase_customer`].
///
/// # Errors
/// See [`load_managed_customer`].
#[compile_once]
pub async fn review_erasure(
    context: &RequestContext,
    record: CustomerRecord,
) -> Result<ErasureReview, Problem> {
    let mut customer = load_managed_customer(context, record).await?;
    customer.records.exclude_other_names();
    let retained = customer.read_buyer_data(context.replica()).await?.retained;
    let is_upcoming = |order: &&Order| {
        let performance = context.selling().performance_or_draft(order.performance);
        order.kind().is_admission()
            && performance.is_some_and(|date| date.schedule.starts_at_ms > context.now_ms())
    };
    let orders = customer.records.history.orders.iter().filter(is_upcoming);
    let counts = orders.map(|order| (order.id, order.valid_tickets().count()));
    let upcoming = counts.filter(|(_id, count)| *count > 0).collect();
    Ok(ErasureReview { version: version_of(&customer), customer, upcoming, retained })
}

/// Deletes a customer with their renewals and reservations, anonymizes their own orders, and unlinks the others.
///
/// `version` comes from the [review](ErasureReview::version). It is required if `record` has another payer or another
/// name, because the caller may mean that person, and the record can lead to them afterward.
///
/// # Errors
/// As for [`load_managed_customer`], or `precondition-failed` if the records have changed since the review.
#[compile_once]
pub async fn erase_customer(
    context: &RequestContext,
    key: Option<RequestKey>,
    record: CustomerRecord,
    version: Option<&str>,
) -> Result<(), Problem> {
    let named = authorize_manager(context, record, Capability::Operate).await?;
    let grant = named.grant.clone();
    let checked = named.load(context).await.and_then(|mut customer| {
        customer.records.exclude_other_names();
        check(&customer, version).map(|()| customer)
    });
    let customer = match checked {
        Ok(customer) => customer,
        Err(problem) => return succeed_if_repeated(context.replica(), key, (&grant, record), problem).await,
    };
    let mut steps = Vec::new();
    for venue in customer.own_venue_last(customer.records.all.iter().map(|record| record.partition())) {
        steps.extend(Box::pin(plan_at(context, &customer, venue)).await?);
    }
    Box::pin(leave_waitlists(context, &customer)).await?;
    let count = steps.len();
    for (index, step) in steps.into_iter().enumerate() {
        Box::pin(step.submit(context, key.filter(|_key| index + 1 == count))).await?;
    }
    audit_notes::note_change(None, counted(customer.records.all.len(), "record", "records"));
    Ok(())
}

/// Deletes the guest entries of the customer's e-mail addresses from the seller's waitlists at the caller's venues.
async fn leave_waitlists(context: &RequestContext, customer: &CustomerProfile) -> Result<(), Problem> {
    let venues = context.selling().customer_selection(&customer.grant).venues;
    let is_covered = |id: PerformanceId| {
        let details = context.selling().performance_details_or_draft(id);
        venues.contains(&id.partition())
            && details.is_some_and(|details| details.event.stamp.owner == customer.grant.organization.owner())
    };
    let mut emails = customer.other_emails();
    emails.push(customer.email.clone());
    for email in emails {
        let Ok(email) = email.parse::<EmailAddress>() else { continue };
        erase_selected_entries(context.replica(), &email, None, &is_covered).await?;
    }
    Ok(())
}

fn check(customer: &CustomerProfile, version: Option<&str>) -> Result<(), Problem> {
    require_complete(&customer.gaps)?;
    let names_other = customer.records.paid_by_others.contains(&customer.record)
        || !(customer.buyer.name.is_empty() || is_same_text(&customer.buyer.name, &customer.name));
    match version {
        Some(version) if version != version_of(customer) => Err(Problem::new(kinds::PRECONDITION_FAILED)
            .detail("the customer's records have changed; review the erasure again")),
        None if names_other => {
            Err(Problem::invalid("/version", "is required for a booking of another buyer"))
        }
        Some(_) | None => Ok(()),
    }
}

fn version_of(customer: &CustomerProfile) -> String {
    let mut records = [customer.records.all.clone(), customer.records.paid_by_others.clone()];
    for list in &mut records {
        list.sort_unstable();
    }
    blake3::hash(format!("{records:?}").as_bytes()).to_hex()[..32].to_owned()
}

/// Returns a venue's commands. Those that erase the record of the request come as late as possible.
async fn plan_at(
    context: &RequestContext,
    customer: &CustomerProfile,
    venue: u32,
) -> Result<Vec<Step>, Problem> {
    let records = &customer.records;
    let named = records.history.orders.iter().find(|order| Some(order.id) == customer.record.order());
    let mut orders: Vec<&Order> =
        customer.own_orders().filter(|order| order.id.partition() == venue).collect();
    let is_named = |order: &Order| named.is_some_and(|named| named.purchase_id() == order.purchase_id());
    orders.sort_by_key(|order| is_named(order));
    let mut steps = Vec::new();
    let mut last = Vec::new();
    for record in records.all.iter().filter(|record| record.partition() == venue) {
        if let CustomerRecord::Renewal(package, id) = *record {
            let list = if *record == customer.record { &mut last } else { &mut steps };
            list.push(Step::Renewal(package, id));
        }
    }
    for group in orders.chunk_by(|one, next| one.buyer_erasure_scope() == next.buyer_erasure_scope()) {
        for batch in group.chunks(MAX_LISTED_RECORDS) {
            steps.push(Step::Orders(
                batch.iter().map(|order| order.id).collect(),
                batch[0].buyer_erasure_scope(),
            ));
        }
    }
    steps.append(&mut last);
    let known = records.customers.iter().filter(|known| known.id.partition() == venue);
    let mut commands: Vec<CustomerCommand> = known.map(|known| CustomerCommand::erasure(known, 0)).collect();
    // Only a customer's erasure deletes a reservation.
    let is_reservation = |record: &CustomerRecord| {
        matches!(record, CustomerRecord::Reservation(..)) && record.partition() == venue
    };
    if records.unlinked.iter().any(is_reservation) {
        let ids = customer.link_at(context.replica(), venue).await?;
        if commands.is_empty() {
            commands.extend(ids.into_iter().map(|id| {
                let action = CustomerAction::Erase { merged: Vec::new(), invoices_before_ms: 0 };
                CustomerCommand::new(customer.grant.organization, CustomerRef::Id(id), action)
            }));
        }
    }
    steps.extend(commands.into_iter().map(Step::Customer));
    Ok(steps)
}

impl Step {
    async fn submit(self, context: &RequestContext, key: Option<RequestKey>) -> Result<(), Problem> {
        match self {
            Self::Orders(orders, scope) => {
                // The retention worker decides when an invoice's legal period has ended.
                let erasure = Some(Erasure { scope, invoices_before_ms: 0 });
                context.selling().submit(key, Command::Anonymise { orders, account: None, erasure }).await?;
            }
            Self::Renewal(package, id) => {
                packages::submit(context.replica(), key, package, PackageAction::Erase(id)).await?;
            }
            Self::Customer(command) => _ = submit(context.replica(), key, command).await?,
        }
        Ok(())
    }
}
