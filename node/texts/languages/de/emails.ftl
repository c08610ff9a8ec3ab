# Was Menschen per E-Mail geschrieben wird.

# $title: der Veranstaltung, hier und unten.
letter-booked = Ihre Tickets: { $title }
letter-booked-words = Ihre Tickets liegen als PDF bei und lassen sich auch über den Link unten öffnen. Zeigen Sie sie am Eingang, auf dem Handy oder auf Papier.
letter-unfulfilled = Keine Tickets: { $title }
letter-unfulfilled-words = Wir konnten Ihnen die bezahlten Tickets nicht geben. Sie bekommen alles zurück und müssen nichts tun.
letter-unpaid = Zahlung fehlgeschlagen: { $title }
letter-unpaid-words = Ihre Zahlung ist nicht zustande gekommen, deshalb haben Sie keine Tickets. Was Ihre Bank dafür reserviert hat, gibt sie automatisch wieder frei.
letter-cancelled = Tickets storniert: { $title }
# $places: sections, rows and seats.
letter-kept = Sie behalten: { $places }.
email-canceled-seats = Storniert: { $places }.
email-your-seats = Ihre Tickets:
email-seats-on-date = Tickets an diesem Termin:
email-seat-transferred = { $seat } (übertragen)
email-other-dates = { $count ->
    [one] Ihre Tickets für den anderen Termin bleiben gültig.
   *[other] Ihre Tickets für die anderen { $count } Termine bleiben gültig.
}
email-remaining-canceled = Ihre Tickets für die folgenden Termine sind storniert.
email-subscription-ended = Ihr Abonnement ist beendet. Ihre Plätze werden daher nicht für die nächste Spielzeit reserviert.
email-invoice-credited = Ihre Rechnung verringert sich um { $amount }.
email-invoice-due = Offener Betrag: { $amount }
email-invoice-due-for = Offener Betrag der Rechnung für { $item }: { $amount }
email-exchanged-from = Diese Tickets ersetzen Ihre Tickets für { $performance }. Die umgetauschten Tickets sind nicht mehr gültig.
email-exchanged-codes = Verwenden Sie für diesen Termin die Codes in dieser E-Mail.
email-greeting = Guten Tag, { $name }!
email-greeting-unnamed = Guten Tag!
email-total-before-fee = Summe ohne Bestellgebühr
letter-off = Abgesagt: { $title }
# $reason: in den Worten des Veranstalters.
letter-off-words = Der Veranstalter schreibt: { $reason }
letter-refunded = Ihre Erstattung: { $title }
# $amount: mit Währung.
letter-refund-words = Wir erstatten { $amount } auf Ihr Zahlungsmittel. Die Gutschrift kann einige Tage dauern.
email-refund-sum = Die Erstattung beträgt insgesamt { $amount }.
email-donation-refunded = Auch Ihre Spende ({ $name }) wird erstattet: { $amount }. Eine Spendenbescheinigung gilt für diesen Betrag nicht mehr.
email-refund-source = Aus Ihrer Zahlung für die Buchung { $number }:
letter-refund-held = Ihnen stehen { $amount } zu. Die Erstattung wartet, bis Ihre Bank über den Widerspruch gegen diese Zahlung entschieden hat. Gibt die Bank Ihnen das Geld zurück, senden wir es nicht noch einmal.
letter-refund-dropped = Ihre Erstattung von { $amount } wird mit Geld verrechnet, das Sie bereits zurückerhalten haben. Einen etwaigen Rest sehen Sie in Ihrer Buchung.
letter-refund-transfer = Ihnen stehen { $amount } zu. Der Veranstalter überweist den Betrag. Bitte nennen Sie der Kasse Ihre Bankverbindung und Buchungsnummer.
letter-refund-invoice-unknown = Dieser Buchung werden { $amount } gutgeschrieben. Haben Sie noch nicht bezahlt, verringert sich Ihre Rechnung um diesen Betrag, und es wird nichts erstattet. Haben Sie bezahlt und das Geld noch nicht zurück, wenden Sie sich bitte an die Kasse oder den Wiederverkäufer.
letter-refund-paid-otherwise = Der Veranstalter hat Ihnen { $amount } auf anderem Weg gezahlt, etwa per Überweisung. Kommt das Geld nicht an, wenden Sie sich bitte an uns.
letter-refund-sent = Erstattung gesendet: { $title }
letter-refund-failed = Ihre Erstattung ist fehlgeschlagen: { $title }
letter-refund-failed-words = Wir konnten { $amount } nicht auf Ihr Zahlungsmittel erstatten.
letter-refund-still-owed = Das Geld steht Ihnen weiterhin zu. Der Veranstalter sendet es erneut oder vereinbart mit Ihnen einen anderen Weg.
letter-invoice-reduced = Ihre Rechnung verringert sich um den Preis der stornierten Tickets. Offen sind noch { $amount }.
letter-invoice-cleared = Ihre Rechnung verringert sich um den Preis der stornierten Tickets. Es ist nichts mehr zu zahlen, und für diese Tickets wird nichts erstattet.
letter-charged-back = Nach Rückbuchung storniert: { $title }
letter-charged-back-words = Ihre Bank hat eine Zahlung zurückgebucht. Deshalb sind die damit bezahlten, unbenutzten Tickets storniert.
email-dismissed = Bitte prüfen Sie Ihre Buchung { $number }
email-dismissed-kind = Verlorene Änderungen
email-dismissed-loss = Nach einem Systemausfall mussten wir einen früheren Datenstand wiederherstellen. Diese Buchung oder ihre letzten Änderungen, etwa eine Zahlung, ein Umtausch, eine Stornierung oder eine Ticketweitergabe, konnten nicht übernommen werden. Tickets, die Sie dabei erhalten haben, gelten nicht mehr.
email-dismissed-advice = Über den Link in Ihrer ersten Bestätigung sehen Sie, welche Tickets gelten. Wenn Sie bezahlt, aber weder Tickets noch eine Erstattung haben, wenden Sie sich mit der Buchungsnummer an den Veranstalter.
email-lost-payment = Ihre Buchung { $number } ging verloren und wird erstattet
email-lost-payment-loss = Es tut uns leid: Durch einen Systemausfall ging diese Buchung verloren, ebenso alles, was Sie mit derselben Zahlung gekauft haben. Diese Tickets und Gutscheine gelten nicht mehr. Bitte buchen Sie erneut.
email-lost-payment-refund = Wir erstatten Ihre Zahlung von { $amount } auf das ursprüngliche Zahlungsmittel. Falls Sie auch einen Gutschein oder eine Mehrfachkarte eingelöst haben, wurde davon nichts abgebucht.
email-payment-link = Bezahlen Sie Ihre Tickets: { $title }
email-payment-link-words = Die Kasse hat diese Tickets für Sie reserviert. Wenn Sie bis { $when } nicht bezahlen, gehen sie zurück in den Verkauf.
email-payment-link-action = Jetzt bezahlen
email-payment-link-foot = Wenn Sie diese Tickets nicht bestellt haben, können Sie diese E-Mail ignorieren.
email-reservation-canceled-words = Die Kasse hatte für diese Vorstellung Tickets für Sie reserviert. Sie wurden Ihnen nicht berechnet und können nicht mehr bezahlt werden. Enthält Ihr Zahlungslink weitere Vorstellungen, gilt er für diese weiter.
letter-reissued = Ihre neuen Tickets: { $title }
letter-reissued-words = Die Bank hat die Rückbuchung aufgehoben, Ihre Tickets gelten also wieder. Sie haben neue Codes; frühere Exemplare gelten nicht mehr.
letter-blocked = Ticket gesperrt: { $title }
letter-blocked-words = Die Zahlung wurde bei der Bank des Käufers angefochten. Tickets aus diesem Kauf gelten erst wieder, wenn die Bank die Zahlung bestätigt.
letter-valid-again = Ihr Ticket gilt wieder: { $title }
letter-valid-again-words = Die Anfechtung der Zahlung ist beendet, und Ihr Ticket gilt wieder. Der Code kann sich geändert haben; verwenden Sie daher kein früheres Exemplar.
letter-holder-cancelled-words = Dieses Ticket wurde storniert und gilt nicht mehr. Eine Erstattung geht an den Käufer.
letter-holder-free-canceled = Dieses Ticket wurde storniert und gilt nicht mehr.
letter-moved = Neuer Termin: { $title }
# $before: Datum und Uhrzeit.
letter-moved-words = Geplant war { $before }.
letter-moved-valid = Ihre Tickets bleiben gültig.
letter-moved-scanned = Tickets, die am Einlass nicht gescannt wurden, bleiben gültig. Ein gescanntes Ticket gilt als benutzt und lässt sich nicht stornieren, solange der Veranstalter den Scan nicht zurücknimmt. Der Link unten zeigt, ob Ihre Tickets benutzt sind.
letter-moved-unused-terms = Für unbenutzte Tickets gilt: { $terms }
notification-moved-valid = Unbenutzte Tickets bleiben gültig.
letter-venue-changed = Änderung am Veranstaltungsort: { $title }
letter-venue-address = Die Anschrift des Veranstaltungsorts lautet jetzt { $address }.
letter-venue-time-zone = Die Zeitzone des Veranstaltungsorts wurde geändert. Auf Ihren bisherigen Tickets steht deshalb möglicherweise eine andere Uhrzeit. Beginn: { $when }
letter-venue-changed-words = Ihre Tickets bleiben gültig.
letter-see-booking = Zur Buchung
email-resubscribe = E-Mails dieses Veranstalters wieder einschalten
email-storefront = Weitere Veranstaltungen
letter-foot = Sie bekommen diese E-Mail, weil diese Adresse bei der Buchung angegeben wurde.
letter-password = Neues Passwort wählen
letter-password-words = Für Ihr Konto wurde ein neues Passwort angefordert. Der Link gilt eine Stunde lang und nur einmal.
letter-password-foot = Wenn Sie das nicht waren, müssen Sie nichts tun: Ihr Passwort bleibt, wie es ist.
letter-bookings = Ihre Buchungen
letter-bookings-words = Hier sind die Buchungen und Tickets zu Ihrer Adresse. Wer diese Links kennt, kann die Tickets nutzen.
letter-bookings-more = Aufgeführt sind nur die neuesten. Um alle Ihre Buchungen zu sehen, melden Sie sich mit dieser E-Mail-Adresse an oder erstellen Sie damit ein Konto.
letter-bookings-foot = Sie bekommen diese E-Mail, weil jemand nach Buchungen mit dieser Adresse gesucht hat.

forgotten-password = Passwort vergessen?
forgotten-password-words = Wir schicken Ihnen einen Link, mit dem Sie ein neues wählen.
choose-password = Neues Passwort wählen
password-was-reset = Ihr Passwort wurde geändert.
find-bookings = Buchungen finden
find-bookings-words = Wir schicken Ihnen Links zu allem, was mit Ihrer Adresse gebucht wurde.
write-to-me = E-Mail schicken
look-into-mail = Wenn wir diese Adresse kennen, ist eine E-Mail unterwegs. Sehen Sie auch im Spam-Ordner nach.
ask-again = Neuen Link anfordern

letter-address = Bestätigen Sie Ihre Adresse
letter-address-sent = Wir haben Ihnen eine E-Mail mit einem Link geschickt.
letter-address-words = Es gibt ein Konto mit dieser Adresse. Wenn es Ihres ist, folgen Sie dem Link und melden Sie sich an. Der Link gilt eine Woche lang und nur einmal.
letter-address-foot = Wenn Sie bei uns kein Konto haben, können Sie diese E-Mail ignorieren.
letter-address-change = Ihre E-Mail-Adresse wird geändert
letter-address-change-words = Jemand, der angemeldet ist, hat darum gebeten. Wenn Sie es nicht waren, behalten Sie diese Adresse und wählen Sie ein neues Passwort: Damit werden alle abgemeldet. Wenn Sie diese Adresse bestätigt hatten, geht das bis eine Woche nach der Änderung.
letter-address-change-foot = Wenn Sie es waren, können Sie diese E-Mail ignorieren.
email-password-changed = Ihr Passwort wurde geändert
email-password-changed-text = Wenn Sie das selbst getan oder veranlasst haben, müssen Sie nichts tun. Andernfalls wählen Sie sofort ein neues Passwort: Damit werden alle Geräte abgemeldet.
letter-sign-in = Neue Anmeldung bei Ihrem Konto
letter-sign-in-words = Jemand hat sich mit einem Gerät angemeldet, das wir bei Ihrem Konto noch nicht gesehen haben. Wenn Sie es nicht waren, wählen Sie ein neues Passwort: Damit werden alle abgemeldet.
letter-sign-in-foot = Wenn Sie es waren, können Sie diese E-Mail ignorieren.
