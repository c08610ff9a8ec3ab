# Orders that were paid at a box office.

counter-cash = In cash at the box office
counter-card = By card at the box office
counter-invoice = By invoice or through a reseller
counter-policy = To return or exchange tickets, ask the box office.
counter-refund-after-move = If you cannot come, return the tickets where you bought them by { $until } for a full refund.
counter-owed = Owed at the box office
counter-owed-words = You are owed { $amount }. Please collect it at the venue’s box office, and have your booking number ready.
counter-paid-back-words = The box office has refunded { $amount }.
counter-cancel-warning = You collect your refund at the venue’s box office. The tickets go back on sale immediately, so this cannot be undone.
counter-refund-warning = This was a counter sale, so the refund is not automatic: it is owed until a till pays it out.
counter-reference = Till/receipt
counter-no-address = Bought at a counter without an e-mail address, so no e-mails are sent.
counter-customer = Counter sale
