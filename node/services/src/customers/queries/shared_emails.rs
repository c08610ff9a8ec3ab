//! Finds the orders and renewals of an e-mail address, and those of one person if many share it.

use marquee_cluster::queries::indexed::Selection;
use marquee_ledger::customers::MAX_SHARING;
use marquee_ledger::customers::contact_records::CustomerRecord;
use marquee_ledger::{FatalError, OrderId, PackageId, RenewalId};
use marquee_search::fold::fold;
use marquee_state::sales_index::views::names::{NameEntry, NameList};
use marquee_state::sales_index::views::orders::split_recency;
use marquee_state::sales_index::views::terms::{Person, term};

use super::customers::{CustomerReader, cursor_position};

impl CustomerReader<'_> {
    /// Returns the selected orders, newest first, and then the open renewals that the index has under an e-mail address.
    /// They include those of e-mail addresses that differ only in accents or punctuation.
    pub(crate) fn records_with_email(
        &self,
        selection: &Selection,
        email: &str,
    ) -> Result<Vec<CustomerRecord>, FatalError> {
        let mut records = Vec::new();
        self.index.for_each_order_of_buyer(&self.scopes, email, &cursor_position(None), &mut |position| {
            records.push(CustomerRecord::Order(split_recency(&position).1));
            Ok(true)
        })?;
        records.extend(self.renewals_of(selection, self.subscribers(selection, &fold(email), usize::MAX)?)?);
        Ok(records)
    }

    /// Like [`records_with_email`](Self::records_with_email), but leaves out other names if there are too many.
    pub(super) fn records_of_person(
        &self,
        selection: &Selection,
        email: &str,
        name: &str,
    ) -> Result<Vec<CustomerRecord>, FatalError> {
        let person = Person::new(name, email);
        if person.name.is_empty() || !self.has_too_many_names(selection, email)? {
            return self.records_with_email(selection, email);
        }
        let mut records = Vec::new();
        for scope in &self.scopes {
            let entries =
                self.index.names(NameList::Orders(*scope), &whole_term(&person.name), usize::MAX)?;
            let own = entries.iter().filter(|entry| entry.person == person);
            records.extend(own.map(|entry| CustomerRecord::Order(OrderId(entry.id))));
        }
        let mut subscribers = self.subscribers(selection, &person.name, usize::MAX)?;
        subscribers.retain(|entry| entry.person == person);
        records.extend(self.renewals_of(selection, subscribers)?);
        Ok(records)
    }

    /// Returns whether more than [`MAX_SHARING`] names use an e-mail address, with or without a customer record.
    pub(crate) fn has_too_many_names(&self, selection: &Selection, email: &str) -> Result<bool, FatalError> {
        let mut names = self.index.buyer_names(&self.scopes, email, MAX_SHARING + 1)?;
        // A subscriber can have several renewals.
        let subscribers = self.subscribers(selection, &fold(email), 4 * MAX_SHARING)?;
        names.extend(subscribers.into_iter().map(|entry| entry.person.name));
        Ok(names.len() > MAX_SHARING)
    }

    /// Returns up to `limit` open renewals per venue that are posted under a folded name or e-mail address.
    fn subscribers(
        &self,
        selection: &Selection,
        text: &str,
        limit: usize,
    ) -> Result<Vec<NameEntry>, FatalError> {
        let prefix = whole_term(text);
        let mut entries = Vec::new();
        for venue in &selection.venues {
            entries.extend(self.index.names(NameList::Subscribers(*venue), &prefix, limit)?);
        }
        Ok(entries)
    }

    /// Keeps the selected seller's subscribers.
    fn renewals_of(
        &self,
        selection: &Selection,
        subscribers: Vec<NameEntry>,
    ) -> Result<Vec<CustomerRecord>, FatalError> {
        let mut records = Vec::new();
        for entry in subscribers {
            if let Some(package) = self.ledger.package(PackageId(entry.parent))?
                && selection.seller.is_none_or(|seller| seller == package.seller)
            {
                records.push(CustomerRecord::Renewal(package.id, RenewalId(entry.id)));
            }
        }
        Ok(records)
    }
}

/// Returns the key prefix of a folded text's postings, without those of longer terms.
fn whole_term(text: &str) -> Vec<u8> {
    [term(text), vec![0]].concat()
}
