//! The search entries of the help articles.

use marquee_search::document::{Document, DocumentKey, EntityClass, Kind};

/// The search entry of a help center article.
#[derive(Debug, Clone, Copy)]
pub struct Article {
    /// The article's heading.
    pub title: &'static str,
    /// A searchable summary, in the words that customers use.
    pub about: &'static str,
    /// The article's URL path.
    pub address: &'static str,
}

/// All help articles. An article's index is its document id.
pub const ARTICLES: &[Article] = &[
    Article {
        title: "Choosing seats",
        about: "How to pick seats on the map, best available seats, seats side by side, wheelchair and companion places, \
                how long seats are held while you pay.",
        address: "/help/seats",
    },
    Article {
        title: "Paying",
        about: "Cards, payment, declined card, two steps at the bank, when a booking is final, fees and prices.",
        address: "/help/paying",
    },
    Article {
        title: "Tickets",
        about: "Where tickets are, QR code at the door, giving a ticket to somebody else, transfer, printing.",
        address: "/help/tickets",
    },
    Article {
        title: "Cancelling and refunds",
        about: "How to cancel a booking or a ticket, how much money comes back and when, refund, event called off or moved.",
        address: "/help/refunds",
    },
    Article {
        title: "Your account",
        about: "Sign up, sign in, password, e-mail address, deleting the account and what stays, privacy.",
        address: "/help/account",
    },
    Article {
        title: "I paid and have no ticket",
        about: "Money was taken, no ticket, payment pending, booking missing, where is my booking.",
        address: "/help/no-ticket",
    },
    Article {
        title: "Where is my e-mail?",
        about: "No confirmation, no e-mail, send the tickets again, spam folder, wrong e-mail address.",
        address: "/help/no-email",
    },
    Article {
        title: "I cannot come",
        about: "Ill, something came up, give tickets back, get money back, give a ticket to a friend.",
        address: "/help/cannot-come",
    },
    Article {
        title: "The date was moved or called off",
        about: "Postponed, rescheduled, new date, new time, called off, are my tickets still valid.",
        address: "/help/moved",
    },
    Article {
        title: "Write to us",
        about: "Contact, support, customer service, ask a question, complaint.",
        address: "/conversations/new",
    },
    Article {
        title: "Receipts",
        about: "Receipt, proof of purchase, expenses, tax, VAT.",
        address: "/help/receipt",
    },
    Article {
        title: "Invoices and credit notes",
        about: "Invoice for a company, billing address, credit note.",
        address: "/help/invoice",
    },
];

/// Returns the articles' search documents.
pub fn documents() -> impl Iterator<Item = Document> {
    (0u128..).zip(ARTICLES).map(|(number, article)| Document {
        description: article.about.to_owned(),
        ..Document::new(DocumentKey::standalone(EntityClass::Help, number), Kind::Help, article.title)
    })
}
