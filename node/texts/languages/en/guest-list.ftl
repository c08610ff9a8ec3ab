# The guest list of a performance.

guests-title = Guest list
guests-add = Add guests
guests-lines = Guests
guests-lines-hint = One guest per line, such as “Ana Ruiz”, “Ana Ruiz +2” or “Ana Ruiz, 3”. You can paste a spreadsheet with its header row. Add an e-mail address to send the tickets.
guests-note = Note
guests-preview = Preview
guests-confirm = Add to the guest list
guests-result = Result
guests-new = { $count ->
    [one] { $count } new guest
   *[other] { $count } new guests
}
guests-status-new = New
guests-similar = Possible duplicate of { $name }
guests-status-listed = Already on the list
guests-status-repeated = Duplicate, skipped
guests-status-left-out = Leave out
guests-status-invalid-name = Name missing or too long
guests-status-invalid-quantity = Quantity unclear or too high
guests-status-invalid-email = Invalid e-mail address
guests-doubtful = Check this line
guests-doubts = The marked lines may have been misread. Decide on each one, or correct the list and preview it again. In a spreadsheet, use the headings “Name” and “Tickets” or “Plus ones”.
guests-doubt-quantity = The quantity may be different.
guests-doubt-several-guests = This may be several guests.
guests-doubt-remark = This may be a heading or contain a remark.
guests-doubt-shifted-cells = The cells do not match the columns.
guests-doubt-long-number = A long number was not read as a quantity.
guests-unread = Not read: { $parts }
guests-decide = Choose…
guests-decide-add = Add as shown
guests-ignored = These titles, columns and totals were not read: { $parts }
guests-listed-with = Already on the list with { $tickets }
guests-quantities-kept = The quantities of listed guests do not change. For fewer tickets, cancel some in the guest’s order. For more, add a line with a different name, or use this form with the guest’s e-mail address:
guests-too-few-tickets = { $count ->
    [0] No tickets are left. Shorten the list, or make more tickets available.
    [one] Only one ticket is left. Shorten the list, or make more tickets available.
   *[other] Only { $count } tickets are left. Shorten the list, or make more tickets available.
}
guests-fault-lines = Correct the lines that the preview marks.
guests-fault-undecided = Add or leave out each line that the preview marks.
guests-fault-count = Enter between 1 and { $most } guests at a time.
guests-fault-tickets = Add at most { $most } tickets at a time.
guests-added = { $count ->
    [one] { $count } guest was added.
   *[other] { $count } guests were added.
}
guests-count = { $count ->
    [0] No guests yet
    [one] { $count } guest
   *[other] { $count } guests
}
guests-arrived = Arrived
guests-arrived-of = Arrived: { $arrived } of { $tickets }
guests-remove = Remove
guests-remove-words = Removing a guest cancels their unused tickets.
guests-removed = The guest’s unused tickets were canceled.
guests-canceled = These guests’ tickets were canceled with the performance. Guests without an e-mail address were not notified, so contact them yourself.
