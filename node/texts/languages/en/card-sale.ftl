# Offering and buying gift cards and passes.
card-sale-link = Gift cards
card-sale-gift-card = Gift card
card-sale-pass = Pass
card-sale-undated = No fixed date
card-sale-lead = Valid only at { $venue }, online and at the box office. After paying, you get a PDF to print or forward.
card-sale-check-balance = Check a card’s balance
card-sale-other-venues = Other venues:
card-sale-unavailable = This is not on sale online right now. Please ask at the box office.
card-sale-amount = Amount
card-sale-other-amount = Other
card-sale-message = Message on the card (optional)
card-sale-quantity = Quantity
card-sale-wrong-amount = Enter an amount in this range: { $range }.
card-sale-wrong-quantity = Enter a quantity from 1 to { $most }.
card-sale-wrong-message = The message is too long. Maximum number of characters: { $most }.
card-sale-in-parts = Can be spent in parts.
card-sale-pass-limit = { $count ->
    [one] Pays for { $count } ticket per performance.
   *[other] Pays for up to { $count } tickets per performance.
}
card-sale-surcharge = For tickets above { $price }, you pay the difference.
card-sale-valid-for = { $count ->
    [one] Valid for { $count } day from purchase.
   *[other] Valid for { $count } days from purchase.
}
card-sale-how-to-pay = To pay for tickets, show this code at the box office, or enter it at checkout: { $url }
card-sale-how-to-check = To check the balance, choose “{ $link }” there.
card-sale-how-to-use = Show this code at the box office, or [choose tickets] and enter it at checkout.
card-sale-balance-at = Balance as of { $time }. Original value: { $value }.
card-sale-only-at = Valid only at { $venue }, { $address }.
card-sale-refund-terms = To return an unused gift card or pass, contact the seller.
card-sale-download = Download the PDF
card-sale-code-withheld = Only the holder has the code
card-sale-subtotal = Subtotal
card-sale-kept-for = Time left: [4:05]. Please order by { $until }.
card-sale-email-hint = We send the PDF here.
card-sale-headline = Your order
card-sale-sent-to = We sent the PDF to { $email }.
card-sale-booked = Your order: { $title }
card-sale-booked-words = Thank you for your order.
card-sale-attached = Your gift card or pass is attached as a PDF. To give it away, print or forward only that file, because this e-mail opens your order.
card-sale-canceled = Canceled: { $title }
card-sale-unpaid-words = Your payment did not go through. Your bank will release any amount it has put on hold.
card-sale-charged-back-words = Your bank has charged back the payment, so the code no longer works.
card-sale-seller-lead = They sell online and at the till, and pay for your performances at this venue. Tax is charged when they are spent.
card-sale-add = Add a gift card or pass
card-sale-kind = Type
card-sale-on-sale = On sale
card-sale-off-sale = Not on sale
card-sale-valid-days = Days until expiry
card-sale-valid-days-hint = Leave empty for no expiry. Many countries require a minimum period.
card-sale-suggested = Suggested amounts
card-sale-min = Lowest amount
card-sale-max = Highest amount
card-sale-visit-count = Number of visits
card-sale-visit-value = Price per visit
card-sale-visit-value-hint = The pass costs this amount times the number of visits.
card-sale-per-performance = Most tickets per performance
card-sale-covers = Covers tickets up to
card-sale-covers-hint = Above this price, including tax, the holder pays the difference. Leave empty to cover any ticket.
card-sale-delete = Delete this offer
card-sale-delete-hint = This is possible only until the first order. After that, take it off sale; sold cards stay valid.
card-sale-refund-words = Only unspent cards can be refunded. Their codes stop working.
card-sale-refund-all = All cards
card-sale-refund-selected = Selected cards
card-sale-refund-review = { $count ->
    [one] Cancel one card?
   *[other] Cancel { $count } cards?
}
card-sale-fault-bounds = Must be at least the lowest amount, which must be above zero.
card-sale-fault-suggested = Enter at most { $most }, each between the lowest and the highest amount.
card-sale-fault-covers = Must be at least the price per visit.
card-sale-fault-fixed = This cannot change. Add another gift card or pass instead.
problem-card-product-sold = The gift card or pass has orders
problem-card-product-sold-words = Take it off sale instead. Sold cards stay valid.
