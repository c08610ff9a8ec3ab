# The organizer pages.

org-organize = Dashboard
org-value-add = Hinzufügen
org-value-remove = Diesen Wert entfernen
org-warnings = Vor dem Speichern prüfen
org-input-restored = Dieses Formular zeigt Ihre früheren Eingaben, die möglicherweise noch nicht gespeichert sind.
org-save-anyway = Trotzdem speichern
org-optional = optional
org-save = Speichern
org-back = Abbrechen
org-busy = Einen Moment …
org-more = Die nächsten zeigen
org-edit = Bearbeiten
org-apply = Anwenden
org-find = Suchen
org-done = Erledigt
org-actions = Aktionen
org-status = Status
org-keep = So lassen
org-faults = { $count ->
    [one] Eine Angabe stimmt nicht
   *[other] { $count } Angaben stimmen nicht
}
org-sees-all = Sie sind Betreiber und sehen die Veranstaltungen aller Veranstalter.
org-performance-pages = Seiten dieses Termins
org-venue-pages = Seiten dieser Spielstätte
org-as-customers-see = So sehen es Kunden
org-not-known = Noch nicht bekannt
org-counting = Wird gezählt …
org-key = Kennung
org-key-hint = Für Importe: verhindert Duplikate beim erneuten Import.
org-kind = Art

org-steps-title = In vier Schritten zum ersten Ticket
org-steps-lead = Danach beginnt Ihr Verkauf.
org-step-venue = Eine Spielstätte
org-step-venue-words = Wo es stattfindet: Adresse, Ort und Zeitzone.
org-step-hall = Ein Saal mit Saalplan
org-step-hall-words = Nur für feste Sitzplätze: Zeichnen Sie Reihen und Bereiche und vergeben Sie Preiskategorien.
org-step-event = Eine Veranstaltung
org-step-event-words = Was gezeigt wird: Titel, Mitwirkende, Beschreibung.
org-step-dates = Termine und Preise
org-step-dates-words = Legen Sie einen Termin an, oder wiederholen Sie die Veranstaltung an vielen Tagen.

org-venues = Spielstätten
org-venue-new = Neue Spielstätte
org-venue-make = Spielstätte anlegen
org-venue-about = Die Spielstätte
org-venue-name = Name
org-venue-place = Wo sie liegt
org-venue-delete = Spielstätte entfernen
org-venue-delete-words = Die Spielstätte und ihre Säle werden endgültig entfernt.
org-venue-delete-not = Sie hat Termine oder Gutscheine und kann deshalb nicht entfernt werden.
org-no-venues = Noch keine Spielstätten
org-address = Straße und Hausnummer
org-city = Ort
org-zip = Postleitzahl
org-region = Bundesland oder Region
org-country = Land
org-country-hint = Zwei Buchstaben, etwa DE.
org-time-zone = Zeitzone
org-time-zone-hint = Alle Zeiten dort gelten nach dieser Uhr, etwa Europe/Berlin.
org-convert-times = Anfangszeiten in eine neue Zeitzone umrechnen
org-convert-times-hint = Aus 19:30 in London wird dann 20:30 in Berlin, statt dass es bei 19:30 bleibt.
org-latitude = Breitengrad
org-longitude = Längengrad
org-halls = { $count ->
    [one] Ein Saal
   *[other] { $count } Säle
}
org-places = { $count ->
    [one] Kapazität 1
   *[other] Kapazität { $count }
}
org-halls-title = Säle
org-hall = Saal
org-hall-new = Neuer Saal
org-no-halls = Es gibt noch keinen Saal. Zeichnen Sie den ersten.
org-needs-hall = Zuerst brauchen Sie einen Saal.
org-seats = Sitzplätze
org-standing = Stehplätze
org-capacity = Kapazität
org-categories = Preiskategorien
org-category = Preiskategorie
org-edit-hall = Saal bearbeiten

org-event-new = Neue Veranstaltung
org-event-make = Veranstaltung anlegen
org-event-edit = Veranstaltung bearbeiten
org-event-about = Die Veranstaltung
org-event-people = Mitwirkende
org-event-title = Titel
org-genres = Genres
org-description = Beschreibung
org-performers = Auftretende
org-host = Präsentiert von
org-host-hint = Falls das genannt werden soll.
org-duration = Dauer in Minuten
org-duration-hint = Mit Pausen.
org-duration-overlap = { $when } ({ $hall }) behält das bisherige Ende, weil sich der Termin sonst mit dem nächsten im Saal überschneiden würde.
org-language = Gesprochene Sprache
org-language-hint = Als Kürzel: de, en, es-MX
org-subtitles = Untertitel
org-age-rating = Altersfreigabe
org-age-rating-hint = Wie im jeweiligen Land üblich: FSK 12, PG-13
org-event-delete = Veranstaltung entfernen
org-event-delete-words = { $count ->
    [one] Die Veranstaltung und ihr einziger Termin werden endgültig entfernt. Das geht nur, solange niemand etwas bestellt hat.
   *[other] Die Veranstaltung und ihre { $count } Termine werden endgültig entfernt. Das geht nur, solange niemand etwas bestellt hat.
}

org-dates = { $count ->
    [one] Ein kommender Termin
   *[other] { $count } kommende Termine
}
org-dates-all = { $count ->
    [one] ein Termin
   *[other] { $count } Termine
}
org-dates-title = Termine
org-no-dates = Hier sind keine Termine
org-no-dates-ahead = Keine kommenden Termine.
org-later-dates = Spätere Termine
org-dates-whole = Alle Termine auf einer Seite
org-dates-table = Alle Termine herunterladen (CSV)
org-filter = Welche Termine
org-filter-show = Zeigen
org-filter-from = Ab
org-filter-from-fault = Schreiben Sie einen Tag wie 2026-12-01.
org-show-coming = Kommende
org-show-on-sale = Im Verkauf
org-show-cancelled = Abgesagte
org-show-over = Vergangene
org-show-all = Alle
org-status-cancelled = Abgesagt
org-status-over = Vorbei
org-status-not-yet = Noch nicht im Verkauf
org-status-sale-over = Verkauf beendet
org-status-sold-out = Ausverkauft
org-status-on-sale = Im Verkauf
org-sold-of = { $sold } von { $capacity } verkauft
org-when = Wann
org-where = Wo
org-sold = Verkauft
org-held = Reserviert
org-free = Frei
org-killed = Gesperrt
org-revenue = Einnahmen
org-refunded = Erstattet
org-refunded-elsewhere = Außerdem erstattet: Gebühren und Spenden anderer Termine
org-waiting = Offene Zahlungen
org-tickets = { $count ->
    [one] Ein Ticket
   *[other] { $count } Tickets
}
org-valid-tickets = Gültige Tickets
org-tickets-word = Tickets
org-total = Summe
org-prices = Preise

org-performance-new = Neuer Termin
org-performance-make = In den Verkauf geben
org-performance-edit = Termin bearbeiten
org-performance-delete = Termin entfernen
org-performance-delete-words = Niemand hat Tickets dafür, also kann er endgültig entfernt werden.
org-performances-made = { $count ->
    [one] Ein Termin wurde angelegt.
   *[other] { $count } Termine wurden angelegt.
}
org-when-hint = In der Zeitzone der Spielstätte, { $zone }.
org-starts-at = Beginn
org-doors-at = Einlass
org-on-sale-from = Verkauf ab
org-on-sale-from-hint = Sofort, wenn leer.
org-on-sale-until = Verkauf bis
org-on-sale-until-hint = Bis zum Beginn, wenn leer.
org-on-sale-span = Im Verkauf von { $from } bis { $until }
org-currency = Währung
org-currency-hint = Drei Buchstaben, etwa EUR.
org-concessions = Tarife
org-concessions-hint = Der erste ist der Normalpreis.
org-prices-hint = Geben Sie 0 für ein kostenloses Ticket ein, oder einen Strich (-), wenn Sie es nicht verkaufen.
org-table-update = Tabelle aktualisieren
org-refund-policy = Stornobedingungen
org-refund-policy-hint = Was Sie selbst absagen, wird ganz erstattet, sofern Sie keinen niedrigeren Betrag wählen.
org-refund-hours = Stornierbar bis (Stunden vor Beginn)
org-refund-hours-hint = 24 heißt: bis einen Tag davor. Kostenlose Bestellungen sind bis zum Beginn stornierbar, außer bei einer Gebühr von 100 %.
org-fee = Gebühr in Prozent des Preises
org-fee-hint = Was Sie behalten. 100 heißt, dass nichts zurückgeht.
org-limits = Limits
org-ticket-limit = Tickets pro Kunde
org-ticket-limit-hint = 0 für unbegrenzt.
org-hold-minutes = Reservierungsdauer (Minuten)
org-hold-minutes-hint = Während sich jemand entscheidet.
org-extension-minutes = Einmalige Verlängerung (Minuten)
org-payment-minutes = Mindestzeit zum Bezahlen (Minuten)
org-note-prices = Preise und Grenzen gelten für alles, was danach verkauft wird. Verkaufte Tickets behalten ihren Preis.
org-note-refunds = Auch die Stornoregel gilt für spätere Bestellungen: Jede behält die Regel, unter der sie gekauft wurde.
org-note-times = Es wurden Tickets bestellt. Sehen Sie zuerst, wen ein anderer Beginn betrifft:
org-seat-map = Version des Saals
org-seat-map-current = Aktueller (Version { $version })
org-seat-map-latest = Der neueste des Saals (Version { $version })
org-seat-map-hint = Wird abgelehnt, wenn verkaufte oder reservierte Tickets verloren gingen.

org-series-new = Wiederholen
org-series-preview = Vorschau der Termine
org-series-make = Alle anlegen
org-series-make-hint = Noch ist nichts angelegt.
org-series-count = { $count ->
    [one] Ein Termin würde angelegt
   *[other] { $count } Termine würden angelegt
}
org-shares-hall = Andere Vorstellungen zur selben Zeit
org-shares-hall-hint = Nur für Vorstellungen, die sich mit Absicht einen Saal teilen. Jede verkauft seine volle Kapazität.
org-shares-hall-yes = Sie teilen sich den Saal
org-hall-twice = { $count ->
    [one] An einem Termin ist zur selben Zeit noch etwas anderes im Saal. Der Saal wird zweimal verkauft.
   *[other] An { $count } Terminen ist zur selben Zeit noch etwas anderes im Saal. Der Saal wird zweimal verkauft.
}
org-series-taken = { $count ->
    [one] Ein Termin würde sich in diesem Saal mit einem anderen überschneiden
   *[other] { $count } Termine würden sich in diesem Saal mit anderen überschneiden
}
org-series-overlap-advice = { $count ->
    [one] Jeder Termin belegt den Saal eine Minute lang.
   *[other] Jeder Termin belegt den Saal { $count } Minuten lang.
} Wählen Sie andere Uhrzeiten, verkürzen Sie die Dauer der Veranstaltung, oder lassen Sie die Termine den Saal teilen.
org-series-shared = Diese Termine teilen sich den Saal. Jeder verkauft die volle Kapazität.
org-series-capacity = Kapazität jedes neuen Termins: { $capacity }
org-series-nothing = Es wird kein Termin angelegt
org-series-existing = { $count ->
    [one] Ein Termin besteht bereits und bleibt unverändert.
   *[other] { $count } Termine bestehen bereits und bleiben unverändert.
}
org-series-interrupted = { $count ->
    [one] Vor diesem Fehler wurde ein Termin angelegt.
   *[other] Vor diesem Fehler wurden { $count } Termine angelegt.
} Öffnen Sie die Vorschau erneut, um die übrigen anzulegen.
org-series-share = Saal gemeinsam nutzen
org-series-from = Erster Tag
org-series-until = Letzter Tag
org-weekdays = Wochentage
org-series-times = Uhrzeiten
org-series-each-day = An jedem Tag
org-series-night-hint = Eine Uhrzeit vor 6:00 Uhr gehört zur Nacht nach dem gewählten Tag.
org-series-listed-times = Zu bestimmten Uhrzeiten
org-series-every = { $minutes ->
    [one] Jede Minute
   *[other] Alle { $minutes } Minuten
}
org-series-first-time = Erste Uhrzeit
org-series-last-time = Letzte Uhrzeit
org-fault-time-order = Die letzte Uhrzeit darf nicht vor der ersten liegen, außer in der folgenden Nacht vor 6:00 Uhr.
org-fault-night-change = In der Nacht nach dem { $day } werden die Uhren umgestellt. Wählen Sie eine andere Zeit, oder lassen Sie den Tag aus.
org-series-window = Einlasszeitraum
org-series-window-hint = Außerhalb dieses Zeitraums weist der Einlass ein Ticket ab. Bei einem leeren Feld gelten die Einlassregeln des Veranstaltungsorts: standardmäßig beliebig früh und bis nach dem Ende.
org-series-opens = Einlass ab (Minuten vor Beginn)
org-series-closes = Einlass bis (Minuten nach Beginn)
org-series-opens-at = { $count ->
    [one] Der Einlass öffnet jeweils eine Minute vor Beginn.
   *[other] Der Einlass öffnet jeweils { $count } Minuten vor Beginn.
}
org-series-closes-at = { $count ->
    [one] Der Einlass schließt jeweils eine Minute nach Beginn.
   *[other] Der Einlass schließt jeweils { $count } Minuten nach Beginn.
}
org-series-existing-window = { $count ->
    [one] Ein Termin besteht bereits. Nur sein Einlasszeitraum ändert sich.
   *[other] { $count } Termine bestehen bereits. Nur ihr Einlasszeitraum ändert sich.
}
org-series-except = Außer am
org-series-except-ranges = Außer in den Zeiträumen
org-series-except-ranges-hint = Zum Beispiel: 24.12.2027 – 26.12.2027, 1.7.2028 – 14.7.2028
org-sale = Verkauf
org-doors-before = Einlass, Minuten davor
org-sale-ends-before = Verkaufsende, Minuten davor
org-minutes-before-hint = 0: zum Beginn.

org-now = Jetzt gerade
org-admissions = Einlass
org-admitted = Eingelassen
org-not-arrived = Nicht erschienen
org-inside = Jetzt im Haus
org-by-category = Nach Preiskategorie
org-refunds-failed = { $count ->
    [one] Eine Erstattung hat der Zahlungsdienst abgelehnt.
   *[other] { $count } Erstattungen hat der Zahlungsdienst abgelehnt.
}
# $before: Datum und Uhrzeit.
org-moved-from = Verlegt, ursprünglich { $before }.
org-coming = { $count ->
    [0] Bisher gibt es keine Zusagen.
    [one] Für { $count } Ticket wurde zugesagt.
   *[other] Für { $count } Tickets wurde zugesagt.
}
org-told-cancelled = Der Termin ist abgesagt. Es wird nichts mehr verkauft.
org-told-rescheduled = Der neue Termin gilt.
org-cancelled-title = Dieser Termin wurde abgesagt
org-cancelled-progress = Noch zu stornierende Bestellungen: { $orders }. Noch nicht gezahlte Erstattungen: { $refunds }.
org-cancelled-all-refunded = Alle Bestellungen sind storniert, und keine Erstattung steht aus.

org-call-off = Termin absagen
org-call-off-words = Es wird nichts mehr verkauft, und alle bekommen alles zurück, was auch immer vereinbart war. Das lässt sich nicht rückgängig machen.
org-call-off-follow-up = Sie können den Gästen auch danach noch schreiben. Reservierungen bleiben mit Telefonnummer auf der Seite des Termins, damit Sie dort anrufen können. Wer einen Zahlungslink erhalten hat, bekommt auch eine E-Mail.
org-call-off-unreachable = { $count ->
    [one] Eine Bestellung hat keine E-Mail-Adresse. Dieser Gast wird nicht benachrichtigt; bitte informieren Sie ihn selbst.
   *[other] { $count } Bestellungen haben keine E-Mail-Adresse. Diese Gäste werden nicht benachrichtigt; bitte informieren Sie sie selbst.
}
org-call-off-unpaid-baskets = { $count ->
    [one] { $count } unbezahlter Kauf per Überweisung enthält weitere Vorstellungen. Er endet ganz: Auch diese Tickets werden freigegeben und müssen neu bestellt werden.
   *[other] { $count } unbezahlte Käufe per Überweisung enthalten weitere Vorstellungen. Sie enden ganz: Auch diese Tickets werden freigegeben und müssen neu bestellt werden.
}
org-reservations = Reservierungen
org-call-off-reason-hint = Das lesen die Käufer.
org-affected = Betroffene Bestellungen
org-nobody-affected = Niemand hat etwas bestellt oder reserviert.
org-goes-back = Erstattungsbetrag
org-reason = Grund
org-reschedule = Verlegen
org-reschedule-see = Zeigen, wen es betrifft
org-reschedule-words = Alle Tickets gelten für den neuen Termin. Wer dann nicht kann, kann zwei Wochen lang, höchstens bis zum Beginn, stornieren und erhält den ganzen Preis zurück.
org-moves-along = Verschiebt sich mit dem Beginn, wenn leer.
org-hall-is-taken = Der Saal ist zu dieser Zeit belegt.
org-before = Bisher
org-after = Neu
org-may-cancel = Stornierbare Bestellungen
org-at-most = Maximale Erstattung

org-orders = Bestellungen
org-order = Bestellung
org-order-search = Bestellung suchen
org-orders-q = Bestellnummer, Name, E-Mail oder Platz
org-orders-q-hint = Ein Platz: Stalls row C seat 12, oder C12.
org-orders-go-on = Weitere Bestellungen
org-orders-table = Alle Tickets herunterladen (CSV)
org-orders-looked = Es gibt noch mehr Bestellungen zu durchsuchen.
org-no-orders = Noch keine Bestellungen
org-no-orders-words = Wenn jemand kauft, steht es hier.
org-no-orders-found = Nichts gefunden
org-no-orders-found-words = Versuchen Sie weniger Wörter oder einen Teil der Adresse.
orders-search-hint = Name, E-Mail-Adresse, Telefonnummer, Buchungsnummer, Rechnungsnummer oder Verwendungszweck.
orders-filters = Filter
orders-filter-all = Alle
orders-filter-event = Veranstaltung
orders-filter-event-hint = Ein Teil des Titels genügt, auch bei vergangenen Veranstaltungen.
orders-filter-venue = Spielstätte
orders-filter-from = Bestellt ab
orders-filter-to = Bestellt bis
orders-filter-to-hint = Einschließlich dieses Tages, in der Zeitzone der Spielstätte.
orders-filter-apply = Filter anwenden
orders-filter-clear = Alle Bestellungen anzeigen
orders-filter-link = Neueste zuerst, mit Filtern
orders-filter-invalid = Ein Filter ist ungültig. Der letzte Tag darf nicht vor dem ersten liegen.
orders-no-event = Keine Veranstaltung hat diesen Titel
orders-choose-event = Veranstaltung wählen
orders-more-events = Auch ältere Veranstaltungen passen. Geben Sie mehr vom Titel ein, oder öffnen Sie die Bestellungen auf der Seite der Veranstaltung.
orders-none-found = Versuchen Sie weniger Wörter oder weniger Filter.
orders-no-more = Es gibt keine weiteren Bestellungen.
orders-first-page = Erste Seite
orders-download = Diese Liste herunterladen
orders-download-orders-xlsx = Bestellungen (Excel)
orders-download-orders-csv = Bestellungen (CSV)
orders-download-tickets-xlsx = Tickets (Excel)
orders-download-tickets-csv = Tickets (CSV)
org-order-placed = Bestellt
org-order-awaiting = Wartet auf Zahlung
org-order-lapsed = Zahlung verspätet
org-order-booked = Gebucht
org-order-declined = Zahlung abgelehnt
org-order-unfulfilled = Zu spät bezahlt, erstattet
org-order-cancelled = Storniert
org-buyer = Käufer
org-buyer-account = Mit Konto gekauft.
org-buyer-guest = Als Gast gekauft.
org-booking-link = Link zur Buchung
org-booking-link-account = Öffnet sich, wenn der Käufer angemeldet ist.
org-booking-link-guest = Wer diesen Link hat, hat die Tickets: Geben Sie ihn nur dem Käufer. Der Link eines Teammitglieds endet, wenn es den Zugriff auf die Bestellung verliert.
org-copy = Kopieren
org-copied = Kopiert
org-ticket-pending = Nicht bezahlt
org-ticket-valid = Gültig
org-ticket-cancelled = Storniert
org-ticket-used = Benutzt
org-ticket-used-cancelled = Benutzt und storniert
org-ticket-blocked = Gesperrt
org-door-note = Einlassnotiz: { $note }
org-scan-undo = Scan rückgängig machen
org-payment = Zahlung
org-payment-free = Nichts zu bezahlen
org-payment-imported = Importiert, anderweitig bezahlt
org-payment-import-undone = Import rückgängig gemacht
org-imported-reference = Ursprüngliche Bestellnummer
org-payment-pending = Unterwegs
org-payment-action = Wartet auf den Käufer
org-payment-captured = Bezahlt
org-payment-disputed = Bezahlt, doch der Käufer widerspricht: Codes werden nicht gezeigt, und Einlässe, die nachfragen, erfahren es
org-payment-partly-charged-back = Bezahlt, mit einer Rückbuchung in diesem Kauf
org-payment-invoiced = Auf Rechnung; { $amount } sind offen
org-payment-invoice-paid = Rechnung bezahlt
org-payment-declined = Abgelehnt: { $message } ({ $code })
org-gateway = Nummer beim Zahlungsdienst
org-cancel-until = Käufer kann stornieren bis
org-purchase-dates = { $count ->
    [one] { $count } Termin
   *[other] { $count } Termine
}
org-purchase-canceled = { $count } storniert
org-purchase-refund-date = Diesen Termin erstatten
org-purchase-refund-cards = Diese Karten erstatten
org-purchase-refund-remaining = Alle verbleibenden Termine erstatten
org-purchase-buyer-scope = Die Änderung gilt für alle Termine und Karten dieser Person in diesem Kauf.
org-purchase-has-balances = Für diesen Kauf ist ein Betrag offen.
org-purchase-item-details = Einzelheiten
org-purchase-money = Zahlungen und Erstattungen
org-refunds = Erstattungen
org-no-refunds = Es wurde nichts erstattet.
org-reservations-at-till = Reservierungen werden an einer Kasse über die Buchungssuche verkauft oder freigegeben.
org-refundable = Höchstens { $amount } können erstattet werden.
org-refund-requested = Unterwegs
org-refund-settled = Erstattet
org-refund-at-gateway = Beim Zahlungsdienst
org-refund-failed = Abgelehnt
org-refund-owed = Dem Käufer geschuldet
org-refund-held = Wartet auf die Entscheidung der Bank
org-refund-retried = Fehlgeschlagen und wiederholt
org-refund-dropped = Nicht mehr geschuldet
org-refund-paid-otherwise = Auf anderem Weg gezahlt
org-refund-written-off = Ausgebucht
org-history = Verlauf
org-history-placed = Die Bestellung wurde aufgegeben.
org-history-paid = { $amount } wurden bezahlt.
org-history-imported = Importiert; { $amount } wurden anderweitig bezahlt.
org-history-import-reversed = Ein späterer Import oder eine Rücknahme hat Tickets im Wert von { $amount } storniert. Dafür ist keine Erstattung fällig.
org-history-paid-late = { $amount } kamen zu spät und gehen zurück.
org-history-items-canceled = Positionen für { $price } wurden storniert; { $back } gehen zurück.
org-history-cancelled = Tickets für { $price } wurden storniert; { $back } gehen zurück.
org-history-kept = { $back } (Gebühr { $fee })
org-history-granted = Eine Erstattung von { $amount } wurde gewährt.
org-history-refunded = { $amount } wurden erstattet.
org-history-came-back = Eine Erstattung von { $amount } kam zurück.
org-history-failed = Eine Erstattung von { $amount } wurde abgelehnt.
org-history-refund-requested = Eine Erstattung von { $amount } wurde veranlasst.
org-history-paid-out = { $amount } wurden an einer Kasse ausgezahlt.
org-history-paid-otherwise = Eine Erstattung von { $amount } wurde auf anderem Weg gezahlt.
org-history-written-off = Eine Erstattung von { $amount } wurde ausgebucht.
org-history-dropped = Eine Erstattung von { $amount } wurde nicht gesendet, weil sie nicht mehr geschuldet wird.
org-history-invoiced = { $amount } wurden in Rechnung gestellt.
org-history-payment-reversed = Eine erfasste Zahlung von { $amount } wurde zurückgenommen.
org-history-invoice-paid = Für die Rechnung wurde eine Zahlung von { $amount } erfasst.
org-history-invoice-written-off = { $amount } der Rechnung wurden ausgebucht.
org-history-disputed = Der Käufer hat { $amount } bei seiner Bank angefochten.
org-history-dispute-won = Der Käufer hat { $amount } angefochten. Die Bank hat später für den Verkäufer entschieden.
org-history-charged-back = Die Bank hat { $amount } zurückgebucht.
org-history-chargeback-written-off = { $amount } der Rückbuchung wurden ausgebucht.
org-history-chargeback-paid = Für die Rückbuchung wurde eine Zahlung von { $amount } erfasst.
org-history-remainder-kept = Der Verkäufer hat den Restbetrag nach der Rückbuchung behalten.
org-history-chargeback-reversed = Die Bank hat eine Rückbuchung von { $amount } aufgehoben.
org-history-reissued = { $count ->
    [one] Ein Ticket wurde neu ausgestellt.
   *[other] { $count } Tickets wurden neu ausgestellt.
}
org-history-printed = Die Tickets wurden an einer Kasse gedruckt.
org-history-used-freed = { $count ->
    [one] Ein benutztes Ticket wurde zurückgenommen; sein Platz ging wieder in den Verkauf.
   *[other] { $count } benutzte Tickets wurden zurückgenommen; ihre Plätze gingen wieder in den Verkauf.
}
org-history-used-kept = { $count ->
    [one] Ein benutztes Ticket wurde zurückgenommen. Nummerierte Plätze blieben gesperrt.
   *[other] { $count } benutzte Tickets wurden zurückgenommen. Nummerierte Plätze blieben gesperrt.
}
org-history-used = { $count ->
    [one] Ein benutztes Ticket wurde zurückgenommen.
   *[other] { $count } benutzte Tickets wurden zurückgenommen.
}
org-history-transfer-offered = Weitergabe angeboten: { $seat }
org-history-transfer-accepted = Weitergabe angenommen: { $seat }
org-history-transfer-withdrawn = Weitergabe zurückgezogen: { $seat }
org-history-note = Die Einlassnotiz wurde geändert. Der Einlass ist nicht gesperrt.
org-history-note-blocked = Die Einlassnotiz wurde geändert. Der Einlass ist gesperrt.
org-history-attendance-confirmed = Die Teilnahme am neuen Termin wurde bestätigt.
org-history-linked = Die Bestellung wurde mit dem Konto des Käufers verknüpft.
org-history-entry = Einlass gescannt: { $seat }
org-history-exit = Auslass gescannt: { $seat }
org-history-gate = Eingang: { $gate }
org-history-objection = Offline akzeptiert; eine Online-Prüfung hätte abgelehnt
org-history-scan-undone = Rückgängig gemacht
org-history-undo = Scan rückgängig gemacht: { $seat }
org-actor-holder = Ticketinhaber
org-actor-clerk = { $name } (Kasse)
org-actor-clerk-receipt = { $name } (Kasse { $till }, Beleg { $receipt })
org-actor-reseller = { $name } (Wiederverkäufer)
org-actor-gateway = Zahlungsdienst
org-actor-system = Marquee (automatisch)
org-refund = Erstatten
org-refund-what = Was möchten Sie erstatten?
org-refund-all = Dieser Termin
org-refund-all-words = Alle Tickets für diese Vorstellung werden storniert und erstattet.
org-refund-tickets = Einzelne Tickets
org-refund-tickets-words = Die gewählten Tickets für diese Vorstellung werden storniert und erstattet.
org-refund-remaining = Alle verbleibenden Termine
org-refund-remaining-words = { $count ->
    [one] Die unbenutzten Tickets dieses Kaufs für eine kommende Vorstellung werden storniert und erstattet.
   *[other] Die unbenutzten Tickets dieses Kaufs für { $count } kommende Vorstellungen werden storniert und erstattet.
}
org-refund-none-remaining = Dieser Kauf hat keinen verbleibenden Termin, der sich in einem Schritt erstatten lässt.
org-refund-review-remaining = { $count ->
    [one] Den verbleibenden Termin stornieren?
   *[other] Alle { $count } verbleibenden Termine stornieren?
}
org-refund-left = Wird weder storniert noch erstattet
org-refund-left-card = { $item }: Gutscheine und Mehrfachkarten bleiben gültig.
org-refund-left-past = { $item }: Die Vorstellung hat bereits begonnen.
org-refund-left-used = { $item }: bereits zum Einlass benutzt ({ $seats }).
org-refund-holders-told = Die Inhaber weitergegebener Tickets werden benachrichtigt. Die Erstattung geht an den Käufer.
org-refund-ends-subscription = Das Abonnement { $name } endet. Für die nächste Saison werden keine Plätze freigehalten, und es wird keine Einladung zur Verlängerung verschickt.
org-refund-renewal-released = Die offene Verlängerung für { $name } wird zurückgezogen, und ihre Plätze gehen in den Verkauf.
org-refund-renewal-stays = Das Abonnement wurde für { $name } bereits verlängert. Das ist ein eigener Kauf, der gültig bleibt.
org-refund-amount = Ein Betrag
org-refund-amount-words = Die Tickets bleiben gültig.
org-amount = Betrag
org-refund-most = Höchstens { $amount } können erstattet werden.
org-refund-for-tickets = Wählen Sie die Tickets, für die diese Erstattung gilt. Sonst wird sie auf die Bestellung verteilt.
org-refund-chosen = Erstattung für die stornierten Tickets (optional)
org-refund-chosen-hint = Lassen Sie das Feld leer, um alles zu erstatten. Mit 0 stornieren Sie ohne Erstattung.
org-refund-reason-hint = Das liest der Käufer.
org-refund-see = Erstattung prüfen
org-refund-review-amount = Diesen Betrag erstatten?
org-refund-review-tickets = { $count ->
    [one] Ein Ticket stornieren?
   *[other] { $count } Tickets stornieren?
}
org-refund-goes-back = Erstattungsbetrag
org-refund-reason = Grund: { $reason }
org-refund-confirm = { $amount } erstatten
org-refund-confirm-nothing = Tickets stornieren
org-refund-extras = Extras, Gebühren oder Spende
org-refund-part = Teilerstattung (optional)
org-refund-no-extra = Mindestens ein Extra, eine Gebühr oder eine Spende muss ausgewählt sein.
org-reversal = Zahlung zurücknehmen
org-reversal-hint = Ohne Angabe werden die gesamten { $amount } zurückgenommen.
org-reversal-effect = Korrigiert eine irrtümlich erfasste Überweisung. Es wird kein Geld gesendet, und der Betrag gilt wieder als unbezahlt.
org-refund-credited = Die offene Rechnung verringert sich um { $amount }.
org-refund-retained = Der Verkäufer behält { $amount }.
org-refund-already-returned = { $amount } sind durch frühere Erstattungen oder Rückbuchungen bereits gedeckt.
org-refund-after-dispute = Die Zahlung ist angefochten, daher wartet diese Erstattung auf die Entscheidung der Bank. Sie wird gezahlt, wenn Sie Recht bekommen, und entfällt, wenn die Bank dem Käufer das Geld zurückbucht.
org-refund-bank-transfer = Diese Bestellung wurde per Rechnung bezahlt oder importiert, daher erfolgt die Erstattung nicht automatisch. Überweisen Sie das Geld und markieren Sie die Erstattung dann als bezahlt.
org-refund-used = { $count ->
    [one] Eines dieser Tickets wurde bereits zum Einlass benutzt.
   *[other] { $count } dieser Tickets wurden bereits zum Einlass benutzt.
}
org-refund-free-seats = Ihre Plätze wieder in den Verkauf geben
org-refund-free-seats-hint = Andernfalls bleiben die nummerierten Plätze benutzter Tickets gesperrt, weil dort jemand sitzen könnte.

org-fault-empty = Bitte ausfüllen.
org-fault-one-line = Es muss eine Zeile sein.
org-fault-characters = Höchstens { $most } Zeichen.
org-fault-control = Es enthält Zeichen, die sich nicht anzeigen lassen.
org-fault-country = Schreiben Sie die zwei Buchstaben eines Landes, etwa DE.
org-fault-zone = Diese Zeitzone gibt es nicht. Schreiben Sie eine wie Europe/Berlin.
org-fault-point = Grad liegen zwischen -90 und 90 und zwischen -180 und 180.
org-fault-degrees = Schreiben Sie Grad wie 52,5163.
org-fault-both-degrees = Schreiben Sie beide Grade oder keinen.
org-fault-price = Der Preis ist zu hoch.
org-fault-minutes = Schreiben Sie Minuten von { $least } bis { $most }.
org-fault-between = Schreiben Sie eine Zahl von { $least } bis { $most }.
org-fault-at-most = Höchstens { $most }.
org-fault-items = Wählen Sie höchstens { $most } aus.
org-fault-same-venue = Wählen Sie nur Vorstellungen derselben Spielstätte.
org-fault-whole = Schreiben Sie eine ganze Zahl.
org-fault-doors = Der Einlass muss vor dem Beginn liegen.
org-fault-same-time = Der Termin hat diese Zeiten bereits. Geben Sie eine andere Zeit ein.
org-fault-sale-order = Der Verkauf muss nach seinem Anfang enden.
org-fault-sale-late = Der Verkauf muss binnen eines Tages nach Beginn enden.
org-fault-twice = Das steht zweimal da.
org-fault-time = Schreiben Sie Tag und Uhrzeit, zum Beispiel 05.12.2026 19:30.
org-fault-year = Wählen Sie ein Jahr von { $least } bis { $most }.
org-fault-gap = { $time } gibt es in { $zone } nicht: Die Uhren werden dann um { $minutes ->
    [one] { $minutes } Minute
   *[other] { $minutes } Minuten
} vorgestellt. Wählen Sie eine andere Zeit.
org-fault-gap-day = { $time } gibt es in { $zone } nicht: Die Uhren werden dann um { $minutes ->
    [one] { $minutes } Minute
   *[other] { $minutes } Minuten
} vorgestellt. Wählen Sie eine andere Zeit, oder lassen Sie den Tag aus.
org-fault-fold = { $time } kommt in { $zone } zweimal vor, weil die Uhren dann zurückgestellt werden. Fügen Sie den gemeinten Versatz an: { $offsets }.
org-fault-fold-day = { $time } kommt in { $zone } zweimal vor, weil die Uhren dann zurückgestellt werden ({ $offsets }). Lassen Sie den Tag aus, und legen Sie ihn einzeln an.
org-fault-currency = Schreiben Sie drei Buchstaben, etwa EUR.
org-fault-currency-unknown = Eine Währung { $code } gibt es nicht.
org-fault-amount = Schreiben Sie einen Betrag wie 45 oder 45,50.
org-fault-no-price = Schreiben Sie mindestens einen Preis.
org-fault-negative = Es darf nicht unter null sein.
org-fault-digits = Höchstens { $digits ->
    [one] { $digits } Stelle
   *[other] { $digits } Stellen
} hinter dem Komma.
org-fault-no-cents = Diese Währung hat keine kleinere Einheit: Schreiben Sie eine ganze Zahl.
org-fault-too-much = Das ist zu viel.
org-fault-thousands = Das können Tausender sein: Schreiben Sie es ohne Zeichen dazwischen, zum Beispiel 1500 oder 1500,50.
org-fault-other-currency = Das ist eine andere Währung als die gewählte.
org-fault-nothing = Der Betrag muss größer als null sein.
org-fault-reason = Geben Sie einen Grund an. Die Käufer sehen ihn.
org-fault-day = Schreiben Sie einen Tag wie 2026-12-01.
org-fault-no-day = { $word } ist kein Tag. Schreiben Sie Tage wie 2026-12-24.
org-fault-no-time = { $word } ist keine Uhrzeit. Schreiben Sie Uhrzeiten wie 19:30.
org-fault-no-times = Schreiben Sie mindestens eine Uhrzeit, etwa 19:30.
org-fault-no-weekday = Wählen Sie mindestens einen Wochentag.
org-fault-no-days = Keiner dieser Tage liegt zwischen dem ersten und dem letzten.
org-fault-many = Sie können höchstens { $most } Termine auf einmal anlegen, und dies sind { $count }.
org-fault-backwards = Der letzte Tag darf nicht vor dem ersten liegen.
org-fault-long = Höchstens fünf Jahre nach dem ersten Tag.
org-fault-past = Das liegt in der Vergangenheit.
org-fault-hall = Von { $from } bis { $until } ist im Saal { $title }.
org-fault-no-ticket = Wählen Sie mindestens ein Ticket.
org-fault-no-ticket-left = Es gibt kein gültiges Ticket mehr zu stornieren.
org-fault-table = Die Preistabelle hat sich geändert. Füllen Sie sie aus und speichern Sie erneut.
org-fault-key-taken = Sie haben schon etwas mit diesem Namen: { $key }.
org-by-now-conflict = Inzwischen geändert. Speichern Sie erneut, um den Wert durch Ihre Eingabe zu ersetzen.
org-by-now = Inzwischen steht hier: { $value }
org-by-now-nothing = Inzwischen ist das Feld leer.

org-letters = E-Mails
org-letter-booked = Tickets
org-letter-unfulfilled = Zu spät bezahlt
org-letter-cancelled = Tickets storniert
org-letter-refunded = Geld zurück
org-letter-refund-failed = Fehlgeschlagene Erstattung
org-letter-charged-back = Rückbuchung
org-letter-reissued = Neu ausgestellte Tickets
org-letter-moved = Neuer Termin
org-letter-venue-changed = Änderung am Veranstaltungsort
org-letter-unpaid = Zahlung fehlgeschlagen
org-letter-given = Zu einem weitergegebenen Ticket
org-letter-waiting = Wartet
org-letter-sent = Verschickt
org-letter-given-up = Nicht zugestellt
org-letter-bounced = Zurückgekommen
org-letter-again = Erneut schicken

org-buyer-change = Name oder E-Mail ändern
org-buyer-change-words = Korrigieren Sie einen Tippfehler im Namen oder in der E-Mail-Adresse, oder übertragen Sie die Bestellung auf eine andere Person. Die Änderung gilt für alles, was zusammen gekauft wurde.
org-buyer-kind = Wer bekommt die Tickets?
org-buyer-kind-missing = Wählen Sie, ob dieselbe oder eine andere Person die Tickets bekommt.
org-buyer-correction = Dieselbe Person
org-buyer-keeps = Antworten, Rechnungsadresse, Namen auf den Tickets, Kontaktdaten und Werbeeinwilligung bleiben erhalten.
org-buyer-handover = Eine andere Person
org-buyer-handover-words = Die Bestellung verliert die Daten des bisherigen Käufers und wird aus seinem Konto entfernt. Der nächste Schritt zeigt, was gelöscht wird.
org-buyer-review-handover = Bestellung auf eine andere Person übertragen?
org-buyer-confirm-handover = Übertragen und Tickets schicken
org-buyer-keeps-donor = Die Spende bleibt der Person zugeordnet, die gespendet hat.
org-buyer-loses = Wird aus der Bestellung entfernt
org-buyer-loses-answer = Die Antwort auf „{ $question }“
org-buyer-loses-billing-address = Die Rechnungsadresse
org-buyer-loses-invoices = Der Zugriff des Käufers auf ausgestellte Rechnungen, die Sie weiterhin öffnen können
org-buyer-loses-attendees = Die Namen auf den Tickets
org-buyer-loses-phone = Die Telefonnummer
org-buyer-loses-postal-address = Die Postanschrift
org-buyer-loses-note = Die interne Notiz
org-buyer-loses-consent = Die Einwilligung in Werbe-E-Mails
org-buyer-leaves = Den Kauf aus dem Konto des Käufers entfernen
org-buyer-reason-hint = Bleibt bei der Bestellung, für Sie und den Support.
org-buyer-see = Zeigen, wer die Tickets bekommt
org-buyer-review = Tickets dorthin schicken?
org-buyer-review-words = Die bisher verschickten Tickets und ihr Link gelten dann nicht mehr. Angebote, die niemand angenommen hat, werden zurückgezogen. Weitergegebene Tickets bleiben bei denen, die sie haben.
org-buyer-stays-words = Das Konto, mit dem gekauft wurde, behält die Buchung.
org-buyer-leaves-words = Das Konto, mit dem gekauft wurde, sieht die Buchung nicht mehr.
org-buyer-transfer-instead = Kommt zu einer Vorstellung jemand anderes, geben Sie stattdessen deren Tickets weiter.
org-buyer-affected = Die Änderung betrifft
org-buyer-exchanged = Auch die Tickets für { $item } ändern
org-buyer-unaffected = Unverändert, weil umgetauschte Tickets eigene Käuferdaten haben
org-buyer-renewal = Verlängerung für { $name }: Die freigehaltenen Plätze und eine neue Einladung gehen an diesen Käufer, und der alte Link gilt nicht mehr.
org-buyer-card-replaced = { $card }: Dieser Käufer erhält einen neuen Code. Der alte Code gilt nicht mehr, auch wenn die Karte verschenkt wurde.
org-buyer-card-hidden = { $card }: Der Code bleibt für den bisherigen Inhaber gültig, und dieser Käufer sieht ihn nicht.
org-buyer-card-unchanged = { $card }: Der Code bleibt gleich.
org-buyer-confirm = Ändern und Tickets schicken
org-transfer = Jemand anderes kommt
org-transfer-words = Der Empfänger erhält für jedes gewählte Ticket eine E-Mail und nach der Annahme einen neuen Barcode. Der bisherige Barcode gilt für diese Vorstellung sofort nicht mehr, auch nicht auf einem gedruckten Ticket. Der Rest des Kaufs bleibt beim Käufer.
org-transfer-recipient = Tickets und Empfänger
org-transfer-tickets = Diese Tickets weitergeben
org-transfer-send = Tickets weitergeben
org-transfer-back = Zurück zur Bestellung
org-transfer-link = Link zum Annehmen des Tickets, falls die E-Mail nicht ankommt
org-transfer-canceled = Die Weitergabe wurde abgebrochen. Das Ticket hat einen neuen Code, und frühere Exemplare des Käufers gelten nicht mehr. Senden Sie die Tickets auf der Seite der Bestellung erneut.
org-transfer-used = Dieses Ticket wurde bereits zum Einlass benutzt und kann nicht weitergegeben werden.
org-transfer-held = Dieses Ticket wurde bereits weitergegeben. Sein Inhaber kann es über den eigenen Link weitergeben.
org-transfer-no-ticket = Diese Bestellung hat kein gültiges Ticket. Unbezahlte Tickets, Gutscheine und Mehrfachkarten lassen sich nicht weitergeben.
org-history-buyer = Name oder Adresse wurde geändert.
org-history-given-back = { $count ->
    [one] Ein Ticket wurde storniert, für das nichts zurückging.
   *[other] { $count } Tickets wurden storniert, für die nichts zurückging.
}
org-letter-stop = Stoppen
org-letter-stopped = Gestoppt
