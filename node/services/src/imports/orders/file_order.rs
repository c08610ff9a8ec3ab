//! An order of an uploaded file, and the result of each of its rows.

use std::collections::BTreeMap;

use marquee_ledger::customers::contact::ContactInput;
use marquee_ledger::ids::ImportId;
use marquee_ledger::imports::{ImportedOrder, RowVerdict};
use marquee_ledger::orders::order::Buyer;
use marquee_ledger::{Currency, PerformanceId};

use super::customers::ImportedPerson;
use crate::privacy::erased_people::ErasedPeople;

/// The e-mail addresses in an order's rows that are not the buyer's, by ticket position. They only identify erased
/// attendees, and are not imported.
pub type AttendeeEmails = BTreeMap<usize, String>;

/// The rows of a file that share a performance and a reference.
///
/// The database's cache grows during an import, so memory use peaks at its end. A submitted order is therefore
/// dropped, and only the fields that the report and the import's id need remain.
#[derive(Debug)]
pub struct FileOrder {
    order: Option<Box<ImportedOrder>>,
    pub(super) performance: PerformanceId,
    pub(super) reference: Box<str>,
    pub(super) currency: Currency,
    pub(super) rows: Box<[FileRow]>,
    attendee_emails: AttendeeEmails,
    pub(super) submitted_in: Option<ImportId>,
    pub(super) exceeds_email_quota: bool,
    pub(super) exceeds_allowance: bool,
    pub(super) has_erased_buyer: bool,
}

#[derive(Debug)]
pub(super) struct FileRow {
    pub(super) line: usize,
    pub(super) price: i64,
    pub(super) is_valid: bool,
    /// `Skipped` until the first preview.
    pub(super) verdict: RowVerdict,
}

impl FileOrder {
    /// Wraps an order. `lines` has the line number of each of its tickets.
    #[must_use]
    pub fn new(order: Box<ImportedOrder>, lines: &[usize], attendee_emails: AttendeeEmails) -> Self {
        debug_assert_eq!(order.tickets.len(), lines.len());
        let rows = order.tickets.iter().zip(lines).map(|(ticket, &line)| FileRow {
            line,
            price: ticket.price,
            is_valid: ticket.is_valid,
            verdict: RowVerdict::Skipped,
        });
        let rows: Box<[FileRow]> = rows.collect();
        Self {
            performance: order.performance,
            reference: order.reference.as_str().into(),
            currency: order.currency,
            rows,
            attendee_emails,
            order: Some(order),
            submitted_in: None,
            exceeds_email_quota: false,
            exceeds_allowance: false,
            has_erased_buyer: false,
        }
    }

    /// Returns `None` once an import has submitted and dropped the order.
    #[must_use]
    pub fn order(&self) -> Option<&ImportedOrder> {
        self.order.as_deref()
    }

    pub(super) fn expect_order(&self) -> &ImportedOrder {
        self.order().expect("a dropped order is neither pending nor previewed again")
    }

    /// Returns the buyer if the import stores their details. Without an e-mail address, only the file has the details
    /// that an interrupted import has stored, so imported orders count too.
    pub(super) fn person_with_details(&mut self) -> Option<ImportedPerson<'_>> {
        let is_new = self.rows.iter().any(|row| row.verdict == RowVerdict::Imported);
        let line = self.rows.first()?.line;
        let ImportedOrder { buyer, contact, .. } = self.order.as_deref_mut()?;
        let counts = if buyer.email.is_empty() { !buyer.name.is_empty() } else { is_new };
        (counts && !contact.is_empty()).then_some(ImportedPerson { line, buyer, contact })
    }

    pub(super) fn remove_email(&mut self) {
        if let Some(order) = &mut self.order {
            order.buyer.email.clear();
            self.exceeds_allowance = true;
        }
    }

    pub(super) fn remove_erased_buyer(&mut self, erased: &ErasedPeople) {
        if let Some(order) = &mut self.order
            && erased.contains(&order.buyer, &order.contact, order.placed_at_ms)
        {
            order.buyer = Buyer::default();
            order.contact = ContactInput::default();
            order.has_consent = false;
            order.remove_attendees();
            self.has_erased_buyer = true;
        }
    }

    /// Removes each attendee whose name matches an erased person, together with their row's e-mail address or the
    /// order's contact details.
    pub(super) fn remove_erased_attendees(&mut self, erased: &ErasedPeople) {
        let Some(order) = self.order.as_deref_mut() else { return };
        for (position, ticket) in order.tickets.iter_mut().enumerate() {
            if ticket.attendee.is_empty() {
                continue;
            }
            let email = self.attendee_emails.get(&position).unwrap_or(&order.buyer.email).clone();
            let attendee = Buyer { name: ticket.attendee.clone(), email, ..Buyer::default() };
            if erased.contains(&attendee, &order.contact, order.placed_at_ms) {
                ticket.attendee.clear();
            }
        }
    }

    pub(super) fn drop_order(&mut self) {
        self.order = None;
        self.attendee_emails.clear();
    }

    pub(super) const fn is_dropped(&self) -> bool {
        self.order.is_none()
    }

    pub(super) const fn venue(&self) -> u32 {
        self.performance.partition()
    }

    pub(super) fn is_pending(&self) -> bool {
        let changes = [RowVerdict::Imported, RowVerdict::CheckedIn, RowVerdict::Canceled];
        self.submitted_in.is_none() && self.rows.iter().any(|row| changes.contains(&row.verdict))
    }

    pub(super) fn has_new_recipient(&self) -> bool {
        self.is_pending()
            && !self.expect_order().buyer.email.is_empty()
            && self.rows.iter().any(|row| row.verdict == RowVerdict::Imported)
    }

    /// Stores the result of a preview, or of the import `submitted_in`.
    pub(super) fn set_verdicts(&mut self, verdicts: &[RowVerdict], submitted_in: Option<ImportId>) {
        for (row, verdict) in self.rows.iter_mut().zip(verdicts) {
            row.verdict = *verdict;
        }
        self.submitted_in = submitted_in;
    }
}
