//! Maps the rejections of baskets, customers and statements to problems.

use marquee_ledger::accounting::statement::StatementRefusal;
use marquee_ledger::checkout::basket::BasketRefusal;
use marquee_ledger::customers::CustomerRefusal;

use super::{Problem, kinds};
use crate::checkout::baskets::{about_hold, basket_limit};

/// The extension `hold_id` names the hold that caused the rejection.
impl From<BasketRefusal> for Problem {
    fn from(refusal: BasketRefusal) -> Self {
        match refusal {
            BasketRefusal::Hold { hold, refusal } => about_hold((*refusal).into(), hold),
            BasketRefusal::HoldCount | BasketRefusal::TooManyTickets => basket_limit(),
            BasketRefusal::SoldSeparately(_) => Self::new(kinds::PAID_SEPARATELY).detail(refusal.to_string()),
            BasketRefusal::Duplicate(hold) => {
                about_hold(Self::invalid("/holds", "must list each hold once"), hold)
            }
            BasketRefusal::PaidSeparately(hold) => about_hold(Self::new(kinds::PAID_SEPARATELY), hold),
        }
    }
}

impl From<CustomerRefusal> for Problem {
    fn from(refusal: CustomerRefusal) -> Self {
        match refusal {
            CustomerRefusal::Unknown | CustomerRefusal::OtherSeller => Self::not_found("customer"),
            CustomerRefusal::OtherVenue | CustomerRefusal::SameCustomer | CustomerRefusal::TooMany => {
                Self::new(kinds::CUSTOMER_CONFLICT).detail(refusal.to_string())
            }
            CustomerRefusal::InvalidText => Self::invalid("", &refusal.to_string()),
            CustomerRefusal::NoPendingEmail => Self::new(kinds::EMAIL_CHANGE_ENDED),
            CustomerRefusal::ChangedSinceReview => {
                Self::new(kinds::PRECONDITION_FAILED).detail(refusal.to_string())
            }
        }
    }
}

impl From<StatementRefusal> for Problem {
    fn from(refusal: StatementRefusal) -> Self {
        match refusal {
            StatementRefusal::InvalidAmount => {
                Self::invalid("/amount", "must not be zero or above 100 trillion minor units")
            }
            StatementRefusal::InvalidReference => {
                Self::invalid("/reference", "must be one line of 1 to 200 characters")
            }
            StatementRefusal::InvalidPayer => {
                Self::invalid("/reseller", "must be one line of 1 to 200 characters")
            }
            StatementRefusal::InvalidValueDate => Self::invalid("/value_date", &refusal.to_string()),
            StatementRefusal::UnknownReference => Self::not_found("statement entry"),
            StatementRefusal::ReferenceInUse => Self::new(kinds::REFERENCE_IN_USE),
        }
    }
}
