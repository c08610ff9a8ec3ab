//! Authorization for viewing and changing orders and tickets.

use marquee_ledger::command::{CancellingParty, Secret};
use marquee_ledger::orders::eligibility::{Action, Party};
use marquee_ledger::orders::history::OrderAction;
use marquee_ledger::orders::order::{Ticket, TicketStatus, TicketTransfer};
use marquee_ledger::{AccountId, Order};
use marquee_state::accounts::{Claims, Role, Roles};
use marquee_state::organizations::{Permission, Principal, Resource, authorize};

use crate::sales::SalesService;

/// The caller's credentials.
#[derive(Debug, Clone, Copy)]
pub struct CallerCredentials {
    /// The caller's account and roles, if signed in.
    pub account: Option<(AccountId, Roles)>,
    /// A guest's access token for an order.
    pub token: Option<Secret>,
    /// The access token for one ticket: a guest holder's token or a transfer invitation.
    pub ticket_token: Option<Secret>,
}

/// The caller's role with respect to an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OrderRole {
    /// The order's buyer.
    Buyer,
    /// A member of the event's organization, or an operator. A change also needs the member's permission.
    Seller,
    /// Support staff.
    Support,
}

impl OrderRole {
    /// Returns whether this role may act for the seller, for example to refund regardless of the refund
    /// policy.
    #[must_use]
    pub const fn may_act_for_seller(self) -> bool {
        match self {
            Self::Seller | Self::Support => true,
            Self::Buyer => false,
        }
    }

    /// Returns the party that this role is in the ledger's [rules](marquee_ledger::orders::eligibility).
    #[must_use]
    pub const fn party(self) -> Party {
        if self.may_act_for_seller() { Party::Seller } else { Party::Buyer }
    }

    /// Returns the party whose refund terms apply when this role cancels tickets.
    #[must_use]
    pub const fn cancelling_party(self) -> CancellingParty {
        if self.may_act_for_seller() { CancellingParty::Seller } else { CancellingParty::Buyer }
    }
}

/// The caller's role with respect to a ticket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TicketRole {
    /// The current holder, even during a pending transfer: the last person to accept the ticket, or else the
    /// buyer.
    Holder,
    /// The recipient of a pending transfer, who has its link.
    Invited,
    /// Someone who has a role on the order but does not hold the ticket, such as a buyer who has transferred
    /// it.
    Of(OrderRole),
}

impl TicketRole {
    /// Returns whether this role may start or cancel a transfer without a member's permission.
    #[must_use]
    pub(crate) const fn may_transfer(self) -> bool {
        match self {
            Self::Holder | Self::Of(OrderRole::Support) => true,
            Self::Invited | Self::Of(OrderRole::Buyer | OrderRole::Seller) => false,
        }
    }

    /// Returns whether this role may see the e-mail addresses of the ticket's other parties.
    #[must_use]
    pub const fn may_see_email_addresses(self) -> bool {
        match self {
            Self::Holder | Self::Of(OrderRole::Seller | OrderRole::Support) => true,
            Self::Invited | Self::Of(OrderRole::Buyer) => false,
        }
    }
}

impl CallerCredentials {
    /// Returns the credentials of a signed-in caller.
    #[must_use]
    pub const fn from_claims(claims: &Claims) -> Self {
        Self { account: Some((claims.account, claims.roles)), token: None, ticket_token: None }
    }

    /// Returns the credentials for one order of a `purchase`. An exchange gives its order a new token, to which the
    /// guest of an earlier order is entitled.
    #[must_use]
    pub fn within_purchase(self, purchase: &[Order], order: &Order) -> Self {
        let entitles =
            |own: &Order| self.token == Some(own.secret) && own.id < order.id && is_same_guest(own, order);
        if purchase.iter().any(entitles) { Self { token: Some(order.secret), ..self } } else { self }
    }

    fn is_account(&self, account: Option<AccountId>) -> bool {
        account.is_some() && self.account.map(|(account, _roles)| account) == account
    }
}

impl SalesService {
    /// Returns the caller's role on an order, or `None` if they may not know that it exists.
    #[must_use]
    pub fn order_role(&self, order: &Order, asker: &CallerCredentials) -> Option<OrderRole> {
        // A guest's link keeps working after the order is linked to an account.
        if self.is_buyer(order, asker) {
            return Some(OrderRole::Buyer);
        }
        self.staff_role(order, asker)
    }

    /// Returns whether the caller acts for the seller, and so may see an order's history. An organizer may even
    /// if they bought the order, because the money is theirs. A support agent may not.
    #[must_use]
    pub fn may_manage_order(&self, order: &Order, asker: &CallerCredentials) -> bool {
        match self.staff_role(order, asker) {
            Some(OrderRole::Seller) => true,
            Some(OrderRole::Support) => self.order_role(order, asker) != Some(OrderRole::Buyer),
            Some(OrderRole::Buyer) | None => false,
        }
    }

    /// Returns the caller's staff role on an order, whether or not the caller is also its buyer.
    fn staff_role(&self, order: &Order, asker: &CallerCredentials) -> Option<OrderRole> {
        let (account, roles) = asker.account?;
        if roles.contains(Role::Operator) {
            return Some(OrderRole::Seller);
        }
        if self.has_seller_permission(order, account, roles, Permission::ViewOrders) {
            return Some(OrderRole::Seller);
        }
        roles.contains(Role::Support).then_some(OrderRole::Support)
    }

    /// The credentials do not include the session's age, so this does not check the policy's limit on it.
    fn has_seller_permission(
        &self,
        order: &Order,
        account: AccountId,
        roles: Roles,
        permission: Permission,
    ) -> bool {
        let principal =
            Principal { account, roles, has_second_factor: roles.has_second_factor(), session_age_ms: 0 };
        authorize(&self.0.replica.catalog_cache().read(), &principal, permission, Resource::sale(order))
            .is_ok()
    }

    /// Returns whether a caller with this role may see an order's codes. A code admits its bearer, so members who
    /// only read orders may not.
    fn may_see_codes(&self, order: &Order, role: OrderRole, asker: &CallerCredentials) -> bool {
        role != OrderRole::Seller
            || asker.account.is_some_and(|(account, roles)| {
                roles.may_act_as(Role::Support)
                    || self.has_seller_permission(order, account, roles, Permission::EditOrders)
            })
    }

    /// Returns the caller's role on a ticket, or `None` if they may not know that it exists.
    #[must_use]
    pub fn ticket_role(&self, order: &Order, index: u8, asker: &CallerCredentials) -> Option<TicketRole> {
        let ticket = order.tickets.get(usize::from(index))?;
        if self.is_holder(order, ticket, asker) {
            return Some(TicketRole::Holder);
        }
        let is_invited = asker.ticket_token.is_some() && asker.ticket_token == transfer_token(order, index);
        if is_invited {
            return Some(TicketRole::Invited);
        }
        // For tickets, an operator has the same rights as support staff.
        let is_operator = asker.account.is_some_and(|(_account, roles)| roles.contains(Role::Operator));
        self.order_role(order, asker).map(|standing| {
            TicketRole::Of(if is_operator && standing == OrderRole::Seller {
                OrderRole::Support
            } else {
                standing
            })
        })
    }

    /// Returns whether the caller may see the code of the ticket at `index`. After a transfer, only the holder
    /// may.
    #[must_use]
    pub fn may_see_ticket_code(&self, order: &Order, index: usize, asker: &CallerCredentials) -> bool {
        let party = match order.tickets.get(index) {
            Some(ticket) if self.is_holder(order, ticket, asker) => Some(Party::Holder),
            Some(ticket) if ticket.transferred.is_none() => self
                .order_role(order, asker)
                .filter(|role| self.may_see_codes(order, *role, asker))
                .map(OrderRole::party),
            Some(_) | None => None,
        };
        // A used ticket keeps its code, because the door may admit it again.
        party.is_some_and(|party| order.permits(Action::Reprint, party, index, false).is_ok())
    }

    fn is_buyer(&self, order: &Order, caller: &CallerCredentials) -> bool {
        caller.is_account(order.buyer.account)
            || caller.token.is_some_and(|token| token == order.secret || self.is_member_link(order, token))
    }

    fn is_holder(&self, order: &Order, ticket: &Ticket, asker: &CallerCredentials) -> bool {
        match &ticket.transferred {
            Some(TicketTransfer { holder, secret, .. }) => {
                let by_token = holder.account.is_none() && asker.ticket_token == Some(*secret);
                by_token || asker.is_account(holder.account)
            }
            None => self.is_buyer(order, asker),
        }
    }
}

/// Returns whether the token of `order` also entitles its guest to a `newer` order of the purchase.
#[must_use]
pub fn is_same_guest(order: &Order, newer: &Order) -> bool {
    newer.buyer.account.is_none() && newer.buyer.email == order.buyer.email && !has_changed_buyer(newer)
}

/// A buyer change revokes an order's token, so an older booking must not reveal the next one.
fn has_changed_buyer(order: &Order) -> bool {
    order.remarks().any(|(_at_ms, remark)| matches!(remark.action, OrderAction::BuyerChanged { .. }))
}

/// Returns the token for accepting a pending transfer, or `None` if there is none. It is derived from the
/// sender's secret and the ticket's serial, so it is valid only for this transfer.
#[must_use]
pub fn transfer_token(order: &Order, index: u8) -> Option<Secret> {
    let ticket = order.tickets.get(usize::from(index))?;
    if ticket.status != TicketStatus::Valid || ticket.offered.is_none() {
        return None;
    }
    let giver = ticket.transferred.as_ref().map_or(order.secret, |transferred| transferred.secret);
    let key = blake3::derive_key("marquee 2026 offer of a ticket", &giver.0.to_be_bytes());
    let mut hasher = blake3::Hasher::new_keyed(&key);
    hasher.update(&order.id.ticket(index).0.to_be_bytes()).update(&ticket.serial.to_be_bytes());
    let mut bytes = [0; 16];
    hasher.finalize_xof().fill(&mut bytes);
    Some(Secret(u128::from_be_bytes(bytes)))
}
