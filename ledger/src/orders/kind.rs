//! The kinds of order.
//!
//! The stored [`Order`] has no field for its kind, so [`Order::kind`] decodes it from the event's id and the first line.
//! Rules match the result exhaustively. Other crates cannot, so they use its methods.

use crate::orders::order::Order;
use crate::pricing::Pricing;

/// Defines the enum with its list, so that the list cannot miss a variant.
macro_rules! order_kinds {
    ($($(#[$doc:meta])* $kind:ident,)*) => {
        /// The product that an order sells.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum OrderKind {
            $($(#[$doc])* $kind,)*
        }

        impl OrderKind {
            /// Every kind.
            pub const ALL: &[Self] = &[$(Self::$kind),*];
        }
    };
}

order_kinds! {
    /// Tickets for one performance, at its own prices.
    Tickets,
    /// One performance of a [package](crate::packages), or the tickets that it was exchanged for.
    SeasonTicket,
    /// Gift cards or passes, with one ticket for each. The order has no performance to attend, and no seats.
    GiftCardSale,
}

impl OrderKind {
    /// Returns whether the order's tickets admit to a performance. Only such orders count as revenue and attendance.
    #[must_use]
    pub const fn is_admission(self) -> bool {
        match self {
            Self::Tickets | Self::SeasonTicket => true,
            Self::GiftCardSale => false,
        }
    }

    /// Returns whether the order has a share of a package's price, and with it the package's terms.
    #[must_use]
    pub const fn is_in_package(self) -> bool {
        match self {
            Self::SeasonTicket => true,
            Self::Tickets | Self::GiftCardSale => false,
        }
    }
}

impl Order {
    /// Returns the product that the order sells.
    #[must_use]
    pub fn kind(&self) -> OrderKind {
        if self.event.is_card_product() {
            OrderKind::GiftCardSale
        } else if self.pricing.as_deref().is_some_and(Pricing::is_package) {
            OrderKind::SeasonTicket
        } else {
            OrderKind::Tickets
        }
    }

    /// Returns the name that the order's package had at the sale, if the order is a part of one.
    #[must_use]
    pub fn package_name(&self) -> Option<&str> {
        match self.kind() {
            OrderKind::SeasonTicket => self.lines().first().map(|line| line.name.as_str()),
            OrderKind::Tickets | OrderKind::GiftCardSale => None,
        }
    }
}
