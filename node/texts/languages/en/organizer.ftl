# What organizers read on their pages.

org-organize = Organize
org-optional = optional
org-save = Save
org-back = Cancel
org-busy = One moment…
org-more = Show more
org-edit = Edit
org-apply = Apply
org-find = Find
org-done = Done
org-actions = Actions
org-status = Status
org-keep = Keep it as it is
org-faults = { $count ->
    [one] One thing to correct
   *[other] { $count } things to correct
}
org-sees-all = You are an operator: you see the events of all organizers.
org-as-customers-see = View as customer
org-not-known = Not known yet
org-counting = Being counted…
org-key = Reference
org-key-hint = For imports: prevents duplicates when you import again.
org-kind = Kind

org-steps-title = Sell your first ticket
org-steps-lead = Four steps, and you are on sale.
org-step-venue = A venue
org-step-venue-words = Where it takes place: address, city and time zone.
org-step-hall = A hall with its seat map
org-step-hall-words = Rows, areas and price categories, drawn in minutes.
org-step-event = An event
org-step-event-words = What is shown: title, people, description.
org-step-dates = Dates and prices
org-step-dates-words = One performance, or a whole series at once.

org-venues = Venues
org-venue-new = New venue
org-venue-make = Create venue
org-venue-about = The venue
org-venue-name = Name
org-venue-place = Where it is
org-venue-delete = Remove this venue
org-venue-delete-words = The venue and its halls will be permanently removed.
org-venue-delete-not = It has performances, so it cannot be removed.
org-no-venues = No venues yet
org-address = Street and number
org-city = City
org-zip = Postal code
org-region = State or region
org-country = Country
org-country-hint = Two letters, such as US.
org-time-zone = Time zone
org-time-zone-hint = All times there are by this clock, such as America/New_York.
org-latitude = Degrees north
org-longitude = Degrees east
org-halls = { $count ->
    [one] One hall
   *[other] { $count } halls
}
org-places = { $count ->
    [one] One place
   *[other] { $count } places
}
org-halls-title = Halls
org-hall = Hall
org-hall-new = New hall
org-no-halls = There is no hall yet. Draw the first one.
org-needs-hall = First you need a hall with seats.
org-seats = Seats
org-standing = Standing
org-capacity = Capacity
org-categories = Price categories
org-category = Price category
org-edit-seat-map = Edit seat map

org-event-new = New event
org-event-make = Create event
org-event-edit = Edit event
org-event-about = The event
org-event-people = People
org-event-facts = Details
org-event-title = Title
org-genres = Genres
org-genres-hint = Separated by commas: Jazz, Soul
org-description = Description
org-performers = Performers
org-performers-hint = One per line.
org-host = Presented by
org-host-hint = The promoter or host, if any.
org-duration = Duration in minutes
org-duration-hint = Including intervals.
org-language = Language spoken
org-language-hint = Language code, such as en, de or es-MX
org-subtitles = Subtitles
org-subtitles-hint = Language codes, separated by commas: de, fr
org-age-rating = Age rating
org-age-rating-hint = The local rating, such as PG-13 or FSK 12
org-event-delete = Remove this event
org-event-delete-words = { $count ->
    [one] The event and its only date will be permanently removed. This is only possible if there are no orders.
   *[other] The event and its { $count } dates will be permanently removed. This is only possible if there are no orders.
}

org-dates = { $count ->
    [one] One upcoming date
   *[other] { $count } upcoming dates
}
org-dates-all = { $count ->
    [one] one date
   *[other] { $count } dates
}
org-dates-title = Dates
org-all-dates = All dates
org-no-dates = No dates here
org-no-dates-ahead = No upcoming dates.
org-later-dates = Later dates
org-dates-whole = All dates on one page
org-dates-table = Download all dates (CSV)
org-filter = Which dates
org-filter-show = Show
org-filter-from = From
org-filter-from-fault = Write a day such as 2026-12-01.
org-show-coming = Upcoming
org-show-on-sale = On sale
org-show-cancelled = Cancelled
org-show-over = Past
org-show-all = All
org-status-cancelled = Cancelled
org-status-over = Past
org-status-not-yet = Not on sale yet
org-status-sale-over = Sales ended
org-status-sold-out = Sold out
org-status-on-sale = On sale
org-sold-of = { $sold } of { $capacity } sold
org-when = When
org-where = Where
org-sold = Sold
org-held = Held
org-free = Available
org-killed = Blocked
org-revenue = Revenue
org-refunded = Refunded
org-waiting = Pending payments
org-tickets = { $count ->
    [one] One ticket
   *[other] { $count } tickets
}
org-tickets-sold = Tickets sold
org-tickets-word = Tickets
org-total = Total
org-prices = Prices

org-performance = This performance
org-performance-new = New performance
org-performance-make = Put on sale
org-performance-edit = Times, prices and terms
org-performance-delete = Remove this performance
org-performance-delete-words = There are no orders, so it can be permanently removed.
org-performances-made = { $count ->
    [one] One performance was created.
   *[other] { $count } performances were created.
}
org-hall-hint = The table of prices below belongs to the hall.
org-when-hint = In the venue’s time zone, { $zone }.
org-starts-at = Start
org-doors-at = Doors open
org-on-sale-from = On sale from
org-on-sale-from-hint = Leave blank to start selling now.
org-on-sale-until = On sale until
org-on-sale-until-hint = Leave blank to sell until the start.
org-on-sale-span = On sale from { $from } until { $until }
org-currency = Currency
org-currency-hint = Three letters, such as USD.
org-concessions = Ticket types
org-concessions-hint = Separated by commas, the usual one first: adult, child, senior.
org-prices-hint = Price per ticket. Leave a field blank if you do not sell that ticket.
org-table-update = Update the table
org-refund-policy = Cancellation policy
org-refund-policy-hint = Tickets that you cancel yourself are always refunded in full.
org-refund-hours = Can cancel until (hours before the start)
org-refund-hours-hint = 24 means: until a day before.
org-fee = Cancellation fee (% of the price)
org-fee-hint = The share you keep. 100 means no refund.
org-limits = Limits
org-ticket-limit = Tickets per customer
org-ticket-limit-hint = 0 for no limit.
org-hold-minutes = Reservation time (minutes)
org-hold-minutes-hint = How long seats are held during checkout.
org-extension-minutes = One-time extension (minutes)
org-payment-minutes = Minimum time to pay (minutes)
org-note-prices = New prices and limits apply to future sales. Tickets already sold keep their price.
org-note-refunds = A new cancellation policy applies to future orders only.
org-note-times = Tickets have been ordered. Before changing the start time, check who is affected:
org-seat-map = Seat map
org-seat-map-current = Current (version { $version })
org-seat-map-latest = Latest (version { $version })
org-seat-map-hint = Not possible if it would remove seats that are sold or held.
org-kill-seats = Block seats
org-seat-map-live = Live seat map

org-series-new = New series
org-series-preview = See all dates
org-series-make = Create all
org-series-make-hint = Nothing has been created yet.
org-series-count = { $count ->
    [one] One performance will be created
   *[other] { $count } performances will be created
}
org-shares-hall = Other shows at the same time
org-shares-hall-hint = For a hall that several shows share on purpose: each seat is sold for every one of them.
org-shares-hall-yes = They share the hall
org-hall-twice = { $count ->
    [one] At the same time, the hall has another show on one of the dates. Each seat is sold twice.
   *[other] At the same time, the hall has another show on { $count } of the dates. Each seat is sold twice.
}
org-series-taken = { $count ->
    [one] The hall is already booked for one of them
   *[other] The hall is already booked for { $count } of them
}
org-series-from = First day
org-series-until = Last day
org-weekdays = Days of the week
org-series-times = Times
org-series-times-hint = Separated by commas: 3 PM, 7:30 PM
org-series-except = Except on
org-series-except-hint = Dates, separated by commas: 2026-12-24, 2026-12-25
org-sale = Sale
org-doors-before = Doors open, minutes before
org-sale-ends-before = Sale ends, minutes before
org-minutes-before-hint = 0: at the start.

org-now = Right now
org-minutes = Orders per minute
org-minutes-words = Orders in the last 30 minutes: { $all }, in this one: { $last }
org-by-category = By price category
org-refunds-failed = { $count ->
    [one] One refund was refused by the gateway: look at the orders.
   *[other] { $count } refunds were refused by the gateway: look at the orders.
}
# $before: date and time.
org-moved-from = Moved from { $before }.
org-coming = { $count ->
    [0] No buyers have confirmed yet.
    [one] Buyers have confirmed { $count } ticket.
   *[other] Buyers have confirmed { $count } tickets.
}
org-told-cancelled = This date is cancelled and sales have stopped.
org-told-rescheduled = The date has been rescheduled. All tickets stay valid.
org-cancelled-title = This date was cancelled
org-cancelled-progress = { $orders } orders are still to be cancelled, { $refunds } refunds are under way or owed at the box office.
org-cancelled-all-refunded = Everybody has been refunded.

org-call-off = Cancel this date
org-call-off-words = Sales will stop and all buyers will be refunded in full, regardless of your cancellation policy. This cannot be undone.
org-call-off-reason-hint = Buyers will see this.
org-affected = Who is affected
org-nobody-affected = There are no orders or reservations.
org-goes-back = To be refunded
org-reason = Reason
org-reschedule = Reschedule
org-reschedule-see = See who is affected
org-reschedule-words = All tickets stay valid for the new time. Buyers can cancel for a full refund within two weeks, or until the start if that is sooner.
org-moves-along = Leave blank to move it with the start time.
org-hall-is-taken = The hall is already booked at that time.
org-before = Before
org-after = After
org-may-cancel = Orders that may cancel
org-at-most = If all of them do

org-orders = Orders
org-order = Order
org-order-search = Find an order
org-order-search-words = No order has this number. Searches by name, e-mail or seat cover upcoming dates and the last 30 days.
org-order-number = Number, name, e-mail or seat
org-orders-q = Order number, name, e-mail or seat
org-orders-q-hint = For a seat: Stalls row C seat 12, or C12.
org-orders-go-on = More orders
org-orders-table = Download all tickets (CSV)
org-orders-looked = There are more orders to look through.
org-no-orders = No orders yet
org-no-orders-words = Orders will appear here.
org-no-orders-found = Nothing found
org-no-orders-found-words = Try fewer words, or a part of the address.
org-order-placed = Placed
org-order-awaiting = Awaiting payment
org-order-lapsed = Payment delayed
org-order-booked = Booked
org-order-declined = Payment declined
org-order-unfulfilled = Paid too late, refunded
org-order-cancelled = Cancelled
org-buyer = Buyer
org-buyer-account = Bought with an account.
org-buyer-guest = Bought as a guest.
org-booking-link = Link to the booking
org-booking-link-account = Opens after the buyer has signed in.
org-booking-link-guest = Anyone with this link can use the tickets. Share it only with the buyer.
org-copy = Copy
org-copied = Copied
org-ticket-pending = Not paid
org-ticket-valid = Valid
org-ticket-cancelled = Cancelled
org-payment = Payment
org-payment-free = Nothing to pay
org-payment-pending = Processing
org-payment-action = Waiting for the buyer
org-payment-captured = Paid
org-payment-disputed = Paid, and disputed by the buyer: ticket codes are hidden, and online scanners are alerted
org-payment-declined = Declined: { $message }
org-gateway = Payment reference
org-cancel-until = Buyer can cancel until
org-refunds = Refunds
org-no-refunds = No refunds.
org-refundable = Up to { $amount } can be refunded.
org-refund-requested = On its way
org-refund-settled = Refunded
org-refund-at-gateway = At the payment provider
org-refund-failed = Refused
org-history = History
org-history-placed = The order was placed.
org-history-paid = { $amount } was paid.
org-history-paid-late = { $amount } arrived too late and is being refunded.
org-history-cancelled = Tickets worth { $price } were cancelled. Refund: { $back }.
org-history-kept = { $back } (fee { $fee })
org-history-granted = A refund of { $amount } was granted.
org-history-refunded = { $amount } was refunded.
org-history-came-back = A refund of { $amount } was returned to us.
org-history-failed = A refund of { $amount } was refused.
org-receipt = Recorded in ledger entry { $index }.
org-refund = Refund
org-refund-what = What do you want to refund?
org-refund-all = The whole order
org-refund-all-words = All tickets are cancelled and refunded.
org-refund-tickets = Some tickets
org-refund-tickets-words = The selected tickets are cancelled and refunded.
org-refund-amount = An amount
org-refund-amount-words = The tickets stay valid.
org-amount = Amount
org-refund-most = Up to { $amount } can be refunded.
org-refund-reason-hint = The buyer will see this.
org-refund-see = Review refund
org-refund-review-amount = Refund this amount?
org-refund-review-tickets = { $count ->
    [one] Cancel one ticket?
   *[other] Cancel { $count } tickets?
}
org-refund-goes-back = To be refunded
org-refund-reason = Reason: { $reason }
org-refund-confirm = Refund { $amount }

org-fault-empty = Please fill this in.
org-fault-one-line = It must be one line.
org-fault-characters = At most { $most } characters, in one line.
org-fault-control = Some characters cannot be displayed. Please remove them.
org-fault-country = Write the two letters of a country, such as US.
org-fault-zone = There is no such time zone. Write one such as America/New_York.
org-fault-point = Degrees lie between -90 and 90, and between -180 and 180.
org-fault-degrees = Write degrees such as 37.8083.
org-fault-both-degrees = Write both degrees, or none.
org-fault-price = The price is too high.
org-fault-minutes = Write minutes from { $least } to { $most }.
org-fault-between = Write a number from { $least } to { $most }.
org-fault-at-most = At most { $most }.
org-fault-whole = Write a whole number.
org-fault-doors = The doors must open before the start.
org-fault-sale-order = The sale must end after it begins.
org-fault-sale-late = The sale must end within a day of the start.
org-fault-twice = This is listed twice.
org-fault-time = Write a day and a time, such as 2026-12-05 19:30.
org-fault-year = Choose a year from { $least } to { $most }.
org-fault-gap = There is no { $time } in { $zone }: the clocks go forward by { $minutes } minutes then. Choose another time.
org-fault-gap-day = There is no { $time } in { $zone }: the clocks go forward by { $minutes } minutes then. Choose another time, or leave that day out.
org-fault-fold = { $time } comes twice in { $zone }, since the clocks go back then. Add the offset that is meant: { $offsets }.
org-fault-fold-day = { $time } comes twice in { $zone }, since the clocks go back then ({ $offsets }). Leave that day out, and make it by itself.
org-fault-currency = Write three letters, such as USD.
org-fault-currency-unknown = There is no currency { $code }.
org-fault-amount = Write an amount such as 45 or 45.50.
org-fault-no-price = Write at least one price.
org-fault-negative = It must not be below zero.
org-fault-digits = Use at most { $digits } decimal places.
org-fault-no-cents = This currency has no smaller unit: write a whole number.
org-fault-too-much = This amount is too high.
org-fault-thousands = This may mean thousands: write it without a sign between them, such as 1500 or 1500.50.
org-fault-other-currency = This is not the currency you selected.
org-fault-nothing = The amount must be greater than zero.
org-fault-reason = Enter a reason. Buyers will see it.
org-fault-day = Write a day such as 2026-12-01.
org-fault-no-day = { $word } is not a day. Write days such as 2026-12-24.
org-fault-no-time = { $word } is not a time. Write times such as 19:30 or 7:30 PM.
org-fault-no-times = Write at least one time, such as 19:30.
org-fault-no-weekday = Choose at least one day of the week.
org-fault-no-days = None of these days lies between the first and the last day.
org-fault-many = { $count } performances are too many at once: at most { $most }.
org-fault-backwards = The last day must not be before the first.
org-fault-long = At most five years after the first day.
org-fault-past = This is in the past.
org-fault-hall = The hall is booked for { $title } from { $from } until { $until }.
org-fault-no-ticket = Choose at least one ticket.
org-fault-no-ticket-left = There is no valid ticket left to cancel.
org-fault-table = Other prices are needed: fill in the table, and save again.
org-fault-key-taken = You already use the reference { $key }.
org-by-now = Current value: { $value }
org-by-now-nothing = It is now empty.

org-letters = E-mails
org-letter-booked = Tickets
org-letter-unfulfilled = Paid too late
org-letter-cancelled = Tickets cancelled
org-letter-refunded = Refund
org-letter-moved = New time
org-letter-unpaid = Payment failed
org-letter-given = Ticket transfer
org-letter-waiting = Waiting
org-letter-sent = Sent
org-letter-given-up = Not delivered
org-letter-bounced = Bounced
org-letter-again = Send again

org-buyer-change = Change name or address
org-buyer-change-words = If the address was mistyped, or somebody else is attending.
org-buyer-leaves = Transfer it to somebody else and remove it from the buyer’s account
org-buyer-reason-hint = Stays with the order, for you and support.
org-buyer-see = See who gets the tickets
org-buyer-review = Send the tickets to this address?
org-buyer-review-words = The tickets and link sent earlier will stop working, and pending transfers will be withdrawn. Tickets already given away stay with their holders.
org-buyer-stays-words = The booking stays in the buyer’s account.
org-buyer-leaves-words = The booking will be removed from the buyer’s account.
org-buyer-confirm = Save and send tickets
org-remains = After refunds
org-history-buyer = The name or address was changed.
org-history-given-back = { $count ->
    [one] One ticket was cancelled without a refund.
   *[other] { $count } tickets were cancelled without a refund.
}
org-letter-stop = Stop
org-letter-stopped = Stopped
org-orders-partial = There may be more: searches by name or seat cover upcoming dates and the last 30 days.
