season-ticket = Abonnement
season-tickets = Abonnements
season-series-summary = { $count ->
    [one] { $count } verbleibende Vorstellung
   *[other] Feste Plätze in { $count } Vorstellungen
}
season-choice-summary = { $count ->
    [one] Wählen Sie mindestens { $count } Veranstaltung
   *[other] Wählen Sie mindestens { $count } Veranstaltungen
}
season-save-up-to = Bis zu { $share } günstiger
season-save = { $amount } günstiger
season-performances = Vorstellungen
season-price-series = Pro Platz, für alle Vorstellungen.
season-price-remaining = Pro Platz. Sie zahlen nur die verbleibenden Vorstellungen.
season-price-choice = { $count ->
    [one] Pro Platz, für { $count } Veranstaltung. Weitere kosten anteilig dasselbe.
   *[other] Pro Platz, für { $count } Veranstaltungen. Weitere kosten anteilig dasselbe.
}
season-not-chosen = Kein Termin gewählt
season-choose-between = Wählen Sie je einen Termin für { $least } bis { $max } Veranstaltungen.
season-choose-seats = Plätze wählen
season-map-series = Die angebotenen Plätze sind in allen Vorstellungen frei. Die Preise gelten für die ganze Reihe.
season-step = Vorstellung { $nth } von { $max }. Ihre Plätze werden reserviert, sobald Sie alle gewählt haben. Die Preise hier sind Durchschnittswerte; an der Kasse wird die Summe im Verhältnis der Einzelpreise aufgeteilt.
season-same-types = Wählen Sie wie zuvor { $types }.
season-queue = Betreten Sie den Warteraum in einem neuen Tab. Wenn Sie an der Reihe sind, wählen Sie hier Ihre Tickets.
season-next = Nächste Vorstellung
season-terms = Abonnements werden nicht erstattet. Vom Start des Einzelverkaufs bis zur Frist einer Vorstellung können Sie deren Tickets gegen einen anderen Termin derselben Veranstaltung tauschen. Wird eine Vorstellung abgesagt, erhalten Sie deren Anteil am Preis zurück.
season-choose-again = Um diese Tickets zu ändern, entfernen Sie sie und wählen Sie sie erneut.
season-exchange-event = Diese Tickets können Sie nur gegen einen anderen Termin derselben Veranstaltung tauschen.
season-exchange-until = Die Tickets für diese Vorstellung können Sie bis { $until } tauschen.
season-exchange-note = Ihr Abo-Preis bleibt. Für einen teureren Platz oder Termin zahlen Sie die Differenz, für einen günstigeren wird nichts erstattet. Zeigen Sie am Einlass die neuen Tickets.
season-code = Dieser Code gilt für je einen Eintritt zu jeder Abo-Vorstellung dieser Buchung.
season-code-printed = Die Termine stehen auf den folgenden Einzeltickets. Am Einlass gilt beides.
season-code-terms = Er gilt nicht für übertragene, getauschte oder umgesetzte Tickets und nicht für später ergänzte Termine. Geben Sie ihn nicht weiter.
season-email = Ihr Abonnement: { $name }

season-new = Neues Abonnement
season-new-venue = Spielstätte wählen
season-empty = Noch keine Abonnements
season-empty-words = Planen Sie Ihre Vorstellungen und verkaufen Sie sie dann zusammen als feste Reihe oder als Wahl-Abo.
season-unavailable = Diese Spielstätten antworten nicht, daher fehlen ihre Abonnements: { $names }
season-subscribers = Abonnenten
season-view = Im Shop ansehen
season-kind-series = Feste Reihe, feste Plätze
season-kind-choice = Wahl-Abo
season-min-events = Anzahl wählbarer Veranstaltungen
season-performances-hint = Wählen Sie die Termine der Reihe oder alle Termine, die zur Wahl stehen.
season-truncated = Es gibt zu viele Vorstellungen, um alle aufzulisten. Um spätere zu sehen, filtern Sie nach Veranstaltung, bevor Sie das Formular ausfüllen.
season-truncated-events = Veranstaltungen mit nicht aufgeführten Vorstellungen: { $events }
season-filter = Nach Veranstaltung filtern
season-filter-apply = Vorstellungen anzeigen
season-price-per-seat = Preis eines Platzes für das ganze Abonnement
season-prices-hint = Leere Felder werden nicht verkauft. Ticketgebühren und Steuern gelten wie bei Einzeltickets.
season-sales-period = Verkaufszeitraum
season-on-sale-from-hint = Sofort, wenn leer, auch vor den Einzeltickets.
season-on-sale-until-hint = Wenn leer, sind die verbleibenden Vorstellungen weiter erhältlich.
season-delete = Abonnement löschen
season-delete-words = Das geht nur, solange es keine Abonnenten hat.
season-fault-name = Geben Sie einen einzeiligen Namen ein.
season-fault-performances = Wählen Sie 2 bis { $max } Vorstellungen in einer Währung, beim Wahl-Abo bis zu { $most }.
season-fault-maps = Die Vorstellungen einer Reihe brauchen denselben Saal und dieselbe Version des Saalplans.
season-fault-prices = Geben Sie 1 bis { $max } Preise ein, nur für Kategorien und Ticketarten der gewählten Vorstellungen.
season-fault-minimum = Geben Sie 2 bis { $max } ein und wählen Sie Termine von mindestens so vielen Veranstaltungen.
season-fault-renewal = Wählen Sie eine andere Reihe derselben Spielstätte.
season-fault-count = Eine Spielstätte kann { $max } Abos haben. Löschen Sie eines ohne Abonnenten.
season-fault-period = Der Verkauf muss nach seinem Beginn enden.

renewal-title = Abonnement verlängern
renewal-kept-until = Wir halten Ihre Plätze für die neue Spielzeit bis { $when } frei. Danach gehen sie in den freien Verkauf.
renewal-conflict = Wir konnten nicht alle Ihre Plätze freihalten. Wenden Sie sich vor der Verlängerung an die Kasse, um andere zu wählen.
renewal-skip-seat = Diesen Platz nicht verlängern
renewal-other-seats = Für andere Plätze wenden Sie sich bitte an die Kasse.
renewal-decline = Sie möchten nicht verlängern?
renewal-release = Plätze freigeben
renewal-release-words = Die Plätze gehen in den freien Verkauf. Das lässt sich nicht rückgängig machen.
renewal-renewed = Sie haben Ihr Abonnement verlängert. Vielen Dank!
renewal-released = Ihre Plätze wurden freigegeben. Sie können die Reihe weiterhin kaufen, solange Plätze frei sind.
renewal-email = Verlängern Sie Ihr Abonnement: { $name }
renewal-email-reminder = Letzte Tage für die Verlängerung: { $name }
renewal-email-change = Ändern oder ablehnen
renewal-email-foot = Nichts verlängert sich automatisch. Mit diesen Links kann jeder Ihre Plätze verlängern oder freigeben. Leiten Sie sie nicht weiter.

renewals-title = Verlängerungen
renewals-source = Plätze freihalten für Abonnenten von
renewals-source-none = Keine Verlängerungen
renewals-source-import = Einer Tabelle, die ich importiere
renewals-source-hint = Das Speichern hält die Plätze der Abonnenten frei. Tun Sie es vor jedem Verkaufsstart. Es wird noch keine E-Mail gesendet.
renewals-deadline = Frist für die Verlängerung
renewals-deadline-fault = Geben Sie einen Zeitpunkt in der Zukunft ein.
renewals-stage-ended = Nicht verlängerte Plätze sind freigegeben.
renewals-stage-preparing = Die Plätze werden noch zurückgelegt. Laden Sie die Seite gleich neu.
renewals-stage-unpublished = Veröffentlichen Sie alle Vorstellungen und laden Sie dann die Abonnenten ein.
renewals-stage-no-mail = E-Mail ist nicht eingerichtet. Geben Sie die Links selbst weiter oder verlängern Sie an der Kasse.
renewals-stage-invited = Abonnenten werden per E-Mail eingeladen und drei Tage vor der Frist erinnert.
renewals-stage-ready = Prüfen Sie die Liste und senden Sie dann die Einladungen.
renewals-status-open = Noch offen
renewals-status-renewed = Verlängert
renewals-status-released = Freigegeben
renewals-status-conflict = Platzkonflikte
renewals-search = Name, E-Mail-Adresse oder Telefonnummer
renewals-empty = Keine Abonnenten gefunden.
renewals-no-email = Keine E-Mail-Adresse
renewals-invited = Eingeladen
renewals-seat-taken = { $seat } war für { $when } schon vergeben
renewals-seats-missing = Plätze, die im neuen Saalplan fehlen: { $number }
renewals-seat-unpriced = { $seat } hat in diesem Abo keinen Preis
renewals-not-invited = Kein Platz kann verlängert werden, daher wird keine Einladung gesendet
renewals-category-unpriced = „{ $name }“ hatte in der letzten Spielzeit einen Preis, jetzt aber nicht. Abonnenten können diese Plätze nicht verlängern.
renewals-invite = Einladungen senden
renewals-booking = Bestellung ansehen
renewals-link = Link zur Verlängerung
renewals-resend = Link per E-Mail senden
renewals-erase = Aus der Liste löschen
renewals-end = Alle nicht verlängerten Plätze jetzt freigeben
renewals-done-invite = Die Einladungen werden gesendet.
renewals-done-resend = Der Link wird gesendet.
renewals-done-release = Die Plätze wurden freigegeben.
renewals-done-erase = Der Abonnent wurde aus der Liste gelöscht.
renewals-done-end = Die Verlängerung ist beendet.

subscriber-import-title = Abonnenten importieren
subscriber-import-lead = Ihre Plätze werden bis zur Frist freigehalten. Jede Zeile braucht einen Platz und einen Namen oder eine E-Mail-Adresse. Einladungen haben die Sprache dieser Seite.
subscriber-import-limits = CSV oder Excel (.xlsx) mit einer Zeile pro Platz oder Abonnent, bis zu { $max } Zeilen und { $size } MB Text.
subscriber-import-new = Neue Abonnenten
subscriber-import-imported = Importierte Abonnenten
subscriber-import-erased-hint = Diese Personen haben die Löschung ihrer Daten verlangt. Abonnenten werden ausgelassen, und ihre Plätze bleiben im Verkauf. Bitte diese Personen auch aus den eigenen Dateien löschen.
subscriber-import-apply = Abonnenten importieren
subscriber-import-interrupted = Der Import wurde unterbrochen. Importieren Sie dieselbe Datei erneut, um fortzufahren. Kein Abonnent wird doppelt angelegt.
subscriber-import-as-valid = In diese Reihe importieren
subscriber-import-status-hint = Lassen Sie frühere Abonnenten aus. Deren Plätze werden nicht freigehalten.
subscriber-import-values-series = Reihen in der Datei
subscriber-import-values-product = Ticketarten
subscriber-import-field-status = Status
subscriber-import-field-series = Abo-Reihe
subscriber-import-field-customer-no = Kundennummer

season-buyers-pay = Käufer zahlen derzeit
season-price-change = Käufer zahlen künftig { $amount } statt { $before }. Dieselben Einzeltickets kosten { $singles }.
season-date-added = Die Plätze der Abonnenten werden an den neuen Terminen freigehalten, sofern sie frei sind. Es wird nichts automatisch berechnet.
season-costs-more = { $amount } ist mehr, als dieselben Einzeltickets derzeit kosten ({ $singles }).
season-fault-added = Zu einer Reihe mit Abonnenten können nur künftige Vorstellungen hinzukommen, die nicht abgesagt sind.
basket-package-saving = „{ $name }“ enthält Vorstellungen aus Ihrem Warenkorb. Sie würden damit { $amount } sparen.
basket-package-view = Angebot ansehen und die Einzeltickets entfernen, wenn Sie es wählen
renewals-status-subscribed = Abonniert
renewals-status-no-ticket = Noch ohne Ticket
renewals-done-give = Die Tickets wurden ausgestellt. Abonnenten mit E-Mail-Adresse erhalten sie per E-Mail.
renewals-done-reserve = Die Plätze sind auf den Namen des Abonnenten reserviert. Öffnen Sie die Reservierung an der Kasse, um zu kassieren oder einen Zahlungslink zu senden.
renewals-done-release-seats = Die Plätze wurden freigegeben.
renewals-done-release-date = Die freigehaltenen Plätze wurden freigegeben.
subscribers-no-name = Ohne Namen
subscribers-next-season = Nächste Spielzeit
subscribers-seat-count = { $count ->
    [one] { $count } Platz je Vorstellung
   *[other] { $count } Plätze je Vorstellung
}
subscribers-without-ticket = { $count ->
    [one] Dieser Termin kam zur Reihe hinzu. { $count } Abonnent hat noch kein Ticket.
   *[other] Dieser Termin kam zur Reihe hinzu. { $count } Abonnenten haben noch kein Ticket.
}
subscribers-release-date = Alle freigehaltenen Plätze dieses Termins freigeben
subscribers-release-date-words = Die Plätze gehen in den freien Verkauf, außer sie sind reserviert oder warten auf eine Verlängerung. Das lässt sich nicht rückgängig machen.
subscribers-release-seats-words = Wenn Sie die Plätze freigeben, gehen sie für diese Vorstellung in den freien Verkauf.
subscribers-date-kept = Plätze freigehalten
subscribers-date-taken = Plätze vergeben
subscribers-date-reserved = An der Kasse reserviert
subscribers-date-booked = Hat Tickets
subscribers-date-released = Freigegeben
subscribers-reserve = An der Kasse verkaufen
subscribers-give = Kostenlos ausstellen
season-added-words = Dieser Termin kam zu Ihrer Reihe hinzu. Seine Tickets sind eine eigene Buchung mit eigenen Codes.
season-added-open = Diese Tickets öffnen
season-added-date = Ergänzter Termin
season-added-stays = Die Tickets für { $item } sind ein eigener Kauf und bleiben gültig, bis Sie sie erstatten.
subscribers-settle = Als erledigt markieren
subscribers-give-all = Diesen Termin allen kostenlos ausstellen
subscribers-give-all-words = Abonnenten, deren Plätze alle freigehalten sind, erhalten Freikarten, jeweils bis zu 200. Bleiben welche übrig, wählen Sie dies erneut.
renewals-done-give-all = Die Tickets wurden ausgestellt und werden per E-Mail gesendet. Abonnenten, die noch keine haben, sind unten gezählt.
subscribers-contact = Kontakt
renewals-status-all = Insgesamt
renewals-status-new = Neu abonniert
subscribers-has-other-tickets = Hat für { $when } schon andere Tickets. Geben Sie die freigehaltenen Plätze frei, falls sie nicht zusätzlich gewünscht sind.
