# Names on tickets, for buyers.

attendees-title = Names on the tickets
attendees-ticket = Ticket { $number }
attendees-until = You can change the names until { $until }.
attendees-final = After you order, only the organizer can change the names.
attendees-package = Each name applies to all dates.
attendees-missing = Enter the name of each attendee.
attendees-change = Change names
attendees-save = Save names
attendees-back = Back to the booking
attendees-reprint = The codes stay valid. If you printed or downloaded a ticket, get a new copy with the new name.
attendees-locked = The names on these tickets cannot be changed online. Please contact the organizer.
attendees-no-transfers = Tickets cannot be transferred.
attendees-given-terms = To have this ticket canceled, contact the organizer. Any refund goes to the buyer.
problem-name-locked = This name cannot be changed
problem-name-locked-words = The deadline has passed, or the ticket was used, transferred or canceled.
problem-transfers-disabled = This ticket cannot be transferred
problem-transfers-disabled-words = The organizer does not allow transfers for this event.
art-transfer-policy = Some events do not allow transfers, and your booking then has no such button. If an event has a name on each ticket, choose “Change names” in your booking before the organizer’s deadline.

# The back office.

attendees-staff-lead = A ticket without a name shows its holder’s. The ticket codes stay valid, and no e-mail is sent.
attendees-staff-none = This order has no ticket that can get a name.
attendees-staff-locked = This ticket was used or is no longer valid, so you can only remove its name.
policy-title = Names and transfers
policy-names = Name on the tickets
policy-names-buyer = The buyer’s name
policy-names-each = Ask for each attendee’s name
policy-names-hint = The names appear on the tickets, at the door and in the export.
policy-deadline = Deadline for name changes (hours before the start)
policy-deadline-hint = With 0, buyers can change names until the start. Staff have no deadline.
policy-transfers = Ticket transfers
policy-transfers-on = Buyers can transfer tickets
policy-transfers-off = Only staff can transfer tickets
policy-transfers-hint = Pending transfers can still be accepted. Until the deadline for names, a buyer can also pass a ticket on by changing its name.
