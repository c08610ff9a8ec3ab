# The breakdown of a total, at checkout and on the booking page.
summary-tickets = { $count ->
    [one] { $count } Ticket
   *[other] { $count } Tickets
}
summary-discount = Rabatt
summary-named-discount = Rabatt: { $name }
summary-donation = Spende: { $name }
summary-fee = Inklusive { $name }
summary-tax = Inklusive { $rate } % Steuer
