# The week planner.

planner-venue = Venue
planner-first-day = Week starts on
planner-turnaround = Turnaround (min)
planner-show = Show
planner-previous = Previous week
planner-next = Next week
planner-this-week = This week
planner-no-venue = The calendar needs a venue with a hall.
planner-no-hall = This venue has no hall yet.
planner-no-event = There is no film or other event to schedule yet.
planner-other-seller = Another seller
planner-overlap = Overlap
planner-gap = { $count } min gap
planner-minutes = { $count } min
planner-clashes = { $count ->
    [one] One performance starts too soon after the previous one.
   *[other] { $count } performances start too soon after the previous one.
}
planner-add = Add performances
planner-add-drafts = Add as drafts
planner-event = Film or event
planner-older-events = Include older events
planner-days = Days
planner-day = Day
planner-night-hint = A time before 6:00 AM is in the night after the chosen day.
planner-list = Price list
planner-list-automatic = Automatic, by day, time and version
planner-next-free = Next free time: { $time }
planner-use-time = Use this time
planner-from-list = Price list “{ $name }”
planner-from-last = Prices of the last performance in this hall
planner-from-terms = No price list applies
planner-buyers-pay = { $source }. Buyers pay: { $prices }
planner-new-terms = New orders get the terms of the new time.
planner-copy-title = Copy a day or a week
planner-source = Copy from
planner-target = Copy to
planner-target-hint = For a week, choose its first day.
planner-kills-hint = Seats that you took off sale stay off sale in the copies.
planner-omit = Leave out
planner-copy = Copy as drafts
planner-repeat = Copy to next week
planner-not-copied = Nothing was copied, because of these problems
planner-copy-rest = Copy only the others
planner-copy-loses-kills = { $count ->
    [one] Blocked seats would be on sale in one copy ({ $copies }). To keep them off sale, select “Copy blocked seats”.
   *[other] Blocked seats would be on sale in { $count } copies ({ $copies }). To keep them off sale, select “Copy blocked seats”.
}
planner-copy-outdated-kills = { $count ->
    [one] The seat map has changed, so blocked seats will be on sale in one copy ({ $copies }). Block them again before you publish.
   *[other] The seat map has changed, so blocked seats will be on sale in { $count } copies ({ $copies }). Block them again before you publish.
}
planner-copy-loses-room = { $count ->
    [one] One copy will not have the waiting room of its original ({ $copies }). Set it up again if you need it.
   *[other] { $count } copies will not have the waiting room of their originals ({ $copies }). Set it up again if you need it.
}
planner-kill-reason = Copied from another performance
planner-details = Sales and details
planner-move = Move
planner-remove = Delete performance
planner-hall-hint = Only a performance without orders or holds can change its hall. It gets a new link and an empty waiting list.
planner-loses-kills = Seats that you took off sale belong to the old hall. In the new hall, all seats will be on sale.
planner-loses-room = The waiting room will no longer cover this performance. Set it up again after the move.
planner-loses-key = The import key “{ $key }” will be removed. Change the hall and time in your file too, or the next import will create the performance again.
planner-keys = Drag a performance, or focus it and use the arrow keys: left and right change the time, up and down the hall. With Shift, they move by an hour or a day. Enter saves, and Escape cancels.
planner-tight = The turnaround is too short.
planner-not-moved = Not moved.
planner-no-response = The move was not confirmed. Reload the page to see the current schedule.
planner-unpublished = { $count ->
    [one] One performance of this week is a draft, and not on sale yet.
   *[other] { $count } performances of this week are drafts, and not on sale yet.
}
planner-publish = Publish this week
planner-publish-event = Also publish the draft event “{ $title }”, at all venues. Until then, its performances stay hidden.
planner-done-add = The performances are in the calendar. Drafts go on sale after you publish the week.
planner-done-move = The performance was moved.
planner-done-remove = The performance was deleted.
planner-done-publish = The week is published.
planner-done-publish-drafts = Performances of draft events stay hidden until you publish those events. All other performances of the week are published.
planner-fault-no-price = Prices are missing for this hall and time. Choose or create a price list.
planner-fault-skipped = This time does not exist, because the clocks go forward.
planner-fault-same-days = The copy must not overlap the days that are copied.
planner-fault-empty = There is no performance to copy.
planner-fault-orders = A performance with orders cannot change its hall.
planner-fault-holds = Tickets are held or reserved. The hall can change once they are released.
planner-has-orders = This performance has orders. Cancel it under “Sales and details” instead, which refunds the buyers.
