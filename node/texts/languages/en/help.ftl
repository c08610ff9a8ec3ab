# The help page. Parts in brackets are links.

help-lead = How booking, canceling and getting in work.
help-seats = Choosing seats
help-seats-live = The map is live: a seat that turns gray has just been taken. When you continue to checkout, your seats are reserved for a few minutes. You can add more time once. At checkout you can change ticket types and enter a promo code without losing your seats.
help-seats-keys = The map works with mouse, touch or keyboard; the list below it has the same seats by section and row. Wheelchair spaces are square, with companion seats beside them.
help-paying = Paying
help-paying-words = Your card details go only to the payment provider. Your bank may ask you to confirm the payment on its own page. If your reservation expires while you are paying, you get the same seats if they are still available, or else an automatic full refund.
help-paying-methods = The checkout shows the payment methods that the seller accepts. If your card is declined, check its details, ask your bank or use another method.
help-tickets-words = Your tickets are in [My bookings]. Show the QR code at the door, on your phone or on paper. You can give a ticket to somebody else: send them the link that you get. When they accept, the ticket gets a code that only they see; until then you can take it back.
help-refunds = Canceling and refunds
help-refunds-words = The cancellation deadline and the share you get back are shown at checkout, and do not change after you buy. You can cancel some or all of your tickets, and see the refund before you confirm. If a performance is canceled, everyone is refunded in full automatically. Free tickets can usually be canceled until the start.
help-refunds-how = Open your booking in [My bookings] and choose “Cancel tickets”. The refund goes to your original payment method, and may take a few days to arrive.
help-account = Your account
help-account-words = You can buy without one. With one, all your bookings are in one place. [Delete it] whenever you like: your name and addresses are removed. Invoices and bookings with an open payment, refund or dispute keep them for as long as required. The number of your tickets stays under a pseudonym until the sale ends.
help-account-guest = Without an account, you can [download or erase all your personal data] through a link that we send to your e-mail address. To erase a single booking, use the link on its page.
help-account-change = In [your account], you can also change your name, e-mail address and password, and download your data.
help-number = If you contact us, please quote this reference:
