# Changing several performances at once.

bulk-change = Mehrere Termine ändern
bulk-for-selected = Für ausgewählte
bulk-for-upcoming = Für alle kommenden
bulk-for-upcoming-from = Für alle kommenden ab diesem Tag
bulk-prices = Preise ändern
bulk-policy = Bedingungen ändern
bulk-kills = Gesperrte Plätze kopieren
bulk-seat-map = Neuesten Saalplan verwenden
bulk-seat-map-outdated = { $count ->
    [one] { $count } kommender Termin wird noch mit einem älteren Saalplan verkauft.
   *[other] { $count } kommende Termine werden noch mit einem älteren Saalplan verkauft.
}
bulk-seat-map-unpriced = „{ $name }“ hat keinen Preis. Diese Plätze sind daher nicht im Verkauf.
bulk-cancel = Termine absagen
bulk-select-some = Wählen Sie auf der Seite der Veranstaltung 1 bis { $most } Termine aus.
bulk-first-only = Nur die ersten { $most } Termine sind ausgewählt. Stellen Sie für die übrigen in der Liste ein späteres Datum ein und wiederholen Sie die Änderung.
bulk-selected = { $count ->
    [one] { $count } Termin ausgewählt
   *[other] { $count } Termine ausgewählt
}
bulk-blank-hint = Bei einem leeren Feld behält jeder Termin seinen bisherigen Wert.
bulk-source = Kopieren von
bulk-kills-hint = Plätze werden nach Bereich, Reihe und Nummer zugeordnet. Bereits gesperrte Plätze bleiben gesperrt. Kunden sehen den Grund nicht.
bulk-fault-blank = Füllen Sie mindestens ein Feld aus.
bulk-fault-source = Wählen Sie einen Termin mit 1 bis { $most } gesperrten Plätzen.
bulk-preview = Vorschau
bulk-will-change = { $count ->
    [one] { $count } Termin wird geändert
   *[other] { $count } Termine werden geändert
}
bulk-changed = { $count ->
    [one] { $count } Termin wurde geändert
   *[other] { $count } Termine wurden geändert
}
bulk-details = Einzelheiten
bulk-total = Insgesamt
bulk-kills-seats = { $count ->
    [one] { $count } Platz wird gesperrt: { $seats }
   *[other] { $count } Plätze werden gesperrt: { $seats }
}
bulk-refunds = Bestellungen: { $orders } · Tickets: { $tickets } · Erstattungsbetrag: { $amount }
bulk-planned = Wird geändert
bulk-done = Erledigt
bulk-skipped = Übersprungen
bulk-failed = Fehlgeschlagen
bulk-unknown = Keine Antwort
bulk-unknown-words = Bei Terminen mit „Keine Antwort“ ist offen, ob sie geändert wurden. Sie können es erneut versuchen: Keine Änderung wird doppelt ausgeführt.
bulk-retry = Erneut versuchen
bulk-edit-again = Zurück zum Formular
bulk-back = Zurück zur Veranstaltung
bulk-skip-same = Es würde sich nichts ändern.
bulk-skip-canceled = Der Termin ist abgesagt.
bulk-skip-past = Der Termin hat bereits begonnen.
bulk-skip-currency = Die Preise sind in { $currency }.
bulk-skip-category = Der Saal hat keine Preiskategorie „{ $name }“.
bulk-skip-concession = Die Ticketart „{ $name }“ fehlt.
bulk-skip-hall = Der Saal hat nicht dieselben Plätze.
bulk-skip-taken = Diese Plätze sind reserviert, verkauft oder in einem Kontingent: { $seats }
bulk-skip-changed = Der Termin oder die zu kopierenden Plätze wurden nach der Vorschau geändert.
bulk-skip-preview = Die Vorschau zeigte für diesen Termin keine Änderung.
bulk-skip-unavailable = Der Termin wurde gelöscht, oder Sie dürfen ihn nicht bearbeiten.
