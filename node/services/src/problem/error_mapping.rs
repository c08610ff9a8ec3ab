//! Maps errors of the ledger, the other state machine components and the services to problem documents.
//! Those of single features are in `service_errors`.
//! The matches have no `_` arm, so that every new error must be mapped explicitly.

use std::time::Duration;

use marquee_cluster::placement::planning::PlanError;
use marquee_cluster::recovery::divergence_resolution::ReconcileError;
use marquee_cluster::replica::Failure;
use marquee_formats::timestamps::format_timestamp;
use marquee_ledger::Refusal;
use marquee_ledger::box_office::OfficeRefusal;
use marquee_ledger::orders::eligibility::Prohibition;
use marquee_ledger::payments::bank_transfer::BankTransferRefusal;
use marquee_ledger::pricing::PricingRefusal;
use marquee_ledger::tickets::attendees::NamingRefusal;
use marquee_ledger::waitlist::WaitlistRefusal;
use marquee_state::accounts::passwords::PasswordError;
use marquee_state::{accounts, catalog, directory};

use super::hashed_text;
use crate::catalog::{DecodedWriteError, WriteError};
use crate::problem::{CommandDisposition, Problem};
use crate::{accounts as service, kinds};

/// `Retry-After` for overload and other transient failures.
const TRANSIENT_RETRY_AFTER: Duration = Duration::from_secs(1);

impl From<WriteError> for Problem {
    fn from(error: WriteError) -> Self {
        let error = match error.decode() {
            DecodedWriteError::Base(error) => error,
            DecodedWriteError::Restricted(restriction) => return restriction.into(),
        };
        match error {
            WriteError::Invalid(faults) => Self::invalid_fields(faults),
            WriteError::HallTaken { by, detail } => Self::new(kinds::HALL_TAKEN)
                .with_field_error("/starts_at", detail)
                .with_extension("performance", by.to_string()),
            WriteError::Quota(exceeded) => Self::new(kinds::QUOTA_EXCEEDED)
                .detail(exceeded.to_string())
                .with_extension("quota", exceeded.quota)
                .with_extension("max", exceeded.max),
            WriteError::Refused(refusal) => refusal.into(),
            WriteError::Failed(failure) => failure.into(),
        }
    }
}

impl From<catalog::Refusal> for Problem {
    fn from(refusal: catalog::Refusal) -> Self {
        use marquee_state::catalog::Refusal as Of;
        let detail = refusal.to_string();
        match refusal {
            Of::UnknownVenue => Self::new(kinds::UNKNOWN_VENUE),
            Of::UnknownImage => Self::new(kinds::UNKNOWN_IMAGE),
            Of::TooManyImages => Self::new(kinds::TOO_MANY_IMAGES).detail(detail),
            Of::UnknownHall => Self::new(kinds::UNKNOWN_HALL),
            Of::UnknownSeatMap { .. } => Self::new(kinds::UNKNOWN_SEAT_MAP).detail(detail),
            Of::UnknownEvent => Self::new(kinds::UNKNOWN_EVENT),
            Of::UnknownPerformance => Self::new(kinds::UNKNOWN_PERFORMANCE),
            Of::NotYours => Self::new(kinds::FORBIDDEN).detail(detail),
            Of::Stale { version } => {
                Self::new(kinds::PRECONDITION_FAILED).detail(detail).with_extension("version", version)
            }
            Of::TooManyPromoted => Self::new(kinds::TOO_MANY_PROMOTED).detail(detail),
            Of::HasPerformances => Self::new(kinds::HAS_PERFORMANCES),
            Of::KeyTaken { by, .. } => Self::new(kinds::ALREADY_EXISTS)
                .with_field_error("/key", detail)
                .with_extension("id", created_item_id(by)),
            Of::UnknownCategory { price, .. } => Self::invalid(&format!("/prices/{price}/category"), &detail),
            Of::UnknownConcession { price, .. } => {
                Self::invalid(&format!("/prices/{price}/concession"), &detail)
            }
            Of::Invalid(text) => Self::new(kinds::INVALID).detail(hashed_text::display(&text)),
            Of::Sale(refusal) => refusal.into(),
        }
    }
}

fn created_item_id(created: catalog::CreatedEntity) -> String {
    match created {
        catalog::CreatedEntity::Venue(id) => id.to_string(),
        catalog::CreatedEntity::Hall(id) => id.to_string(),
        catalog::CreatedEntity::Event(id) => id.to_string(),
        catalog::CreatedEntity::Performance(id) => id.to_string(),
    }
}

impl From<OfficeRefusal> for Problem {
    fn from(refusal: OfficeRefusal) -> Self {
        let detail = refusal.to_string();
        match refusal {
            OfficeRefusal::Unknown(_) => Self::new(kinds::NOT_FOUND).detail(detail),
            OfficeRefusal::OtherOffice => Self::new(kinds::OTHER_OFFICE),
            OfficeRefusal::InvitationSpent => Self::new(kinds::INVITATION_SPENT),
            OfficeRefusal::TillClosed => Self::new(kinds::TILL_CLOSED),
            OfficeRefusal::TillOpen => Self::new(kinds::TILL_OPEN),
            OfficeRefusal::OtherAmount { due } => Self::new(kinds::OTHER_AMOUNT).with_extension("due", due),
            OfficeRefusal::DrawerShort { cash } => {
                Self::new(kinds::DRAWER_SHORT).with_extension("cash", cash)
            }
            OfficeRefusal::OtherTender { method } => {
                Self::new(kinds::OTHER_TENDER).with_extension("tender", method)
            }
            OfficeRefusal::CardsOpen => Self::new(kinds::CARDS_OPEN),
            OfficeRefusal::TicketUsed => Self::new(kinds::TICKET_USED),
            OfficeRefusal::Allotted => Self::new(kinds::ALLOTTED),
            OfficeRefusal::AllotmentLimit { max } => {
                Self::new(kinds::ALLOTMENT_LIMIT).detail(detail).with_extension("max", max)
            }
        }
    }
}

impl From<PricingRefusal> for Problem {
    fn from(refusal: PricingRefusal) -> Self {
        let detail = refusal.to_string();
        let json = |money: marquee_ledger::Money| serde_json::json!({"amount": money.amount, "currency": money.currency.code()});
        match refusal {
            PricingRefusal::UnknownAddOn(key) => {
                Self::new(kinds::UNKNOWN_ADD_ON).detail(detail).with_extension("key", key)
            }
            PricingRefusal::TooManyAddOns { key, max: 0 } => Self::new(kinds::ADD_ON_SOLD_OUT)
                .detail(format!("the add-on `{key}` is sold out"))
                .with_extension("key", key),
            PricingRefusal::TooManyAddOns { key, max } => Self::new(kinds::TOO_MANY_ADD_ONS)
                .detail(detail)
                .with_extension("key", key)
                .with_extension("max", max),
            PricingRefusal::InvalidDonation => Self::new(kinds::INVALID_DONATION),
            PricingRefusal::TicketTypeCount(seats) => {
                Self::new(kinds::TICKET_TYPE_COUNT).detail(detail).with_extension("count", seats)
            }
            PricingRefusal::TaxChanged => Self::new(kinds::TAX_CHANGED),
            PricingRefusal::TotalChanged(total) => {
                Self::new(kinds::TOTAL_CHANGED).with_extension("total", json(total))
            }
            PricingRefusal::BelowMinimum(minimum) => {
                Self::new(kinds::BELOW_MINIMUM_CHARGE).with_extension("minimum", json(minimum))
            }
            PricingRefusal::InvalidAnswer(key) => {
                Self::new(kinds::INVALID_ANSWER).detail(detail).with_extension("key", key)
            }
            PricingRefusal::PartialGroupReturn => Self::new(kinds::PARTIAL_GROUP_RETURN),
            PricingRefusal::OrderTooLarge => Self::new(kinds::ORDER_TOO_LARGE),
            PricingRefusal::TooManyChanges => Self::new(kinds::TOO_MANY_HOLD_CHANGES),
        }
    }
}

impl From<Prohibition> for Problem {
    fn from(prohibition: Prohibition) -> Self {
        match prohibition {
            Prohibition::NotPaid => Self::new(kinds::NOT_BOOKED),
            Prohibition::TicketCancelled => Self::new(kinds::UNKNOWN_TICKET),
            Prohibition::TicketUsed => Self::new(kinds::TICKET_USED),
            Prohibition::TicketOffered => Self::new(kinds::TICKET_OFFERED),
            Prohibition::TicketTransferred => Self::new(kinds::TICKET_TRANSFERRED),
            Prohibition::Disputed => Self::new(kinds::PAYMENT_DISPUTED),
            Prohibition::SoldAtCounter => Self::new(kinds::SOLD_AT_COUNTER),
            Prohibition::InvoiceUnpaid => Self::new(kinds::INVOICE_UNPAID),
            Prohibition::NeedsPermission(permission) => Self::new(kinds::PERMISSION_REQUIRED)
                .detail(prohibition.to_string())
                .with_extension("permission", permission.name()),
            Prohibition::WrongParty => Self::new(kinds::NOT_POSSIBLE),
        }
    }
}

impl From<BankTransferRefusal> for Problem {
    fn from(refusal: BankTransferRefusal) -> Self {
        match refusal {
            BankTransferRefusal::NotOffered => Self::new(kinds::BANK_TRANSFER_NOT_OFFERED),
            BankTransferRefusal::CapReached => {
                Self::new(kinds::BANK_TRANSFER_NOT_OFFERED).detail(refusal.to_string())
            }
            BankTransferRefusal::TooManyOpenOrders => Self::new(kinds::BANK_TRANSFER_LIMIT),
            BankTransferRefusal::EmailNotVerified => Self::new(kinds::BANK_TRANSFER_UNVERIFIED),
            BankTransferRefusal::Underpaid(total) => {
                let total = serde_json::json!({"amount": total.amount, "currency": total.currency.code()});
                Self::new(kinds::BANK_TRANSFER_UNDERPAID).with_extension("total", total)
            }
        }
    }
}

impl From<Refusal> for Problem {
    fn from(refusal: Refusal) -> Self {
        let detail = refusal.to_string();
        match refusal {
            Refusal::Office(refusal) => refusal.into(),
            Refusal::Pricing(refusal) => refusal.into(),
            Refusal::BankTransfer(refusal) => refusal.into(),
            Refusal::Prohibited(prohibition) => prohibition.into(),
            Refusal::Exchange(refusal) => refusal.into(),
            Refusal::NoDebt => Self::new(kinds::NO_DEBT),
            Refusal::NothingToClose => Self::new(kinds::NOTHING_TO_CLOSE),
            Refusal::HistoryFull => Self::new(kinds::HISTORY_FULL),
            Refusal::KeyReused => Self::new(kinds::KEY_REUSED),
            Refusal::UnknownPerformance => Self::new(kinds::UNKNOWN_PERFORMANCE),
            Refusal::UnknownLayout => Self::new(kinds::UNKNOWN_SEAT_MAP),
            Refusal::AlreadyExists => Self::new(kinds::ALREADY_EXISTS),
            Refusal::Invalid(text) => Self::new(kinds::INVALID).detail(hashed_text::display(&text)),
            Refusal::SeatsInUse { first, count } => Self::new(kinds::SEATS_IN_USE)
                .detail(detail)
                .with_extension("first", first)
                .with_extension("count", count),
            Refusal::HasOrders => Self::new(kinds::HAS_ORDERS),
            Refusal::PerformanceCancelled => Self::new(kinds::PERFORMANCE_CANCELLED),
            Refusal::HallTaken { by } => {
                Self::new(kinds::HALL_TAKEN).detail(detail).with_extension("performance", by.to_string())
            }
            Refusal::NotOnSaleYet { from_ms } => {
                Self::new(kinds::NOT_ON_SALE_YET).with_extension("from", format_timestamp(from_ms))
            }
            Refusal::SaleOver => Self::new(kinds::SALE_OVER),
            Refusal::SalesPaused => Self::new(kinds::SALES_PAUSED),
            Refusal::PassRequired => Self::new(kinds::WAITING_ROOM).retry_after(Duration::from_secs(5)),
            Refusal::NoWaitingRoom => Self::new(kinds::NO_WAITING_ROOM),
            Refusal::Waitlist(WaitlistRefusal::Full) => Self::new(kinds::LINE_FULL),
            Refusal::Waitlist(WaitlistRefusal::SeatsAvailable) => Self::new(kinds::NOT_SOLD_OUT),
            Refusal::Waitlist(WaitlistRefusal::Closed) => Self::new(kinds::WAITLIST_CLOSED),
            Refusal::Waitlist(WaitlistRefusal::OffersPending) => {
                Self::new(kinds::WAITLIST_OFFERS_PENDING).retry_after(TRANSIENT_RETRY_AFTER)
            }
            Refusal::EmptySelection => Self::new(kinds::EMPTY_SELECTION),
            Refusal::TooManyPlaces { max } => {
                Self::new(kinds::TOO_MANY_PLACES).detail(detail).with_extension("max", max)
            }
            Refusal::UnknownSeat(seat) => {
                Self::new(kinds::UNKNOWN_SEAT).detail(detail).with_extension("seat", seat)
            }
            Refusal::UnknownArea(area) => {
                Self::new(kinds::UNKNOWN_AREA).detail(detail).with_extension("area", area)
            }
            Refusal::UnknownSection(_) => Self::new(kinds::UNKNOWN_SECTION).detail(detail),
            Refusal::UnknownPrice => Self::new(kinds::UNKNOWN_PRICE),
            Refusal::Promo(refusal) => refusal.into(),
            Refusal::SeatsTaken { seats } => {
                Self::new(kinds::SEATS_TAKEN).detail(detail).with_extension("seats", seats)
            }
            Refusal::AreaFull { area, free } => Self::new(kinds::AREA_FULL)
                .detail(detail)
                .with_extension("area", area)
                .with_extension("free", free),
            Refusal::NoneSideBySide { quantity, free } => Self::new(kinds::NONE_SIDE_BY_SIDE)
                .detail(detail)
                .with_extension("quantity", quantity)
                .with_extension("free", free),
            Refusal::TooManyHolds { max } => {
                Self::new(kinds::TOO_MANY_HOLDS).detail(detail).with_extension("max", max)
            }
            Refusal::TicketLimit { limit } => {
                Self::new(kinds::TICKET_LIMIT).detail(detail).with_extension("limit", limit)
            }
            Refusal::UnknownHold => Self::new(kinds::HOLD_EXPIRED),
            Refusal::NotExtendable => Self::new(kinds::NOT_EXTENDABLE),
            Refusal::HoldOrdered { order } => {
                Self::new(kinds::HOLD_ORDERED).with_extension("order", order.to_string())
            }
            Refusal::UnknownOrder => Self::new(kinds::UNKNOWN_ORDER),
            Refusal::UnknownTicket => Self::new(kinds::UNKNOWN_TICKET),
            Refusal::NotOffered => Self::new(kinds::UNKNOWN_TICKET).detail(detail),
            Refusal::NotBooked => Self::new(kinds::NOT_BOOKED),
            Refusal::TooLateToCancel { until_ms } => {
                Self::new(kinds::TOO_LATE_TO_CANCEL).with_extension("until", format_timestamp(until_ms))
            }
            Refusal::RefundTooHigh { max } => {
                Self::new(kinds::REFUND_TOO_HIGH).detail(detail).with_extension("max", max)
            }
            Refusal::UnknownRefund => Self::new(kinds::UNKNOWN_REFUND),
            Refusal::AmountMismatch => Self::new(kinds::AMOUNT_MISMATCH),
            Refusal::Moved => Self::new(kinds::NOT_HOME).retry_after(TRANSIENT_RETRY_AFTER),
            // Only the coordinator of a venue move submits these steps; clients never do.
            Refusal::StaleStep | Refusal::Incomplete | Refusal::LeftOver => {
                Self::new(kinds::INVALID).detail(detail)
            }
            Refusal::InConflict => Self::new(kinds::IN_CONFLICT).detail(detail),
            Refusal::NoConflict => Self::new(kinds::UNKNOWN_CONFLICT),
            Refusal::Judged => Self::new(kinds::CONFLICT_DECIDED),
            Refusal::Basket(refusal) => refusal.into(),
            Refusal::Package(refusal) => refusal.into(),
            Refusal::Statement(refusal) => refusal.into(),
            Refusal::Customer(refusal) => refusal.into(),
            Refusal::Contact(invalid) => invalid.into(),
            Refusal::Card { index, reason } => Self::from(reason).with_extension("index", index),
            Refusal::Import(refusal) => Self::new(kinds::IMPORT_CONFLICT).detail(refusal.to_string()),
            Refusal::InvalidValueDate => Self::new(kinds::VALUE_DATE_OUT_OF_RANGE),
            Refusal::InvalidReversal(0) => {
                Self::new(kinds::NO_DEBT).detail("The booking has no recorded payment that can be reversed.")
            }
            Refusal::InvalidReversal(max) => Self::invalid("/amount", &format!("must be from 1 to {max}")),
            Refusal::Naming(NamingRefusal::TooManyNames) => Self::invalid("/attendees", &detail),
            Refusal::Naming(reason) => Self::new(kinds::NAME_LOCKED).detail(reason.to_string()),
            Refusal::NoBuyer => Self::invalid("/answers", &detail),
            Refusal::PeriodTooLong => Self::new(kinds::INVALID).detail(detail),
            // The only callers that can get these treat them as results, or name a field of their own request.
            Refusal::IncompleteInvoice(_)
            | Refusal::Discarded(_)
            | Refusal::InvalidCardProduct
            | Refusal::UnexpectedCreator
            | Refusal::UnexpectedCampaign
            | Refusal::Capacity(_)
            | Refusal::SeatMove(_)
            | Refusal::OrdersClash(_) => Self::unexpected(&refusal),
        }
    }
}

impl From<accounts::Refusal> for Problem {
    fn from(refusal: accounts::Refusal) -> Self {
        match refusal {
            accounts::Refusal::UnknownAccount => Self::new(kinds::UNKNOWN_ACCOUNT),
            accounts::Refusal::UnknownSession => Self::new(kinds::SESSION_ENDED),
            accounts::Refusal::EmailTaken => Self::new(kinds::EMAIL_TAKEN),
            accounts::Refusal::Stale { version } => Self::new(kinds::PRECONDITION_FAILED)
                .detail(refusal.to_string())
                .with_extension("version", version),
            accounts::Refusal::CodeRequired => Self::new(kinds::CODE_REQUIRED),
            accounts::Refusal::TooManyWrongCodes { wait_ms } => {
                Self::new(kinds::TOO_MANY_CODES).retry_after(Duration::from_millis(wait_ms))
            }
            accounts::Refusal::SecondFactorEnabled => Self::new(kinds::TWO_FACTOR_ENABLED),
            accounts::Refusal::NoSecondFactor => Self::new(kinds::TWO_FACTOR_DISABLED),
            accounts::Refusal::OtherAddress => Self::new(kinds::LINK_OVER),
            accounts::Refusal::CredentialChanged => Self::new(kinds::PASSWORD_WRONG),
            // Only the outbox adds orders to an account, and it respects the limit.
            accounts::Refusal::TooManyOrders => Self::internal(&refusal),
            accounts::Refusal::ListsFull => Self::new(kinds::LISTS_FULL).detail(refusal.to_string()),
            accounts::Refusal::TooManyFollows => {
                Self::new(kinds::TOO_MANY_FOLLOWS).detail(refusal.to_string())
            }
        }
    }
}

impl From<directory::Refusal> for Problem {
    fn from(refusal: directory::Refusal) -> Self {
        use marquee_state::directory::Refusal as Of;
        let detail = refusal.to_string();
        match refusal {
            Of::UnknownNode => Self::new(kinds::UNKNOWN_NODE),
            Of::NodeRemoved => Self::new(kinds::NODE_REMOVED),
            Of::UnknownGroup => Self::new(kinds::UNKNOWN_GROUP),
            Of::InvalidReplicas => Self::new(kinds::INVALID_REPLICAS),
            Of::UnknownVenue => Self::new(kinds::UNKNOWN_VENUE),
            Of::AlreadyMoving { to } => {
                Self::new(kinds::VENUE_MOVING).detail(detail).with_extension("to", to.to_string())
            }
            Of::ShardMoving { .. } => Self::new(kinds::SHARD_MOVING).detail(detail),
            Of::InConflict => Self::new(kinds::IN_CONFLICT).detail(detail),
            Of::HomeStays => Self::new(kinds::INVALID_REPLICAS).detail(detail),
            Of::UnknownKey => Self::new(kinds::NOT_FOUND).detail(detail),
            Of::KeyInUse => Self::new(kinds::CLUSTER_REFUSES).detail(detail),
            Of::AlreadyFounded
            | Of::UnknownToken
            | Of::TokenExpired
            | Of::TokenUsed
            | Of::NameTaken { .. }
            | Of::GroupInUse
            | Of::AlreadyThere
            | Of::NotMoving { .. }
            | Of::NotSolo
            | Of::InvalidSuccessor
            | Of::InvalidShardMove
            | Of::ShardNotMoving
            | Of::VersionConflict
            | Of::OfficeNotRestored
            | Of::UnconfirmedVenues(_)
            | Of::NoRestoredVenue
            | Of::OtherBase { .. } => Self::new(kinds::CLUSTER_REFUSES).detail(detail),
        }
    }
}

impl From<PlanError> for Problem {
    fn from(objection: PlanError) -> Self {
        let detail = objection.to_string();
        match objection {
            PlanError::UnknownNode => Self::new(kinds::UNKNOWN_NODE),
            PlanError::UnknownGroup => Self::new(kinds::UNKNOWN_GROUP),
            PlanError::UnknownVenue => Self::new(kinds::UNKNOWN_VENUE),
            PlanError::AlreadyMoving(to) => {
                Self::new(kinds::VENUE_MOVING).with_extension("to", to.to_string())
            }
            PlanError::Removed(node) => {
                Self::new(kinds::NODE_REMOVED).with_extension("node", node.to_string())
            }
            PlanError::LastNode(node) => {
                Self::new(kinds::LAST_NODE).detail(detail).with_extension("node", node.to_string())
            }
            PlanError::StillAlive(node) => {
                Self::new(kinds::NODE_ALIVE).with_extension("node", node.to_string())
            }
            PlanError::OnlyReplica { groups, .. } => {
                let groups: Vec<_> = groups.iter().map(ToString::to_string).collect();
                Self::new(kinds::ONLY_REPLICA).detail(detail).with_extension("groups", groups)
            }
            PlanError::NotSolo(group) => {
                Self::new(kinds::NOT_SOLO).detail(detail).with_extension("group", group.to_string())
            }
            PlanError::HomeAlive { home, .. } => {
                Self::new(kinds::HOME_ALIVE).detail(detail).with_extension("home", home.to_string())
            }
            PlanError::InConflict(_) => Self::new(kinds::IN_CONFLICT).detail(detail),
            PlanError::NoCopy(_) | PlanError::InvalidSuccessor { .. } => {
                Self::new(kinds::INVALID_SUCCESSOR).detail(detail)
            }
            PlanError::NoReplica { .. } => Self::new(kinds::NO_REPLICA).detail(detail),
            PlanError::NotConfined(_) => Self::new(kinds::NOT_CONFINED).detail(detail),
            PlanError::HomeStays { .. } | PlanError::Confined(_) => {
                Self::new(kinds::INVALID_REPLICAS).detail(detail)
            }
            PlanError::BreaksRule { .. } => Self::new(kinds::INVALID_REPLICAS).detail(detail),
            PlanError::LeavesRegion { .. } => Self::new(kinds::CLUSTER_REFUSES).detail(detail),
            PlanError::Invalid => Self::new(kinds::INVALID_REPLICAS),
        }
    }
}

impl From<ReconcileError> for Problem {
    fn from(undecided: ReconcileError) -> Self {
        let detail = undecided.to_string();
        Self::new(match undecided {
            ReconcileError::Silent(_) => kinds::NO_REPLICA,
            ReconcileError::Settled(_) => kinds::NOTHING_TO_DECIDE,
        })
        .detail(detail)
    }
}

impl From<service::Error> for Problem {
    fn from(error: service::Error) -> Self {
        use crate::accounts::Error;
        let detail = error.to_string();
        match error {
            Error::Refused(refusal) => refusal.into(),
            Error::InvalidPassword(invalid) => {
                Self::new(kinds::PASSWORD_INVALID).with_field_error("/password", invalid.to_string())
            }
            Error::CredentialsWrong => Self::new(kinds::CREDENTIALS_WRONG),
            Error::CodeRequired(_) => Self::new(kinds::CODE_REQUIRED),
            Error::CodeWrong => Self::new(kinds::CODE_WRONG),
            Error::PasswordWrong => Self::new(kinds::PASSWORD_WRONG),
            Error::RefreshInvalid => Self::new(kinds::REFRESH_INVALID),
            Error::LinkOver => Self::new(kinds::LINK_OVER),
            Error::LinkOfAnother => Self::new(kinds::LINK_OF_ANOTHER),
            Error::LastOwner => Self::new(kinds::LAST_OWNER).detail(detail),
            Error::Sells { event, .. } => {
                Self::new(kinds::STILL_SELLING).detail(detail).with_extension("event", event.to_string())
            }
            Error::Forbidden(why) => Self::forbidden(why),
            Error::Passwords(PasswordError::Overloaded) => {
                Self::new(kinds::OVERLOADED).retry_after(TRANSIENT_RETRY_AFTER)
            }
            Error::Passwords(error) => Self::internal(&error),
            Error::Replica(failure) => failure.into(),
        }
    }
}

impl From<Failure> for Problem {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Overloaded => Self::new(kinds::OVERLOADED).retry_after(TRANSIENT_RETRY_AFTER),
            Failure::Untimed => Self::new(kinds::CLOCK_UNCONFIRMED).retry_after(TRANSIENT_RETRY_AFTER),
            Failure::Stopping => Self::new(kinds::STOPPING).retry_after(TRANSIENT_RETRY_AFTER),
            Failure::NotHome { group, .. } => Self::new(kinds::NOT_HOME)
                .retry_after(TRANSIENT_RETRY_AFTER)
                .with_disposition(CommandDisposition::NotHome(group)),
            Failure::Moved { .. } => Self::new(kinds::NOT_HOME)
                .retry_after(TRANSIENT_RETRY_AFTER)
                .with_disposition(CommandDisposition::Moved),
            Failure::OutcomeUnknown => {
                Self::new(kinds::OUTCOME_UNKNOWN).with_disposition(CommandDisposition::Unknown)
            }
            Failure::KeyReused => Self::new(kinds::KEY_REUSED),
            Failure::Confined => Self::new(kinds::FORBIDDEN).detail(failure.to_string()),
            Failure::TooLarge => Self::new(kinds::BODY_TOO_LARGE).detail(failure.to_string()),
            Failure::TooNew { .. } => Self::new(kinds::UPDATE_UNFINISHED).detail(failure.to_string()),
            Failure::Broken(broken) => Self::internal(&broken),
            Failure::Store(error) => Self::internal(&error),
        }
    }
}
