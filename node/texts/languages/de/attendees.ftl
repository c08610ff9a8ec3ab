# Names on tickets, for buyers.

attendees-title = Namen auf den Tickets
attendees-ticket = Ticket { $number }
attendees-until = Sie können die Namen bis { $until } ändern.
attendees-final = Nach der Bestellung kann nur der Veranstalter die Namen ändern.
attendees-package = Jeder Name gilt für alle Termine.
attendees-missing = Geben Sie für jedes Ticket einen Namen ein.
attendees-change = Namen ändern
attendees-save = Namen speichern
attendees-back = Zurück zur Buchung
attendees-reprint = Die Codes bleiben gültig. Wenn Sie ein Ticket gedruckt oder heruntergeladen haben, laden Sie es mit dem neuen Namen erneut.
attendees-locked = Die Namen auf diesen Tickets lassen sich online nicht ändern. Bitte wenden Sie sich an den Veranstalter.
attendees-no-transfers = Die Tickets können nicht weitergegeben werden.
attendees-given-terms = Zum Stornieren wenden Sie sich an den Veranstalter. Eine Erstattung geht an die Person, die das Ticket gekauft hat.
problem-name-locked = Dieser Name lässt sich nicht ändern
problem-name-locked-words = Die Frist ist abgelaufen, oder das Ticket wurde benutzt, weitergegeben oder storniert.
problem-transfers-disabled = Dieses Ticket lässt sich nicht weitergeben
problem-transfers-disabled-words = Der Veranstalter erlaubt für diese Veranstaltung keine Weitergabe.
art-transfer-policy = Manche Veranstaltungen erlauben keine Weitergabe; in Ihrer Buchung fehlt dann die Schaltfläche. Steht auf jedem Ticket ein Name, wählen Sie in Ihrer Buchung vor der Frist des Veranstalters „Namen ändern“.

# The back office.

attendees-staff-lead = Ein Ticket ohne Namen zeigt den Namen der Person, die es besitzt. Die Codes bleiben gültig, und es wird keine E-Mail gesendet.
attendees-staff-none = Diese Bestellung hat kein Ticket, das einen Namen erhalten kann.
attendees-staff-locked = Dieses Ticket wurde benutzt oder gilt nicht mehr. Sie können den Namen nur noch entfernen.
policy-title = Namen und Weitergabe
policy-names = Name auf den Tickets
policy-names-buyer = Name der kaufenden Person
policy-names-each = Für jedes Ticket einen Namen abfragen
policy-names-hint = Die Namen erscheinen auf den Tickets, am Einlass und im Export.
policy-deadline = Frist für Namensänderungen (Stunden vor Beginn)
policy-deadline-hint = Bei 0 lassen sich Namen bis zum Beginn ändern. Für Ihr Team gilt keine Frist.
policy-transfers = Weitergabe von Tickets
policy-transfers-on = Kaufende können Tickets weitergeben
policy-transfers-off = Nur Ihr Team kann Tickets weitergeben
policy-transfers-hint = Begonnene Weitergaben lassen sich weiterhin annehmen. Bis zur Frist für Namen lässt sich ein Ticket auch durch eine Namensänderung weitergeben.
