# The organizer's navigation and dashboard.

dashboard-nav = Organizer pages
dashboard-nav-customers = Customers
dashboard-nav-import = Import
dashboard-nav-payouts = Payouts
dashboard-nav-team = Team
dashboard-nav-api-keys = API keys
dashboard-nav-audit = Audit log
dashboard-nav-settings = Settings
staff-events = Events
staff-all-events = All events
staff-price-lists = Price lists
staff-calendar = Calendar
staff-box-office = Box office
staff-reports = Reports
staff-general = General
staff-checklist = Setup checklist
staff-shop = View shop
staff-till = Till
staff-door = Door
staff-open-report = Open report
staff-alerts-takedowns = Events taken down
staff-alerts-keys = API keys that expire soon
staff-alerts-disputes = Venues with disputed payments
staff-alerts-invoices = Venues with waiting invoices
staff-alerts-refunds = Venues with failed refunds
staff-alerts-balances = Venues with open balances
staff-new-standing = New event without seats
staff-with-seats = With seats
staff-with-seats-words = Buyers choose their seats on a seat map, as in a theater or cinema.
staff-without-seats = Without seats
staff-without-seats-words = Buyers choose a number of tickets, as for a club, festival or museum.
staff-no-events = No events yet
staff-no-events-words = An event is a play, film, concert, festival or exhibition with one or more performances.
staff-no-customers = Customers appear here after their first order.
staff-filter-events = Filter by title
staff-filter-venues = Filter by name or city
staff-next-performance = Next performance
staff-no-matches = Check the spelling, or try fewer words.
staff-all-matches = Show all matches
staff-search-scope = Orders, customers and events
staff-search-hint = Enter a name, e-mail address, phone number, booking or invoice number, gift card code or event title.
search-similar = Similar names
search-similar-tag = Similar name
search-subscribers = Subscribers who have not renewed
search-more-subscribers = More subscribers match. Enter more of the name.
search-open-renewal = Open renewal
staff-box-office-lead = Sell tickets at the till and scan them at the door.
staff-no-box-office = Each of your venues gets a till and a door scanner.
dashboard-own-organization = My organization
dashboard-switch = Switch organization
dashboard-attention = Needs attention
dashboard-attention-incomplete = This list is incomplete: some checks could not finish. Reload the page to try again.
dashboard-setup = Get ready to sell tickets
dashboard-setup-open = Open the checklist
dashboard-payouts = Finish setting up payouts.
dashboard-key-expires = The API key “{ $name }” expires soon.
dashboard-failed-refunds = { $venue } has failed refunds.
dashboard-disputes = Disputed payments at { $venue }: { $number }. Open the oldest dispute.
dashboard-questions = Customers are waiting for an answer.
dashboard-invoices = Invoices at { $venue } cannot be issued, because details are missing.
dashboard-webhooks = Deliveries to a webhook endpoint are failing.
dashboard-drafts = { $count ->
    [one] { $count } event is still a draft.
   *[other] { $count } events are still drafts.
}
dashboard-today-performances = Today’s performances
dashboard-nothing-today = No performances today.
dashboard-later-today = Later performances today
dashboard-admitted = { $count ->
    [one] { $count } admitted
   *[other] { $count } admitted
}
dashboard-sales = Sales after refunds
dashboard-today = Today
dashboard-week = Last 7 days
dashboard-partial = Some performances are missing from these figures.

result-indexing = This result is incomplete: older sales are still being indexed. Try again in a few minutes.
result-unreachable = { $count ->
    [one] This result is incomplete: one venue could not be reached.
   *[other] This result is incomplete: { $count } venues could not be reached.
}
