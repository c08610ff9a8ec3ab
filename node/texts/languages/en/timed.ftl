# Scheduled messages to ticket holders, and the waitlist.

org-timed = Scheduled messages
org-timed-written = Scheduled
# A time follows.
org-timed-next = Next:
org-timed-reach = { $count ->
    [one] currently 1 recipient
   *[other] currently { $count } recipients
}
org-timed-never = No upcoming performance matches this message.
org-timed-dates = { $count ->
    [one] For one performance
   *[other] For { $count } performances
}
org-timed-delete = Delete
org-timed-another = New message
org-timed-when = When to send
org-timed-days = Days
org-timed-side = Before or after
org-timed-before = before the performance
org-timed-after = after the performance
org-timed-time = Time
org-timed-hint = In the venue’s time zone; 0 days means on the day. The message moves with a rescheduled performance and is not sent for a canceled one. People who buy after it is sent do not receive it.
org-timed-same-day = On the day
org-timed-days-before = { $count ->
    [one] One day before
   *[other] { $count } days before
}
org-timed-days-after = { $count ->
    [one] One day after
   *[other] { $count } days after
}
org-timed-for = Performances
org-timed-all-dates = All performances of the event, including those added later
org-timed-holders = Ticket holders
org-timed-buyers = Buyers
org-timed-categories = Price categories
org-timed-categories-hint = Leave all unchecked to include every category.
org-reminder = Reminder (hours before the start)
org-reminder-hint = 24 (the default) is the day before; 72 is three days before; 0 reminds only people who ask for it.
org-visitor-note-hint = Appears in the confirmation, on the ticket and in the reminder, for example which entrance to use. Plain text, up to { $count } characters. Only your team and ticket holders see it.

letters-returns = Tickets that you are waiting for
# $title: of the event.
letter-returned = Tickets are available: { $title }
letter-returned-words = There are tickets for the date that you asked about. We notify several people for each ticket: first come, first served.
letter-returned-foot = You are receiving this e-mail because you asked to hear when there are tickets. These e-mails stop when you buy.
letter-waitlist-cancelled-foot = You are receiving this e-mail because you were waiting for tickets. The waiting list is now closed.
letter-returned-see = Choose tickets
org-letter-returned = Tickets available

box-office-only = Box office only
box-office-only-words = The venue is offline right now, so tickets are only sold at its box office.
box-office-only-map = The map shows the last known availability.
box-office-only-tell = Tell me when I can book online
returns-words = Join the waiting list and we will e-mail you if tickets are returned, in the order people joined.
returns-tell = Join the waiting list
returns-asked = We will e-mail you if tickets become available. If you unsubscribed from these e-mails, turn them back on with the link at the bottom of an earlier one, or under Notifications in your account.
remind-heading = Get a reminder
remind-words = We will e-mail you shortly after the sale begins, if tickets are left.
remind-me = Remind me

problem-messages-enough = Too many messages for that day
problem-messages-enough-words = You can schedule up to three messages for the same day before or after a performance. Edit one of them, or choose another day.
problem-not-sold-out = Tickets are still available
problem-not-sold-out-words = This date is not sold out: choose your tickets.
problem-line-full = The waiting list is full
problem-line-full-words = Check back later, or choose another date.
