//! Removal of buyers' and ticket holders' personal data from orders. See [`erasure`](crate::privacy::erasure).

use std::collections::BTreeSet;

use super::erased_tables::Erased;
use crate::accounting::donors::{Donor, read_donor};
use crate::apply::{CommandResult, LedgerEntry};
use crate::box_office::till::{DoorNote, Receipt};
use crate::change::{Change, OutboxTask};
use crate::command::Outcome;
use crate::customers::contact::ContactDetails;
use crate::holds::rules::ticket_limits::counted_tickets;
use crate::ids::{AccountId, OrderId, TillId};
use crate::levels;
use crate::money::currency::Money;
use crate::orders::history::{Actor, OrderAction};
use crate::orders::order::{Buyer, Order, OrderStatus, PaymentStatus, RefundStatus};
use crate::orders::rules::history::Cause;
use crate::payments::gateway_calls::GatewayCall;
use crate::privacy::erasure::{
    DeferredErasure, DeferredErasures, Erasure, ErasureScope, ExchangeOrders, RETENTION_MIN_MS, RetainedData,
    RetentionCursor, must_keep_former_recipient, selects_buyer,
};
use crate::recovery::discarded::{DiscardedChange, DiscardedOrder};
use crate::store::error::FatalError;
use crate::store::rows::{OfficeRows, group_scope};
use crate::store::{record, tables};
use crate::tickets::attendees::Attendees;

/// The terms of a command that states none.
const ACCOUNT_ERASURE: Erasure = Erasure { scope: ErasureScope::Account, invoices_before_ms: 0 };
/// Maximum length of a purchase's [`ExchangeOrders`]. Later orders are found only if their exchange is completed.
const EXCHANGE_ORDERS_MAX: usize = 200;

impl LedgerEntry<'_> {
    /// Anonymizes the orders, and counts those that are done. Unknown ids are skipped, because the list comes from
    /// another group and may be stale.
    pub(crate) fn anonymize_orders(
        &mut self,
        orders: &[OrderId],
        account: Option<AccountId>,
        erasure: Option<Erasure>,
    ) -> CommandResult {
        let mut count = 0;
        for id in orders {
            self.note_erased(Erased::Buyer);
            let order = tables::read_order(&*self.tables.orders, *id)?;
            self.erase_from_discarded(
                *id,
                order.as_ref(),
                account,
                erasure.unwrap_or(ACCOUNT_ERASURE).scope,
            )?;
            let Some(mut order) = order else { continue };
            if self.level >= levels::ERASURE {
                count += u32::from(self.erase_from_purchase(order, account, erasure)?);
                continue;
            }
            let is_theirs = |who: &Buyer| account.is_none() || who.account == account;
            anonymize_tickets(&mut order, is_theirs);
            if is_theirs(&order.buyer) {
                self.anonymize_buyer(&mut order, false)?;
            }
            self.save_order(&mut order)?;
            count += 1;
        }
        Ok(Outcome::Treated { count })
    }

    /// Applies a request to the version of the order's purchase that a restore discarded, so that adopting it does not
    /// undo the erasure.
    fn erase_from_discarded(
        &mut self,
        id: OrderId,
        stored: Option<&Order>,
        account: Option<AccountId>,
        scope: ErasureScope,
    ) -> Result<(), FatalError> {
        let venue = group_scope(id.partition());
        let first_order = stored.map_or(id, Order::first_order);
        let Some(mut change) = self.tables.offices.one::<DiscardedChange>(venue, first_order.0)? else {
            return Ok(());
        };
        // The histories number their buyers and holders separately, so the person is identified by e-mail address.
        let person = stored.and_then(|order| match scope {
            ErasureScope::Holder { ticket, .. } => {
                Some(&order.tickets.get(usize::from(ticket))?.transferred.as_ref()?.holder)
            }
            ErasureScope::Recipient { ticket, .. } => {
                order.tickets.get(usize::from(ticket))?.offered.as_ref()
            }
            ErasureScope::Account | ErasureScope::Expired | ErasureScope::Buyer { .. } => {
                selects_buyer(order, account, scope).then_some(&order.buyer)
            }
        });
        let donor = read_donor(&*self.tables.offices, id)?
            .filter(|donor| donor.erasure_scope() == scope && donor.person.is_identified());
        let person = person.or_else(|| donor.as_ref().map(|donor| &donor.person));
        let erases_all = account.is_none() && matches!(scope, ErasureScope::Account | ErasureScope::Expired);
        for discarded in &mut change.orders {
            let erases_order = erases_all && discarded.order.id == id;
            anonymize_discarded(discarded, |who| {
                erases_order
                    || (account.is_some() && who.account == account)
                    || person.is_some_and(|person| match who.email.is_empty() {
                        true => who.name == person.name,
                        false => who.email.eq_ignore_ascii_case(&person.email),
                    })
            });
        }
        self.tables.offices.put_record(venue, first_order.0, &change)
    }

    /// Makes retention visit an order again that has personal data although the cursor has passed it, for example
    /// after a buyer change or a branch's late report.
    pub(crate) fn rewind_retention_cursor(&mut self, order: &Order) -> Result<(), FatalError> {
        if order.people().any(has_name_or_email) { self.rewind_retention_to(order) } else { Ok(()) }
    }

    /// Like [`rewind_retention_cursor`](Self::rewind_retention_cursor), for personal data beside the order.
    pub(crate) fn rewind_retention_to(&mut self, order: &Order) -> Result<(), FatalError> {
        let is_recent = order.id.millis().saturating_add(RETENTION_MIN_MS) > self.at.now_ms;
        if self.level < levels::ERASURE || is_recent {
            return Ok(());
        }
        let cursor = self.tables.offices.one::<RetentionCursor>(order.performance.0, 0)?;
        if cursor.is_some_and(|cursor| cursor.0 >= order.id) {
            let cursor = RetentionCursor(OrderId(order.id.0.saturating_sub(1)));
            self.tables.offices.put_record(order.performance.0, 0, &cursor)?;
        }
        Ok(())
    }

    /// Removes the customer's data from a receipt, if it exists and has any.
    pub(crate) fn redact_receipt(&mut self, till: TillId, number: u64) -> Result<(), FatalError> {
        let receipt = self.tables.offices.one::<Receipt>(till.0, number.into())?;
        match receipt.and_then(|receipt| receipt.redacted()) {
            Some(redacted) => {
                self.note_erased(Erased::OfficeRow);
                self.tables.offices.put_record(till.0, number.into(), &redacted)
            }
            None => Ok(()),
        }
    }

    /// Lets erasures reach the new order of an exchange, including one that is already deferred for the old order.
    pub(crate) fn track_copy_of_buyer(&mut self, old: &Order, new: &Order) -> Result<(), FatalError> {
        if !self.counts_people() {
            return Ok(());
        }
        let rows = &mut self.tables.offices;
        let office = old.performance.office().0;
        let mut exchanges = rows.one::<ExchangeOrders>(office, old.first_order().0)?.unwrap_or_default();
        if exchanges.0.len() < EXCHANGE_ORDERS_MAX {
            exchanges.0.push(new.id);
            rows.put_record(office, old.first_order().0, &exchanges)?;
        }
        let requests = rows.one::<DeferredErasures>(office, old.id.0)?.unwrap_or_default().0;
        let is_requested = requests.iter().any(|request| selects_buyer(old, request.account, request.scope));
        let has_only_count = !new.buyer.is_identified() && !new.customers.is_empty();
        let request = DeferredErasure { account: None, scope: new.buyer_erasure_scope() };
        self.set_deferred(new, request, is_requested || has_only_count)?;
        self.set_deferred(
            new,
            DeferredErasure::FORMER_BUYER,
            requests.contains(&DeferredErasure::FORMER_BUYER),
        )
    }

    /// Returns whether a deferred erasure concerns the order's buyer.
    pub(crate) fn is_erasure_requested(&self, order: &Order) -> Result<bool, FatalError> {
        let stored = self.tables.offices.one::<DeferredErasures>(order.performance.office().0, order.id.0)?;
        let requests = stored.unwrap_or_default().0;
        Ok(requests.iter().any(|request| selects_buyer(order, request.account, request.scope)))
    }

    /// Keeps the deferred erasure of a buyer whom another person is about to replace.
    pub(crate) fn keep_erasure_of_buyer(&mut self, order: &Order) -> Result<(), FatalError> {
        if self.is_erasure_requested(order)? {
            self.mark_former_buyers_documents(order.id)?;
            self.set_deferred(order, DeferredErasure::FORMER_BUYER, true)?;
        }
        Ok(())
    }

    /// Applies [`DeferredErasure::FORMER_BUYER`]. Returns whether it is complete.
    fn erase_former_buyer(&mut self, mut order: Order, invoices_before_ms: u64) -> Result<bool, FatalError> {
        let is_named = must_keep_former_recipient(&*self.tables.offices, order.id, invoices_before_ms)?;
        let sale: Option<tables::PerformanceRecord> =
            tables::read_record(&*self.tables.offers, order.performance.0)?;
        let retained = RetainedData::of(&order, is_named, sale.as_ref(), invoices_before_ms, self.at.now_ms);
        if !retained.ticket_count && !order.customers.is_empty() {
            self.unlink_pass_hold(&order)?;
            self.clear_customers(&mut order)?;
            self.save_order(&mut order)?;
        }
        if !retained.invoice_recipient {
            self.redact_invoice_receipts(&order)?;
            self.redact_documents(order.id, true)?;
        }
        let waits = retained.ticket_count || retained.invoice_recipient;
        self.set_deferred(&order, DeferredErasure::FORMER_BUYER, waits)?;
        Ok(!waits)
    }

    /// Applies a request to an order, and a buyer's request also to the other orders of its purchase.
    fn erase_from_purchase(
        &mut self,
        order: Order,
        account: Option<AccountId>,
        erasure: Option<Erasure>,
    ) -> Result<bool, FatalError> {
        let Erasure { scope, invoices_before_ms } = erasure.unwrap_or(ACCOUNT_ERASURE);
        if self.counts_people() && scope == DeferredErasure::FORMER_BUYER.scope {
            return self.erase_former_buyer(order, invoices_before_ms);
        }
        // Retention ends with each order's own performance.
        let is_personal = account.is_some() || matches!(scope, ErasureScope::Buyer { .. });
        if self.counts_people()
            && is_personal
            && order.buyer.is_identified()
            && selects_buyer(&order, account, scope)
        {
            let load = |id| tables::read_order(&*self.tables.orders, id);
            let copies = order.copies_of_buyer(Some(&*self.tables.offices), load)?;
            for copy in copies {
                let erasure = Erasure { scope: copy.buyer_erasure_scope(), invoices_before_ms };
                self.erase_or_defer(copy, None, Some(erasure))?;
            }
        }
        self.erase_or_defer(order, account, erasure)
    }

    fn retained_data(&self, order: &Order, erasure: Erasure) -> Result<RetainedData, FatalError> {
        let Erasure { scope, invoices_before_ms } = erasure;
        let is_named = self.must_keep_recipient(order.id, invoices_before_ms)?;
        if !self.counts_people() {
            let contact = is_named || order.erasure_obstacle(invoices_before_ms).is_some();
            return Ok(RetainedData { contact, ..RetainedData::default() });
        }
        let sale: Option<tables::PerformanceRecord> = match scope == ErasureScope::Expired {
            true => None,
            false => tables::read_record(&*self.tables.offers, order.performance.0)?,
        };
        Ok(RetainedData::of(order, is_named, sale.as_ref(), invoices_before_ms, self.at.now_ms))
    }

    /// Returns `false` if the order or an invoice still names the buyer, or if the request
    /// concerns a person whom the order no longer has.
    fn erase_or_defer(
        &mut self,
        mut order: Order,
        account: Option<AccountId>,
        erasure: Option<Erasure>,
    ) -> Result<bool, FatalError> {
        let terms @ Erasure { scope, invoices_before_ms } = erasure.unwrap_or(ACCOUNT_ERASURE);
        if scope == ErasureScope::Expired {
            let cursor = self.tables.offices.one::<RetentionCursor>(order.performance.0, 0)?;
            if cursor.is_none_or(|cursor| cursor.0 < order.id) {
                self.tables.offices.put_record(order.performance.0, 0, &RetentionCursor(order.id))?;
            }
        }
        let donor = self.erase_donor(&order, account, scope)?;
        let erases_buyer = selects_buyer(&order, account, scope);
        if erases_buyer && scope != ErasureScope::Expired {
            self.mark_erased_reference(&order)?;
            if order.is_package() {
                self.erase_renewals_of(&order)?;
            }
        }
        let is_unconditional = account.is_none() && erasure.is_none();
        let retained = if erases_buyer && !is_unconditional {
            self.retained_data(&order, terms)?
        } else {
            RetainedData::default()
        };
        // Resubmitting `Expired` for one order could move the cursor past others. `Account` erases the same people.
        let deferred = if scope == ErasureScope::Expired { ErasureScope::Account } else { scope };
        self.set_deferred(&order, DeferredErasure { account, scope: deferred }, retained.contact)?;
        let before = order.clone();
        if retained.contact {
            // Settling the money needs neither marketing nor the answers and the door note.
            if order.choice.marketing.is_some_and(|choice| choice.is_granted) {
                self.record_withdrawal(&mut order, &Cause::system(""));
            }
            if self.counts_people() {
                order.details = None;
                self.clear_free_text(&mut order, &[], true)?;
            }
            if order != before {
                self.save_order(&mut order)?;
            }
            return Ok(false);
        }
        if erases_buyer && self.counts_people() {
            // The order is about to lose its account, so the remaining request must not depend on it.
            let request = DeferredErasure { account: None, scope: order.buyer_erasure_scope() };
            self.set_deferred(&order, request, retained != RetainedData::default())?;
        }
        let is_found = match scope {
            ErasureScope::Account | ErasureScope::Expired => {
                anonymize_tickets(&mut order, |who| account.is_none() || who.account == account);
                true
            }
            ErasureScope::Buyer { .. } if erases_buyer => {
                anonymize_as_sender(&mut order, &before.buyer, None);
                true
            }
            ErasureScope::Buyer { .. } => donor.is_some(),
            ErasureScope::Holder { ticket, transfers } => anonymize_holder(&mut order, ticket, transfers),
            ErasureScope::Recipient { ticket, serial } => {
                let ticket =
                    order.tickets.get_mut(usize::from(ticket)).filter(|known| known.serial == serial);
                ticket.and_then(|ticket| ticket.offered.as_mut()).map(std::mem::take).is_some()
            }
        };
        if erases_buyer {
            self.anonymize_buyer(&mut order, retained.ticket_count)?;
        }
        if erases_buyer && !retained.invoice_recipient {
            self.redact_invoice_receipts(&order)?;
            self.redact_documents(order.id, false)?;
        }
        // Anonymizing never adds or removes a person, so the two lists are parallel.
        let pairs = before.people().zip(order.people());
        let erased: Vec<&Buyer> =
            pairs.filter(|(was, is)| was != is).map(|(was, _is)| was).chain(&donor).collect();
        self.clear_free_text(&mut order, &erased, erases_buyer)?;
        self.forget_recipients(&order, &erased, &before.buyer)?;
        if order != before {
            self.save_order(&mut order)?;
        }
        if !self.counts_people() && erases_buyer && matches!(scope, ErasureScope::Buyer { .. }) {
            self.erase_predecessor(&before, invoices_before_ms)?;
        }
        Ok(is_found && !retained.invoice_recipient)
    }

    /// Below feature level 13, erases a buyer also from the replaced order, if that one has no valid ticket left.
    fn erase_predecessor(&mut self, order: &Order, invoices_before_ms: u64) -> Result<(), FatalError> {
        let Some(replacement) = order.completed_replacement() else { return Ok(()) };
        let old = self.load_linked_order(replacement.order)?;
        if old.status == OrderStatus::Cancelled && old.buyer.email.eq_ignore_ascii_case(&order.buyer.email) {
            let erasure = Erasure { scope: old.buyer_erasure_scope(), invoices_before_ms };
            self.erase_or_defer(old, None, Some(erasure))?;
        }
        Ok(())
    }

    /// Adds a request to the order's deferred ones if it `waits`, and removes it otherwise.
    pub(crate) fn set_deferred(
        &mut self,
        order: &Order,
        request: DeferredErasure,
        waits: bool,
    ) -> Result<(), FatalError> {
        let rows = &mut self.tables.offices;
        let office = order.performance.office().0;
        let mut requests = rows.one::<DeferredErasures>(office, order.id.0)?.unwrap_or_default();
        if requests.0.contains(&request) == waits {
            return Ok(());
        }
        requests.0.retain(|known| *known != request);
        if waits {
            requests.0.push(request);
            // The retention worker must find the request even if the order itself stays the same.
            self.changes.push(Change::Order { order: order.id, status: order.status });
        }
        if requests.0.is_empty() {
            rows.delete_record::<DeferredErasures>(office, order.id.0)
        } else {
            rows.put_record(office, order.id.0, &requests)
        }
    }

    /// Redacts the receipts of an invoice whose legal period has ended. A branch's receipts may be in another group.
    fn redact_invoice_receipts(&mut self, order: &Order) -> Result<(), FatalError> {
        if !order.is_invoice() {
            return Ok(());
        }
        for actor in order.remarks().filter_map(|(_at_ms, remark)| remark.actor.as_ref()) {
            if let Actor::Clerk { receipt: Some((till, number)), .. } = actor
                && till.office() == order.performance.office()
            {
                self.redact_receipt(*till, *number)?;
            }
        }
        Ok(())
    }

    /// Clears the texts that mention an erased person. Door notes and the reasons for changing the buyer or
    /// answers describe the buyer, so they go with the buyer whatever they say.
    fn clear_free_text(
        &mut self,
        order: &mut Order,
        erased: &[&Buyer],
        erases_buyer: bool,
    ) -> Result<(), FatalError> {
        let clear = |text: &mut String, is_about_buyer: bool| {
            let is_personal =
                (is_about_buyer && erases_buyer) || erased.iter().any(|who| mentions(text, who));
            is_personal && !std::mem::take(text).is_empty()
        };
        for remark in order.postings.iter_mut().filter_map(|posting| posting.remark.as_mut()) {
            let is_about_buyer = matches!(
                remark.action,
                OrderAction::BuyerChanged { .. } | OrderAction::DoorNoteChanged { .. }
            );
            clear(&mut remark.reason, is_about_buyer);
        }
        for refund in &mut order.refunds {
            clear(&mut refund.reason, false);
            if let RefundStatus::Failed { message } | RefundStatus::Unpaid { message } = &mut refund.status {
                clear(message, false);
            }
        }
        if let PaymentStatus::Declined { message, .. } = &mut order.payment {
            clear(message, false);
        }
        if let Some(mut note) = self.tables.offices.one::<DoorNote>(order.performance.0, order.id.0)?
            && clear(&mut note.text, true)
        {
            self.tables.offices.put_record(order.performance.0, order.id.0, &note)?;
        }
        if let Some(mut row) = self.load_campaign(order)? {
            for (value, is_about_buyer) in row.campaign.values_mut() {
                clear(value, is_about_buyer);
            }
            self.tables.offices.put_record(order.performance.office().0, order.id.0, &row)?;
        }
        self.erase_card_reasons(order, clear)?;
        if !erases_buyer {
            self.clear_customer_note(order.id, clear)?;
        }
        self.erase_names(order, erased, erases_buyer)?;
        let mut supplement = self.load_supplement(order.id)?;
        supplement.erase(clear, erases_buyer);
        self.save_supplement(order.id, &supplement)?;
        let mut changes = self.load_answer_changes(order)?;
        for change in &mut changes {
            clear(&mut change.reason, true);
        }
        self.save_answer_changes(order, changes)?;
        let mut calls: Vec<GatewayCall> =
            tables::read_record(&*self.tables.calls, order.id.0)?.unwrap_or_default();
        let mut is_changed = false;
        for call in &mut calls {
            is_changed |= clear(&mut call.said, false);
        }
        if is_changed {
            self.tables.calls.insert(&tables::id_key(order.id.0), record::encode(&calls).as_slice())?;
        }
        Ok(())
    }

    /// Enqueues the deletion of the e-mail records of each erased e-mail address that the order no longer has.
    fn forget_recipients(
        &mut self,
        order: &Order,
        erased: &[&Buyer],
        buyer: &Buyer,
    ) -> Result<(), FatalError> {
        let emails: BTreeSet<&String> = erased.iter().map(|who| &who.email).collect();
        for email in emails {
            if !email.is_empty() && !order.people().any(|who| who.email.eq_ignore_ascii_case(email)) {
                let was_buyer = *email == buyer.email;
                let email = email.clone();
                self.add_task(OutboxTask::ForgetRecipient { order: order.id, email, was_buyer })?;
                if was_buyer {
                    self.erase_party(order.performance, buyer)?;
                }
            }
        }
        Ok(())
    }

    /// Customer keys are personal data too: anyone who knows the e-mail address can match its hash.
    fn clear_customers(&mut self, order: &mut Order) -> Result<(), FatalError> {
        let customers = std::mem::take(&mut order.customers);
        if order.occupies_seats() {
            self.subtract_live_tickets(order.performance, &customers, counted_tickets(order))?;
        }
        self.clear_hold_customers(order)
    }

    fn anonymize_buyer(&mut self, order: &mut Order, keeps_count: bool) -> Result<(), FatalError> {
        self.unlink_pass_hold(order)?;
        if keeps_count {
            // An order from below feature level 13 may lack the key of its mailbox, which is unknown afterwards.
            self.count_for_buyer(order)?;
        } else {
            self.clear_customers(order)?;
        }
        order.buyer = anonymous_buyer();
        self.remove_marketing_choice(order)?;
        order.details = None;
        self.clear_charge_email(order)
    }

    /// Clears the hold's customer keys while the payment is pending, so that the hold's seats are not
    /// subtracted from the customers' ticket counts a second time when the hold ends.
    fn clear_hold_customers(&mut self, order: &Order) -> Result<(), FatalError> {
        if order.status != OrderStatus::AwaitingPayment {
            return Ok(());
        }
        if let Some(mut hold) = tables::read_hold(&*self.tables.holds, order.hold.0)? {
            hold.customers.clear();
            self.save_hold(order.hold, &hold)?;
        }
        Ok(())
    }

    fn clear_charge_email(&mut self, order: &Order) -> Result<(), FatalError> {
        let Some(number) = order.charge_task else { return Ok(()) };
        let choice = order.choice.clone();
        let email = String::new();
        let total = Money { amount: self.amount_due(order)?, currency: order.currency };
        let task = OutboxTask::Charge { order: order.id, total, choice, email, purchase: None };
        self.tables.outbox.insert(number, &task)?;
        Ok(())
    }
}

/// Removes a person from an order's tickets, including the recipient details of that person's pending
/// transfers. Recipients keep the tickets they accepted, and a pending transfer can still be accepted through
/// its link.
fn anonymize_tickets(order: &mut Order, is_theirs: impl Fn(&Buyer) -> bool) {
    for ticket in &mut order.tickets {
        let offers =
            is_theirs(ticket.transferred.as_ref().map_or(&order.buyer, |transferred| &transferred.holder));
        if let Some(offered) = ticket.offered.as_mut().filter(|_to| offers) {
            *offered = anonymous_buyer();
        }
        if let Some(transferred) = &mut ticket.transferred {
            [&mut transferred.holder, &mut transferred.from]
                .into_iter()
                .filter(|who| is_theirs(who))
                .for_each(|who| *who = anonymous_buyer());
        }
    }
}

/// Removes a person from a discarded order, together with all of its free text.
pub(crate) fn anonymize_discarded(discarded: &mut DiscardedOrder, is_theirs: impl Fn(&Buyer) -> bool) {
    let DiscardedOrder { order, hold, note, rows, .. } = discarded;
    let erased_donor = rows.donor.as_mut().filter(|donor| is_theirs(&donor.person)).map(Donor::erase);
    if erased_donor.is_none() && !order.people().any(&is_theirs) {
        return;
    }
    anonymize_tickets(order, &is_theirs);
    let recipients = order.tickets.iter_mut().filter_map(|ticket| ticket.offered.as_mut());
    recipients.filter(|who| is_theirs(who)).for_each(|who| *who = anonymous_buyer());
    if is_theirs(&order.buyer) {
        order.buyer = anonymous_buyer();
        order.choice.marketing = None;
        order.details = None;
        order.customers.clear();
        rows.contact = ContactDetails::default();
        rows.payer_contact = ContactDetails::default();
        rows.customer = None;
        hold.iter_mut().for_each(|hold| hold.customers.clear());
    }
    let remarks = order.postings.iter_mut().filter_map(|posting| posting.remark.as_mut());
    remarks.for_each(|remark| remark.reason.clear());
    order.refunds.iter_mut().for_each(|refund| refund.reason.clear());
    note.iter_mut().for_each(|note| note.text.clear());
    rows.contact.note.text.clear();
    rows.payer_contact.note.text.clear();
    rows.attendees = Attendees::default();
}

/// Removes the holder of a transferred ticket. Returns `false` if there is none, or if the ticket has another holder
/// than it had after this number of transfers.
fn anonymize_holder(order: &mut Order, index: u8, transfers: u32) -> bool {
    let accepted = order.accepted_transfers(index);
    let index = usize::from(index);
    let Some(ticket) = order.tickets.get_mut(index) else { return false };
    // In a restored order, the holder may not have accepted the ticket yet.
    if transfers.checked_sub(accepted) == Some(1) {
        return ticket.offered.as_mut().map(std::mem::take).is_some();
    }
    let Some(transferred) = ticket.transferred.as_mut().filter(|_transferred| accepted == transfers) else {
        return false;
    };
    let holder = std::mem::take(&mut transferred.holder);
    anonymize_as_sender(order, &holder, Some(index));
    true
}

/// Removes a person's name from the tickets that they transferred, and the recipients of their pending transfers.
/// `held` is the index of the ticket that the person received, or `None` for the buyer.
fn anonymize_as_sender(order: &mut Order, sender: &Buyer, held: Option<usize>) {
    for (index, ticket) in order.tickets.iter_mut().enumerate() {
        let is_held = held.map_or(ticket.transferred.is_none(), |held| held == index);
        if let Some(offered) = ticket.offered.as_mut().filter(|_to| is_held) {
            *offered = anonymous_buyer();
        }
        // A transfer does not record the sender's e-mail address, so a guest is recognized by name.
        if let Some(transferred) = &mut ticket.transferred
            && transferred.from.name == sender.name
            && (transferred.from.account.is_none() || transferred.from.account == sender.account)
        {
            transferred.from = anonymous_buyer();
        }
    }
}

const fn has_name_or_email(who: &Buyer) -> bool {
    !who.email.is_empty() || !who.name.is_empty()
}

/// Returns whether a text contains a person's e-mail address, their name, or a word of it with three or more
/// letters. Ignores case.
fn mentions(text: &str, who: &Buyer) -> bool {
    let text = text.to_lowercase();
    let name = who.name.to_lowercase();
    let email = who.email.to_lowercase();
    let is_separator = |character: char| !character.is_alphanumeric();
    let has_word = |word: &str| text.split(is_separator).any(|known| known == word);
    // Some scripts are written without spaces.
    let has_name = if name.is_ascii() { has_word(&name) } else { text.contains(&name) };
    (!email.is_empty() && text.contains(&email))
        || (!name.is_empty() && has_name)
        || name.split(is_separator).any(|word| word.chars().count() >= 3 && has_word(word))
}

const fn anonymous_buyer() -> Buyer {
    Buyer { account: None, email: String::new(), name: String::new(), language: String::new() }
}
