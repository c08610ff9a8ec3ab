### The actions on a customer's page, and the confirmation of a customer's new e-mail address.

customer-actions = Actions
customer-other-emails = Also known as { $emails }
customer-other-name = Under the name { $name }
customer-paid-by = Paid by { $name }
customer-download = Download data
customer-email-add = Add e-mail address
customer-email-change = Change e-mail address
customer-email-new = New e-mail address
customer-email-hint = It receives only a link, where the customer enters a code that you give them. Tickets and existing links stay valid.
customer-email-bookings = Bookings that get the new e-mail address
customer-email-limit = One confirmation changes at most 100 bookings per venue. After it, enter the same e-mail address again for the others.
customer-email-renewals = Season ticket renewals always get it.
customer-email-accounts = Bookings made with an account keep the account’s e-mail address. The customer changes it in their account.
customer-email-send = Send link and show code
customer-fault-no-mail = This site sends no e-mail, so a new e-mail address cannot be confirmed.
customer-fault-bookings = Choose only the customer’s own bookings that were made without an account.
customer-fault-account = No booking would get this e-mail address. Bookings made with an account keep the account’s e-mail address. Ask the customer to change it in their account.
customer-pending = Waiting for confirmation
customer-pending-until = Valid until
customer-pending-words = Give this code to the customer in person, by phone or by letter. Never e-mail it to the new address. They enter it on the page that our e-mail links to.
customer-pending-cancel = Discard this e-mail address
customer-search = Name, e-mail address or phone number
customer-search-none = No other customer matches.
customer-merge = Merge with another customer
customer-merge-lead = Use this if { $name } is listed twice.
customer-merge-with = Merge with { $name }
customer-merge-words = All bookings then belong to one customer, who keeps the e-mail addresses, phone numbers and notes of both. The name that you choose replaces the other on bookings, renewals, reservations and tickets. A postal address that you do not choose is deleted. Nothing is sent, and a merge cannot be undone.
customer-merge-too-long = Together, the two notes are too long. Shorten one of them, and then merge the customers.
customer-merge-confirm = Merge customers
customer-move = Move to another customer
customer-move-lead = Booking { $number } belongs to { $name }.
customer-move-lead-renewal = This renewal belongs to { $name }.
customer-move-to = Move to { $name }
customer-move-words = The rest of the purchase and its season ticket move too. The buyer, tickets and links stay the same, and nothing is sent.
customer-move-confirm = Move
customer-separate = Create a separate customer
customer-separate-words = Is { $name } a different person who only shares the e-mail address?
customer-erase = Erase customer
customer-erase-records = Bookings, renewals and reservations
customer-erase-renewal = The renewal will be deleted.
customer-erase-reservation = The reservation will be canceled.
customer-erase-other-name = Bookings under the name { $name } only share the e-mail address, so they are not erased. If this is the same person, merge the two first.
customer-erase-other-payer = Paid by { $name }, whose data stays.
customer-upcoming = { $count ->
    [one] { $count } upcoming ticket
   *[other] { $count } upcoming tickets
}
customer-erase-words = This deletes the details above, and removes the customer’s name, e-mail address, answers and marketing consent from their bookings and received tickets. It also deletes their support conversations about your events and their entries on your waiting lists. Amounts stay in your books. You cannot undo this.
customer-erase-tickets = { $count ->
    [one] { $count } upcoming ticket stays valid, but you can no longer find it by name or notify the customer.
   *[other] { $count } upcoming tickets stay valid, but you can no longer find them by name or notify the customer.
}
customer-erase-seats = { $count ->
    [one] { $count } seat that is kept for a renewal goes on sale.
   *[other] { $count } seats that are kept for a renewal go on sale.
}
customer-erase-limited = This covers only your venues. To erase the customer everywhere, ask an owner instead.
customer-retained-contact = A booking with an open payment, refund or dispute keeps its name and e-mail address until that is settled.
customer-retained-invoice = Issued invoices keep their recipient until their legal retention period ends.
customer-retained-count = The tickets count toward the ticket limit under a pseudonym until the sale ends.
customer-erase-counts = Everything that is erased
customer-remaining = Data that stays
customer-remaining-name = Records under the name { $name } stay, because they only share the e-mail address.
customer-remaining-duplicate = Another customer, { $name }, has the same phone number or postal address. That customer’s data stays. If this is the same person, erase that customer too.
customer-remaining-unnamed = { $count ->
    [one] { $count } waiting list entry, ticket or conversation without a name stays, because several people share the e-mail address.
   *[other] { $count } waiting list entries, tickets or conversations without a name stay, because several people share the e-mail address.
}
customer-remaining-payers = Bookings that another person has paid keep that person’s data.
customer-remaining-account = An account and other sellers’ records are not yours to erase. The customer can erase them on this site.
customer-remaining-copies = Backups keep a copy until they expire, and the payment provider keeps its own records. Opt-outs stay under a pseudonym, so that they still apply. Hashes of the name with the contact details stay indefinitely, so that your imports leave the customer out.
customer-erase-confirm = Erase permanently
customer-erased = Customer erased
customer-erased-words = The customer’s data was erased. Any data that must be retained for now is erased automatically later.
customer-unknown = Customer not found
customer-unknown-words = The customer may have been erased, or may belong to a venue or organization that you cannot access.
confirm-email-title = Confirm your e-mail address
confirm-email-words = Enter the six-digit code that the staff of { $seller } gave you.
confirm-email-code = Code
confirm-email-submit = Confirm
confirm-email-digits = The code has six digits.
confirm-email-wrong = { $count ->
    [one] The code is incorrect. You have { $count } attempt left.
   *[other] The code is incorrect. You have { $count } attempts left.
}
confirm-email-done = Your e-mail address is confirmed
confirm-email-done-words = E-mails about your bookings now go to this address. Your tickets and links stay valid.
confirm-email-kept = The organizer now has this e-mail address. Bookings made with an account, and any that staff did not select, keep their previous one. If you have an account, change its e-mail address there. Your tickets and links stay valid.
confirm-email-partial = Some of your bookings could not be updated, and still have the old e-mail address. Ask the box office to send you a new link. Your tickets stay valid.
confirm-email-find = Get the links to my bookings
email-confirm-customer-words = The staff of { $seller } entered this e-mail address for a customer. If that is you, open the link within a week and enter the code that they gave you.
email-confirm-customer-action = Enter the code
email-confirm-customer-foot = If you did not expect this e-mail, ignore it. Without the code, this e-mail address is not used.
email-subscriber-canceled = Tickets of your season ticket were canceled for this date.
email-subscriber-payer = Another person paid for your season ticket. Ask them about the tickets and any refund.
email-subscriber-foot = You are receiving this e-mail because you are the subscriber.
