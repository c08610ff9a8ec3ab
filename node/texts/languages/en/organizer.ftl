# The organizer pages.

org-organize = Dashboard
org-value-add = Add
org-value-remove = Remove this value
org-warnings = Check before saving
org-input-restored = This form shows your earlier input, which may not be saved yet.
org-save-anyway = Save anyway
org-optional = optional
org-save = Save
org-back = Cancel
org-busy = Please wait…
org-more = Show more
org-edit = Edit
org-apply = Apply
org-find = Find
org-done = Done
org-actions = Actions
org-status = Status
org-keep = Keep unchanged
org-faults = { $count ->
    [one] Please correct 1 error
   *[other] Please correct { $count } errors
}
org-sees-all = As an operator, you can see the events of all organizers.
org-performance-pages = Pages of this performance
org-venue-pages = Pages of this venue
org-as-customers-see = View as customer
org-not-known = Not available yet
org-counting = Calculating…
org-key = Reference
org-key-hint = For imports: prevents duplicates when you import again.
org-kind = Type

org-steps-title = Sell your first ticket
org-steps-lead = Follow these steps to go on sale.
org-step-venue = A venue
org-step-venue-words = Add the address, city and time zone.
org-step-hall = A hall with its seat map
org-step-hall-words = Only for reserved seats: draw rows and areas, and assign price categories.
org-step-event = An event
org-step-event-words = Add a title, performers and a description.
org-step-dates = Dates and prices
org-step-dates-words = Schedule one performance, or repeat the event on many days.

org-venues = Venues
org-venue-new = New venue
org-venue-make = Create venue
org-venue-about = Venue details
org-venue-name = Name
org-venue-place = Location
org-venue-delete = Delete this venue
org-venue-delete-words = The venue and its halls will be permanently deleted.
org-venue-delete-not = This venue has performances or gift cards and cannot be deleted.
org-no-venues = No venues yet
org-address = Street address
org-city = City
org-zip = Postal code
org-region = State or region
org-country = Country
org-country-hint = Two-letter code, such as US.
org-time-zone = Time zone
org-time-zone-hint = Used for all times at this venue, such as America/New_York.
org-convert-times = Convert start times to a new time zone
org-convert-times-hint = 19:30 in London then becomes 20:30 in Berlin, instead of staying 19:30.
org-latitude = Latitude
org-longitude = Longitude
org-halls = { $count ->
    [one] 1 hall
   *[other] { $count } halls
}
org-places = { $count ->
    [one] Capacity 1
   *[other] Capacity { $count }
}
org-halls-title = Halls
org-hall = Hall
org-hall-new = New hall
org-no-halls = No halls yet. Draw your first one.
org-needs-hall = Create a hall first.
org-seats = Seats
org-standing = Standing
org-capacity = Capacity
org-categories = Price categories
org-category = Price category
org-edit-hall = Edit hall

org-event-new = New event
org-event-make = Create event
org-event-edit = Edit event
org-event-about = About the event
org-event-people = People
org-event-title = Title
org-genres = Genres
org-description = Description
org-performers = Performers
org-host = Presented by
org-host-hint = The promoter or host, if any.
org-duration = Duration in minutes
org-duration-hint = Including intermissions.
org-duration-overlap = { $when } ({ $hall }) keeps its current end, because it would overlap the hall’s next performance.
org-language = Spoken language
org-language-hint = Language code, such as en, de or es-MX
org-subtitles = Subtitles
org-age-rating = Age rating
org-age-rating-hint = The local rating, such as PG-13 or FSK 12
org-event-delete = Delete this event
org-event-delete-words = { $count ->
    [one] The event and its only performance will be permanently deleted. This is only possible if there are no orders.
   *[other] The event and its { $count } performances will be permanently deleted. This is only possible if there are no orders.
}

org-dates = { $count ->
    [one] 1 upcoming performance
   *[other] { $count } upcoming performances
}
org-dates-all = { $count ->
    [one] 1 performance
   *[other] { $count } performances
}
org-dates-title = Dates
org-no-dates = No performances found
org-no-dates-ahead = No upcoming performances.
org-later-dates = Later performances
org-dates-whole = Show all on one page
org-dates-table = Download all performances (CSV)
org-filter = Filter performances
org-filter-show = Show
org-filter-from = From
org-filter-from-fault = Enter a date such as 2026-12-01.
org-show-coming = Upcoming
org-show-on-sale = On sale
org-show-cancelled = Canceled
org-show-over = Past
org-show-all = All
org-status-cancelled = Canceled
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
org-refunded-elsewhere = Also refunded: fees and donations of other performances
org-waiting = Pending payments
org-tickets = { $count ->
    [one] 1 ticket
   *[other] { $count } tickets
}
org-valid-tickets = Valid tickets
org-tickets-word = Tickets
org-total = Total
org-prices = Prices

org-performance-new = New performance
org-performance-make = Put on sale
org-performance-edit = Edit performance
org-performance-delete = Delete this performance
org-performance-delete-words = Nobody has tickets for it, so it can be permanently deleted.
org-performances-made = { $count ->
    [one] One performance was created.
   *[other] { $count } performances were created.
}
org-when-hint = In the venue’s time zone, { $zone }.
org-starts-at = Start
org-doors-at = Doors open
org-on-sale-from = On sale from
org-on-sale-from-hint = Leave blank to start selling now.
org-on-sale-until = On sale until
org-on-sale-until-hint = Leave blank to sell until the start.
org-on-sale-span = On sale from { $from } until { $until }
org-currency = Currency
org-currency-hint = Three-letter code, such as USD.
org-concessions = Ticket types
org-concessions-hint = The first is the default.
org-prices-hint = Enter 0 for a free ticket, or a dash (-) for one that you do not sell.
org-table-update = Update price table
org-refund-policy = Cancellation policy
org-refund-policy-hint = Tickets that you cancel yourself are refunded in full, unless you choose a lower amount.
org-refund-hours = Cancellation deadline (hours before the start)
org-refund-hours-hint = For example, 24 allows cancellation until one day before. Free orders can be canceled until the start, unless the fee is 100%.
org-fee = Cancellation fee (% of the price)
org-fee-hint = The share you keep. 100 means no refund.
org-limits = Limits
org-ticket-limit = Tickets per customer
org-ticket-limit-hint = 0 for no limit.
org-hold-minutes = Reservation time (minutes)
org-hold-minutes-hint = How long tickets are held during checkout.
org-extension-minutes = One-time extension (minutes)
org-payment-minutes = Minimum time to pay (minutes)
org-note-prices = New prices and limits apply to future sales. Tickets already sold keep their price.
org-note-refunds = A new cancellation policy applies to future orders only.
org-note-times = Tickets have been ordered. Before changing the start time, check who is affected:
org-seat-map = Hall version
org-seat-map-current = Current (version { $version })
org-seat-map-latest = Latest (version { $version })
org-seat-map-hint = You cannot switch to a version that has no room for the sold or held tickets.

org-series-new = Repeat
org-series-preview = Preview dates
org-series-make = Create all
org-series-make-hint = Nothing has been created yet.
org-series-count = { $count ->
    [one] One performance will be created
   *[other] { $count } performances will be created
}
org-shares-hall = Overlapping performances
org-shares-hall-hint = Only for performances that share a hall on purpose. Each of them sells the hall’s full capacity.
org-shares-hall-yes = Allow them to share the hall
org-hall-twice = { $count ->
    [one] One performance overlaps another in the same hall, so the hall can be sold twice.
   *[other] { $count } performances overlap others in the same hall, so the hall can be sold twice.
}
org-series-taken = { $count ->
    [one] One performance would overlap another in this hall
   *[other] { $count } performances would overlap others in this hall
}
org-series-overlap-advice = { $count ->
    [one] Each performance uses the hall for one minute.
   *[other] Each performance uses the hall for { $count } minutes.
} Choose other times, shorten the event’s duration, or let the performances share the hall.
org-series-shared = These performances share the hall. Each one sells its full capacity.
org-series-capacity = Capacity of each new performance: { $capacity }
org-series-nothing = No performance will be created
org-series-existing = { $count ->
    [one] One performance already exists and stays unchanged.
   *[other] { $count } performances already exist and stay unchanged.
}
org-series-interrupted = { $count ->
    [one] One performance was created before this error.
   *[other] { $count } performances were created before this error.
} Preview the dates again to create the rest.
org-series-share = Let them share the hall
org-series-from = First day
org-series-until = Last day
org-weekdays = Days of the week
org-series-times = Times
org-series-each-day = Each day
org-series-night-hint = A time before 6:00 AM belongs to the night after the selected day.
org-series-listed-times = At certain times
org-series-every = { $minutes ->
    [one] Every minute
   *[other] Every { $minutes } minutes
}
org-series-first-time = First time
org-series-last-time = Last time
org-fault-time-order = The last time must not be before the first time, unless it is in the following night, before 6:00 AM.
org-fault-night-change = The clocks change in the night after { $day }. Choose another time, or skip that date.
org-series-window = Admission window
org-series-window-hint = The door refuses a ticket outside this window. An empty field keeps the venue’s door rules, which by default admit at any earlier time and until after the end.
org-series-opens = Admit from (minutes before the start)
org-series-closes = Admit until (minutes after the start)
org-series-opens-at = { $count ->
    [one] Admission opens one minute before each start.
   *[other] Admission opens { $count } minutes before each start.
}
org-series-closes-at = { $count ->
    [one] Admission closes one minute after each start.
   *[other] Admission closes { $count } minutes after each start.
}
org-series-existing-window = { $count ->
    [one] One performance already exists. Only its admission window changes.
   *[other] { $count } performances already exist. Only their admission window changes.
}
org-series-except = Skip dates
org-series-except-ranges = Skip date ranges
org-series-except-ranges-hint = For example: 2027-12-24 – 2027-12-26, 2028-07-01 – 2028-07-14
org-sale = Sales period
org-doors-before = Doors open (minutes before the start)
org-sale-ends-before = Sales end (minutes before the start)
org-minutes-before-hint = 0 means at the start time.

org-now = Right now
org-admissions = Admissions
org-admitted = Admitted
org-not-arrived = Not arrived
org-inside = Inside now
org-by-category = By price category
org-refunds-failed = { $count ->
    [one] One refund was declined by the payment provider.
   *[other] { $count } refunds were declined by the payment provider.
}
# $before: date and time.
org-moved-from = Rescheduled from { $before }.
org-coming = { $count ->
    [0] No buyers have confirmed yet.
    [one] Buyers have confirmed { $count } ticket.
   *[other] Buyers have confirmed { $count } tickets.
}
org-told-cancelled = This performance is canceled and sales have stopped.
org-told-rescheduled = The performance has been rescheduled.
org-cancelled-title = This performance was canceled
org-cancelled-progress = Orders left to cancel: { $orders }. Refunds not yet paid: { $refunds }.
org-cancelled-all-refunded = All orders are canceled, and no refunds are outstanding.

org-call-off = Cancel this performance
org-call-off-words = Sales will stop and all buyers will be refunded in full, regardless of your cancellation policy. This cannot be undone.
org-call-off-follow-up = You can still e-mail the ticket holders afterward. Reservations stay on the performance’s page with their phone numbers, so that you can call those customers. Those who were sent a payment link also get an e-mail.
org-call-off-unreachable = { $count ->
    [one] One order has no e-mail address. Its guest will not be notified, so contact them yourself.
   *[other] { $count } orders have no e-mail address. Their guests will not be notified, so contact them yourself.
}
org-call-off-unpaid-baskets = { $count ->
    [one] { $count } unpaid purchase by bank transfer includes other performances. It ends as a whole, so the buyer loses those tickets too and must order them again.
   *[other] { $count } unpaid purchases by bank transfer include other performances. Each ends as a whole, so the buyers lose those tickets too and must order them again.
}
org-reservations = Reservations
org-call-off-reason-hint = Buyers will see this.
org-affected = Affected orders
org-nobody-affected = There are no orders or reservations.
org-goes-back = To be refunded
org-reason = Reason
org-reschedule = Reschedule
org-reschedule-see = Review changes
org-reschedule-words = All tickets stay valid for the new time. Buyers can cancel for a full refund within two weeks, or until the start if that is sooner.
org-moves-along = Leave blank to move it with the start time.
org-hall-is-taken = The hall is already booked at that time.
org-before = Before
org-after = After
org-may-cancel = Refundable orders
org-at-most = Maximum refund

org-orders = Orders
org-order = Order
org-order-search = Find an order
org-orders-q = Order number, name, e-mail or seat
org-orders-q-hint = For a seat, enter Orchestra row C seat 12, or C12.
org-orders-go-on = More orders
org-orders-table = Download all tickets (CSV)
org-orders-looked = There are more orders to search.
org-no-orders = No orders yet
org-no-orders-words = Orders will appear here.
org-no-orders-found = Nothing found
org-no-orders-found-words = Try fewer words, or part of the e-mail address.
orders-search-hint = Name, e-mail address, phone number, booking number, invoice number or transfer reference.
orders-filters = Filters
orders-filter-all = All
orders-filter-event = Event
orders-filter-event-hint = Enter part of a title, also of a past event.
orders-filter-venue = Venue
orders-filter-from = Ordered from
orders-filter-to = Ordered through
orders-filter-to-hint = Includes this day, in each venue’s time zone.
orders-filter-apply = Apply filters
orders-filter-clear = Show all orders
orders-filter-link = Newest first, with filters
orders-filter-invalid = A filter is invalid. Check that the last day is not before the first day.
orders-no-event = No event has this title
orders-choose-event = Choose an event
orders-more-events = Older events match too. Enter more of the title, or open the orders from the event’s page.
orders-none-found = Try fewer words or fewer filters.
orders-no-more = There are no more orders.
orders-first-page = First page
orders-download = Download this list
orders-download-orders-xlsx = Orders (Excel)
orders-download-orders-csv = Orders (CSV)
orders-download-tickets-xlsx = Tickets (Excel)
orders-download-tickets-csv = Tickets (CSV)
org-order-placed = Placed
org-order-awaiting = Awaiting payment
org-order-lapsed = Payment delayed
org-order-booked = Booked
org-order-declined = Payment declined
org-order-unfulfilled = Paid too late, refunded
org-order-cancelled = Canceled
org-buyer = Buyer
org-buyer-account = Bought with an account.
org-buyer-guest = Bought as a guest.
org-booking-link = Link to the booking
org-booking-link-account = Opens after the buyer has signed in.
org-booking-link-guest = Anyone with this link can use the tickets. Share it only with the buyer. A team member’s link stops working when that member loses access to the order.
org-copy = Copy
org-copied = Copied
org-ticket-pending = Not paid
org-ticket-valid = Valid
org-ticket-cancelled = Canceled
org-ticket-used = Used
org-ticket-used-cancelled = Used and canceled
org-ticket-blocked = Blocked
org-door-note = Door note: { $note }
org-scan-undo = Undo scan
org-payment = Payment
org-payment-free = Nothing to pay
org-payment-imported = Imported, paid elsewhere
org-payment-import-undone = Import undone
org-imported-reference = Original order number
org-payment-pending = Processing
org-payment-action = Waiting for the buyer
org-payment-captured = Paid
org-payment-disputed = Paid, but disputed by the buyer. Ticket codes are hidden, and online scanners are alerted.
org-payment-partly-charged-back = Paid, with a chargeback in this purchase
org-payment-invoiced = By invoice; { $amount } is unpaid
org-payment-invoice-paid = Invoice paid
org-payment-declined = Declined: { $message } ({ $code })
org-gateway = Payment reference
org-cancel-until = Buyer can cancel until
org-purchase-dates = { $count ->
    [one] { $count } date
   *[other] { $count } dates
}
org-purchase-canceled = { $count } canceled
org-purchase-refund-date = Refund this date
org-purchase-refund-cards = Refund these cards
org-purchase-refund-remaining = Refund all remaining dates
org-purchase-buyer-scope = The change applies to all of this buyer’s dates and cards in the purchase.
org-purchase-has-balances = This purchase has an open balance.
org-purchase-item-details = Details
org-purchase-money = Payments and refunds
org-refunds = Refunds
org-no-refunds = No refunds.
org-reservations-at-till = To sell or release a reservation, use Find booking at a till.
org-refundable = Up to { $amount } can be refunded.
org-refund-requested = Processing
org-refund-settled = Refunded
org-refund-at-gateway = Refunded via the payment provider
org-refund-failed = Failed
org-refund-owed = Owed to the buyer
org-refund-held = On hold during the dispute
org-refund-retried = Failed and retried
org-refund-dropped = No longer owed
org-refund-paid-otherwise = Paid another way
org-refund-written-off = Written off
org-history = History
org-history-placed = The order was placed.
org-history-paid = { $amount } was paid.
org-history-imported = Imported with { $amount } paid elsewhere.
org-history-import-reversed = A later import or an undo canceled tickets worth { $amount }. No refund is owed for them.
org-history-paid-late = { $amount } arrived too late and is being refunded.
org-history-items-canceled = Items worth { $price } were canceled. Refund: { $back }.
org-history-cancelled = Tickets worth { $price } were canceled. Refund: { $back }.
org-history-kept = { $back } (fee { $fee })
org-history-granted = A refund of { $amount } was granted.
org-history-refunded = { $amount } was refunded.
org-history-came-back = A refund of { $amount } could not be delivered and was returned.
org-history-failed = A refund of { $amount } failed.
org-history-refund-requested = A refund of { $amount } was requested.
org-history-paid-out = { $amount } was paid out at a till.
org-history-paid-otherwise = A refund of { $amount } was paid another way.
org-history-written-off = A refund of { $amount } was written off.
org-history-dropped = A refund of { $amount } was not sent, because it is no longer owed.
org-history-invoiced = { $amount } was invoiced.
org-history-payment-reversed = A recorded payment of { $amount } was reversed.
org-history-invoice-paid = A payment of { $amount } was recorded for the invoice.
org-history-invoice-written-off = { $amount } of the invoice was written off.
org-history-disputed = The buyer disputed { $amount } with their bank.
org-history-dispute-won = The buyer disputed { $amount }. The bank later decided for the seller.
org-history-charged-back = The bank charged back { $amount }.
org-history-chargeback-written-off = { $amount } of the chargeback was written off.
org-history-chargeback-paid = A payment of { $amount } was recorded for the chargeback.
org-history-remainder-kept = The seller kept the rest of the price after the chargeback.
org-history-chargeback-reversed = The bank reversed a chargeback of { $amount }.
org-history-reissued = { $count ->
    [one] One ticket was reissued.
   *[other] { $count } tickets were reissued.
}
org-history-printed = The tickets were printed at a till.
org-history-used-freed = { $count ->
    [one] One used ticket was returned, and its seat went back on sale.
   *[other] { $count } used tickets were returned, and their seats went back on sale.
}
org-history-used-kept = { $count ->
    [one] One used ticket was returned. Numbered seats stayed off sale.
   *[other] { $count } used tickets were returned. Numbered seats stayed off sale.
}
org-history-used = { $count ->
    [one] One used ticket was returned.
   *[other] { $count } used tickets were returned.
}
org-history-transfer-offered = Transfer offered: { $seat }
org-history-transfer-accepted = Transfer accepted: { $seat }
org-history-transfer-withdrawn = Transfer withdrawn: { $seat }
org-history-note = The door note was changed. Entry is not blocked.
org-history-note-blocked = The door note was changed. Entry is blocked.
org-history-attendance-confirmed = Attendance at the new time was confirmed.
org-history-linked = The order was linked to the buyer’s account.
org-history-entry = Scanned in: { $seat }
org-history-exit = Scanned out: { $seat }
org-history-gate = Gate: { $gate }
org-history-objection = Accepted offline; an online check would have rejected it
org-history-scan-undone = Undone
org-history-undo = Scan undone: { $seat }
org-actor-holder = Ticket holder
org-actor-clerk = { $name } (box office)
org-actor-clerk-receipt = { $name } (till { $till }, receipt { $receipt })
org-actor-reseller = { $name } (reseller)
org-actor-gateway = Payment provider
org-actor-system = Marquee (automatic)
org-refund = Refund
org-refund-what = What do you want to refund?
org-refund-all = This date
org-refund-all-words = All tickets for this performance are canceled and refunded.
org-refund-tickets = Selected tickets
org-refund-tickets-words = The selected tickets for this performance are canceled and refunded.
org-refund-remaining = All remaining dates
org-refund-remaining-words = { $count ->
    [one] The purchase’s unused tickets for one upcoming performance are canceled and refunded.
   *[other] The purchase’s unused tickets for { $count } upcoming performances are canceled and refunded.
}
org-refund-none-remaining = This purchase has no remaining date that can be refunded in one step.
org-refund-review-remaining = { $count ->
    [one] Cancel the remaining date?
   *[other] Cancel all { $count } remaining dates?
}
org-refund-left = Not canceled or refunded
org-refund-left-card = { $item }: gift cards and passes stay valid.
org-refund-left-past = { $item }: the performance has already started.
org-refund-left-used = { $item }: already used for entry ({ $seats }).
org-refund-holders-told = The holders of transferred tickets are notified. The refund goes to the buyer.
org-refund-ends-subscription = The subscription to { $name } ends. No seats are kept for the next season, and no renewal invitation is sent.
org-refund-renewal-released = The open renewal for { $name } is withdrawn, and its seats go on sale.
org-refund-renewal-stays = The subscriber has already renewed for { $name }. That is a separate purchase, and it stays valid.
org-refund-amount = Custom amount
org-refund-amount-words = The tickets stay valid.
org-amount = Amount
org-refund-most = Up to { $amount } can be refunded.
org-refund-for-tickets = Select the tickets that this refund is for. Otherwise it is spread over the order.
org-refund-chosen = Refund for these tickets (optional)
org-refund-chosen-hint = Leave this empty for a full refund. Enter 0 to cancel without one.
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
org-refund-confirm-nothing = Cancel tickets
org-refund-extras = Add-ons, fees or donation
org-refund-part = Partial refund (optional)
org-refund-no-extra = Select at least one add-on, fee or donation.
org-reversal = Take back payment
org-reversal-hint = Leave this empty to take back all { $amount }.
org-reversal-effect = Corrects a bank payment that was recorded by mistake. No money is sent, and the amount counts as unpaid again.
org-refund-credited = The unpaid invoice is reduced by { $amount }.
org-refund-retained = The seller keeps { $amount }.
org-refund-already-returned = Earlier refunds or chargebacks already cover { $amount }.
org-refund-after-dispute = The payment is disputed, so this refund waits for the bank’s decision. It is paid if you win the dispute, and dropped if the bank returns the money to the buyer.
org-refund-bank-transfer = This order was paid by invoice or imported, so the refund is not automatic. Transfer the money, then mark the refund as paid.
org-refund-used = { $count ->
    [one] One of these tickets was already used for entry.
   *[other] { $count } of these tickets were already used for entry.
}
org-refund-free-seats = Put their seats back on sale
org-refund-free-seats-hint = Otherwise, the numbered seats of used tickets stay off sale, because somebody may be sitting there.

org-fault-empty = This field is required.
org-fault-one-line = Enter a single line of text.
org-fault-characters = Enter a single line of at most { $most } characters.
org-fault-control = Some characters cannot be displayed. Please remove them.
org-fault-country = Enter a two-letter country code, such as US.
org-fault-zone = Enter a valid time zone, such as America/New_York.
org-fault-point = Latitude must be between -90 and 90, and longitude between -180 and 180.
org-fault-degrees = Enter decimal degrees, such as 37.8083.
org-fault-both-degrees = Enter both latitude and longitude, or neither.
org-fault-price = The price is too high.
org-fault-minutes = Enter { $least } to { $most } minutes.
org-fault-between = Enter a number from { $least } to { $most }.
org-fault-at-most = Enter { $most } or less.
org-fault-items = Choose at most { $most }.
org-fault-same-venue = Choose only performances at the same venue.
org-fault-whole = Enter a whole number.
org-fault-doors = The doors must open before the start.
org-fault-same-time = The performance already has these times. Enter a different time.
org-fault-sale-order = The sale must end after it begins.
org-fault-sale-late = The sale must end within a day of the start.
org-fault-twice = This is listed twice.
org-fault-time = Enter a date and time, such as 2026-12-05 19:30.
org-fault-year = Choose a year from { $least } to { $most }.
org-fault-gap = { $time } does not exist in { $zone } because the clocks go forward by { $minutes ->
    [one] { $minutes } minute
   *[other] { $minutes } minutes
}. Choose another time.
org-fault-gap-day = { $time } does not exist in { $zone } because the clocks go forward by { $minutes ->
    [one] { $minutes } minute
   *[other] { $minutes } minutes
}. Choose another time, or skip that date.
org-fault-fold = { $time } occurs twice in { $zone } because the clocks go back. Add the UTC offset you mean: { $offsets }.
org-fault-fold-day = { $time } occurs twice in { $zone } because the clocks go back ({ $offsets }). Skip that date and create its performance separately.
org-fault-currency = Enter a three-letter currency code, such as USD.
org-fault-currency-unknown = { $code } is not a valid currency code.
org-fault-amount = Enter an amount such as 45 or 45.50.
org-fault-no-price = Enter at least one price.
org-fault-negative = Enter 0 or more.
org-fault-digits = Use at most { $digits ->
    [one] { $digits } decimal place
   *[other] { $digits } decimal places
}.
org-fault-no-cents = This currency has no decimal places. Enter a whole number.
org-fault-too-much = This amount is too high.
org-fault-thousands = This amount is ambiguous. Enter it without a thousands separator, such as 1500 or 1500.50.
org-fault-other-currency = This is not the currency you selected.
org-fault-nothing = The amount must be greater than zero.
org-fault-reason = Enter a reason. Buyers will see it.
org-fault-day = Enter a date such as 2026-12-01.
org-fault-no-day = { $word } is not a valid date. Enter dates such as 2026-12-24.
org-fault-no-time = { $word } is not a valid time. Enter times such as 19:30 or 7:30 PM.
org-fault-no-times = Enter at least one time, such as 19:30.
org-fault-no-weekday = Choose at least one day of the week.
org-fault-no-days = None of the selected weekdays falls between the first and last day.
org-fault-many = You can create at most { $most } performances at once, and these are { $count }.
org-fault-backwards = The last day must not be before the first.
org-fault-long = The last day must be within five years of the first.
org-fault-past = This is in the past.
org-fault-hall = The hall is booked for { $title } from { $from } until { $until }.
org-fault-no-ticket = Choose at least one ticket.
org-fault-no-ticket-left = There is no valid ticket left to cancel.
org-fault-table = The price table has changed. Fill it in and save again.
org-fault-key-taken = You already use the reference { $key }.
org-by-now-conflict = Changed in the meantime. Save again to replace it with your entry.
org-by-now = Current value: { $value }
org-by-now-nothing = Current value: empty

org-letters = E-mails
org-letter-booked = Tickets
org-letter-unfulfilled = Paid too late
org-letter-cancelled = Tickets canceled
org-letter-refunded = Refund
org-letter-refund-failed = Failed refund
org-letter-charged-back = Chargeback
org-letter-reissued = Reissued tickets
org-letter-moved = New time
org-letter-venue-changed = Venue details changed
org-letter-unpaid = Payment failed
org-letter-given = Ticket transfer
org-letter-waiting = Queued
org-letter-sent = Sent
org-letter-given-up = Not delivered
org-letter-bounced = Bounced
org-letter-again = Send again

org-buyer-change = Change name or e-mail
org-buyer-change-words = Correct a mistyped name or e-mail address, or hand the order over to another person. This changes everything that was bought together.
org-buyer-kind = Who gets the tickets?
org-buyer-kind-missing = Choose whether the same person or another person gets the tickets.
org-buyer-correction = The same person
org-buyer-keeps = Answers, billing address, names on tickets, contact details and marketing consent stay.
org-buyer-handover = Another person
org-buyer-handover-words = The order loses the former buyer’s data, and leaves their account. The next step lists what is deleted.
org-buyer-review-handover = Hand the order over to another person?
org-buyer-confirm-handover = Hand over and send tickets
org-buyer-keeps-donor = The donation stays in the donor’s name.
org-buyer-loses = Removed from the order
org-buyer-loses-answer = The answer to “{ $question }”
org-buyer-loses-billing-address = The billing address
org-buyer-loses-invoices = The buyer’s access to issued invoices, which you can still open
org-buyer-loses-attendees = The names on the tickets
org-buyer-loses-phone = The phone number
org-buyer-loses-postal-address = The postal address
org-buyer-loses-note = The staff note
org-buyer-loses-consent = The consent to marketing e-mails
org-buyer-leaves = Remove the purchase from the buyer’s account
org-buyer-reason-hint = Saved with the order. Visible to you and support.
org-buyer-see = Review change
org-buyer-review = Send the tickets to this address?
org-buyer-review-words = The tickets and link sent earlier will stop working, and pending transfers will be canceled. Tickets already transferred stay with their holders.
org-buyer-stays-words = The booking stays in the buyer’s account.
org-buyer-leaves-words = The booking will be removed from the buyer’s account.
org-buyer-transfer-instead = To pass on the tickets for one performance, transfer them instead.
org-buyer-affected = The change covers
org-buyer-exchanged = Also change the tickets for { $item }
org-buyer-unaffected = Not changed, because exchanged tickets have their own buyer details
org-buyer-renewal = Renewal for { $name }: the kept seats and a new invitation go to this buyer, and the old link stops working.
org-buyer-card-replaced = { $card }: this buyer gets a new code. The old code stops working, even if the card was given away.
org-buyer-card-hidden = { $card }: the code keeps working for its current holder, and this buyer does not see it.
org-buyer-card-unchanged = { $card }: the code stays the same.
org-buyer-confirm = Save and send tickets
org-transfer = Someone else is attending
org-transfer-words = The recipient gets an e-mail for each selected ticket, and a new barcode after accepting it. The current barcode stops working for this performance at once, even on a printed ticket. The rest of the purchase stays with the buyer.
org-transfer-recipient = Tickets and recipient
org-transfer-tickets = Tickets to transfer
org-transfer-send = Transfer tickets
org-transfer-back = Back to the order
org-transfer-link = Link for accepting the ticket, in case the e-mail does not arrive
org-transfer-canceled = The transfer was canceled. The ticket has a new code, and the buyer’s earlier copies no longer work. Send the tickets again from the order’s page.
org-transfer-used = This ticket was already used for entry, so it cannot be transferred.
org-transfer-held = This ticket was already transferred. Its holder can pass it on from their own link.
org-transfer-no-ticket = This order has no valid ticket to transfer. Unpaid tickets, gift cards and passes cannot be transferred.
org-history-buyer = The name or e-mail address was changed.
org-history-given-back = { $count ->
    [one] One ticket was canceled without a refund.
   *[other] { $count } tickets were canceled without a refund.
}
org-letter-stop = Stop
org-letter-stopped = Stopped
