//! Queries of a venue's gift cards, credit and passes.

use marquee_cluster::queries::ReadQuery;
use marquee_cluster::remote_query;
use marquee_cluster::replica::{Failure, Replica, Snapshot};
use marquee_ledger::gift_cards::{
    CardComparison, CardCredential, CardEntry, CardRefusal, CardState, ImportedCard,
};
use marquee_ledger::ids::CardId;
use marquee_ledger::{OrderId, OrganizationId};
use serde::{Deserialize, Serialize};

/// The number of cards that a list reads at a time.
const BATCH: usize = 200;
/// The number of batches that one query examines.
const BATCHES_MAX: usize = 100;
/// The number of history entries that a query returns.
const HISTORY_MAX: usize = 500;

/// Reads cards of one venue. The caller must check their seller.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CardsQuery {
    venue: u32,
    selection: CardSelection,
    now_ms: u64,
}

/// The cards that a [`CardsQuery`] reads.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum CardSelection {
    /// One card with its history.
    Id(CardId),
    /// The card that has a code, with its history.
    Code {
        /// The code and PIN.
        entered: CardCredential,
        /// Whether the PIN is checked.
        is_online: bool,
    },
    /// The cards that an order's purchase sold or issued as credit.
    PurchaseCards(OrderId),
    /// A seller's cards, newest first.
    List {
        /// The organization that owes the balances.
        seller: OrganizationId,
        /// The last characters of the code, or empty for all cards.
        suffix: String,
        /// The `next` of the previous page.
        before: Option<CardId>,
        /// The most cards to return.
        limit: usize,
    },
    /// No cards, but whether an import would skip each of these codes.
    Known(Vec<CardCredential>),
    /// No cards, but how each row of a seller's import compares with the card that has its code.
    Compare(OrganizationId, Vec<ImportedCard>),
    /// Like the [`List`](Self::List) that it contains, with only the cards that pass the filter.
    Filtered(Box<Self>, CardFilter),
}

/// The cards that a list includes. An empty name includes all.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CardFilter {
    /// The name of a status.
    pub status: String,
    /// The name of an origin, or `pass`.
    pub kind: String,
}

/// The result of a [`CardsQuery`]. A page of a list can be empty without being the last.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct CardsPage {
    /// The selected cards.
    pub cards: Vec<CardState>,
    /// The latest entries of a single card, newest first.
    pub history: Vec<CardEntry>,
    /// The reason why a code has no card.
    pub refusal: Option<CardRefusal>,
    /// See [`CardSelection::Known`].
    pub known: Vec<bool>,
    /// The cursor of a list's next page, if there is one.
    pub next: Option<CardId>,
    /// See [`CardSelection::Compare`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub comparisons: Vec<CardComparison>,
}

impl CardFilter {
    /// Creates a filter from its names.
    #[must_use]
    pub const fn new(status: String, kind: String) -> Self {
        Self { status, kind }
    }

    fn includes(&self, state: &CardState) -> bool {
        let is_pass = self.kind == "pass" && state.card.pass.is_some();
        (self.status.is_empty() || self.status == state.status.name())
            && (self.kind.is_empty() || self.kind == state.card.origin.name() || is_pass)
    }
}

impl CardsQuery {
    /// Creates the query for the venue with this number. `now_ms` decides which cards have expired.
    #[must_use]
    pub const fn new(venue: u32, selection: CardSelection, now_ms: u64) -> Self {
        Self { venue, selection, now_ms }
    }
}

remote_query!(Cards(CardsQuery));

impl ReadQuery for CardsQuery {
    type Answer = CardsPage;

    const READS_MANY: bool = true;

    fn sold(&self) -> Vec<u32> {
        vec![self.venue]
    }

    fn read(self, _replica: &Replica, state: &Snapshot) -> Result<CardsPage, Failure> {
        let Self { venue, selection, now_ms } = self;
        let (selection, filter) = if let CardSelection::Filtered(list, filter) = selection {
            (*list, filter)
        } else {
            (selection, CardFilter::default())
        };
        let ledger = state.ledger()?;
        let mut page = CardsPage::default();
        let has_history = matches!(selection, CardSelection::Id(_) | CardSelection::Code { .. });
        match selection {
            CardSelection::Id(id) => page.cards.extend(ledger.card(id, now_ms)?),
            CardSelection::Code { entered, is_online } => {
                match ledger.find_card(venue, &entered, is_online, now_ms)? {
                    Ok(card) => page.cards.push(card),
                    Err(refusal) => page.refusal = Some(refusal),
                }
            }
            CardSelection::PurchaseCards(id) => {
                if let Some(order) = ledger.order(id)? {
                    page.cards = ledger.cards_of_purchase(&order, now_ms)?;
                }
            }
            CardSelection::List { seller, suffix, before, limit } => {
                page.next = before;
                for _batch in 0..BATCHES_MAX {
                    let cards = ledger.cards(venue, page.next, BATCH)?;
                    if cards.is_empty() {
                        page.next = None;
                        break;
                    }
                    for card in cards {
                        if card.seller == Some(seller)
                            && card.suffix().ends_with(suffix.as_str())
                            && let Some(found) =
                                ledger.card(card.id, now_ms)?.filter(|found| filter.includes(found))
                        {
                            if page.cards.len() >= limit {
                                return Ok(page);
                            }
                            page.cards.push(found);
                        }
                        page.next = Some(card.id);
                    }
                }
            }
            CardSelection::Filtered(..) => {}
            CardSelection::Compare(seller, rows) => {
                for row in &rows {
                    page.comparisons.push(ledger.compare_card(venue, seller, row)?);
                }
            }
            CardSelection::Known(codes) => {
                for code in &codes {
                    page.known
                        .push(ledger.find_card(venue, code, false, now_ms)? != Err(CardRefusal::Unknown));
                }
            }
        }
        page.cards.retain(|found| found.card.id.partition() == venue);
        if has_history && let Some(found) = page.cards.first() {
            page.history = ledger.card_history(&found.card, HISTORY_MAX)?;
        }
        Ok(page)
    }
}
