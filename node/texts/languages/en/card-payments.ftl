problem-gift-card-unknown = This card is not valid here
problem-gift-card-unknown-words = Check the code and any PIN. A card works only at the venue that issued it.
problem-gift-card-pin = This code is incomplete or needs a PIN
problem-gift-card-pin-words = Check the code. If it is complete, enter the card’s PIN too, or use the card at the box office.
problem-gift-card-empty = This card is used up
problem-gift-card-empty-words = Nothing is left on it, or an unfinished payment has reserved the rest.
problem-gift-card-expired = This card has expired
problem-gift-card-expired-words = Use another card or payment method.
problem-gift-card-blocked = This card is blocked
problem-gift-card-blocked-words = The seller can tell you why. Until then, use another card or payment method.
problem-gift-card-not-applicable = This card cannot pay for this order
problem-gift-card-not-applicable-words = A card pays for tickets from its own seller, in its own currency. It cannot buy another card.
problem-pass-limit = This pass has reached its limit for this performance
problem-pass-limit-words = Pay another way, or choose another performance.
problem-too-many-gift-cards = Too many cards
problem-too-many-gift-cards-words = One order can use up to five gift cards or passes.
problem-gift-card-guesses = Too many wrong codes or PINs
problem-gift-card-guesses-words = Check the code and try again later, or use the card at the box office.
problem-gift-card-pending = This card is not valid yet
problem-gift-card-pending-words = It works as soon as the payment for it is confirmed.
cards-gift-card = Gift card …{ $suffix }
cards-credit = Credit …{ $suffix }
cards-pass = Pass …{ $suffix }
cards-code = Gift card or pass code
cards-pin = PIN, if it has one
cards-check = Check balance
cards-check-lead = For gift cards, credit and passes from { $venue }.
cards-choose-tickets = Choose tickets
cards-left = Remaining
cards-reserved = An unfinished payment has reserved another { $amount }.
cards-valid-until = Valid until { $date }.
cards-no-expiry = Does not expire.
cards-only-at = Works only at { $venue }.
cards-covers = A visit covers a ticket of up to { $amount }. The rest is a surcharge.
cards-visits = { $count ->
    [one] { $count } visit
   *[other] { $count } visits
}
cards-per-performance = Tickets per performance: up to { $count }.
cards-status-active = Valid
cards-status-empty = Used up
cards-status-pending = Not paid yet
cards-status-expired = Expired
cards-status-blocked = Blocked
cards-status-frozen = Payment disputed
cards-status-canceled = Canceled
cards-refund-visits = { $count ->
    [one] { $count } visit goes back to pass …{ $suffix }.
   *[other] { $count } visits go back to pass …{ $suffix }.
}
cards-refund-amount = { $amount } goes back to gift card …{ $suffix }.
cards-as-credit = As credit
cards-have = Pay with a gift card or pass
cards-have-another = Add another gift card or pass
cards-use = Redeem
cards-remove = Remove
cards-rest = Left to pay
cards-left-after = Left afterward: { $left }
cards-waived = The remaining { $amount } is too small for an online payment. It is deducted from the total as a discount.
cards-repriced = A ticket paid with a pass counts at the value of one visit, plus any surcharge.
cards-order-button = Order and pay with gift card or pass
cards-paid = { $amount } paid by gift card or pass
cards-credit-given = You have { $amount } in credit at { $venue }.
cards-credit-code = Use the code { $code } like a gift card, online or at the box office.
invoicing-tender-gift-card = Gift card or pass
cards-exchange-paid = Of that, { $amount } came from a gift card.
cards-paid-of = Gift cards or passes covered { $amount } of this purchase’s payment of { $total }.
