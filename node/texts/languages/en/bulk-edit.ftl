# Changing several performances at once.

bulk-change = Change several performances
bulk-for-selected = For selected
bulk-for-upcoming = For all upcoming
bulk-for-upcoming-from = For all upcoming from this date
bulk-prices = Change prices
bulk-policy = Change policy
bulk-kills = Copy blocked seats
bulk-seat-map = Use the latest seat map
bulk-seat-map-outdated = { $count ->
    [one] { $count } upcoming performance still sells an older seat map.
   *[other] { $count } upcoming performances still sell an older seat map.
}
bulk-seat-map-unpriced = “{ $name }” has no price, so its seats are not on sale.
bulk-cancel = Cancel performances
bulk-select-some = Select between 1 and { $most } performances on the event’s page.
bulk-first-only = Only the first { $most } performances are selected. For the others, set a later start date in the list and repeat the change.
bulk-selected = { $count ->
    [one] { $count } performance selected
   *[other] { $count } performances selected
}
bulk-blank-hint = Leave a field blank to keep each performance’s current value.
bulk-source = Copy from
bulk-kills-hint = Seats are matched by section, row and number. Seats that are already off sale stay off sale. Customers do not see the reason.
bulk-fault-blank = Fill in at least one field.
bulk-fault-source = Choose a performance that has between 1 and { $most } blocked seats.
bulk-preview = Preview
bulk-will-change = { $count ->
    [one] { $count } performance will change
   *[other] { $count } performances will change
}
bulk-changed = { $count ->
    [one] { $count } performance was changed
   *[other] { $count } performances were changed
}
bulk-details = Details
bulk-total = Total
bulk-kills-seats = { $count ->
    [one] { $count } seat goes off sale: { $seats }
   *[other] { $count } seats go off sale: { $seats }
}
bulk-refunds = Orders: { $orders } · Tickets: { $tickets } · To be refunded: { $amount }
bulk-planned = Will change
bulk-done = Done
bulk-skipped = Skipped
bulk-failed = Failed
bulk-unknown = No response
bulk-unknown-words = Performances marked “No response” may or may not have been changed. You can safely try again: no change is applied twice.
bulk-retry = Try again
bulk-edit-again = Back to the form
bulk-back = Back to the event
bulk-skip-same = Nothing would change.
bulk-skip-canceled = The performance is canceled.
bulk-skip-past = The performance has already started.
bulk-skip-currency = Its prices are in { $currency }.
bulk-skip-category = Its hall has no price category “{ $name }”.
bulk-skip-concession = It has no ticket type “{ $name }”.
bulk-skip-hall = Its hall does not have the same seats.
bulk-skip-taken = These seats are held, sold or allotted: { $seats }
bulk-skip-changed = The performance or the seats to copy changed after the preview.
bulk-skip-preview = The preview showed no change for this performance.
bulk-skip-unavailable = The performance was deleted, or you may not edit it.
