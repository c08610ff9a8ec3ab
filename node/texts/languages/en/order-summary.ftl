# The breakdown of a total, at checkout and on the booking page.
summary-tickets = { $count ->
    [one] { $count } ticket
   *[other] { $count } tickets
}
summary-discount = Discount
summary-named-discount = Discount: { $name }
summary-donation = Donation: { $name }
summary-fee = Includes { $name }
summary-tax = Includes { $rate }% tax
purchase-reversal = Payment recorded by mistake
purchase-returned = Returned to the seller
purchase-online = Online
purchase-by-transfer = By bank transfer
purchase-at-till = At the box office
purchase-elsewhere = In the previous ticket shop
purchase-net-paid = Total paid
purchase-unpaid = Still to pay
purchase-owed = Still to be refunded
purchase-invoice-reduced = Deducted from the invoice
purchase-original-order = Original order
purchase-adjustment = Other adjustments
