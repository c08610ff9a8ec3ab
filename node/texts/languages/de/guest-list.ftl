# The guest list of a performance.

guests-title = Gästeliste
guests-add = Gäste hinzufügen
guests-lines = Gäste
guests-lines-hint = Ein Gast pro Zeile, etwa „Ana Ruiz“, „Ana Ruiz +2“ oder „Ana Ruiz, 3“. Sie können eine Tabelle mit ihrer Kopfzeile einfügen. Mit einer E-Mail-Adresse werden die Tickets verschickt.
guests-note = Notiz
guests-preview = Vorschau
guests-confirm = Auf die Gästeliste setzen
guests-result = Ergebnis
guests-new = { $count ->
    [one] { $count } neuer Gast
   *[other] { $count } neue Gäste
}
guests-status-new = Neu
guests-similar = Möglicherweise dieselbe Person wie { $name }
guests-status-listed = Schon auf der Liste
guests-status-repeated = Doppelt, übersprungen
guests-status-left-out = Weglassen
guests-status-invalid-name = Name fehlt oder ist zu lang
guests-status-invalid-quantity = Anzahl unklar oder zu hoch
guests-status-invalid-email = Ungültige E-Mail-Adresse
guests-doubtful = Zeile prüfen
guests-doubts = Die markierten Zeilen wurden vielleicht falsch gelesen. Entscheiden Sie für jede Zeile, oder korrigieren Sie die Liste und öffnen Sie die Vorschau erneut. Verwenden Sie in einer Tabelle die Überschriften „Name“ und „Tickets“ oder „Begleitung“.
guests-doubt-quantity = Die Anzahl könnte eine andere sein.
guests-doubt-several-guests = Das könnten mehrere Gäste sein.
guests-doubt-remark = Das könnte eine Überschrift sein oder eine Bemerkung enthalten.
guests-doubt-shifted-cells = Die Zellen passen nicht zu den Spalten.
guests-doubt-long-number = Eine lange Zahl wurde nicht als Anzahl gelesen.
guests-unread = Nicht gelesen: { $parts }
guests-decide = Auswählen…
guests-decide-add = Wie angezeigt hinzufügen
guests-ignored = Diese Titel, Spalten und Summen wurden nicht gelesen: { $parts }
guests-listed-with = Schon auf der Liste: { $tickets }
guests-quantities-kept = Die Anzahl bei Gästen auf der Liste ändert sich nicht. Für weniger Tickets stornieren Sie einige in der Bestellung des Gastes. Für mehr ergänzen Sie eine Zeile mit einem anderen Namen, oder nutzen Sie dieses Formular mit der E-Mail-Adresse des Gastes:
guests-too-few-tickets = { $count ->
    [0] Es sind keine Tickets mehr übrig. Kürzen Sie die Liste, oder stellen Sie mehr Tickets bereit.
    [one] Es ist nur noch ein Ticket übrig. Kürzen Sie die Liste, oder stellen Sie mehr Tickets bereit.
   *[other] Es sind nur noch { $count } Tickets übrig. Kürzen Sie die Liste, oder stellen Sie mehr Tickets bereit.
}
guests-fault-lines = Korrigieren Sie die in der Vorschau markierten Zeilen.
guests-fault-undecided = Wählen Sie für jede markierte Zeile, ob sie hinzugefügt oder weggelassen wird.
guests-fault-count = Geben Sie 1 bis { $most } Gäste auf einmal ein.
guests-fault-tickets = Fügen Sie höchstens { $most } Tickets auf einmal hinzu.
guests-added = { $count ->
    [one] { $count } Gast wurde hinzugefügt.
   *[other] { $count } Gäste wurden hinzugefügt.
}
guests-count = { $count ->
    [0] Noch keine Gäste
    [one] { $count } Gast
   *[other] { $count } Gäste
}
guests-arrived = Angekommen
guests-arrived-of = Angekommen: { $arrived } von { $tickets }
guests-remove = Entfernen
guests-remove-words = Wenn Sie einen Gast entfernen, werden seine unbenutzten Tickets storniert.
guests-removed = Die unbenutzten Tickets des Gastes wurden storniert.
guests-canceled = Die Tickets dieser Gäste wurden mit der Vorstellung storniert. Gäste ohne E-Mail-Adresse wurden nicht benachrichtigt; bitte informieren Sie sie selbst.
