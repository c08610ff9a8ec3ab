# After the purchase: the booking page, My bookings and the confirmation e-mail.

confirmation-thanks = Thank you for your order
confirmation-sent-to = We sent your tickets to { $email }.
confirmation-wrong-email = Wrong e-mail address?
confirmation-correct-email = Correct address
confirmation-correct-hint = Your tickets get new codes, and the ones already sent stop working. You can do this twice, within an hour of your order.
confirmation-resend = Resend tickets
confirmation-corrected = Your e-mail address has been updated. The earlier link and ticket codes no longer work.
confirmation-not-corrected = The e-mail address cannot be changed here. Please contact us, and we will change it for you.
payment-return-title = Check your e-mail
payment-return-text = We will e-mail your tickets as soon as your payment is confirmed. If you have paid, please do not pay again.
payment-return-browser = To see whether the payment worked, go back to the browser or app in which you placed your order.
confirmation-tickets-canceled = Your cancellation is confirmed. Any refund is listed under Payment.
confirmation-performance-canceled = This performance has been canceled
confirmation-withheld-discount = Group discount on the tickets you keep
confirmation-cancellation-fee = Cancellation fee
confirmation-not-refunded = Not refunded: { $name }
confirmation-remembered = This browser remembers your guest bookings. On a shared device, you can remove them. Your tickets stay valid, and your booking links keep working.
confirmation-forget = Forget guest bookings on this device
confirmation-booking-missing = Missing a booking?
confirmation-receipt = Order summary
confirmation-receipt-pdf = Get a receipt or invoice as PDF
confirmation-partly-canceled = Booking partly canceled: { $title }
confirmation-new-time = New date and time: { $when }
confirmation-help-wrong-email = Entered the wrong e-mail address as a guest? Within an hour of your order, open the booking from [My bookings] in the browser that you bought with, and correct it. After that, write to us.
