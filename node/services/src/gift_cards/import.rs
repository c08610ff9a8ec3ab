//! Importing the cards that another system sold, and correcting them with a later file.

use marquee_cluster::audit_notes;
use marquee_cluster::replica::Failure;
use marquee_compile_once::compile_once;
use marquee_ledger::gift_cards::{
    CardAction, CardComparison, CardDifference, ImportedCard, MAX_CARDS_PER_IMPORT,
};
use marquee_ledger::{Money, Outcome};
use marquee_state::organizations::Permission;
use marquee_texts::{Language, Texts};
use tokio::time::Instant;

use super::management::format_sums;
use super::{VenueCards, query_cards};
use crate::gift_cards::queries::cards::CardSelection;
use crate::{Problem, RequestContext};

/// The state of an import after one request. An index refers to the imported rows.
#[derive(Debug, Default)]
pub struct CardImport {
    /// The number of cards that remain to be added.
    pub new: usize,
    /// The number of cards that this request updated.
    pub updated: usize,
    /// The cards that still differ from their rows.
    pub differences: Vec<(usize, CardDifference)>,
    /// The rows with a balance whose codes were replaced, or belong to cards that the seller did not import.
    pub taken: Vec<usize>,
}

impl VenueCards {
    /// Like [`import_rows`](Self::import_rows) without updates. Returns the number of cards that remain to be imported.
    ///
    /// # Errors
    /// If the caller may not settle balances, or the venue does not respond.
    #[compile_once]
    pub async fn import(
        &self,
        context: &RequestContext,
        cards: &[ImportedCard],
        deadline: Option<Instant>,
    ) -> Result<usize, Problem> {
        Ok(self.import_rows(context, cards, false, deadline).await?.new)
    }

    /// Adds the cards whose codes the venue has never had, and compares the others with their rows. If `should_update`,
    /// unused cards get the values of their rows. A row with the amount 0 adds no card, but can empty one.
    ///
    /// Changes stop at `deadline`. Without one, nothing changes.
    ///
    /// # Errors
    /// If the caller may not settle balances, or the venue does not respond.
    #[compile_once]
    pub async fn import_rows(
        &self,
        context: &RequestContext,
        rows: &[ImportedCard],
        should_update: bool,
        deadline: Option<Instant>,
    ) -> Result<CardImport, Problem> {
        self.authorize(context, Permission::SettleBalances)?;
        let mut result = CardImport::default();
        let mut added = Vec::new();
        let mut updated = Vec::new();
        // Earlier batches must be audited even if a later one fails.
        let outcome = async {
            for (number, batch) in rows.chunks(MAX_CARDS_PER_IMPORT).enumerate() {
                let is_first = added.is_empty() && updated.is_empty();
                let may_write = deadline.is_some_and(|deadline| is_first || Instant::now() < deadline);
                let mut new = Vec::new();
                let mut updates = Vec::new();
                let comparisons = self.compare(context, batch).await?;
                for (index, comparison) in (number * MAX_CARDS_PER_IMPORT..).zip(comparisons) {
                    let has_balance = rows[index].terms.amount != 0;
                    if let CardComparison::Differs(difference) = comparison {
                        let is_due = may_write && should_update && difference.can_update;
                        let list = if is_due { &mut updates } else { &mut result.differences };
                        list.push((index, *difference));
                    } else if has_balance && comparison == CardComparison::New {
                        new.push(rows[index].clone());
                    } else if has_balance && comparison == CardComparison::Taken {
                        result.taken.push(index);
                    }
                }
                if !updates.is_empty() {
                    let action =
                        CardAction::Reimport(updates.iter().map(|update| rows[update.0].clone()).collect());
                    let applied = self.submit_rows(context, action).await?;
                    for ((index, mut difference), is_applied) in updates.into_iter().zip(applied) {
                        if is_applied {
                            let amount = rows[index].terms.amount - difference.card.balance;
                            updated.push(Money { amount, currency: difference.card.currency });
                        } else {
                            // The card was used since the comparison.
                            difference.can_update = false;
                            result.differences.push((index, difference));
                        }
                    }
                }
                if !may_write {
                    result.new += new.len();
                } else if !new.is_empty() {
                    let applied = self.submit_rows(context, CardAction::Import(new.clone())).await?;
                    for (row, _is_applied) in new.iter().zip(applied).filter(|(_row, is_applied)| *is_applied)
                    {
                        added.push(Money { amount: row.terms.amount, currency: row.terms.currency });
                    }
                }
            }
            Ok::<(), Problem>(())
        }
        .await;
        self.note_sums("cards imported", &added);
        if !updated.is_empty() {
            let detail = format!(
                "cards updated: {}, balances changed by {}",
                updated.len(),
                format_sums(Texts::for_language(Language::English), &updated)
            );
            audit_notes::note_change(Some(self.seller), detail);
        }
        result.updated = updated.len();
        outcome.map(|()| result)
    }

    async fn compare(
        self,
        context: &RequestContext,
        rows: &[ImportedCard],
    ) -> Result<Vec<CardComparison>, Failure> {
        let selection = CardSelection::Compare(self.seller, rows.to_vec());
        Ok(query_cards(context.replica(), self.venue, selection).await?.comparisons)
    }

    /// Returns whether each row of the action took effect.
    async fn submit_rows(self, context: &RequestContext, action: CardAction) -> Result<Vec<bool>, Problem> {
        let outcome = self.submit(context, None, action, String::new()).await?;
        let Outcome::CardsImported(applied) = outcome else {
            return Err(Problem::unexpected(&outcome));
        };
        Ok(applied)
    }
}
