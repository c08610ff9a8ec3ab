//! Limited promo codes by event and text, because the ledger orders them by a hash. The scope has no seller.

use marquee_ledger::pricing::promo_codes::event_scope;
use marquee_ledger::{EventId, FatalError, OrganizationId};

use crate::sales_index::entries::Entries;
use crate::sales_index::{Direction, KeyRange, SalesIndex, Scope, View};

impl SalesIndex {
    /// Lists the texts of an event's limited codes at a venue in ascending order, from the text `first` on.
    ///
    /// # Errors
    /// Fails on a storage error.
    pub fn limited_code_texts(
        &self,
        venue: u32,
        event: EventId,
        first: &str,
    ) -> Result<impl Iterator<Item = Result<String, FatalError>>, FatalError> {
        let prefix = event_scope(venue, event).to_be_bytes();
        let keys = KeyRange::prefixed(&prefix).starting_at(&[prefix.as_slice(), first.as_bytes()].concat());
        let rows = self.scan(
            View::PromoCodes,
            &[Scope::new(venue, OrganizationId(0))],
            &keys,
            Direction::Ascending,
        )?;
        Ok(rows
            .map(|row| row.map(|row| String::from_utf8_lossy(&row.key()[size_of::<u128>()..]).into_owned())))
    }
}

pub(super) fn post(entries: &mut Entries, venue: u32, event_scope: u128, text: &str) {
    let key: [&[u8]; 2] = [&event_scope.to_be_bytes(), text.as_bytes()];
    entries.post(View::PromoCodes, Scope::new(venue, OrganizationId(0)), &key, Vec::new());
}
