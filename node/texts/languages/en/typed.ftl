# Ambiguous or invalid dates and times.
org-fault-either = { $word } could mean { $one } or { $other }. Enter the one you mean.
org-fault-no-such-day = { $word } is not a valid calendar date.
org-fault-weekday = { $word }: the weekday does not match the date.
org-fault-backward-range = { $word } ends before it begins.
org-fault-outside-period = { $word } is not between the first and the last day. Correct or remove it.
org-fault-span = { $word } looks like a time range. Enter only the start time.
