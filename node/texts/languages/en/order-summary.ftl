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
