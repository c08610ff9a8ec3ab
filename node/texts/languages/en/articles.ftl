# The help center. Parts in brackets are links. The search keywords are in help-keywords.ftl.

help-search = What do you need help with?
help-vain = We found nothing about that. Write to us, or look here:
help-all = All topics
help-write = Still need help?
help-write-words = Send us a message and a member of our team will reply.
help-not-enough = Didn’t find your answer?
help-others = Other topics
help-own = Your bookings
help-no-bookings = This account has no upcoming bookings. Did you buy as a guest, or with another address?
help-bookings-unknown = We cannot show your bookings right now. Please try again shortly.
help-sign-in = [Sign in] to see your own bookings here.
help-see-tickets = See tickets
help-send-again = Send the e-mail again
help-sent = Your tickets are on their way to you by e-mail.
help-ask-about = Get help with this booking

art-no-ticket = I paid but have no ticket
art-no-ticket-booking = Your ticket appears in [My bookings] as soon as the payment is confirmed. You do not need the e-mail.
art-no-ticket-waits = If the payment is shown as processing, your bank has not responded yet. This takes a few minutes at most, and the page updates automatically. Please do not pay again.
art-no-ticket-gone = If the payment was declined, or your seats were sold before it arrived, any money taken is refunded automatically. It may take a few days to reach your account.
art-no-ticket-find = Bought as a guest? [Have your bookings sent to you].
art-no-email = Where is my e-mail?
art-no-email-look = Your tickets arrive by e-mail within a minute. Check your spam folder too, and search for the event’s title.
art-no-email-find = If you cannot find it, [have it sent again]. If it still does not arrive, the address may have been mistyped: write to us.
art-no-email-page = You can get in without it: your tickets are also in [My bookings].
art-cannot-come = I cannot come
art-cannot-come-back = You can return tickets until the cancellation deadline. Your booking shows how much you get back; see [how refunds work].
art-cannot-come-give = Later, or if you would rather not lose anything, [give the ticket to somebody else] if the event allows that: it costs nothing, and works until the doors close.
art-moved = The date was moved or canceled
art-moved-valid = If a date is moved, we will let you know, and your tickets stay valid for the new date.
art-moved-back = If you cannot make the new date, you can cancel for a full refund. Your booking shows the deadline.
art-moved-off = If it is canceled, you are refunded in full to your original payment method. Tickets bought at the box office are refunded there.
help-tickets = Tickets and entry

art-sign-in = I forgot my password or cannot sign in
art-sign-in-reset = Choose [Forgot your password?] on the sign-in page and enter your e-mail address. We send you a link to choose a new password. It is valid for an hour.
art-sign-in-change = After too many wrong passwords, wait a few minutes and try again. Once you are signed in, you can change your password in [your account].
art-sign-in-code = With two-factor authentication, you also need the code from your authenticator app, or a recovery code. If you have lost both, or still cannot sign in, [write to us].
art-sign-in-guest = If you bought as a guest, you need no password: [have your bookings sent to you].

art-wallet = Tickets on your phone, in a wallet or on paper
art-wallet-pdf = You need no app and no printer. Open your booking in [My bookings] and show the QR code on your phone. To save or print your tickets, choose “Download PDF”.
art-wallet-add = If this site offers wallets, your tickets show “Add to Apple Wallet” or “Add to Google Wallet”. The pass is updated if the performance is rescheduled or canceled.
art-wallet-offline = A ticket page that you have opened on your phone also works offline. Browsers can clear it, so save the PDF too if you buy well ahead.

art-transfer = Transferring a ticket to someone else
art-transfer-how = Open your booking in [My bookings], choose “Transfer ticket” and send the link to the recipient. The transfer is free, and your own code stops working immediately.
art-transfer-accept = The recipient needs no account. When they accept, they get the ticket in their name, with a new code. Until then, you can choose “Cancel transfer”.
art-transfer-resale = You cannot resell tickets on this site. A transfer moves no money, and any [refund] goes to the original buyer.

art-discounts = Promo codes, discounts and fees
art-discounts-code = At checkout, open “Have a promo code?” and enter the code before you pay. Enter a presale code under “Have a presale code?” on the performance’s page. If a code is rejected, it may be mistyped, expired, used up or for another event.
art-discounts-types = If the organizer offers reduced prices, such as for children, students or seniors, choose that ticket type with your seats or at checkout. Early-bird prices and group discounts apply automatically.
art-discounts-fees = The checkout shows the total with all fees and tax before you pay. The organizer decides whether fees are refunded when you cancel.

art-gift-cards = Gift cards, credit and passes
art-gift-cards-buy = If [your venue] sells gift cards or passes for several visits, its page has the button “Gift cards”. After paying, you get a PDF to print or forward.
art-gift-cards-redeem = To redeem a card or credit, open “Pay with a gift card or pass” at checkout and enter its code. You can combine up to five cards and pay the rest another way. A card works only at the venue that issued it.
art-gift-cards-balance = Any unspent amount stays on the card, and refunds return to it. “Check a card’s balance” on the gift card page shows what is left, and any expiry date.

art-season-tickets = Season tickets and renewals
art-season-tickets-buy = If [your venue] sells season tickets, its page lists them. A fixed series gives you the same seats on every date, with one code per seat. With a choose-your-own package, you pick the performances and get a ticket for each.
art-season-tickets-miss = If you cannot attend one date, open it in [My bookings] to transfer or exchange the ticket, if the organizer allows that. For a refund, contact the organizer.
art-season-tickets-renew = A season ticket never renews automatically. If the organizer offers a renewal, your seats are kept until a deadline. Use the links in your invitation to renew or decline.

art-waiting-list = Sold out: joining the waiting list
art-waiting-list-join = Tickets that are returned or not paid for go back on sale. If the page of a sold-out performance offers a waiting list, enter your e-mail address there. If we e-mail you a confirmation link, open it to join. Joining is free, and you do not have to buy.
art-waiting-list-offer = We e-mail people in the order in which they joined. If too few seats are free for your party, you keep your place. Some events hold the tickets for you until the deadline in that e-mail. For the others, the first person to buy gets them.
art-waiting-list-remind = If the sale has not started yet, choose “Remind me” to be notified when it opens.

art-waiting-room = The waiting room and its queue
art-waiting-room-why = When many people want tickets at once, a waiting room admits them in turn. Keep the page open: it takes you to the tickets when it is your turn. Reloading does not change your place.
art-waiting-room-draw = A random draw orders everybody who joins before the sale opens, and later visitors queue behind them. Some sales require an account with a confirmed e-mail address.
art-waiting-room-turn = Once admitted, you have ten minutes to choose tickets. A place in the queue does not guarantee that any are left.

art-visit = Accessibility and your visit
art-visit-wheelchair = The seat map marks wheelchair spaces and companion seats. To have them chosen for you, select “One of us uses a wheelchair”.
art-visit-services = In the [search], the “Accessibility” filter finds performances with captions, audio description, sign language or a hearing loop, and relaxed performances.
art-visit-rules = The event’s page has the start time, “Map and directions”, and any age rating. Each venue sets its own rules for parking, bags, food and late arrival. To ask about them, [write to us] and name your booking.

art-notifications = Reminders, notifications and unsubscribing
art-notifications-stop = To unsubscribe from reminders, news or an organizer’s messages, choose “Stop these e-mails” at the bottom of one of them. We always send e-mails about your own purchases.
art-notifications-choose = With an account, you can turn each kind on or off under [E-mail preferences].
art-notifications-follow = To be notified of new dates, sign in and choose “Follow” on the page of an event, venue or performer. You can unfollow them in [your account].
