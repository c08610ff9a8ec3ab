//! Using and managing [gift cards, credit and passes](marquee_ledger::gift_cards).
//!
//! A code is hashed as soon as it is parsed, and no problem repeats it, so it reaches no command or log.

mod buyer_guesses;
mod changes;
mod import;
mod management;
pub mod own_cards;
pub mod products;
mod purchase_cards;
pub mod queries;
mod refunds;
pub mod sales;
mod staff_guesses;

use marquee_cluster::replica::{Failure, Replica};
use marquee_compile_once::compile_once;
use marquee_ledger::gift_cards::{CardCode, CardRefusal, CardStatus};
use marquee_state::partition::Partition;
use queries::cards::{CardSelection, CardsPage, CardsQuery};

pub(crate) use self::buyer_guesses::enter_cards;
pub use self::buyer_guesses::{card_balance, quote_cards};
pub use self::changes::{CardChange, CardChangeValues, change_card, change_card_with};
pub use self::management::{VenueCards, format_sums, load_card, with_visits};
pub use self::own_cards::own_cards;
pub use self::refunds::credit_restriction;
pub(crate) use self::refunds::{explain_used_card, refund_to_credit};
pub use self::staff_guesses::count_searched_code;
pub(crate) use self::staff_guesses::{count_preprinted_code, find_card_for_clerk};
use crate::{Problem, kinds};

/// Parses a typed or scanned code.
///
/// # Errors
/// `gift-card-unknown` if no card can have this code.
pub fn parse_code(text: &str) -> Result<CardCode, Problem> {
    CardCode::parse(text).ok_or_else(|| Problem::new(kinds::GIFT_CARD_UNKNOWN))
}

/// Reads cards from their venue's leader, without any authorization.
///
/// # Errors
/// If the leader does not respond.
#[compile_once]
pub async fn query_cards(
    replica: &Replica,
    venue: u32,
    selection: CardSelection,
) -> Result<CardsPage, Failure> {
    let query = CardsQuery::new(venue, selection, replica.now_ms());
    replica.context().query_owner(replica.id(), Partition::Venue(venue), query).await
}

impl From<CardRefusal> for Problem {
    fn from(refusal: CardRefusal) -> Self {
        match refusal {
            CardRefusal::Unknown => Self::new(kinds::GIFT_CARD_UNKNOWN),
            CardRefusal::Replaced => Self::new(kinds::GIFT_CARD_BLOCKED).detail(refusal.to_string()),
            CardRefusal::Unusable(CardStatus::Empty) => Self::new(kinds::GIFT_CARD_EMPTY),
            CardRefusal::Unusable(CardStatus::Expired) => Self::new(kinds::GIFT_CARD_EXPIRED),
            CardRefusal::Unusable(CardStatus::Pending) => Self::new(kinds::GIFT_CARD_PENDING),
            CardRefusal::Unusable(_status) => Self::new(kinds::GIFT_CARD_BLOCKED),
            CardRefusal::NotAccepted | CardRefusal::NotApplicable => {
                Self::new(kinds::GIFT_CARD_NOT_APPLICABLE).detail(refusal.to_string())
            }
            CardRefusal::VisitLimit(limit) => Self::new(kinds::PASS_LIMIT).with_extension("limit", limit),
            CardRefusal::TooMany => Self::new(kinds::TOO_MANY_GIFT_CARDS),
            CardRefusal::Invalid => Self::invalid("/amount", "is out of range"),
            CardRefusal::CodeTaken => Self::new(kinds::ALREADY_EXISTS).detail(refusal.to_string()),
            CardRefusal::BalanceChanged => Self::new(kinds::GIFT_CARD_CHANGED),
            CardRefusal::StaffIssued => {
                Self::new(kinds::GIFT_CARD_NOT_ADJUSTABLE).detail(refusal.to_string())
            }
            CardRefusal::Reserved => Self::invalid("/balance", &refusal.to_string()),
            CardRefusal::PayoutLimit | CardRefusal::PartialVisit => {
                Self::invalid("/amount", &refusal.to_string())
            }
            CardRefusal::NotExtended => Self::invalid("/expires_at", &refusal.to_string()),
        }
    }
}
