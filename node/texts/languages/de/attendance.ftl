# Attendance in the sales report, and the scans of a rescheduled performance.

report-title-attendance = Besuch
report-about-attendance = Nach dem Tag der Vorstellung. Nicht Erschienene werden nach ihrem Ende gezählt, und nur, wenn ein Ticket gescannt wurde. Eine Vorstellung erscheint, sobald sie beginnt oder ein Ticket eingelassen wird.
report-column-starts-at = Beginn
report-column-admitted = Eingelassen
report-column-no-shows = Nicht erschienen
attendance-since = Diese Zahlen beginnen am { $date }. Für frühere Vorstellungen wählen Sie einen Zeitraum oder nutzen Sie den Download.
attendance-partial = Einige Vorstellungen fehlen, weil ihr Veranstaltungsort nicht erreichbar ist.
attendance-too-long = Der Zeitraum hat zu viele Vorstellungen. Wählen Sie einen kürzeren.
attendance-download = Besuchszahlen herunterladen (CSV)

scans-earlier = { $count ->
    [one] { $count } Ticket wurde für den früheren Termin gescannt. Es gilt am neuen Termin als benutzt.
   *[other] { $count } Tickets wurden für den früheren Termin gescannt. Sie gelten am neuen Termin als benutzt.
}
scans-undo = Diese Scans zurücknehmen
scans-undo-hint = Nehmen Sie die Scans zurück, wenn die Gäste nach Hause gegangen sind. Ihre Tickets gelten dann wieder, und Käufer können sie stornieren.
scans-undo-refunds = Die Erstattungen können dann { $amount } erreichen.
scans-ask-venue = Nur das Team des Veranstaltungsorts kann Scans zurücknehmen, wenn es Bestellungen bearbeiten darf.
scans-reschedule-words = Unbenutzte Tickets bleiben für den neuen Termin gültig. Käufer können sie zwei Wochen lang, längstens bis zum Beginn, gegen volle Erstattung stornieren.
scans-undone = Die Scans wurden zurückgenommen.
scans-kept = Die Scans wurden zurückgenommen, außer bei Tickets, die später am Ausgang gescannt wurden oder zu viele zurückgenommene Scans haben.
