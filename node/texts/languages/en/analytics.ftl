# Sales reports for organizers.

sales-title = Sales
sales-about = How your events are selling. Days follow each venue’s time zone.
sales-download = Download CSV
sales-period = Period
sales-days = { $count ->
    [one] Today
   *[other] Last { $count } days
}
sales-always = All time
sales-from = From
sales-to = To
sales-fault-order = The end date is before the start date. Showing all dates.
sales-currency = Currency
sales-uncounted = { $count ->
    [one] Sales for one performance are missing: they are still being counted, or its venue cannot be reached.
   *[other] Sales for { $count } performances are missing: they are still being counted, or their venues cannot be reached.
}

sales-sold = Gross sales
sales-net = After refunds
sales-net-seasons = Of which season tickets and festival passes
sales-net-singles = Of which single tickets
sales-tickets = Tickets sold
sales-tickets-gross = Tickets sold, including canceled
sales-cancelled = Tickets canceled
sales-views = Ticket page views
sales-views-words = all time; reservations: { $holds }, orders: { $bought }
sales-conversion = Reservations completed
sales-conversion-words = { $bought } of { $holds }, all time

sales-by-day = Sales by day
sales-by-week = Sales by week
sales-by-month = Sales by 30-day period
sales-best = Highest: { $when }, { $amount }
sales-as-table = Show as a table
sales-when = When
sales-day = Day
sales-nothing = No sales in this period
sales-nothing-words = Sales will appear here as soon as someone buys a ticket.

sales-pace = Sales pace
sales-pace-words = { $own ->
    [one] { $own } ticket
   *[other] { $own } tickets
} sold, after cancellations. On average, earlier performances in this hall had sold { $earlier } by this point.
sales-days-before = { $count ->
    [0] On the day
    [one] 1 day before
   *[other] { $count } days before
}
sales-start = Start
sales-this-date = This performance
sales-earlier-dates = Average of earlier performances

sales-all-events = Show all events
sales-by-event = By event
sales-event = Event
sales-compared = Comparison
sales-by-campaign = By campaign
sales-by-campaign-words = To see which links sell tickets, add UTM parameters to them. For example:
sales-by-campaign-example = ?utm_source=newsletter&utm_campaign=spring
sales-campaign = Campaign
sales-source = Source
sales-medium = Medium
sales-campaigns-top = Only the campaigns with the highest revenue are shown.
sales-campaigns-download = Download all campaigns (CSV)
sales-campaigns-truncated = There are too many campaigns, so these figures are incomplete. Choose a shorter period or one event, or export the orders.
sales-by-type = By price category and type
sales-by-type-words = Currently valid tickets, regardless of the date of sale.
sales-type = Ticket
sales-valid = Valid tickets

sales-heat = Seat popularity
sales-heat-dates = { $count ->
    [one] Based on one performance
   *[other] Based on the last { $count } performances
}
sales-heat-sample = This is a sample from one hall, and does not cover all of the event’s performances.
sales-heat-words = Seat map: the stronger a seat’s color, the more often it was sold. The table below shows the same data by section.
sales-never = Never sold
sales-most-often = Most sold
sales-section = Section
