# The basket, and purchases of several performances.
basket-title = Basket
basket-is-empty = Your basket is empty.
basket-add-more = Add another performance
basket-change = Choose again
basket-remove = Remove
basket-paid-separately = Tickets from different venues or sellers are paid separately.
basket-still-held = These are still reserved for you:
basket-repeated = Already in your basket: { $name }
basket-repeated-words = You chose this before ({ $choice }). Should your new choice replace it, or be added to it?
basket-replace = Replace: keep only the new choice ({ $choice })
basket-keep-all = Add: I want everything ({ $choice })
basket-lost = No longer in your basket
basket-lost-words = The reservation has ended or the performance was canceled. You have not been charged, and the rest is still reserved for you.
basket-bought-together = Also in this purchase
booking-show-tickets = Tickets and details
booking-show-own-codes = Tickets with their own codes
booking-show-cards = Show the code
booking-all-performances = All performances:
booking-performances = { $count ->
    [one] { $count } performance
   *[other] { $count } performances
}
booking-only-for = Only for { $item }:
booking-series-code-except = This code admits once to each series performance in this booking, except: { $items }.
booking-other-documents = For the other parts of this purchase
booking-transfer-covers = This transfers only this ticket for { $item }.
booking-use-series-code = At the door, show the season ticket’s code above.
booking-rescheduled = Rescheduled
booking-ended-items = Past, canceled or exchanged
booking-payment-history = All payments and refunds
booking-partial = This link opens only a part of your purchase. For the other tickets, use the link in your first confirmation e-mail.
problem-basket-limit = Your basket is full
problem-basket-limit-words = A basket holds up to 20 performances and 200 tickets. Please pay for these first, and then choose more.
purchase-item-past = Past
purchase-item-performance-canceled = Performance canceled
