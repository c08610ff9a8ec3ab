# Attendance in the sales report, and the scans of a rescheduled performance.

report-title-attendance = Attendance
report-about-attendance = By the day of the performance. No-shows are counted after its end, and only if a ticket was scanned. A performance appears once it starts or a ticket is checked in.
report-column-starts-at = Start
report-column-admitted = Checked in
report-column-no-shows = No-shows
attendance-since = These figures begin on { $date }. For earlier performances, choose dates or use the download.
attendance-partial = Some performances are missing, because their venue cannot be reached.
attendance-too-long = The period has too many performances. Choose a shorter one.
attendance-download = Download attendance (CSV)

scans-earlier = { $count ->
    [one] { $count } ticket was scanned for the earlier time. It counts as used at the new time.
   *[other] { $count } tickets were scanned for the earlier time. They count as used at the new time.
}
scans-undo = Undo these scans
scans-undo-hint = Undo the scans if the guests went home. Their tickets then admit again, and buyers can cancel them.
scans-undo-refunds = Refunds can then reach { $amount }.
scans-ask-venue = Only the venue’s staff who may edit orders can undo scans.
scans-reschedule-words = Unused tickets stay valid for the new time. Buyers can cancel them for a full refund within two weeks, or until the start if that is sooner.
scans-undone = The scans were undone.
scans-kept = The scans were undone, except for tickets that were scanned out later or have too many undone scans.
