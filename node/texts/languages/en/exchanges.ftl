# Exchanges: the pages, the e-mail, the order history and errors.

email-exchanged = Your tickets were exchanged: { $title }
email-exchanged-words = These tickets replace tickets from booking { $number }. The exchanged tickets are no longer valid.
email-exchange-paid = You paid a difference of { $amount }.
email-exchange-retained = The seller keeps { $amount } under the refund policy.
email-exchange-even = There was nothing more to pay.
email-exchange-failed = Your tickets were not exchanged. This payment has not changed your earlier booking.

exchange-email-kind = Tickets exchanged
exchange-history-for = Tickets were exchanged for booking { $number }.
exchange-history-from = These tickets replace tickets from booking { $number }.
exchange-history-refund = { $amount } is refunded from the payment for booking { $number }.
webhook-booking-exchanged = Tickets exchanged

problem-exchange-not-allowed = These tickets cannot be exchanged online
problem-exchange-not-allowed-words = Please contact the organizer.
problem-exchange-ticket-count = The number of tickets does not match
problem-exchange-ticket-count-words = Choose one new ticket for each ticket that you exchange.
problem-exchange-other-performance = You cannot exchange for this performance
problem-exchange-other-performance-words = Choose a performance of the same organizer at the same venue.
problem-exchange-outdated = Your tickets have changed in the meantime
problem-exchange-outdated-words = Nothing was exchanged or charged. Please open your booking and start again.
problem-payment-method-required = A payment method is required
problem-payment-method-required-words = Please choose how you want to pay.

exchange-title = Exchange tickets
exchange-unavailable = These tickets cannot be exchanged at the moment.
exchange-which-tickets = Tickets to exchange
exchange-which-date = Date of the new tickets
exchange-which-time = New time on { $day }
exchange-other-events = Choose another event
exchange-current-date = Current date
exchange-waive = Waive the difference if the new tickets cost more
exchange-use-map = Choose seats and ticket types
exchange-choose-types = Choose ticket types
exchange-choose-tickets = { $count ->
    [one] Choose one new ticket for the exchange.
   *[other] Choose { $count } new tickets for the exchange.
}
exchange-hint = You see the price difference before you confirm. The current tickets stay valid until the exchange is complete.
exchange-choose-seats = { $count ->
        [one] Choose one new seat for the exchange.
       *[other] Choose { $count } new seats for the exchange.
    }
exchange-change-choice = Change tickets or date
exchange-review = Review the exchange
exchange-old = Current tickets
exchange-new = New tickets
exchange-new-total = Total of the new booking
exchange-credit = Credit for the current tickets
exchange-add-on-ends = Canceled, because the new performance does not offer it: { $name }
exchange-retained = Kept under the refund policy
exchange-you-pay = You pay { $amount }
exchange-buyer-pays = The buyer pays { $amount }
exchange-we-refund = We refund { $amount }
exchange-refund-gateway = The refund goes to the buyer’s original payment method.
exchange-refund-reason = Price difference of an exchange
exchange-no-difference = No difference
exchange-confirm = Confirm the exchange
exchange-terms = The current tickets stay valid until the exchange is complete. The refund terms stay the same within a performance. Tickets for another performance have the earlier cancellation deadline and the lower refund share of the two bookings.
exchange-terms-free = The current tickets stay valid until the exchange is complete. Paid tickets get the earlier of two cancellation deadlines: your current one and the usual one of their performance.
exchange-complete = Your tickets have been exchanged
exchange-complete-sign-in = Sign in to see your new tickets
exchange-complete-guest = To see your new tickets, open the link in our e-mail or on the page of your previous booking.
exchange-payment-link = Payment link
exchange-payment-link-hint = Send this link only to the buyer, because it shows their booking details. The tickets are exchanged when the buyer has paid. The link works only while the new tickets are held. You can also exchange the tickets at the till, or waive the difference.
exchange-extend = Hold for up to 24 hours
exchange-held-until = The new tickets are held until { $when }.
exchange-status = Exchanged
exchange-failed = Your tickets were not exchanged
exchange-failed-words = The tickets changed or the new ones were taken before your payment arrived. This payment is refunded in full.
exchange-headline = Exchanged booking
exchange-paid-by-credit = Paid with exchanged tickets
exchange-credit-from = Paid with credit from booking { $number }
exchange-credit-to = Credit moved to booking { $number }
exchange-item-for = Tickets were exchanged for { $item }.
exchange-item-from = These tickets replace your tickets for { $item }.
exchange-item-credit = Credit moved to the new tickets
exchange-item-show = Show those tickets
exchange-open-new = Open the new booking
exchange-open-old = Open the earlier booking
art-exchange = Can I change my date or seats?
art-exchange-how = Yes, if the organizer allows it and the cancellation deadline has not passed. Open [your booking] and select “Exchange tickets”. Choose the tickets, a date of the same event at the same venue, and the new seats.
art-exchange-price = Other seats in the same performance and price category cost nothing if you keep the ticket types. If the new tickets cost more, you pay only the difference. If they cost less, the difference is refunded under the [refund policy]. You see the amount before you confirm, and your tickets stay valid until the exchange is complete.
art-exchange-limits = You cannot exchange tickets online that were scanned, transferred or bought at the box office. If your booking offers no exchange, [contact us].

# Moving a subscriber to other seats.
seat-move-title = Move to other seats
seat-move-which = Seats to give up
seat-move-dates = { $count ->
    [one] One remaining date
   *[other] { $count } remaining dates
}
seat-move-hint = Nothing is charged or refunded, and the renewal keeps the new seats. A season that is already renewed must be moved separately. Tickets that were used, transferred or swapped for another performance stay as they are.
seat-move-choose = Choose the new seats
seat-move-pick = { $count ->
    [one] Choose one new seat. The seats on offer are free on all remaining dates.
   *[other] Choose { $count } new seats. The seats on offer are free on all remaining dates.
}
seat-move-confirm = Move to these seats
seat-move-nothing = This booking has no series tickets that can be moved.
seat-move-notice = Your seats were moved. For these seats, show the codes on this page.
seat-move-same = The subscriber already has these seats.
seat-move-count = { $count ->
    [one] The subscriber must have exactly one seat after the move.
   *[other] The subscriber must have { $count } different seats after the move.
}
seat-move-unavailable = { $seat } is not available for { $date }.
seat-move-other-hall = { $date } uses another hall or seat map. Exchange the tickets date by date.
seat-move-blocked = The tickets for { $date } cannot be exchanged: { $reason }.
problem-seat-move-impossible = The subscriber was not moved
problem-seat-move-impossible-words = No ticket was changed.
email-seat-move = Your new seats: { $title }
email-seat-move-words = We have moved you to other seats, at no charge. Each of these tickets has its own code. Your earlier tickets and your season ticket’s code no longer admit to the seats that you gave up.
