# Days and times that cannot be read in one way.
org-fault-either = { $word } could mean { $one } or { $other }. Write the one you mean.
org-fault-no-such-day = { $word } is not in the calendar.
org-fault-weekday = { $word }: that date falls on another day of the week.
org-fault-span = { $word } looks like a start and an end. Write only the first time.
