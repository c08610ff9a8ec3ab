//! Merging two customers of a venue.

use crate::apply::LedgerEntry;
use crate::customers::identity::{CustomerRows, is_same_text};
use crate::customers::{Customer, CustomerField, RecordPerson};
use crate::levels;
use crate::orders::order::Buyer;
use crate::store::error::FatalError;

impl LedgerEntry<'_> {
    /// The caller must save the survivor.
    pub(super) fn merge_customers(
        &mut self,
        survivor: &mut Customer,
        other: &Customer,
        takes: &[CustomerField],
    ) -> Result<(), FatalError> {
        let now_ms = self.at.now_ms;
        let old_name = survivor.name.clone();
        let mut emails: Vec<String> = survivor.emails().chain(other.emails()).map(str::to_owned).collect();
        let mut own = self.own_records(survivor)?;
        own.extend(self.own_records(other)?);
        if !other.name.is_empty() && (survivor.name.is_empty() || takes.contains(&CustomerField::Name)) {
            survivor.name.clone_from(&other.name);
        }
        if !other.email.is_empty() && (survivor.email.is_empty() || takes.contains(&CustomerField::Email)) {
            survivor.email.clone_from(&other.email);
            survivor.language.clone_from(&other.language);
        }
        // A record that only the discarded name made an own one must stay so, or an erasure would skip it.
        own.retain(|person| !survivor.has_name(&person.buyer.name));
        emails.extend(own.into_iter().map(|person| person.buyer.email));
        survivor.set_other_emails(emails);
        for (field, own, theirs) in [
            (CustomerField::Phone, &mut survivor.contact.phone, &other.contact.phone),
            (CustomerField::Address, &mut survivor.contact.address, &other.contact.address),
            (CustomerField::Note, &mut survivor.contact.note, &other.contact.note),
        ] {
            if own.text != theirs.text {
                if own.text.is_empty() || takes.contains(&field) {
                    own.text.clone_from(&theirs.text);
                }
                // The choice must outrank both entries when another history is adopted.
                own.entered_at_ms = now_ms;
            }
        }
        for record in self.links_of(other.id)? {
            self.set_link(record, Some(survivor.id))?;
        }
        for id in other.merged.iter().chain([&other.id]) {
            self.mark_former(*id, Some(survivor.id))?;
            survivor.merged.push(*id);
        }
        let rejected = if survivor.name == old_name { &other.name } else { &old_name };
        self.replace_name(survivor, rejected)
    }

    /// Gives the customer's name to the buyers, attendees and donors of their records that have `old_name`.
    pub(super) fn replace_name(&mut self, customer: &Customer, old_name: &str) -> Result<(), FatalError> {
        if self.level < levels::COMPLETE_MERGES || old_name.is_empty() || old_name == customer.name {
            return Ok(());
        }
        for record in self.links_of(customer.id)? {
            let Some(RecordPerson { buyer, .. }) = self.linkable_person(record)? else { continue };
            if is_same_text(&buyer.name, old_name) {
                self.rewrite_buyer(record, Buyer { name: customer.name.clone(), ..buyer })?;
            }
            if let Some(id) = record.order() {
                let order = self.load_linked_order(id)?;
                self.replace_names(&order, &|_index, name| is_same_text(name, old_name), &customer.name)?;
            }
        }
        self.rewrite_donors(
            customer.id.partition(),
            &|donor| donor.belongs_to_named(customer, old_name) && is_same_text(&donor.person.name, old_name),
            &|person| person.name.clone_from(&customer.name),
        )
    }
}
