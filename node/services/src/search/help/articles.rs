//! The list of help articles.

use super::{Article, HelpArticle, ParagraphSpec, VENUES_PATH};

/// All articles, in the order of the help page. A new article takes the next unused id.
pub(super) const ALL: &[HelpArticle] = &[
    HelpArticle {
        id: 5,
        entry: Article {
            title: "I paid and have no ticket",
            about: "Money was taken, no ticket, payment pending, booking missing, where is my booking.",
            address: "/help/no-ticket",
        },
        title: "art-no-ticket",
        paragraphs: &[
            link("art-no-ticket-booking", "/bookings"),
            text("art-no-ticket-waits"),
            text("art-no-ticket-gone"),
            link("art-no-ticket-find", "/find-bookings").needing_mail(),
        ],
        keywords: "keywords-no-ticket",
    },
    HelpArticle {
        id: 6,
        entry: Article {
            title: "Where is my e-mail?",
            about: "No confirmation, no e-mail, send the tickets again, spam folder, wrong e-mail address.",
            address: "/help/no-email",
        },
        title: "art-no-email",
        paragraphs: &[
            text("art-no-email-look"),
            link("art-no-email-find", "/find-bookings").needing_mail(),
            link("confirmation-help-wrong-email", "/bookings").needing_mail(),
            link("art-no-email-page", "/bookings"),
        ],
        keywords: "keywords-no-email",
    },
    HelpArticle {
        id: 12,
        entry: Article {
            title: "I forgot my password or cannot sign in",
            about: "Resetting a password, two-factor authentication.",
            address: "/help/sign-in",
        },
        title: "art-sign-in",
        paragraphs: &[
            link("art-sign-in-reset", "/forgotten-password").needing_mail(),
            link("art-sign-in-change", "/account"),
            link("art-sign-in-code", "/conversations/new"),
            link("art-sign-in-guest", "/find-bookings").needing_mail(),
        ],
        keywords: "keywords-sign-in",
    },
    HelpArticle {
        id: 7,
        entry: Article {
            title: "I cannot come",
            about: "Ill, something came up, give tickets back, get money back, give a ticket to a friend.",
            address: "/help/cannot-come",
        },
        title: "art-cannot-come",
        paragraphs: &[
            link("art-cannot-come-back", "/help/refunds"),
            link("art-cannot-come-give", "/help/transfer"),
        ],
        keywords: "keywords-cannot-come",
    },
    HelpArticle {
        id: 13,
        entry: Article {
            title: "Can I change my date or seats?",
            about: "Exchanging tickets for other seats or another date.",
            address: "/help/exchange",
        },
        title: "art-exchange",
        paragraphs: &[
            link("art-exchange-how", "/bookings"),
            link("art-exchange-price", "/help/refunds"),
            link("art-exchange-limits", "/conversations/new"),
        ],
        keywords: "keywords-exchange",
    },
    HelpArticle {
        id: 8,
        entry: Article {
            title: "The date was moved or called off",
            about: "Postponed, rescheduled, new date, new time, called off, are my tickets still valid.",
            address: "/help/moved",
        },
        title: "art-moved",
        paragraphs: &[text("art-moved-valid"), text("art-moved-back"), text("art-moved-off")],
        keywords: "keywords-moved",
    },
    HelpArticle {
        id: 3,
        entry: Article {
            title: "Cancelling and refunds",
            about: "How to cancel a booking or a ticket, how much money comes back and when, refund, event called off or moved.",
            address: "/help/refunds",
        },
        title: "help-refunds",
        paragraphs: &[text("help-refunds-words"), link("help-refunds-how", "/bookings")],
        keywords: "keywords-refunds",
    },
    HelpArticle {
        id: 2,
        entry: Article {
            title: "Tickets",
            about: "Where tickets are, QR code at the door, giving a ticket to somebody else, transfer, printing.",
            address: "/help/tickets",
        },
        title: "help-tickets",
        paragraphs: &[link("help-tickets-words", "/bookings")],
        keywords: "keywords-tickets",
    },
    HelpArticle {
        id: 14,
        entry: Article {
            title: "Tickets on your phone, in a wallet or on paper",
            about: "Apple Wallet, Google Wallet, PDF, printing, offline use.",
            address: "/help/wallet",
        },
        title: "art-wallet",
        paragraphs: &[
            link("art-wallet-pdf", "/bookings"),
            text("art-wallet-add"),
            text("art-wallet-offline"),
        ],
        keywords: "keywords-wallet",
    },
    HelpArticle {
        id: 15,
        entry: Article {
            title: "Transferring a ticket to someone else",
            about: "Sending, accepting and canceling a transfer; resale.",
            address: "/help/transfer",
        },
        title: "art-transfer",
        paragraphs: &[
            link("art-transfer-how", "/bookings"),
            text("art-transfer-accept"),
            text("art-transfer-policy"),
            link("art-transfer-resale", "/help/refunds"),
        ],
        keywords: "keywords-transfer",
    },
    HelpArticle {
        id: 0,
        entry: Article {
            title: "Choosing seats",
            about: "How to pick seats on the map, best available seats, seats side by side, wheelchair and companion places, \
                    how long seats are held while you pay.",
            address: "/help/seats",
        },
        title: "help-seats",
        paragraphs: &[text("help-seats-live"), text("help-seats-keys")],
        keywords: "keywords-seats",
    },
    HelpArticle {
        id: 16,
        entry: Article {
            title: "Accessibility and your visit",
            about: "Wheelchair spaces, access services, directions.",
            address: "/help/visit",
        },
        title: "art-visit",
        paragraphs: &[
            text("art-visit-wheelchair"),
            link("art-visit-services", "/search"),
            link("art-visit-rules", "/conversations/new"),
        ],
        keywords: "keywords-visit",
    },
    HelpArticle {
        id: 1,
        entry: Article {
            title: "Paying",
            about: "Cards, payment, declined card, two steps at the bank, when a booking is final, fees and prices.",
            address: "/help/paying",
        },
        title: "help-paying",
        paragraphs: &[text("help-paying-words"), text("help-paying-methods")],
        keywords: "keywords-paying",
    },
    HelpArticle {
        id: 17,
        entry: Article {
            title: "Paying by bank transfer",
            about: "Bank details, payment reference and due date.",
            address: "/help/bank-transfer",
        },
        title: "art-bank-transfer",
        paragraphs: &[
            text("art-bank-transfer-choose"),
            link("art-bank-transfer-pay", "/bookings"),
            text("art-bank-transfer-late"),
        ],
        keywords: "keywords-bank-transfer",
    },
    HelpArticle {
        id: 18,
        entry: Article {
            title: "Promo codes, discounts and fees",
            about: "Entering a promo or presale code, reduced prices, fees.",
            address: "/help/discounts",
        },
        title: "art-discounts",
        paragraphs: &[text("art-discounts-code"), text("art-discounts-types"), text("art-discounts-fees")],
        keywords: "keywords-discounts",
    },
    HelpArticle {
        id: 19,
        entry: Article {
            title: "Gift cards, credit and passes",
            about: "Buying and redeeming a voucher, checking its balance.",
            address: "/help/gift-cards",
        },
        title: "art-gift-cards",
        paragraphs: &[
            link("art-gift-cards-buy", VENUES_PATH),
            text("art-gift-cards-redeem"),
            text("art-gift-cards-balance"),
        ],
        keywords: "keywords-gift-cards",
    },
    HelpArticle {
        id: 20,
        entry: Article {
            title: "Season tickets and renewals",
            about: "Buying, using and renewing a subscription.",
            address: "/help/season-tickets",
        },
        title: "art-season-tickets",
        paragraphs: &[
            link("art-season-tickets-buy", VENUES_PATH),
            link("art-season-tickets-miss", "/bookings"),
            text("art-season-tickets-renew"),
        ],
        keywords: "keywords-season-tickets",
    },
    HelpArticle {
        id: 21,
        entry: Article {
            title: "Sold out: joining the waiting list",
            about: "Being notified when tickets become available.",
            address: "/help/waiting-list",
        },
        title: "art-waiting-list",
        paragraphs: &[
            text("art-waiting-list-join"),
            text("art-waiting-list-offer").needing_mail(),
            text("art-waiting-list-remind").needing_mail(),
        ],
        keywords: "keywords-waiting-list",
    },
    HelpArticle {
        id: 22,
        entry: Article {
            title: "The waiting room and its queue",
            about: "How the queue and its draw work.",
            address: "/help/waiting-room",
        },
        title: "art-waiting-room",
        paragraphs: &[
            text("art-waiting-room-why"),
            text("art-waiting-room-draw"),
            text("art-waiting-room-turn"),
        ],
        keywords: "keywords-waiting-room",
    },
    HelpArticle {
        id: 10,
        entry: Article {
            title: "Receipts",
            about: "Receipt, proof of purchase, expenses, tax, VAT.",
            address: "/help/receipt",
        },
        title: "art-receipt",
        paragraphs: &[link("art-receipt-how", "/bookings"), link("art-receipt-name", "/help/invoice")],
        keywords: "keywords-receipt",
    },
    HelpArticle {
        id: 11,
        entry: Article {
            title: "Invoices and credit notes",
            about: "Invoice for a company, billing address, credit note.",
            address: "/help/invoice",
        },
        title: "art-invoice",
        paragraphs: &[link("art-invoice-how", "/bookings"), text("art-invoice-credit")],
        keywords: "keywords-invoice",
    },
    HelpArticle {
        id: 4,
        entry: Article {
            title: "Your account",
            about: "Sign up, sign in, password, e-mail address, deleting the account and what stays, privacy.",
            address: "/help/account",
        },
        title: "help-account",
        paragraphs: &[
            link("help-account-words", "/account"),
            link("help-account-guest", "/personal-data").needing_mail(),
            link("help-account-change", "/account"),
        ],
        keywords: "keywords-account",
    },
    HelpArticle {
        id: 23,
        entry: Article {
            title: "Reminders, notifications and unsubscribing",
            about: "E-mail preferences, unsubscribing, following.",
            address: "/help/notifications",
        },
        title: "art-notifications",
        paragraphs: &[
            text("art-notifications-stop").needing_mail(),
            link("art-notifications-choose", "/account/notifications#letters").needing_mail(),
            link("art-notifications-follow", "/account/following"),
        ],
        keywords: "keywords-notifications",
    },
    HelpArticle {
        id: 24,
        entry: Article {
            title: "How to become an organizer",
            about: "Applying to sell tickets as an organizer.",
            address: "/help/selling",
        },
        title: "help-selling",
        paragraphs: &[link("help-selling-start", "/sell"), text("help-selling-steps")],
        keywords: "keywords-selling",
    },
    HelpArticle {
        id: 9,
        entry: Article {
            title: "Write to us",
            about: "Contact, support, customer service, ask a question, complaint.",
            address: "/conversations/new",
        },
        title: "conv-ask",
        paragraphs: &[],
        keywords: "keywords-contact",
    },
];

const fn text(key: &'static str) -> ParagraphSpec {
    ParagraphSpec { key, link: None, needs_mail: false }
}

const fn link(key: &'static str, path: &'static str) -> ParagraphSpec {
    ParagraphSpec { link: Some(path), ..text(key) }
}

impl ParagraphSpec {
    const fn needing_mail(self) -> Self {
        Self { needs_mail: true, ..self }
    }
}
