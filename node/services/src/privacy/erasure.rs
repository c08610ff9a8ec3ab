//! Erases the records of a [`PersonalData`], for every kind of request.

use std::collections::{BTreeMap, BTreeSet};

use marquee_cluster::replica::Replica;
use marquee_compile_once::compile_once;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::customers::{CustomerAction, CustomerCommand, CustomerRef, MAX_LISTED_RECORDS};
use marquee_ledger::packages::PackageAction;
use marquee_ledger::privacy::erasure::{Erasure, ErasureObstacle, ErasureScope};
use marquee_ledger::{
    AccountId, Command, Order, OrderId, Outcome, PerformanceId, Refusal, RequestKey, levels,
};
use marquee_state::accounts::EmailAddress;
use marquee_state::messages::{self, MailboxId, WaitlistMember};
use marquee_state::wallets::{Device, RegistrationKey};
use marquee_state::{support, wallets};

use super::erased_people::remember_erased_people;
use super::inventory::{
    EmailRecords, PersonalData, SearchGaps, StoredRenewal, StoredReservation, WaitingPerson,
};
use super::subjects::MailboxRequest;
use crate::customers::actions::submit;
use crate::messaging::queueing::submit_message_command;
use crate::sales::{SalesError, SalesService};
use crate::waitlist::offers::leave;
use crate::{Problem, kinds, packages};

/// The result of an erasure.
#[derive(Debug, Default)]
pub struct ErasureOutcome {
    /// The orders from which the person was erased.
    pub erased: BTreeSet<OrderId>,
    /// The orders that keep the person's data until their obstacle ends.
    pub deferred: BTreeMap<OrderId, ErasureObstacle>,
    /// The places that were skipped. No request is stored for them.
    pub gaps: SearchGaps,
}

/// The particulars of one request.
#[derive(Clone, Copy, Default)]
pub(crate) struct ErasureOptions {
    /// The idempotency key of the last command.
    pub(crate) key: Option<RequestKey>,
    /// The record by which the request names the person. It is erased as late as possible, so that a failed request
    /// can be repeated.
    pub(crate) named: Option<CustomerRecord>,
    /// An account whose deletion already erases it from its orders and tickets.
    pub(crate) deleted_account: Option<AccountId>,
    /// Whether the request covers only one purchase or ticket, so that later imports still include the person.
    pub(crate) is_partial: bool,
}

/// One ledger command. A restore repeats each from the archive and may lose the links of customers, so together they
/// name every order and renewal.
enum Step<'a> {
    Reservation(&'a StoredReservation),
    Renewal(&'a StoredRenewal),
    /// Orders of one venue that have the same scope.
    Orders(&'a [&'a Order]),
    Customer(&'a CustomerCommand),
}

impl SalesService {
    /// Erases one person's data from an order. Returns the obstacle if the erasure is deferred.
    ///
    /// # Errors
    /// If the group does not respond, or the ticket or the buyer has changed since `order` was read.
    #[compile_once]
    pub async fn erase(
        &self,
        order: &Order,
        scope: ErasureScope,
    ) -> Result<Option<ErasureObstacle>, SalesError> {
        // The retention worker decides when an invoice's legal period has ended.
        let erasure = Some(Erasure { scope, invoices_before_ms: 0 });
        let command = Command::Anonymise { orders: vec![order.id], account: None, erasure };
        if self.submit(None, command).await? == (Outcome::Treated { count: 1 }) {
            return Ok(None);
        }
        if !matches!(scope, ErasureScope::Buyer { .. }) {
            return Err(Refusal::UnknownTicket.into());
        }
        let replica = &self.0.replica;
        let current = replica.context().orders(replica.id(), &[order.id]).await?.pop();
        let current =
            current.map(|(order, _receipt)| order).filter(|order| order.buyer_erasure_scope() == scope);
        let current = current.ok_or(Refusal::UnknownOrder)?;
        // If the obstacle has ended in the meantime, the request is stored all the same.
        let obstacle = current.erasure_obstacle(0).or_else(|| order.erasure_obstacle(0));
        // Only an issued invoice defers an erasure without showing in the order.
        Ok(Some(obstacle.unwrap_or(ErasureObstacle::Invoice)))
    }

    /// Erases all data of the guest who has an e-mail address, for support. Venues that do not respond are skipped.
    ///
    /// # Errors
    /// If the e-mail address's group does not respond, or a group fails during the erasure. A retry does the rest.
    #[compile_once]
    pub async fn erase_guest(&self, email: &EmailAddress) -> Result<ErasureOutcome, Problem> {
        let data = self.find_guest_data(email, self.seller_selection(None), MailboxRequest::Support).await?;
        self.erase_data(&data, ErasureOptions::default()).await
    }

    /// Erases every listed record. The orders come late, because they lead to the other records.
    ///
    /// # Errors
    /// If a group fails, or the customer has changed since the review. The earlier steps stay done. During a rolling
    /// upgrade, a list with a single reservation fails with `update-unfinished` before the first step.
    #[compile_once]
    pub(crate) async fn erase_data(
        &self,
        data: &PersonalData,
        options: ErasureOptions,
    ) -> Result<ErasureOutcome, Problem> {
        let PersonalData {
            orders,
            received_tickets,
            donations,
            renewals,
            reservations,
            customers,
            conversations,
            waitlist_entries,
            wallet_passes,
            email_records,
            kept_customers: _,
            gaps,
        } = data;
        let replica = &self.0.replica;
        let is_left = |account: Option<AccountId>| account.is_none() || account != options.deleted_account;
        let mut outcome = ErasureOutcome { gaps: gaps.clone(), ..ErasureOutcome::default() };

        let is_erased = |id| customers.iter().any(|stored| stored.customer.id == id && stored.is_erased());
        let reservations: Vec<&StoredReservation> =
            reservations.iter().filter(|held| !held.customer.is_some_and(is_erased)).collect();
        if !reservations.is_empty() && replica.feature_level() < levels::COMPLETE_ERASURES {
            return Err(Problem::new(kinds::UPDATE_UNFINISHED));
        }
        if !options.is_partial {
            remember_erased_people(replica, data.identities(self)).await?;
        }
        for thread in conversations {
            // The command is never rejected.
            _ = replica
                .submit_support(None, support::Command::Remove { conversation: thread.conversation.id })
                .await?;
        }
        for (performance, entry) in waitlist_entries {
            leave_waitlist(replica, *performance, entry).await?;
        }
        unregister_devices(replica, wallet_passes).await?;
        for ticket in received_tickets.iter().filter(|ticket| is_left(ticket.person.account)) {
            outcome.add(ticket.order.id, self.erase(&ticket.order, ticket.scope).await?);
        }
        for donor in donations {
            self.erase_donor(donor).await?;
            outcome.add(donor.order, None);
        }

        let mut orders: Vec<&Order> =
            orders.iter().chain(customers.iter().flat_map(|stored| &stored.other_orders)).collect();
        orders.retain(|order| is_left(order.buyer.account));
        let named = orders.iter().find(|order| options.named == Some(CustomerRecord::Order(order.id)));
        let named_purchase = named.map(|order| order.purchase_id());
        orders.sort_by_key(|order| (order.id.partition(), Some(order.purchase_id()) == named_purchase));
        let commands: Vec<&CustomerCommand> =
            customers.iter().filter_map(|stored| stored.erasure.as_ref()).collect();
        let mut steps: Vec<Step<'_>> = Vec::new();
        steps.extend(reservations.into_iter().map(Step::Reservation));
        steps.extend(renewals.iter().map(Step::Renewal));
        let batches = orders.chunk_by(|one, next| {
            one.id.partition() == next.id.partition()
                && one.buyer_erasure_scope() == next.buyer_erasure_scope()
        });
        steps.extend(batches.flat_map(|batch| batch.chunks(MAX_LISTED_RECORDS)).map(Step::Orders));
        steps.extend(commands.into_iter().map(Step::Customer));
        steps.sort_by_key(|step| step.position(options.named));
        for (index, step) in steps.iter().enumerate() {
            self.submit_step(step, options.key.filter(|_key| index + 1 == steps.len()), &mut outcome).await?;
        }

        if let Some(records) = email_records {
            forget_mailbox(replica, records).await?;
        }
        Ok(outcome)
    }

    #[compile_once]
    async fn submit_step(
        &self,
        step: &Step<'_>,
        key: Option<RequestKey>,
        outcome: &mut ErasureOutcome,
    ) -> Result<(), Problem> {
        let replica = &self.0.replica;
        match *step {
            Step::Reservation(held) => {
                let record = CustomerRef::Record(CustomerRecord::Reservation(held.performance, held.id));
                submit(
                    replica,
                    key,
                    CustomerCommand::new(held.seller, record, CustomerAction::EraseReservation),
                )
                .await?;
            }
            Step::Renewal(renewal) => {
                packages::submit(replica, key, renewal.package, PackageAction::Erase(renewal.id)).await?;
            }
            Step::Orders(orders) => {
                let erasure = Some(Erasure { scope: orders[0].buyer_erasure_scope(), invoices_before_ms: 0 });
                let ids = orders.iter().map(|order| order.id).collect();
                let result =
                    self.submit(key, Command::Anonymise { orders: ids, account: None, erasure }).await?;
                if matches!(result, Outcome::Treated { count } if count as usize == orders.len()) {
                    orders.iter().for_each(|order| outcome.add(order.id, None));
                    return Ok(());
                }
                // The count does not say which orders were deferred.
                for order in orders {
                    outcome.add(order.id, self.erase(order, order.buyer_erasure_scope()).await?);
                }
            }
            Step::Customer(command) => match submit(replica, key, command.clone()).await {
                // Below feature level 23, the ledger cannot check a review.
                Err(problem) if problem.code() == kinds::UPDATE_UNFINISHED.code => {
                    submit(replica, key, command.clone().with_review(None)).await?;
                }
                result => _ = result?,
            },
        }
        Ok(())
    }
}

impl ErasureOutcome {
    /// Lists an order once. An obstacle outranks an earlier success.
    pub(crate) fn add(&mut self, order: OrderId, obstacle: Option<ErasureObstacle>) {
        if let Some(obstacle) = obstacle {
            self.erased.remove(&order);
            self.deferred.insert(order, obstacle);
        } else if !self.deferred.contains_key(&order) {
            self.erased.insert(order);
        }
    }
}

impl Step<'_> {
    /// Returns the sort key. The venue of the `named` record comes last, and within a venue the customers do.
    fn position(&self, named: Option<CustomerRecord>) -> (bool, u32, u8) {
        let (venue, rank) = match *self {
            Self::Reservation(held) => (held.id.partition(), 0),
            Self::Renewal(renewal) => {
                let is_named = named == Some(CustomerRecord::Renewal(renewal.package, renewal.id));
                (renewal.package.partition(), if is_named { 2 } else { 0 })
            }
            Self::Orders(orders) => (orders[0].id.partition(), 1),
            Self::Customer(command) => (command.venue(), 3),
        };
        (named.is_some_and(|record| record.partition() == venue), venue, rank)
    }
}

async fn leave_waitlist(
    replica: &Replica,
    performance: PerformanceId,
    entry: &WaitingPerson,
) -> Result<(), Problem> {
    let command = match entry {
        WaitingPerson::Party(party) => return Ok(leave(replica, performance, party.token()).await?),
        WaitingPerson::Notified(entry) => match &entry.who {
            WaitlistMember::Account(_) => {
                messages::Command::Unwish { performance, who: vec![entry.who.clone()] }
            }
            // Unlike `Unwish`, this keeps the e-mail address out of the log.
            WaitlistMember::Guest(email) => {
                messages::Command::ForgetWaitingGuest { performance, at: MailboxId::from_email(email) }
            }
        },
    };
    Ok(submit_message_command(replica, command).await?)
}

/// A Google registration names no device. It must stay, so that the next update removes the name from Google's copy.
async fn unregister_devices(replica: &Replica, passes: &[RegistrationKey]) -> Result<(), Problem> {
    let devices: Vec<RegistrationKey> =
        passes.iter().filter(|key| key.device != Device::Google).cloned().collect();
    for batch in devices.chunks(MAX_LISTED_RECORDS) {
        // The command is never rejected.
        _ = replica.submit(None, wallets::Command::Unregister(batch.to_vec())).await?;
    }
    Ok(())
}

async fn forget_mailbox(replica: &Replica, records: &EmailRecords) -> Result<(), Problem> {
    let EmailRecords { to, former_orders } = records;
    // This also deletes the conversations that the search could not list. It is never rejected.
    _ = replica.submit_support(None, support::Command::forget_guest(to.clone())).await?;
    for order in former_orders.iter().copied().map(Some).chain([None]) {
        submit_message_command(replica, messages::Command::forget_recipient(to, order)).await?;
    }
    Ok(())
}
