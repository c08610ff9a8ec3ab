//! Decodes the message subjects that the released, exhaustive [`MessageSubject`] has no variant for.
//!
//! | Subject | Stored as |
//! |---|---|
//! | Owner notice | An approval without an account. The last byte of the message id is the kind. |
//! | Payment problem | A decision about `PAYMENTS_BLOCKED_MARKER` |
//! | Dismissal | A reserved ticket notice; see [`MessageSubject::dismissed_order`] |
//!
//! This list is closed. New subjects are variants of [`DirectSubject`](marquee_state::messages::DirectSubject).

use marquee_ledger::{OrderId, OrganizationId};
use marquee_state::messages::{MessageDraft, MessageSubject};
use marquee_state::organizations::OrganizationStatus;

use crate::organizations::owner_notices::{OwnerNotice, PAYMENTS_BLOCKED_MARKER};

/// The meaning of a stored subject. Code that displays a message starts from this type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DecodedSubject<'s> {
    /// The stored variant has its literal meaning.
    Base(&'s MessageSubject),
    /// An e-mail to an owner of the organization.
    OwnerNotice(OwnerNotice, OrganizationId),
    /// An in-app notification that the gateway blocks or rejects payments.
    PaymentProblem(OwnerNotice),
    /// An operator dismissed a discarded change to this order, which may not exist.
    Dismissal(OrderId),
}

impl<'s> DecodedSubject<'s> {
    /// Decodes the subject of an e-mail.
    #[must_use]
    pub fn from_draft(draft: &'s MessageDraft) -> Self {
        match OwnerNotice::from_draft(draft) {
            Some((notice, organization)) => Self::OwnerNotice(notice, organization),
            None => Self::from_subject(&draft.about),
        }
    }

    /// Decodes the subject of an in-app notification, or of a message about an order.
    #[must_use]
    pub fn from_subject(about: &'s MessageSubject) -> Self {
        if let Some(order) = about.dismissed_order() {
            return Self::Dismissal(order);
        }
        let MessageSubject::OrganizationDecision { organization: PAYMENTS_BLOCKED_MARKER, status } = about
        else {
            return Self::Base(about);
        };
        Self::PaymentProblem(if *status == OrganizationStatus::Active {
            OwnerNotice::PaymentsRejected
        } else {
            OwnerNotice::PaymentsBlocked
        })
    }
}
