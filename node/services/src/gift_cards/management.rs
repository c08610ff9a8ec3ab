//! The use cases of staff: finding and issuing cards, and writing off the expired ones.

use std::collections::BTreeMap;

use marquee_cluster::audit_notes;
use marquee_compile_once::compile_once;
use marquee_ledger::gift_cards::products::VISITS_MAX;
use marquee_ledger::gift_cards::{
    CardAction, CardCode, CardCommand, CardEntry, CardRefusal, CardState, CardStatus, CardTerms,
    MAX_CARDS_PER_WRITE_OFF, PassTerms,
};
use marquee_ledger::ids::CardId;
use marquee_ledger::{Command, Money, OrganizationId, Outcome, Refusal, RequestKey, VenueId};
use marquee_state::organizations::{Denial, Permission, Resource};
use marquee_texts::{Language, Texts};

use super::{CardChange, query_cards};
use crate::gift_cards::queries::cards::{CardFilter, CardSelection};
use crate::holds::use_cases::random_secret;
use crate::sales::input::validate_required_reason;
use crate::{Problem, RequestContext, kinds};

const SUFFIX_CHARS_MAX: usize = 4;
/// The number of expired cards that one query returns.
const EXPIRED_BATCH: usize = 1_000;
/// The number of cards that one request writes off.
const WRITE_OFFS_MAX: usize = 5_000;

/// One seller's cards at one venue. Each method checks the caller's permission.
#[derive(Debug, Clone, Copy)]
pub struct VenueCards {
    pub(super) venue: u32,
    pub(super) seller: OrganizationId,
}

impl VenueCards {
    /// Selects the cards of the `acting` organization if it sells at the venue, and otherwise those of the venue's owner.
    ///
    /// # Errors
    /// `unknown-venue`.
    pub fn new(context: &RequestContext, acting: OrganizationId, venue: VenueId) -> Result<Self, Problem> {
        let catalog = context.replica().catalog_cache().read();
        let owner =
            Resource::Venue(venue).organization(&catalog).ok_or_else(|| Problem::not_found("venue"))?;
        let is_seller = catalog.venues_played_by(acting).any(|played| played == venue);
        Ok(Self { venue: venue.partition(), seller: if is_seller { acting } else { owner } })
    }

    /// Returns the card with the code `search`, then the newest cards with that suffix, and the next page's `before`.
    ///
    /// # Errors
    /// If the caller may not refund, or the venue does not respond.
    #[compile_once]
    pub async fn find(
        &self,
        context: &RequestContext,
        search: &str,
        before: Option<CardId>,
        limit: usize,
    ) -> Result<(Vec<CardState>, Option<CardId>), Problem> {
        self.find_with(context, search, &CardFilter::default(), before, limit).await
    }

    /// Like [`find`](Self::find), with a filter. A whole code finds its card despite the filter.
    ///
    /// # Errors
    /// If the caller may not refund, or the venue does not respond.
    #[compile_once]
    pub async fn find_with(
        &self,
        context: &RequestContext,
        search: &str,
        filter: &CardFilter,
        before: Option<CardId>,
        limit: usize,
    ) -> Result<(Vec<CardState>, Option<CardId>), Problem> {
        self.authorize(context, Permission::Refund)?;
        let Some(code) = CardCode::parse(search) else {
            return self.read_list(context, search.to_uppercase(), filter, before, limit).await;
        };
        let selection = CardSelection::Code { entered: code.credential(""), is_online: false };
        let mut exact = query_cards(context.replica(), self.venue, selection).await?.cards;
        exact.retain(|state| state.card.seller == Some(self.seller));
        if search.len() > SUFFIX_CHARS_MAX || exact.len() >= limit {
            return Ok((exact, None));
        }
        // A short text can be one card's whole code, and the end of others.
        let (mut cards, next) =
            self.read_list(context, code.reveal(), filter, before, limit - exact.len()).await?;
        cards.retain(|state| exact.iter().all(|found| found.card.id != state.card.id));
        if before.is_none() {
            cards.splice(..0, exact);
        }
        Ok((cards, next))
    }

    /// Returns the newest cards that pass the filter, and the next page's `before`.
    ///
    /// # Errors
    /// If the caller may not settle balances, or the venue does not respond.
    #[compile_once]
    pub async fn list(
        &self,
        context: &RequestContext,
        filter: &CardFilter,
        before: Option<CardId>,
        limit: usize,
    ) -> Result<(Vec<CardState>, Option<CardId>), Problem> {
        self.authorize(context, Permission::SettleBalances)?;
        self.read_list(context, String::new(), filter, before, limit).await
    }

    /// Returns the id and balance of each card that [awaits its write-off](CardState::awaits_write_off).
    ///
    /// # Errors
    /// See [`list`](Self::list).
    #[compile_once]
    pub async fn expired(&self, context: &RequestContext) -> Result<Vec<(CardId, Money)>, Problem> {
        let filter = CardFilter::new(CardStatus::Expired.name().to_owned(), String::new());
        let mut expired = Vec::new();
        let mut before = None;
        loop {
            let (cards, next) = self.list(context, &filter, before, EXPIRED_BATCH).await?;
            for CardState { card, .. } in cards.into_iter().filter(CardState::awaits_write_off) {
                expired.push((card.id, Money { amount: card.balance, currency: card.currency }));
            }
            if next.is_none() {
                return Ok(expired);
            }
            before = next;
        }
    }

    /// Writes off up to 5,000 [expired](Self::expired) cards. Returns their number, and the number that remains.
    ///
    /// # Errors
    /// If the caller may not write off a card, the reason is invalid, or the venue does not respond.
    #[compile_once]
    pub async fn write_off_expired(
        &self,
        context: &RequestContext,
        reason: &str,
    ) -> Result<(usize, usize), Problem> {
        let mut ids: Vec<CardId> =
            self.expired(context).await?.into_iter().map(|(id, _balance)| id).collect();
        context.require_capability(CardChange::WriteOff.capability(), self.seller)?;
        let reason = validate_required_reason(reason)?;
        let remaining = ids.len().saturating_sub(WRITE_OFFS_MAX);
        ids.truncate(WRITE_OFFS_MAX);
        let mut written_off = Vec::new();
        let result = self.write_off(context, &ids, &reason, &mut written_off).await;
        // The batches before a failure stay written off.
        self.note_sums("expired cards written off", &written_off);
        result.map(|()| (written_off.len(), remaining))
    }

    async fn write_off(
        self,
        context: &RequestContext,
        ids: &[CardId],
        reason: &str,
        written_off: &mut Vec<Money>,
    ) -> Result<(), Problem> {
        for batch in ids.chunks(MAX_CARDS_PER_WRITE_OFF) {
            let action = CardAction::WriteOffExpired(batch.to_vec());
            let outcome = self.submit(context, None, action, reason.to_owned()).await?;
            let Outcome::CardsWrittenOff(balances) = outcome else {
                return Err(Problem::unexpected(&outcome));
            };
            written_off.extend(balances);
        }
        Ok(())
    }

    async fn read_list(
        self,
        context: &RequestContext,
        suffix: String,
        filter: &CardFilter,
        mut before: Option<CardId>,
        limit: usize,
    ) -> Result<(Vec<CardState>, Option<CardId>), Problem> {
        loop {
            let mut selection =
                CardSelection::List { seller: self.seller, suffix: suffix.clone(), before, limit };
            if *filter != CardFilter::default() {
                selection = CardSelection::Filtered(Box::new(selection), filter.clone());
            }
            let page = query_cards(context.replica(), self.venue, selection).await?;
            // One query examines a limited number of cards, so it can end before the first match.
            if !page.cards.is_empty() || page.next.is_none() || page.next == before {
                return Ok((page.cards, page.next));
            }
            before = page.next;
        }
    }

    /// Issues a card at the seller's expense.
    ///
    /// # Errors
    /// If the caller may not settle balances, or the terms or the reason are invalid.
    #[compile_once]
    pub async fn issue(
        &self,
        context: &RequestContext,
        key: Option<RequestKey>,
        terms: CardTerms,
        reason: &str,
    ) -> Result<CardState, Problem> {
        self.authorize(context, Permission::SettleBalances)?;
        if terms.amount <= 0 {
            return Err(Problem::invalid("/amount", "must be greater than zero"));
        }
        if terms.expires_at_ms.is_some_and(|at_ms| at_ms <= context.now_ms()) {
            return Err(Problem::invalid("/expires_at", "must be in the future"));
        }
        self.change(context, key, CardAction::Issue(terms, random_secret()), "issued", reason).await
    }

    /// Adds the number and the sum of `amounts` to the audit log.
    pub(super) fn note_sums(self, label: &str, amounts: &[Money]) {
        let sums = if amounts.is_empty() {
            String::new()
        } else {
            format!(", worth {}", format_sums(Texts::for_language(Language::English), amounts))
        };
        audit_notes::note_change(Some(self.seller), format!("{label}: {}{sums}", amounts.len()));
    }

    pub(super) fn authorize(self, context: &RequestContext, permission: Permission) -> Result<(), Problem> {
        let grant = context.authorize(permission, Resource::AnyVenueOf(self.seller))?;
        if !grant.covers(self.seller.owner(), Some(self.venue)) {
            return Err(Denial::Venue.into());
        }
        audit_notes::note_organization(Some(self.seller));
        Ok(())
    }

    pub(super) async fn change(
        self,
        context: &RequestContext,
        key: Option<RequestKey>,
        action: CardAction,
        verb: &str,
        reason: &str,
    ) -> Result<CardState, Problem> {
        let outcome = self.submit(context, key, action, validate_required_reason(reason)?).await?;
        let Outcome::Card(state) = outcome else { return Err(Problem::unexpected(&outcome)) };
        let balance = Texts::for_language(Language::English).money(state.card.balance, state.card.currency);
        audit_notes::note_change(Some(self.seller), format!("{verb} {}, balance {balance}", state.card.id));
        Ok(*state)
    }

    pub(super) async fn submit(
        self,
        context: &RequestContext,
        key: Option<RequestKey>,
        action: CardAction,
        reason: String,
    ) -> Result<Outcome, Problem> {
        let pointer = if matches!(action, CardAction::Correct(..)) { "/balance" } else { "/amount" };
        let mut command = CardCommand::new(self.venue, self.seller, action, context.account()?.account);
        command.reason = reason;
        match context.replica().submit(key, Command::Card(Box::new(command))).await?.result {
            Ok(outcome) => Ok(outcome),
            Err(Refusal::Card { reason, .. }) => Err(staff_problem(reason, pointer)),
            Err(refusal) => Err(refusal.into()),
        }
    }
}

/// Turns the terms of a gift card into those of a pass, whose visits are each worth the card's amount.
///
/// # Errors
/// If a number is out of range.
pub fn with_visits(
    mut terms: CardTerms,
    visits: u16,
    per_performance: Option<u16>,
) -> Result<CardTerms, Problem> {
    let per_performance = per_performance.unwrap_or(visits);
    for (pointer, number) in [("/visits", visits), ("/visits_per_performance", per_performance)] {
        if !(1..=VISITS_MAX).contains(&number) {
            return Err(Problem::invalid(pointer, &format!("must be between 1 and {VISITS_MAX}")));
        }
    }
    terms.pass = Some(PassTerms::new(terms.amount, per_performance));
    terms.amount = terms.amount.saturating_mul(i64::from(visits));
    Ok(terms)
}

/// Returns a card and its latest history, newest first.
///
/// # Errors
/// If there is no such card, or the caller may not view its seller's orders.
#[compile_once]
pub async fn load_card(context: &RequestContext, id: CardId) -> Result<(CardState, Vec<CardEntry>), Problem> {
    let mut page = query_cards(context.replica(), id.partition(), CardSelection::Id(id)).await?;
    let state = page.cards.pop().ok_or_else(|| Problem::not_found("card"))?;
    venue_cards_of(&state)?.authorize(context, Permission::ViewOrders)?;
    Ok((state, page.history))
}

/// Returns the sum in each currency.
#[must_use]
pub fn format_sums(texts: Texts, amounts: &[Money]) -> String {
    let mut sums = BTreeMap::<_, i64>::new();
    for money in amounts {
        *sums.entry(money.currency).or_default() += money.amount;
    }
    sums.into_iter().map(|(currency, sum)| texts.money(sum, currency)).collect::<Vec<_>>().join(" + ")
}

/// `pointer` names the amount of the refused change.
fn staff_problem(refusal: CardRefusal, pointer: &str) -> Problem {
    if let CardRefusal::Unusable(status) = refusal {
        Problem::new(kinds::GIFT_CARD_NOT_ADJUSTABLE).detail(format!("the card is {}", status.name()))
    } else if refusal == CardRefusal::Invalid {
        Problem::invalid(pointer, "is out of range")
    } else if refusal == CardRefusal::PartialVisit {
        Problem::invalid(pointer, &refusal.to_string())
    } else {
        refusal.into()
    }
}

pub(super) fn venue_cards_of(state: &CardState) -> Result<VenueCards, Problem> {
    let seller = state.card.seller.ok_or_else(|| Problem::not_found("card"))?;
    Ok(VenueCards { venue: state.card.id.partition(), seller })
}
