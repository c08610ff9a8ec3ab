//! Maps the errors of single features to problems.

use std::time::Duration;

use marquee_cluster::images::ReplicateError;
use marquee_cluster::settings::SettingsError;
use marquee_cluster::waiting_room::queue::{QueueError, SaleState};
use marquee_images::InvalidImage;
use marquee_ledger::exchanges::ExchangeRefusal;
use marquee_ledger::pricing::promo_codes::PromoRefusal;
use marquee_outbound::WebhookError;
use marquee_payments::GatewayError;
use marquee_state::accounts::tokens::TokenError;
use marquee_state::organizations::{Denial, Restriction};

use crate::catalog::images::AddImageError;
use crate::catalog::{images, reviews};
use crate::payments::gateway_webhooks::GatewayWebhookError;
use crate::sales::SalesError;
use crate::{Problem, kinds, organizations, support, webhooks};

impl From<TokenError> for Problem {
    fn from(error: TokenError) -> Self {
        Self::new(match error {
            TokenError::Invalid => kinds::TOKEN_INVALID,
            TokenError::Expired => kinds::TOKEN_EXPIRED,
            TokenError::Ended => kinds::SESSION_ENDED,
        })
    }
}

impl From<Denial> for Problem {
    fn from(denial: Denial) -> Self {
        let kind = match denial {
            Denial::UnknownResource => kinds::NOT_FOUND,
            Denial::NotAMember | Denial::Role(_) | Denial::Venue | Denial::Pending => kinds::FORBIDDEN,
            Denial::SecondFactor => kinds::TWO_FACTOR_REQUIRED,
            Denial::SessionTooOld => kinds::SESSION_TOO_OLD,
        };
        Self::new(kind).detail(denial.to_string())
    }
}

impl From<Restriction> for Problem {
    fn from(restriction: Restriction) -> Self {
        Self::new(kinds::FORBIDDEN)
            .detail(restriction.to_string())
            .with_extension("restriction", restriction.name())
    }
}

impl From<organizations::Error> for Problem {
    fn from(error: organizations::Error) -> Self {
        use marquee_state::organizations::Refusal;

        use crate::organizations::Error;
        let detail = error.to_string();
        let refusal = match error {
            Error::Refused(refusal) => refusal,
            Error::Invalid(faults) => return Self::invalid_fields(faults),
            Error::CallerLacksSecondFactor => return Self::new(kinds::FORBIDDEN).detail(detail),
            Error::Replica(failure) => return failure.into(),
        };
        Self::new(match refusal {
            Refusal::LimitedOwner => return Self::invalid("/venues", &detail),
            Refusal::UnexpectedCreator => return Self::unexpected(&refusal),
            Refusal::UnknownOrganization => kinds::UNKNOWN_ORGANIZATION,
            Refusal::UnknownMember | Refusal::UnknownApiKey | Refusal::UnknownInvitation => kinds::NOT_FOUND,
            Refusal::InvitationOver => kinds::LINK_OVER,
            Refusal::OtherEmail => kinds::LINK_OF_ANOTHER,
            Refusal::NotAllowed | Refusal::NotByApiKey => kinds::FORBIDDEN,
            Refusal::LastOwner => kinds::LAST_OWNER,
            Refusal::AlreadyMember
            | Refusal::NotApproved
            | Refusal::AlreadyApproved
            | Refusal::PayoutAccountTaken
            | Refusal::SlugTaken
            | Refusal::Terms(_) => kinds::ORGANIZATION_CONFLICT,
            Refusal::TooManyMembers
            | Refusal::TooManyInvitations
            | Refusal::TooManyApiKeys
            | Refusal::TooManyShares
            | Refusal::TooManySlugs
            | Refusal::TooManyOrganizations => kinds::ORGANIZATION_LIMIT,
        })
        .detail(detail)
    }
}

impl From<SettingsError> for Problem {
    fn from(error: SettingsError) -> Self {
        if let SettingsError::Unavailable(failure) = error {
            failure.into()
        } else if let SettingsError::Invalid { reason, .. } = &error {
            Self::invalid("/set", &format!("Nothing was changed: {reason}"))
        } else if let SettingsError::File(cause) = &error {
            Self::internal(cause)
        } else {
            Self::new(kinds::CLUSTER_REFUSES).detail(format!("Nothing was changed: {error}."))
        }
    }
}

impl From<InvalidImage> for Problem {
    fn from(invalid: InvalidImage) -> Self {
        let cause = match invalid {
            InvalidImage::Svg => "svg",
            InvalidImage::Heif => "heif",
            InvalidImage::Unknown => "format",
            InvalidImage::TooManyPixels => "pixels",
            InvalidImage::Damaged => "damaged",
        };
        Self::new(kinds::IMAGE_INVALID).detail(invalid.to_string()).with_extension("cause", cause)
    }
}

impl From<AddImageError> for Problem {
    fn from(error: AddImageError) -> Self {
        let detail = error.to_string();
        match error {
            AddImageError::Invalid(invalid) => invalid.into(),
            AddImageError::Download(_) | AddImageError::NoDownloads => {
                Self::new(kinds::IMAGE_UNREACHABLE).with_field_error("/url", detail)
            }
            AddImageError::Replicate(ReplicateError::NoMajority { .. }) => {
                Self::new(kinds::IMAGE_UNAVAILABLE).detail(detail).retry_after(images::RETRY_AFTER)
            }
            AddImageError::Replicate(ReplicateError::Failed(failure)) => failure.into(),
            AddImageError::Write(error) => error.into(),
        }
    }
}

impl From<reviews::Error> for Problem {
    fn from(error: reviews::Error) -> Self {
        use marquee_state::reviews::Refusal;

        use crate::catalog::reviews::Error as Of;
        match error {
            Of::UnknownEvent => Self::new(kinds::UNKNOWN_EVENT),
            Of::NotThere => Self::new(kinds::NO_TICKET),
            Of::Forbidden(why) => Self::new(kinds::FORBIDDEN).detail(why),
            Of::Refused(Refusal::UnknownReview) => Self::new(kinds::UNKNOWN_REVIEW),
            Of::Refused(Refusal::TooLong) => Self::new(kinds::INVALID).detail(Refusal::TooLong.to_string()),
            Of::Failed(failure) => failure.into(),
        }
    }
}

impl From<support::Error> for Problem {
    fn from(error: support::Error) -> Self {
        use marquee_state::support::command::Refusal;

        use crate::support::Error as Of;
        let detail = error.to_string();
        match error {
            Of::Unknown | Of::Refused(Refusal::Unknown) => Self::new(kinds::UNKNOWN_CONVERSATION),
            Of::UnknownOrder => Self::new(kinds::UNKNOWN_ORDER),
            Of::Forbidden => Self::forbidden("this requires the support role, or an event of your own"),
            Of::Refused(Refusal::Invalid) => Self::new(kinds::INVALID).detail(detail),
            Of::Refused(Refusal::Full) => Self::new(kinds::CONVERSATION_FULL).detail(detail),
            Of::Refused(Refusal::TooMany) => Self::new(kinds::TOO_MANY_CONVERSATIONS).detail(detail),
            Of::Refused(Refusal::Asked) => Self::new(kinds::ASKED_MEANWHILE),
            Of::Refused(Refusal::WrittenEnough) => Self::new(kinds::WRITTEN_ENOUGH).detail(detail),
            Of::Failed(failure) => failure.into(),
        }
    }
}

impl From<GatewayError> for Problem {
    fn from(error: GatewayError) -> Self {
        let problem = Self::new(kinds::GATEWAY_FAILED).detail(error.to_string());
        match error {
            GatewayError::Busy { retry_after } => {
                problem.retry_after(retry_after.unwrap_or(Duration::from_secs(1)))
            }
            GatewayError::Unknown { .. }
            | GatewayError::Unreachable { .. }
            | GatewayError::Unauthorized { .. }
            | GatewayError::Refused { .. } => problem,
        }
    }
}

impl From<QueueError> for Problem {
    fn from(error: QueueError) -> Self {
        match error {
            QueueError::OtherRoom => Self::new(kinds::QUEUE_TOKEN_INVALID).detail(error.to_string()),
            QueueError::Expired => Self::new(kinds::QUEUE_TOKEN_EXPIRED),
            QueueError::Closed(SaleState::Canceled) => Self::new(kinds::PERFORMANCE_CANCELLED),
            QueueError::Closed(SaleState::Over) => Self::new(kinds::SALE_OVER),
            QueueError::Closed(SaleState::SoldOut | SaleState::Selling) => Self::new(kinds::SOLD_OUT),
        }
    }
}

impl From<PromoRefusal> for Problem {
    fn from(refusal: PromoRefusal) -> Self {
        let detail = refusal.to_string();
        match refusal {
            PromoRefusal::Unknown => Self::new(kinds::PROMO_CODE_INVALID),
            PromoRefusal::UsedUp(left) => {
                let problem = Self::new(kinds::PROMO_CODE_USED_UP).with_extension("remaining", left);
                if left > 0 { problem.detail(detail) } else { problem }
            }
            PromoRefusal::OverBudget => Self::new(kinds::PROMO_CODE_USED_UP).detail(detail),
            PromoRefusal::OtherCurrency(_) => Self::new(kinds::PROMO_CODE_CURRENCY).detail(detail),
            PromoRefusal::NotCovered => Self::new(kinds::PROMO_CODE_NOT_APPLICABLE),
            PromoRefusal::Required => Self::new(kinds::PROMO_CODE_REQUIRED),
            PromoRefusal::Duplicate(_) => Self::new(kinds::ALREADY_EXISTS).with_field_error("/code", detail),
            PromoRefusal::TooManyCodes(max) => Self::invalid("/count", &detail).with_extension("max", max),
            PromoRefusal::TooManyGuesses(wait_ms) => {
                Self::new(kinds::PROMO_CODE_GUESSES).retry_after(Duration::from_millis(wait_ms))
            }
        }
    }
}

impl From<ExchangeRefusal> for Problem {
    fn from(refusal: ExchangeRefusal) -> Self {
        match refusal {
            ExchangeRefusal::NotAllowed => Self::new(kinds::EXCHANGE_NOT_ALLOWED),
            ExchangeRefusal::TicketCount(tickets) => Self::new(kinds::EXCHANGE_TICKET_COUNT)
                .detail(refusal.to_string())
                .with_extension("tickets", tickets),
            ExchangeRefusal::OtherPerformance => Self::new(kinds::EXCHANGE_OTHER_PERFORMANCE),
            ExchangeRefusal::TicketsChanged => Self::new(kinds::EXCHANGE_OUTDATED),
            ExchangeRefusal::TooManyExchanges => Self::new(kinds::HISTORY_FULL).detail(refusal.to_string()),
            ExchangeRefusal::PaymentRequired => Self::new(kinds::PAYMENT_METHOD_REQUIRED),
            ExchangeRefusal::FixedPrice
            | ExchangeRefusal::NotImportable
            | ExchangeRefusal::CardPaymentOpen => Self::new(kinds::NOT_POSSIBLE).detail(refusal.to_string()),
        }
    }
}

impl From<SalesError> for Problem {
    fn from(not_done: SalesError) -> Self {
        match not_done {
            SalesError::Refused(refusal) => refusal.into(),
            SalesError::TooMuchUnpaid(refused) => Self::new(kinds::TOO_MUCH_UNPAID)
                .detail(refused.to_string())
                .with_extension("max", refused.max)
                .retry_after(refused.wait),
            SalesError::Suspended => Self::new(kinds::SALES_SUSPENDED),
            SalesError::Failed(failure) => failure.into(),
        }
    }
}

impl From<GatewayWebhookError> for Problem {
    fn from(refused: GatewayWebhookError) -> Self {
        match refused {
            GatewayWebhookError::UnknownGateway => Self::new(kinds::NOT_FOUND),
            GatewayWebhookError::NotYet => Self::new(kinds::NOT_HOME),
            GatewayWebhookError::NotBelieved(WebhookError::Malformed(error)) => {
                let advice = kinds::WEBHOOK_UNREADABLE.advice;
                tracing::warn!(%error, advice, "payment webhook rejected: its payload cannot be used");
                Self::new(kinds::WEBHOOK_UNREADABLE).detail(error.to_string())
            }
            GatewayWebhookError::NotBelieved(error) => {
                tracing::warn!(%error, "payment webhook rejected: verification failed");
                Self::new(kinds::WEBHOOK_NOT_BELIEVED).detail(error.to_string())
            }
        }
    }
}

impl From<webhooks::Error> for Problem {
    fn from(error: webhooks::Error) -> Self {
        use marquee_state::webhooks::Refusal;

        use crate::webhooks::Error;
        match error {
            Error::Refused(refusal @ (Refusal::UnknownEndpoint | Refusal::UnknownDelivery)) => {
                Self::new(kinds::NOT_FOUND).detail(refusal.to_string())
            }
            Error::Refused(refusal @ (Refusal::TooManyEndpoints | Refusal::TooMuch)) => {
                Self::new(kinds::INVALID).detail(refusal.to_string())
            }
            Error::Refused(refusal @ Refusal::UnexpectedCreator) => Self::unexpected(&refusal),
            Error::Replica(failure) => failure.into(),
        }
    }
}
