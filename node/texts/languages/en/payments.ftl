# Payment notices for organizers and support.

# $title: of the event, here and below.
letter-disputed = Payment disputed: { $title }
# $amount: with its currency, here and below.
letter-disputed-words = A buyer has disputed a payment of { $amount }. Their bank is withholding the money until it decides.
letter-disputed-answer = To contest it, whoever manages your payments can respond through the payment provider, which also shows the deadline.
letter-dispute-won = Dispute decided in your favor: { $title }
letter-dispute-won-words = The bank upheld the payment of { $amount }.
letter-dispute-lost = Dispute decided for the buyer: { $title }
letter-dispute-lost-words = The bank returned { $amount } to the buyer.
letter-dispute-lost-unknown = The bank returned the disputed amount to the buyer. The payment provider shows how much it was.
letter-dispute-tickets-blocked = The order’s tickets are suspended.
letter-dispute-tickets-valid = The order’s tickets are valid again.
letter-dispute-tickets-cancelled = The chargeback canceled the order’s tickets and released them for sale.
letter-dispute-tickets-none = The order has no valid tickets.
email-dispute-none-canceled = The chargeback canceled no tickets.
email-dispute-some-canceled = The chargeback canceled some of the tickets and released them for sale. The buyer keeps the others.
letter-dispute-refunds-held = Refunds of { $amount } wait for the bank’s decision.
letter-dispute-refunds-sent = Apart from the dispute, { $amount } has been or is being refunded to the buyer.
letter-dispute-refunds-failed = Refunds of { $amount } failed and are still owed.
letter-dispute-refunds-dropped = Refunds that had not been sent were offset against the money that the buyer got back.
letter-dispute-overpaid = In total, the buyer gets back { $amount } more than they paid.
email-dispute-remainder = You still have { $amount } for the canceled tickets. Refund it or keep it under Open balances.
email-dispute-unpaid = The buyer now owes you { $amount }. Record a payment or write it off under Open balances.
letter-alert-failed = A refund failed: { $title }
letter-alert-failed-words = The payment provider could not refund { $amount }, so you still owe it to the buyer. On the order’s page, you can retry the refund, record that you paid it another way, or write it off.
letter-alert-still-valid = Fully refunded, but tickets are still valid: { $title }
letter-alert-still-valid-words = After a refund in the payment provider’s dashboard, the buyer gets back the whole payment of { $amount }. The tickets are still valid. If that is not intended, cancel them on the order’s page; nothing is refunded twice.
letter-see-order = See the order
letter-organizer-foot = You are receiving this e-mail because you organize this event.

# $count: the number of attempts. $said: the gateway's response, untranslated.
org-history-asked-payment = Payment requests sent to the gateway: { $count }. Last response: { $said }
org-history-asked-refund = Refund requests sent to the gateway: { $count }. Last response: { $said }
# $said: the gateway's status, untranslated.
org-history-told-payment = Payment update from the gateway: { $said }
org-history-told-refund = Refund update from the gateway: { $said }
