# Payment notices for organizers and support.

# $title: of the event, here and below.
letter-disputed = Payment disputed: { $title }
# $amount: with its currency, here and below.
letter-disputed-words = A buyer has disputed a payment of { $amount }. Their bank is withholding the money until it decides, and the tickets are suspended until then.
letter-disputed-answer = To contest it, whoever manages your payments can respond through the payment provider, which also shows the deadline.
letter-dispute-won = Dispute decided in your favor: { $title }
letter-dispute-won-words = The bank upheld the payment of { $amount }. You keep the money, and the tickets are valid again.
letter-dispute-lost = Dispute decided for the buyer: { $title }
letter-dispute-lost-words = The bank returned { $amount } to the buyer. The tickets are no longer valid.
letter-see-order = See the order
letter-organizer-foot = You are receiving this e-mail because you organize this event.

# $count: the number of attempts. $said: the gateway's response, untranslated.
org-history-asked-payment = Payment requests sent to the gateway: { $count }. Last response: { $said }
org-history-asked-refund = Refund requests sent to the gateway: { $count }. Last response: { $said }
# $said: the gateway's status, untranslated.
org-history-told-payment = Payment update from the gateway: { $said }
org-history-told-refund = Refund update from the gateway: { $said }
