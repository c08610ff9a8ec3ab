# Checkout, bookings and cancellation. Parts in brackets are links or have special formatting.

checkout = Checkout
# The countdown replaces the part in brackets; $until is a time of day.
kept-for = Time left: [4:05]. Your tickets are reserved until { $until }.
more-time = Add { $time }
choose-other-seats = Choose other seats
choose-other-tickets = Choose other tickets
where-tickets-go = Your details
email-hint-buyer = We send your tickets here.
buying-as-guest = You are checking out as a guest. [Sign in] to save the tickets to your account.
how-you-pay = Payment method
test-gateway = This is the test gateway: no real money moves. Each test card shows one way a payment can go.
pay-elsewhere = You will pay on the next page, with our payment provider.
booking-now = Booking…
paying-now = Paying…
book-now = Book now
pay-amount = Pay { $amount }
total = Total
seat-words = { $section }, row { $row }, seat { $seat }
no-refund = Tickets are non-refundable. If the performance is canceled, you get a full refund.
refund-until = You can cancel until { $until } and get { $share } of the price back. If the performance is canceled, you get a full refund.
free-cancel-until = If you cannot come, please cancel by { $until }, so that somebody else can.
free-cancel-over = The deadline for canceling these tickets has passed.
free-tickets-canceled = Your cancellation is confirmed. Thank you for letting us know.
refund-after-move = If you cannot come, cancel by { $until } for a full refund.
moved-from = This performance was rescheduled from { $before }. Your tickets are valid for the new time.
# The buyer's options after a rescheduling, on the booking page and in the e-mail.
will-come = Keep my tickets
cannot-come = Get a refund
comes-noted = Thank you for confirming. See you there.

# The cards of the test gateway.
card-ok = Card that works
card-ok-hint = Paid at once.
card-two-step = Card that needs approval
card-two-step-hint = Your bank’s page asks you to approve.
card-declined = Card that is declined
card-declined-hint = You can try another one.
card-slow = Slow card
card-slow-hint = Takes a few seconds.
card-late = Very late card
card-late-hint = Pays after your reservation has expired.
card-twice = Card with a duplicate notification
card-twice-hint = You are charged once.
card-lost = Card with a lost notification
card-lost-hint = The server checks the status with the gateway.

# Ticket types that many organizers have.
concession-adult = Adult
concession-child = Child
concession-infant = Infant
concession-student = Student
concession-senior = Senior
concession-senior-citizen = Senior citizen
concession-reduced = Reduced
concession-standard = Standard

# A booking.
booking-of = Booking: { $title }
your-tickets = Your tickets
one-more-step = One more step
paying = Processing payment
still-waiting = Still waiting for your payment
not-paid = Not paid
seats-were-gone = Sorry, your tickets are no longer available
cancelled-booking = Canceled booking
order-awaiting-payment = Awaiting payment
order-lapsed = Payment delayed
order-booked = Booked
order-declined = Payment failed
order-unfulfilled = Refunded
order-cancelled = Canceled
payment-free = Nothing to pay
payment-pending = Processing
payment-action-required = Action needed
payment-captured = Paid online
payment-transferred = Paid by bank transfer
payment-imported = Paid in the previous ticket shop
payment-invoiced = By invoice
payment-invoice-open = Invoice not paid yet
payment-invoice-open-words = { $amount } is still due. If you have already paid, the organizer has not recorded your payment yet.
choose-seats-again = Choose tickets again
go-to-your-bank = Continue to payment
bank-asks = Complete your payment
bank-asks-words = Finish paying on your bank’s or payment provider’s page, and you will be brought back here. Your tickets stay reserved.
payment-under-way = Your payment is being processed
payment-under-way-words = Your tickets are reserved. You can close this page: they will appear here.
payment-takes-long = Your payment is taking longer than expected
payment-takes-long-words = Your reservation has expired. If the payment goes through, you get the same tickets if they are still available, or else an automatic refund.
payment-declined = The payment did not go through
payment-declined-words = { $said } Nothing was charged.
payment-reordered-words = Nothing was charged for this attempt. The same tickets were ordered again afterward.
pay-again = Try paying again
paid-too-late = Your tickets were sold before the payment arrived
paid-too-late-words = You will be refunded in full to your original payment method.
changes-by-itself = This page updates automatically. [Refresh now]
bought-as-guest = You booked as a guest, and this browser remembers your booking. On another device, use [this link]. Keep it private.
cancel-tickets = Cancel tickets
qr-label = QR code of this ticket, to be shown at the door
ticket-cancelled = Canceled
ticket-blocked = Suspended
ticket-blocked-by-dispute = The payment for this ticket is disputed, so the ticket cannot be used or transferred. Please contact the person who bought it.
ticket-blocked-by-staff = The venue has suspended this ticket. Please contact the box office before you come.
ticket-was-used = This ticket was scanned at the door, so it cannot be canceled or transferred.
ticket-was-transferred = To cancel this ticket, contact the organizer. If the event allows transfers, you can also ask its holder to transfer it back to your account.
payment = Payment
placed = Ordered
refund = Refund
refund-requested = On its way
refund-settled = Completed
refund-failed = Failed
refund-still-owed = Your refund could not be paid
refund-still-owed-words = You are still owed { $amount }. The organizer will try again or pay you another way.
refund-held = Waiting for your bank
refund-held-words = You have disputed this payment, so your refund of { $amount } waits for your bank’s decision. If the bank does not return the money, the refund is paid automatically.
refund-by-transfer = Owed by the organizer
refund-by-transfer-words = You are owed { $amount }. Please send the organizer your bank details and your booking number.
refund-dropped = Replaced by another repayment
refund-not-paid = Not paid out
cancelled-by-buyer = Canceled by the buyer
cancelled-by-organizer = Canceled by the organizer
good-to-know = Good to know
booking-number = Booking number
section = Section
area = Area

# All bookings.
no-bookings-yet = No bookings yet
no-bookings-hint = Tickets you buy will appear here.
bookings-unavailable = Some of your bookings cannot be shown right now because their venue is offline. They are not affected. Please try again later.
bookings-outdated = A venue is offline right now, so the latest changes to your bookings there may be missing.
older-bookings = Older bookings
sign-in-for-bookings = Sign in to see your bookings
guest-bookings-hint = Booked as a guest? Use the link you were shown after paying, or look in this browser’s history.

# Cancelling.
cancel-question = { $count ->
    [one] Do you want to cancel { $count } ticket?
   *[other] Do you want to cancel { $count } tickets?
}
cancel-count = { $count ->
    [one] Cancel { $count } ticket
   *[other] Cancel { $count } tickets
}
cancelling-now = Canceling…
paid-amount = paid { $price }
you-get-back = You get back
cancel-refund-method = The refund goes to the payment method that paid for the booking.
cancel-warning = The refund goes to the payment method that paid for the booking. The tickets go back on sale immediately, so this cannot be undone.
cancel-warning-disputed = The payment is disputed, so the refund waits for the bank’s decision. The tickets go back on sale immediately, so this cannot be undone.
cancel-warning-invoice = The unpaid part of the invoice is reduced first, and the organizer refunds the rest. The tickets go back on sale immediately, so this cannot be undone.
cancel-final = The tickets go back on sale immediately, so this cannot be undone.
cancel-part-bank-transfer = The organizer pays { $amount } by bank transfer.
cancel-part-box-office = You can collect { $amount } at the box office.
cancel-part-disputed = { $amount } waits for the bank’s decision on the dispute.
cancel-part-gateway = { $amount } goes to the payment method that paid for the booking.
keep-them = Keep them
keep-all = Keep all
which-tickets = Which tickets?
cancel-line = { $kind }, paid { $price }, you get back { $refund }
cancel-with-last-ticket = { $name } (refunded with the last ticket)
booking-inherited-extras = Also part of this purchase
see-what-comes-back = Review refund

# The seller.
sold-by = Sold by { $seller }. The seller’s [terms] apply.
seller = Seller
terms = Terms
privacy = Privacy
imprint = Legal
seller-unknown = The operator has not provided the seller’s details yet.
ask-seller = Questions: [address]

# A payment that its buyer disputes.
payment-disputed = This payment is disputed
payment-disputed-words = Your tickets are suspended until the bank has decided. If this was a mistake, ask your bank to withdraw the dispute.
payment-charged-back = Your bank has reversed this payment
payment-charged-back-words = These tickets are no longer valid.
payment-charged-back-unpaid = The remaining tickets are suspended until the payment is settled. Please contact the organizer.
payment-charged-back-some = Your bank has returned part of what you paid, so some tickets are canceled. The others stay valid.
dispute-open = Disputed
dispute-won = Dispute closed
dispute-lost = Charged back

past-bookings = Past and canceled
