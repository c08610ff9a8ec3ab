### The customer list and marketing consent.

consent-checkbox = I would like e-mails with news and offers from { $organization }. I can withdraw this consent at any time.
consent-organizer-of = the organizer of “{ $event }”
consent-notice-granted = You agreed to e-mails with news and offers from { $organization }.
consent-notice-withdrawn = Your consent to news and offers from { $organization } was withdrawn.
consent-withdraw = Withdraw consent
consent-withdraw-for-customer = Withdraw consent at the customer’s request
consent-history-withdrawn = Marketing consent was withdrawn.
consent-title = Marketing consent
consent-granted = Given
consent-withdrawn = Withdrawn
consent-none = Not given
customers-title = Customers
customers-count = { $count ->
    [one] One customer
   *[other] { $count } customers
}
customers-search = Name or e-mail address
customers-all = All customers
customers-with-consent = With consent
customers-without-consent = Without consent
customers-season-ticket = Season ticket
customers-any-season-ticket = Any season ticket
customers-last-purchase-from = Last purchase from
customers-last-purchase-to = Last purchase through
customers-filter-clear = Show all customers
withdrawals-title = Withdrawals of consent
withdrawals-lead = Remove these contacts from your mailing tool. An erased customer has no e-mail address here. Find them by the booking, which is the last column of the customer list’s download.
withdrawals-since = Since
withdrawals-since-hint = Enter the day of your last download, or leave it empty to get all.
withdrawals-csv = Download (CSV)
withdrawals-xlsx = Download (Excel)
customers-sorted = Sorted by last purchase, newest first.
customers-unfinished = Older purchases have not been searched yet. Continue with “More customers”.
customers-no-more = No further customers.
customers-older-purchases = Older purchases
customers-spend = Net spend
customers-last-purchase = Last purchase
customers-more = More customers
customers-csv = Download this list (CSV)
customers-xlsx = Download this list (Excel)
customers-history = Purchase history
customers-purchase = Purchase
customers-bookings = Bookings
customers-attended = Attended
customers-refunded = Refunded
customers-open = Customer details and history
customers-no-email = No e-mail address
customers-subscriptions = Season tickets
contact-title = Contact details
contact-none = No phone number, postal address or note yet.
contact-edit = Edit contact details
contact-phone = Phone
contact-address = Postal address
contact-note = Staff note
contact-note-hint = Only staff see the note. Customers can request it with their personal data.
