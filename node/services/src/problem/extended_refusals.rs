//! Maps the rejections of the ledger's extended commands to problems.

use marquee_ledger::attendees::NamingRefusal;
use marquee_ledger::basket::BasketRefusal;
use marquee_ledger::commerce::StatementRefusal;
use marquee_ledger::customers::CustomerRefusal;
use marquee_ledger::{ExtendedRefusal, Refusal};

use super::{Problem, kinds};
use crate::selling::baskets::{about_hold, basket_limit};
use crate::selling::{SalesError, unexpected_outcome};

/// A caller matches a variant itself only to treat it as a result, or to name a field of its own request.
impl From<ExtendedRefusal> for Problem {
    fn from(refusal: ExtendedRefusal) -> Self {
        #[allow(clippy::wildcard_enum_match_arm, reason = "the conversion below handles the others")]
        match refusal {
            ExtendedRefusal::Basket(refusal) => refusal.into(),
            ExtendedRefusal::Package(refusal) => refusal.into(),
            ExtendedRefusal::Statement(refusal) => refusal.into(),
            ExtendedRefusal::Customer(refusal) => refusal.into(),
            ExtendedRefusal::Contact(invalid) => invalid.into(),
            ExtendedRefusal::Card { index, reason } => Self::from(reason).with_extension("index", index),
            ExtendedRefusal::Import(refusal) => Self::new(kinds::IMPORT_CONFLICT).detail(refusal.to_string()),
            ExtendedRefusal::InvalidValueDate => Self::new(kinds::VALUE_DATE_OUT_OF_RANGE),
            ExtendedRefusal::InvalidReversal(0) => {
                Self::new(kinds::NO_DEBT).detail("The booking has no recorded payment that can be reversed.")
            }
            ExtendedRefusal::InvalidReversal(max) => {
                Self::invalid("/amount", &format!("must be from 1 to {max}"))
            }
            ExtendedRefusal::Naming(NamingRefusal::TooManyNames) => {
                Self::invalid("/attendees", &refusal.to_string())
            }
            ExtendedRefusal::Naming(reason) => Self::new(kinds::NAME_LOCKED).detail(reason.to_string()),
            ExtendedRefusal::NoBuyer => Self::invalid("/answers", &refusal.to_string()),
            other => SalesError::from(other).into(),
        }
    }
}

/// A `SalesError` can hold only a [`Refusal`]. A rejection without such a form becomes an internal error.
impl From<ExtendedRefusal> for SalesError {
    fn from(refusal: ExtendedRefusal) -> Self {
        #[allow(clippy::wildcard_enum_match_arm, reason = "no caller expects the others")]
        match refusal {
            ExtendedRefusal::Base(refusal) => Self::Refused(refusal),
            ExtendedRefusal::Naming(_)
            | ExtendedRefusal::PeriodTooLong
            | ExtendedRefusal::Contact(_)
            | ExtendedRefusal::Customer(_) => Self::Refused(Refusal::Invalid(refusal.to_string())),
            other => unexpected_outcome(&other),
        }
    }
}

/// The extension `hold_id` names the hold that caused the rejection.
impl From<BasketRefusal> for Problem {
    fn from(refusal: BasketRefusal) -> Self {
        match refusal {
            BasketRefusal::Hold { hold, refusal } => about_hold(refusal.into(), hold),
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
