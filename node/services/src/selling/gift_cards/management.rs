//! The use cases of staff: finding, issuing and changing cards.

use std::collections::BTreeMap;

use marquee_cluster::audit_notes;
use marquee_cluster::queries::cards::CardSelection;
use marquee_compile_once::compile_once;
use marquee_ledger::card_products::VISITS_MAX;
use marquee_ledger::cards::{
    CardAction, CardCode, CardCommand, CardEntry, CardState, CardTerms, CreditSource, PassTerms,
};
use marquee_ledger::ids::CardId;
use marquee_ledger::{
    ExtendedCommand, ExtendedOutcome, ExtendedRefusal, Money, OrganizationId, RequestKey, VenueId,
};
use marquee_state::organizations::{Denial, Permission, Resource};
use marquee_texts::{Language, Texts};
use serde::Deserialize;
use utoipa::ToSchema;

use super::query_cards;
use crate::selling::use_cases::{random_secret, validate_required_reason};
use crate::{Problem, RequestContext};

const SUFFIX_CHARS_MAX: usize = 4;

/// A change to a card.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum CardChange {
    /// Stops the card from paying.
    Block,
    /// Lifts a block.
    Unblock,
    /// Gives the card a new code, and unblocks it.
    Replace,
    /// Ends the card's validity, and books its balance as income.
    WriteOff,
}

/// One seller's cards at one venue. Each method checks the caller's permission.
#[derive(Debug, Clone, Copy)]
pub struct VenueCards {
    pub(super) venue: u32,
    pub(super) seller: OrganizationId,
}

impl CardChange {
    /// Returns the permission that the change requires.
    #[must_use]
    pub const fn permission(self) -> Permission {
        match self {
            Self::Block | Self::Unblock | Self::Replace => Permission::Refund,
            Self::WriteOff => Permission::SettleBalances,
        }
    }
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

    /// Returns the card with the code `search`, or else the newest cards with that suffix and the next page's `before`.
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
        self.authorize(context, Permission::Refund)?;
        if let Some(code) = CardCode::parse(search) {
            let selection = CardSelection::Code { entered: code.credential(""), is_online: false };
            let mut cards = query_cards(context.replica(), self.venue, selection).await?.cards;
            cards.retain(|state| state.card.seller == Some(self.seller));
            if !cards.is_empty() || search.len() > SUFFIX_CHARS_MAX {
                return Ok((cards, None));
            }
        }
        let suffix = CardCode::parse(search).map_or_else(|| search.to_uppercase(), |code| code.reveal());
        let selection = CardSelection::List { seller: self.seller, suffix, before, limit };
        let page = query_cards(context.replica(), self.venue, selection).await?;
        Ok((page.cards, page.next))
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
        let sums =
            if amounts.is_empty() { String::new() } else { format!(", worth {}", format_sums(amounts)) };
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

    async fn change(
        self,
        context: &RequestContext,
        key: Option<RequestKey>,
        action: CardAction,
        verb: &str,
        reason: &str,
    ) -> Result<CardState, Problem> {
        let outcome = self.submit(context, key, action, validate_required_reason(reason)?).await?;
        let ExtendedOutcome::Card(state) = outcome else { return Err(Problem::unexpected(&outcome)) };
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
    ) -> Result<ExtendedOutcome, Problem> {
        let mut command = CardCommand::new(self.venue, self.seller, action, context.account()?.account);
        command.reason = reason;
        submit(context, key, ExtendedCommand::Card(Box::new(command))).await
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

/// Changes a card, and returns it.
///
/// # Errors
/// If there is no such card, the caller lacks the [permission](CardChange::permission), or the reason is invalid.
#[compile_once]
pub async fn change_card(
    context: &RequestContext,
    key: Option<RequestKey>,
    id: CardId,
    change: CardChange,
    reason: &str,
) -> Result<CardState, Problem> {
    let cards = venue_cards_of(&load_card(context, id).await?.0)?;
    cards.authorize(context, change.permission())?;
    let (action, verb) = match change {
        CardChange::Block => (CardAction::SetBlocked(id, true), "blocked"),
        CardChange::Unblock => (CardAction::SetBlocked(id, false), "unblocked"),
        CardChange::Replace => (CardAction::Replace(id, random_secret()), "replaced the code of"),
        CardChange::WriteOff => (CardAction::Expire(id), "wrote off"),
    };
    cards.change(context, key, action, verb, reason).await
}

/// Pays an authorized refund into a new card. The buyer's e-mail and booking page have its code.
pub(crate) async fn refund_to_credit(
    context: &RequestContext,
    key: Option<RequestKey>,
    source: CreditSource,
) -> Result<(), Problem> {
    context.replica().context().traces.record(source.order());
    submit(
        context,
        key,
        ExtendedCommand::RefundToCredit { source: Box::new(source), secret: random_secret() },
    )
    .await?;
    audit_notes::note_change(None, "refunded as credit".to_owned());
    Ok(())
}

async fn submit(
    context: &RequestContext,
    key: Option<RequestKey>,
    command: ExtendedCommand,
) -> Result<ExtendedOutcome, Problem> {
    match context.replica().submit_extended(key, command).await?.result {
        Ok(outcome) => Ok(outcome),
        Err(ExtendedRefusal::Card { reason, .. }) => Err(reason.into()),
        Err(ExtendedRefusal::Base(refusal)) => Err(refusal.into()),
        Err(other) => Err(Problem::unexpected(&other)),
    }
}

/// Returns the sum in each currency, for the audit log.
pub(super) fn format_sums(amounts: &[Money]) -> String {
    let mut sums = BTreeMap::<_, i64>::new();
    for money in amounts {
        *sums.entry(money.currency).or_default() += money.amount;
    }
    let texts = Texts::for_language(Language::English);
    sums.into_iter().map(|(currency, sum)| texts.money(sum, currency)).collect::<Vec<_>>().join(" and ")
}

fn venue_cards_of(state: &CardState) -> Result<VenueCards, Problem> {
    let seller = state.card.seller.ok_or_else(|| Problem::not_found("card"))?;
    Ok(VenueCards { venue: state.card.id.partition(), seller })
}
