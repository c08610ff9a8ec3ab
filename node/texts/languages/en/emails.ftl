# E-mails to customers.

# $title: of the event, here and below.
letter-booked = Your tickets: { $title }
letter-booked-words = Your tickets are attached as a PDF, and the link below opens them too. Show them at the door, on your phone or on paper.
letter-unfulfilled = No tickets: { $title }
letter-unfulfilled-words = We are sorry: we could not issue the tickets you paid for. You will be refunded in full automatically.
letter-unpaid = Payment failed: { $title }
letter-unpaid-words = Your payment did not go through, so no tickets were issued. Your bank will release any amount it has put on hold.
letter-cancelled = Tickets canceled: { $title }
# $places: sections, rows and seats.
letter-kept = Still valid: { $places }.
email-canceled-seats = Canceled: { $places }.
email-your-seats = Your tickets:
email-seats-on-date = Tickets on this date:
email-seat-transferred = { $seat } (transferred)
email-other-dates = { $count ->
    [one] Your tickets for the other date stay valid.
   *[other] Your tickets for the other { $count } dates stay valid.
}
email-remaining-canceled = Your tickets for the dates below are canceled.
email-subscription-ended = Your subscription has ended, so your seats are not kept for the next season.
email-invoice-credited = Your invoice is reduced by { $amount }.
email-invoice-due = Amount due: { $amount }
email-invoice-due-for = Amount due on the invoice for { $item }: { $amount }
# $performance: title and start.
email-exchanged-from = These tickets replace your tickets for { $performance }. The exchanged tickets are no longer valid.
email-exchanged-codes = For this date, use the codes in this e-mail.
email-greeting = Hello { $name },
email-greeting-unnamed = Hello,
email-total-before-fee = Total before the order fee
letter-off = Performance canceled: { $title }
# $reason: in the organizer's words.
letter-off-words = The organizer says: { $reason }
letter-refunded = Your refund: { $title }
# $amount: with its currency.
letter-refund-words = We are refunding { $amount } to your original payment method. It may take a few days to arrive.
email-refund-sum = The whole refund is { $amount }.
email-donation-refunded = Your donation ({ $name }) is refunded too: { $amount }. Any tax statement for the donation no longer applies to this amount.
email-refund-source = From your payment for booking { $number }:
letter-refund-held = You are owed { $amount }. The refund waits until your bank has decided the dispute about this payment. If the bank returns the money to you, we do not send it again.
letter-refund-dropped = Your refund of { $amount } is offset against money that was already returned to you. Your booking shows any remainder.
letter-refund-transfer = You are owed { $amount }. The organizer will pay it by bank transfer. Please give the box office your bank details and booking number.
letter-refund-invoice-unknown = { $amount } is credited to this booking. If you have not paid yet, your invoice is reduced by this amount and no refund is due. If you have paid and have not got the money back, please contact the box office or the reseller.
letter-refund-paid-otherwise = The organizer has paid you { $amount } another way, for example by bank transfer. If the money does not arrive, please contact us.
letter-refund-sent = Refund sent: { $title }
letter-refund-failed = Your refund failed: { $title }
letter-refund-failed-words = We could not refund { $amount } to your original payment method.
letter-refund-still-owed = The money is still owed to you. The organizer will send it again or arrange another way to pay you.
letter-invoice-reduced = Your invoice is reduced by the price of the canceled tickets. { $amount } is left to pay.
letter-invoice-cleared = Your invoice is reduced by the price of the canceled tickets. Nothing is left to pay, and no refund is due for them.
letter-charged-back = Canceled after a chargeback: { $title }
letter-charged-back-words = Your bank has charged back a payment, so the unused tickets that this money paid for are canceled.
email-dismissed = Please check your booking { $number }
email-dismissed-kind = Lost changes
email-dismissed-loss = After a system failure, we had to restore earlier data. This booking or its latest changes, such as a payment, exchange, cancellation or ticket transfer, could not be kept. Tickets that you received with them are no longer valid.
email-dismissed-advice = Open the link in your first confirmation to see which tickets are valid. If you have paid and have neither tickets nor a refund, contact the organizer and quote the booking number.
email-lost-payment = Your booking { $number } was lost and is being refunded
email-lost-payment-loss = We are sorry: a system failure has lost this booking and everything that you bought with the same payment. Those tickets and cards are no longer valid, so please book again.
email-lost-payment-refund = We are refunding your payment of { $amount } to the original payment method. If you also used a gift card or pass, its part has not been deducted.
email-payment-link = Pay for your tickets: { $title }
email-payment-link-words = The box office has reserved these tickets for you. If you have not paid by { $when }, they go back on sale.
email-payment-link-action = Pay now
email-payment-link-foot = If you did not order these tickets, you can ignore this e-mail.
email-reservation-canceled-words = The box office had reserved tickets for you for this performance. You have not been charged for them, and they can no longer be paid. If your payment link includes other performances, it still works for those.
letter-reissued = Your new tickets: { $title }
letter-reissued-words = The bank has reversed the chargeback, so your tickets are valid again. They have new codes; earlier copies no longer work.
letter-blocked = Ticket suspended: { $title }
letter-blocked-words = The payment is disputed with the buyer’s bank. Tickets from this purchase cannot be used unless the bank upholds the payment.
letter-valid-again = Your ticket is valid again: { $title }
letter-valid-again-words = The payment dispute has ended, and your ticket is valid again. Its code may have changed, so do not use an earlier copy.
letter-holder-cancelled-words = This ticket was canceled. It is no longer valid; any refund goes to the buyer.
letter-holder-free-canceled = This ticket was canceled, and is no longer valid.
letter-moved = New time: { $title }
# $before: date and time.
letter-moved-words = It was originally scheduled for { $before }.
letter-moved-valid = Your tickets stay valid.
letter-moved-scanned = Tickets that have not been scanned at the door stay valid. A scanned ticket counts as used, and cannot be canceled, unless the organizer undoes the scan. The link below shows whether your tickets are used.
letter-moved-unused-terms = For unused tickets: { $terms }
notification-moved-valid = Unused tickets stay valid.
letter-venue-changed = Venue details changed: { $title }
letter-venue-address = The venue’s address is now { $address }.
letter-venue-time-zone = The venue’s time zone has changed, so your earlier tickets may show a different time. The performance starts: { $when }
letter-venue-changed-words = Your tickets stay valid.
letter-see-booking = See your booking
email-resubscribe = Turn this organizer’s e-mails back on
email-storefront = More events
letter-foot = You are receiving this e-mail because this address was used for the booking.
letter-password = Choose a new password
letter-password-words = We received a request to reset your password. The link works once and expires in an hour.
letter-password-foot = If this was not you, you can ignore this e-mail. Your password will not change.
letter-bookings = Your bookings
letter-bookings-words = Here are the bookings and tickets for your address. Anyone with these links can use the tickets.
letter-bookings-more = Only the newest are listed. To see all your bookings, sign in or create an account with this e-mail address.
letter-bookings-foot = You are receiving this e-mail because somebody looked up the bookings for this address.

forgotten-password = Forgot your password?
forgotten-password-words = We will send you a link to choose a new one.
choose-password = Choose a new password
password-was-reset = Your password has been changed.
find-bookings = Find your bookings
find-bookings-words = We will send you links to all bookings made with your address.
write-to-me = Send the e-mail
look-into-mail = If we know this address, an e-mail is on its way. Check your spam folder too.
ask-again = Request a new link

letter-address = Confirm your address
letter-address-sent = We sent you an e-mail with a link.
letter-address-words = To confirm this address for your account, open the link and sign in. The link works once and expires in a week.
letter-address-foot = If you do not have an account with us, you can ignore this e-mail.
letter-address-change = Your e-mail address is being changed
letter-address-change-words = This change was requested from your account. If it was not you, keep this address and choose a new password, which signs out all devices. If you had confirmed this address, you can do this for up to a week after the change.
letter-address-change-foot = If this was you, no action is needed.
email-password-changed = Your password was changed
email-password-changed-text = If you did this or asked for it, no action is needed. Otherwise, choose a new password now, which signs out all devices.
letter-sign-in = New sign-in to your account
letter-sign-in-words = Somebody signed in to your account from a new device. If it was not you, choose a new password, which signs out all devices.
letter-sign-in-foot = If this was you, no action is needed.
