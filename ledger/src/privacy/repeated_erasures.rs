//! The commands that erase personal data, in the form in which a restore repeats them.

use crate::box_office::OfficeCommand;
use crate::box_office::till::TillCommand;
use crate::command::Command;
use crate::customers::CustomerAction;
use crate::packages::PackageAction;
use crate::privacy::erasure::{Erasure, ErasureScope};

impl Command {
    /// If the command erases personal data, returns the command that repeats the erasure after a restore. Archives
    /// keep that command forever, so it must contain no personal data.
    #[must_use]
    pub fn erasure_to_repeat(&self) -> Option<Self> {
        match self {
            // The list can have gaps, so a replay must not move the retention cursor. `Account` erases the same people.
            Self::Anonymise { orders, account, erasure: Some(terms) }
                if terms.scope == ErasureScope::Expired =>
            {
                let erasure = Some(Erasure { scope: ErasureScope::Account, ..*terms });
                Some(Self::Anonymise { orders: orders.clone(), account: *account, erasure })
            }
            Self::Anonymise { .. } => Some(self.clone()),
            Self::Office(_office, command) => {
                matches!(**command, OfficeCommand::Till(_, TillCommand::Redact(_))).then(|| self.clone())
            }
            Self::Package(command) => matches!(command.action, PackageAction::Erase(_)).then(|| self.clone()),
            Self::Customer(command) => {
                let erases =
                    matches!(command.action, CustomerAction::Erase { .. } | CustomerAction::EraseReservation);
                // A restored customer can have records that the reviewed one had lost.
                erases.then(|| Self::Customer(Box::new(command.clone().with_review(None))))
            }
            Self::NameTickets(change) => change.erasures().map(Box::new).map(Self::NameTickets),
            Self::DefineLayout { .. }
            | Self::OpenPerformance { .. }
            | Self::AmendPerformance { .. }
            | Self::WithdrawPerformance { .. }
            | Self::CancelPerformance { .. }
            | Self::CancelOrders { .. }
            | Self::Kill { .. }
            | Self::Revive { .. }
            | Self::Promo(..)
            | Self::Hold(..)
            | Self::ReleaseHold { .. }
            | Self::ExtendHold { .. }
            | Self::Reprice(..)
            | Self::ExpireHolds { .. }
            | Self::PlaceOrder(..)
            | Self::Buy { .. }
            | Self::SettlePayment { .. }
            | Self::CancelTickets { .. }
            | Self::Exchange(..)
            | Self::RefundOrder { .. }
            | Self::SettleRefund { .. }
            | Self::TransferTicket { .. }
            | Self::FinishTasks { .. }
            | Self::Transfer(..)
            | Self::AcceptTicket { .. }
            | Self::CallBackTicket { .. }
            | Self::SetLimits(..)
            | Self::Announce { .. }
            | Self::NoteAtGateway { .. }
            | Self::Restore(..)
            | Self::CountTurnover { .. }
            | Self::NoteCall { .. }
            | Self::JoinAccount { .. }
            | Self::NoteComing { .. }
            | Self::Cancel(..)
            | Self::ChangeBuyer(..)
            | Self::CorrectBuyer(..)
            | Self::AwaitTurn { .. }
            | Self::CountViews { .. }
            | Self::RecordOnSale(..)
            | Self::SettleDebt(..)
            | Self::Document(..)
            | Self::IssueComps(..)
            | Self::ClosePeriod(..)
            | Self::AnnounceVenueChange { .. }
            | Self::RecordRollback { .. }
            | Self::ReopenSales
            | Self::RecoverPayment(..)
            | Self::RecoverRefunds { .. }
            | Self::Room(..)
            | Self::Waitlist(..)
            | Self::WithPass { .. }
            | Self::WithdrawMarketingConsent { .. }
            | Self::WithCreator { .. }
            | Self::PauseSales { .. }
            | Self::RecordSellers { .. }
            | Self::Invoice(..)
            | Self::CorrectAnswers(..)
            | Self::TransferTickets(..)
            | Self::Order(..)
            | Self::JoinHolds { .. }
            | Self::OrderHolds(..)
            | Self::AddGuests(..)
            | Self::IssuePaymentLink(..)
            | Self::WithCampaign { .. }
            | Self::RecordPayment(..)
            | Self::AdoptPurchase { .. }
            | Self::Recovery(..)
            | Self::DecideMove { .. }
            | Self::OfferCards { .. }
            | Self::HoldCards(..)
            | Self::MoveSubscriber(..)
            | Self::EditCode(..)
            | Self::LimitQuantities { .. }
            | Self::SetCapacity(..)
            | Self::Refund(..)
            | Self::ImportOrders(..)
            | Self::UndoImport { .. }
            | Self::ResizeHold(..)
            | Self::Discarded(..)
            | Self::Merge { .. }
            | Self::RemoveSandboxSales(..)
            | Self::RecoverBranchSales(..)
            | Self::ReportOpenCards { .. }
            | Self::CloseSellerPeriod(..)
            | Self::ReopenVenueSales { .. }
            | Self::Statement(..)
            | Self::Card(..)
            | Self::RefundToCredit { .. }
            | Self::ReversePayment(..)
            | Self::MarkRefundsPaid(..)
            | Self::SettleAtTill(..)
            | Self::TransactAtTill(..)
            | Self::WithContact { .. }
            | Self::CorrectContact(..)
            | Self::WithCustomer { .. }
            | Self::ChangeAccountEmail(..) => None,
        }
    }
}
