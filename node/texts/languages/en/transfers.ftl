# Ticket transfers. $name and $holder are names, sometimes followed by an e-mail address in parentheses.

# For the sender.
give-away = Transfer ticket
their-email = Their e-mail
their-name = Their name
give-hint = You will get a link to send them. The ticket is theirs once they accept. Your current code stops working immediately.
give-this-ticket = Start transfer
offered-to = Offered to { $name }
given-to = Transferred to { $holder }
waits-for = Waiting for { $name } to accept
waits-hint = Until then the ticket cannot be used, and you can cancel the transfer.
send-link-to = Send this link to { $name }
copy-link = Copy
link-copied = Copied
link-hint = Whoever opens it first can take the ticket.
link-is-written = We will also e-mail them the link.
write-to = Write to { $email }
offer-mail-subject = A ticket for you
call-back = Cancel transfer
transfer-cancel-hint = If you cancel the transfer, the link stops working and the ticket gets a new code.
transfer-canceled = The transfer was canceled
transfer-canceled-words = The ticket has a new code. Its code in earlier e-mails, PDFs and printouts no longer works.
transfer-new-pdf = Download the new PDF

# For the buyer, when cancelling.
cancel-given = { $name } has this ticket and will lose it.
cancel-offered = Offered to { $name }, who will no longer be able to accept it.

# For the recipient.
somebody = Somebody
ticket-from = A ticket from { $name }
gives-you-a-ticket = { $name } has sent you a ticket
accept-into-account = The ticket will be added to your account:
accept-sign-in = [Sign in] to keep the ticket in your account, or accept it as a guest.
email-hint-holder = We will let you know if anything changes.
accept-ticket = Accept the ticket
accepting-now = Accepting…
accept-hint = You will get a new code that only you can see. After that, { $name } cannot take the ticket back, and this link stops working.
link-is-spent = This link is no longer valid
link-is-spent-words = A ticket link can only be used once.
link-spent-accepted = If you accepted the ticket, it is in your bookings, or at the link that you were shown then.
link-spent-called-back = If not, the sender took it back or gave it to somebody else. Ask them for a new link.

# A transferred ticket.
ticket-of = Ticket: { $title }
your-ticket = Your ticket
ticket-valid = Valid
ticket-on-offer = Not accepted yet
given-to-you = Transferred to you
given-to-you-by = Transferred to you by { $name }
have-as-guest = You accepted this ticket as a guest, and this browser remembers it. On another device, use [this link]. Keep it private.
given-ticket-cancelled = This ticket was canceled. It is no longer valid; any refund goes to the buyer.
given-terms = To have this ticket canceled, transfer it back to the buyer, who gets any refund. You can also pass it on to somebody else.
print-receipt = Print on a receipt roll
printed-given = Any refund goes to the buyer of this ticket.
printed-given-by = This ticket was transferred by { $name }. Any refund goes to its buyer.

# E-mails to the recipient or holder. $title: the event's title.
letter-offered = A ticket for you: { $title }
letter-offered-words = { $name } has sent you a ticket. Accept it to make it yours.
letter-offered-foot = You are receiving this e-mail because somebody sent a ticket to this address. If you do not want it, you can ignore this message.
letter-given = Your ticket: { $title }
ticket-number = Ticket number
