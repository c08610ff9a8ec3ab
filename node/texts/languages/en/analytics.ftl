# How sales went, for organizers.

sales-title = Sales
sales-about = How your events are selling. Days follow each venue’s time zone.
sales-download = Download as a table (CSV)
sales-period = Period
sales-days = { $count ->
    [one] Last day
   *[other] Last { $count } days
}
sales-always = All time
sales-from = From
sales-to = To
sales-fault-order = The last day comes before the first. All days are shown.
sales-currency = Currency
sales-uncounted = { $count ->
    [one] The sales of one date are missing here: they are still being counted, or its venue cannot be reached.
   *[other] The sales of { $count } dates are missing here: they are still being counted, or their venues cannot be reached.
}

sales-sold = Gross sales
sales-net = After refunds
sales-tickets = Tickets sold
sales-cancelled = Cancelled since
sales-views = Seat map views
sales-views-words = in all; then held: { $holds }, bought: { $bought }
sales-conversion = Reservations completed
sales-conversion-words = { $bought } of { $holds } in all

sales-by-day = Sales by day
sales-by-week = Sales by week
sales-by-month = Sales by 30 days
sales-best = Highest: { $when }, { $amount }
sales-as-table = Show as a table
sales-when = When
sales-day = Day
sales-nothing = No sales in this period
sales-nothing-words = Sales will appear here as soon as somebody buys a ticket.

sales-pace = Pace
sales-pace-words = { $own } tickets sold. On average, earlier dates in this hall had sold { $earlier } by this point.
sales-days-before = { $count ->
    [0] On the day
    [one] 1 day before
   *[other] { $count } days before
}
sales-start = Start
sales-this-date = This date
sales-earlier-dates = Earlier dates, on average

sales-by-event = By event
sales-event = Event
sales-compared = Compared
sales-by-type = By price category and type
sales-by-type-words = Tickets that are valid now, whenever they were sold.
sales-type = Ticket
sales-valid = Valid tickets

sales-heat = Which seats sell
sales-heat-dates = { $count ->
    [one] From one date
   *[other] From the last { $count } dates
}
sales-heat-words = The hall: the stronger the colour of a seat, the more often it was sold. The table below has the same by section.
sales-never = Never sold
sales-most-often = Most often
sales-section = Section
