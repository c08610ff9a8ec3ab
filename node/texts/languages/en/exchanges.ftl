# Exchanges: the e-mail, the order history and errors.

email-exchanged = Your tickets were exchanged: { $title }
email-exchanged-words = These tickets replace tickets from booking { $number }. The exchanged tickets are no longer valid.
email-exchange-paid = You paid a difference of { $amount }.
email-exchange-refund = You get { $amount } back, the same way that you paid.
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
problem-exchange-ticket-count = The number of seats does not match
problem-exchange-ticket-count-words = Choose one seat for each ticket that you exchange.
problem-exchange-other-performance = You cannot exchange for this performance
problem-exchange-other-performance-words = Choose a performance of the same organizer at the same venue.
problem-exchange-outdated = Your tickets have changed in the meantime
problem-exchange-outdated-words = Nothing was exchanged or charged. Please open your booking and start again.
problem-payment-method-required = A payment method is required
problem-payment-method-required-words = Please choose how you want to pay.
