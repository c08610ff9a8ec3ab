//! The booking links that a seller's members see. Each member gets a different token, which works only while that
//! member may edit the order. The buyer's own link is not affected.

use marquee_ledger::command::Secret;
use marquee_ledger::{AccountId, Order};
use marquee_state::organizations::{Permission, Resource};

use crate::organizations::record_or_implicit;
use crate::sales::SalesService;

impl SalesService {
    /// Returns the token of the booking link for a member, or `None` if the account may not edit the order as a member.
    #[must_use]
    pub fn member_link_token(&self, order: &Order, account: AccountId) -> Option<Secret> {
        let (_member, token) =
            self.member_tokens(order).into_iter().find(|(member, _token)| *member == account)?;
        Some(token)
    }

    /// Returns whether a token is a current member's, and not the buyer's own.
    #[must_use]
    pub fn is_member_link(&self, order: &Order, token: Secret) -> bool {
        self.member_tokens(order).iter().any(|(_member, valid)| *valid == token)
    }

    fn member_tokens(&self, order: &Order) -> Vec<(AccountId, Secret)> {
        let seller = {
            let catalog = self.0.replica.catalog_cache().read();
            Resource::sale(order).organization(&catalog).map(|id| record_or_implicit(&catalog, id))
        };
        let key =
            blake3::derive_key("marquee 2026 booking link of a team member", &order.secret.0.to_be_bytes());
        let mut tokens = Vec::new();
        for member in seller.iter().flat_map(|seller| &seller.members) {
            let access = &member.membership;
            if access.role.has(Permission::EditOrders) && access.covers(order.performance.partition()) {
                let mut hasher = blake3::Hasher::new_keyed(&key);
                let mut token = [0; 16];
                hasher.update(&member.account.0.to_be_bytes()).update(&member.joined_ms.to_be_bytes());
                hasher.finalize_xof().fill(&mut token);
                tokens.push((member.account, Secret(u128::from_be_bytes(token))));
            }
        }
        tokens
    }
}
