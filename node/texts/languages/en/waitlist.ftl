# The waitlist on which parties are offered seats.

waitlist-heading = Wait for tickets
waitlist-words = Join the waiting list. When enough tickets become available, we hold them for you and e-mail you, in the order people joined.
waitlist-privacy = The organizer can see your e-mail address on this list.
waitlist-size = Number of people
waitlist-category = Price category
waitlist-any-category = Any category
waitlist-apart = We can sit apart
waitlist-party-together = { $count ->
    [one] { $count } ticket
   *[other] { $count } tickets, together
}
waitlist-party-apart = { $count ->
    [one] { $count } ticket
   *[other] { $count } tickets, together or apart
}
waitlist-inbox = Check your inbox
waitlist-inbox-words = We sent you an e-mail. Open its link within 24 hours to take your place on the waiting list.
waitlist-confirm = Confirm your place
waitlist-confirm-words = Joining is free, and you do not have to buy the tickets that we offer you.
waitlist-replace-words = You are already on this list with another request. If you confirm, this request replaces it, and you move to the end of the list.
waitlist-joined = You are on the waiting list
waitlist-joined-words = When it is your turn and enough tickets are available, we hold them for you and e-mail you. The list closes an hour before the start, or when sales end.
waitlist-manage = View or leave the waiting list
waitlist-leave = Leave the waiting list
waitlist-leave-words = If you leave, you lose your place. If you join again, you start at the end of the list.
waitlist-left = You have left the waiting list
waitlist-left-words = Any tickets that we held for you go to the next people waiting.
waitlist-offer = Tickets are held for you
waitlist-offer-words = It is your turn on the waiting list. You can change the ticket types at checkout. If you decline or the deadline passes, you leave the list and the tickets go to the next people waiting.
waitlist-total = Total: { $total }
waitlist-deadline = Held until { $when }
waitlist-accept = Buy these tickets
waitlist-decline = Decline the offer
waitlist-decline-words = The tickets go to the next people waiting, and you lose your place on the list. This cannot be undone.
waitlist-checkout = These tickets are your offer from the waiting list.
waitlist-view-offer = View the offer
waitlist-own-entries = Waiting lists
waitlist-status-waiting = Waiting
waitlist-status-offered = Held for you
email-waitlist-confirm = Confirm your place on the waiting list: { $title }
email-waitlist-confirm-words = Open the link within 24 hours to join the waiting list. If you did not ask for this, ignore this e-mail.
email-waitlist-joined = You are on the waiting list: { $title }
email-waitlist-offer = Tickets are held for you: { $title }
email-waitlist-foot = You are receiving this e-mail because your e-mail address was entered for a waiting list. Do not forward it: anyone can use its links.
org-waitlist = Waiting list
org-waitlist-notify = Notify people of available tickets
org-waitlist-offers = Hold available tickets for waiting parties
org-waitlist-hint = Tickets are held for up to 12 hours for the first party that fits. Switching back to notifications removes the waiting parties.
org-waitlist-parties = Waiting parties
org-waitlist-lead = Tickets that become available are offered to the first waiting party that fits.
org-waitlist-off = This event only notifies people of available tickets. To hold them for waiting parties, change the waiting list setting of the event.
org-waitlist-seats = Requested tickets
org-waitlist-apart = Can sit apart
org-waitlist-waiting = Waiting
org-waitlist-offered = Tickets held until { $until }
org-waitlist-notified = People to notify of available tickets
org-waitlist-since = Waiting since
org-waitlist-nobody = Nobody is waiting for a notification.
org-waitlist-more-people = More people
org-waitlist-unavailable = The server that sells this performance cannot read this list.
org-waitlist-more = More parties
problem-waitlist-queue-first = The waiting room comes first
problem-waitlist-queue-first-words = Tickets that become available go to the visitors in the waiting room. You can join the waiting list once the performance is sold out.
problem-waitlist-duplicate = You are already on the waiting list
problem-waitlist-duplicate-words = You joined with another e-mail address, or another spelling of this one. To change your request, first leave the list with the link in our e-mail.
problem-waitlist-closed = The waiting list is closed
problem-waitlist-closed-words = Tickets are not held for waiting parties for this performance.
problem-waitlist-entry-ended = This link is no longer valid
problem-waitlist-entry-ended-words = The link or its offer has expired, the tickets were bought or declined, or the waiting list has closed. While the list is open, you can join again.
problem-waitlist-offers-pending = The waiting list comes first
problem-waitlist-offers-pending-words = Available tickets are being offered to people on the waiting list. Try again in a few seconds.
