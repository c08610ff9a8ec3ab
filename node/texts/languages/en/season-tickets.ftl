season-ticket = Season ticket
season-tickets = Season tickets
season-series-summary = { $count ->
    [one] { $count } remaining performance
   *[other] The same seats at { $count } performances
}
season-choice-summary = { $count ->
    [one] Choose { $count } event or more
   *[other] Choose { $count } or more events
}
season-save-up-to = Save up to { $share }
season-save = Save { $amount }
season-performances = Performances
season-price-series = Per seat, for all performances.
season-price-remaining = Per seat. You pay only for the remaining performances.
season-price-choice = { $count ->
    [one] Per seat, for { $count } event. Add more at the same rate.
   *[other] Per seat, for { $count } events. Add more at the same rate.
}
season-not-chosen = No date chosen
season-choose-between = Choose a date for { $least } to { $max } events.
season-choose-seats = Choose seats
season-map-series = The seats on offer are free at every performance. Prices are for the whole series.
season-step = Performance { $nth } of { $max }. Your seats are held once you have chosen them all. Prices here are averages; the checkout divides the total in proportion to the single prices.
season-same-types = Choose { $types }, as before.
season-queue = Join the waiting room in a new tab. When it is your turn, return here and choose your tickets.
season-next = Next performance
season-terms = Season tickets are non-refundable. Once single tickets are on sale and until a performance’s deadline, you can exchange its tickets for another date of the same event. If a performance is canceled, you get its share of the price back.
season-choose-again = To change these tickets, remove them and choose them again.
season-exchange-event = You can exchange these tickets only for another date of the same event.
season-exchange-until = You can exchange the tickets for this performance until { $until }.
season-exchange-note = You keep your season price. A more expensive seat or date costs the difference, and a cheaper one is not refunded. At the door, show the new tickets.
season-code = This code admits once to each series performance in this booking.
season-code-printed = The single tickets that follow show the dates. Use either at the door.
season-code-terms = It does not cover a ticket that is transferred, exchanged or moved to another seat, or a date that is added later. Do not share it.
season-email = Your season ticket: { $name }

season-new = New season ticket
season-new-venue = Choose a venue
season-empty = No season tickets yet
season-empty-words = Schedule your performances, then sell them together as a fixed series or a choose-your-own package.
season-unavailable = These venues did not respond, so their season tickets are missing: { $names }
season-subscribers = Subscribers
season-view = View in shop
season-kind-series = Fixed series, same seats
season-kind-choice = Choose your own
season-min-events = Number of events to choose
season-performances-hint = Select the dates of the series, or all dates that buyers can choose from.
season-truncated = There are too many performances to list them all. To see later ones, filter by event before you fill in the form.
season-truncated-events = Events with unlisted performances: { $events }
season-filter = Filter by event
season-filter-apply = Show their performances
season-price-per-seat = Price of one seat for the whole package
season-prices-hint = Leave a field blank to not sell it. Ticket fees and tax apply as they do to single tickets.
season-sales-period = Sales period
season-on-sale-from-hint = Leave blank to start now, even before single tickets.
season-on-sale-until-hint = If blank, late joiners can buy the remaining performances.
season-delete = Delete season ticket
season-delete-words = This is possible only while it has no subscribers.
season-fault-name = Enter a name on one line.
season-fault-performances = Select 2 to { $max } performances with one currency, or up to { $most } for choose-your-own.
season-fault-maps = The performances of a series need the same hall and seat map version.
season-fault-prices = Enter 1 to { $max } prices, only for categories and ticket types that the selected performances sell.
season-fault-minimum = Enter 2 to { $max }, and select dates of at least that many events.
season-fault-renewal = Select another series of the same venue.
season-fault-count = A venue can have { $max } season tickets. Delete one that has no subscribers.
season-fault-period = The sale must end after it begins.

renewal-title = Renew your seats
renewal-kept-until = We are keeping your seats for the new season until { $when }. After that, they go on general sale.
renewal-conflict = We could not keep all of your seats. Contact the box office to choose others before you renew.
renewal-skip-seat = Do not renew this seat
renewal-other-seats = To move to other seats, contact the box office.
renewal-decline = Not renewing this season?
renewal-release = Release the seats
renewal-release-words = The seats go on general sale. This cannot be undone.
renewal-renewed = You have renewed your seats. Thank you!
renewal-released = Your seats were released. You can still buy the series if seats are free.
renewal-email = Renew your seats: { $name }
renewal-email-reminder = Last days to renew: { $name }
renewal-email-change = Change or decline
renewal-email-foot = Nothing renews automatically. Anyone with these links can renew or release your seats, so do not forward them.

renewals-title = Renewals
renewals-source = Keep seats for subscribers of
renewals-source-none = No renewals
renewals-source-import = A spreadsheet that I import
renewals-source-hint = Saving keeps the subscribers’ seats, so do it before any sale opens. No e-mail is sent yet.
renewals-deadline = Renewal deadline
renewals-deadline-fault = Enter a time in the future.
renewals-stage-ended = Seats that were not renewed are released.
renewals-stage-preparing = Seats are still being set aside. Reload this page in a moment.
renewals-stage-unpublished = Publish all performances, then invite the subscribers.
renewals-stage-no-mail = E-mail is not set up. Pass on each renewal link yourself, or renew at the till.
renewals-stage-invited = Subscribers are invited by e-mail, and reminded three days before the deadline.
renewals-stage-ready = Check the list, then send the invitations.
renewals-status-open = Not yet renewed
renewals-status-renewed = Renewed
renewals-status-released = Released
renewals-status-conflict = Seat conflicts
renewals-search = Name, e-mail address or phone number
renewals-empty = No subscribers found.
renewals-no-email = No e-mail address
renewals-invited = Invited
renewals-seat-taken = { $seat } was already taken for { $when }
renewals-seats-missing = Seats missing from the new seat map: { $number }
renewals-seat-unpriced = { $seat } has no price in this series
renewals-not-invited = No seat can be renewed, so no invitation is sent
renewals-category-unpriced = “{ $name }” had a price last season, but has none now. Subscribers cannot renew those seats.
renewals-invite = Send invitations
renewals-booking = View order
renewals-link = Renewal link
renewals-resend = E-mail the link
renewals-erase = Delete from the list
renewals-end = Release all unrenewed seats now
renewals-done-invite = The invitations are being sent.
renewals-done-resend = The link is being sent.
renewals-done-release = The seats were released.
renewals-done-erase = The subscriber was deleted from the list.
renewals-done-end = The renewal period has ended.

subscriber-import-title = Import subscribers
subscriber-import-lead = Their seats are kept until the renewal deadline. Each row needs a seat, and a name or an e-mail address. Invitations use the language of this page.
subscriber-import-limits = CSV or Excel (.xlsx) with one row per seat or subscriber, up to { $max } rows and { $size } MB of text.
subscriber-import-new = New subscribers
subscriber-import-imported = Imported subscribers
subscriber-import-erased-hint = These people asked for the erasure of their data. Subscribers are left out, and their seats stay on sale. Delete these people from your own files too.
subscriber-import-apply = Import the subscribers
subscriber-import-interrupted = The import was interrupted. To continue, import the same file again. No subscriber is added twice.
subscriber-import-as-valid = Import into this series
subscriber-import-status-hint = Leave out former subscribers. Their seats are not kept.
subscriber-import-values-series = Series in the file
subscriber-import-values-product = Ticket types
subscriber-import-field-status = Status
subscriber-import-field-series = Series
subscriber-import-field-customer-no = Customer number

season-buyers-pay = Buyers pay now
season-price-change = buyers will pay { $amount } instead of { $before }. The same single tickets cost { $singles }.
season-date-added = The subscribers’ seats will be kept on the added dates, if they are free. Nobody is charged automatically.
season-costs-more = { $amount } is more than the same single tickets cost now ({ $singles }).
season-fault-added = A series with subscribers can gain only upcoming performances that are not canceled.
basket-package-saving = “{ $name }” includes performances in your basket, and would save you { $amount }.
basket-package-view = View the offer, and remove the single tickets if you choose it
renewals-status-subscribed = Subscribed
renewals-status-no-ticket = No ticket yet
renewals-done-give = The tickets were issued. A subscriber with an e-mail address gets them by e-mail.
renewals-done-reserve = The seats are reserved under the subscriber’s name. Open the reservation at the till to take the payment or send a payment link.
renewals-done-release-seats = The seats were released.
renewals-done-release-date = The kept seats were released.
subscribers-no-name = No name
subscribers-next-season = Next season
subscribers-seat-count = { $count ->
    [one] { $count } seat per performance
   *[other] { $count } seats per performance
}
subscribers-without-ticket = { $count ->
    [one] This date was added to the series. { $count } subscriber has no ticket yet.
   *[other] This date was added to the series. { $count } subscribers have no ticket yet.
}
subscribers-release-date = Release all kept seats on this date
subscribers-release-date-words = The seats go on general sale, except for those that are reserved or await a renewal. This cannot be undone.
subscribers-release-seats-words = If you release the seats, they go on general sale for this performance.
subscribers-date-kept = Seats kept
subscribers-date-taken = Seats taken
subscribers-date-reserved = Reserved at the till
subscribers-date-booked = Has tickets
subscribers-date-released = Released
subscribers-reserve = Sell at the till
subscribers-give = Give for free
season-added-words = This date was added to your series. Its tickets are a separate booking, with their own codes.
season-added-open = Open these tickets
season-added-date = Added date
season-added-stays = The tickets for { $item } are a separate purchase, and stay valid until you refund them.
subscribers-settle = Mark as settled
subscribers-give-all = Give this date to all for free
subscribers-give-all-words = Subscribers whose seats are all kept get complimentary tickets, up to 200 at a time. If some remain, choose this again.
renewals-done-give-all = The tickets were issued and are being e-mailed. Any subscribers who still have none are counted below.
subscribers-contact = Contact
renewals-status-all = Total
renewals-status-new = New subscriber
subscribers-has-other-tickets = Already has other tickets for { $when }. Release the kept seats unless they want those too.
