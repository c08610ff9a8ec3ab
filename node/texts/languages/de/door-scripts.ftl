door-title = Einlass
door-needs-scripts = Der Scanner braucht JavaScript.
door-needs-https = Kamera und Scannen ohne Verbindung brauchen eine https-Adresse.
door-elsewhere = Der Scanner ist in einem anderen Tab geöffnet.
door-resume = Hier scannen

door-setup = Dieses Telefon einrichten
door-setup-hint = Scannen Sie den Einrichtungscode des Veranstalters oder fügen Sie ihn ein.
door-home-screen = Fügen Sie diese Seite zuerst zum Home-Bildschirm hinzu: Tippen Sie auf „Teilen“ und dann auf „Zum Home-Bildschirm“. Öffnen Sie sie dort und scannen Sie den Einrichtungscode oder fügen Sie ihn ein. In Safari selbst werden die Einrichtung und nicht gesendete Scans nach einer Woche ohne Nutzung gelöscht.
door-setup-code = Einrichtungscode
door-setup-go = Einrichten
door-setup-again = Dieses Telefon ist schon eingerichtet. Einrichtung ersetzen?
door-clerk = Kassenpersonal
door-clerk-name = Name
door-clerk-password = Passwort
door-clerk-go = Anmelden
door-sign-in-again = Anders anmelden
door-failed-lapsed = Die Sitzung Ihres Kontos ist abgelaufen. Nutzen Sie ein Kassenpasswort oder richten Sie dieses Telefon als Gerät ein. Kein Scan geht verloren.
door-with-account = Mit einem Konto anmelden
door-account-needs-internet = Die Anmeldung mit einem Konto braucht Internet. Name und Passwort einer Kassenkraft funktionieren auch offline.
door-venues = Ihre Spielstätten
door-venues-none = Ihr Konto gehört zum Personal keiner Spielstätte.
door-revoked = Dieses Gerät wurde gesperrt, seine Listen sind gelöscht. Bitten Sie den Veranstalter um einen neuen Einrichtungscode.
door-shift-over = Sie wurden abgemeldet, die Listen auf diesem Telefon sind gelöscht. Melden Sie sich neu an.
door-failed-no-code = Das ist kein Einrichtungscode.
door-failed-invitation-spent = Dieser Einrichtungscode ist schon benutzt oder zu alt. Bitten Sie den Veranstalter um einen neuen.
door-failed-credentials-wrong = Name oder Passwort ist falsch.
door-failed-forbidden = Sie dürfen an dieser Spielstätte nicht scannen.
door-failed-rate-limited = Zu viele Versuche. Warten Sie eine Minute.
door-failed-offline = Der Server antwortet nicht. Prüfen Sie das WLAN und versuchen Sie es noch einmal.
door-failed-other = Das hat nicht geklappt ({ $code }). Versuchen Sie es noch einmal oder fragen Sie den Veranstalter.

door-camera-start = Kamera starten
door-camera-stop = Kamera aus
door-camera-hint = Ein Handscanner funktioniert auch ohne sie.
door-camera-refused = Die Kamera startet nicht. Erlauben Sie sie in den Browser-Einstellungen und schließen Sie andere Apps, die sie nutzen.
door-torch = Licht
door-direction = Richtung
door-entry = Einlass
door-exit = Auslass
door-undo = Letzten Scan zurücknehmen
door-undo-sure = Diesen Scan zurücknehmen? { $scan }
door-undone = Der Scan wurde zurückgenommen.
door-inside = Im Haus
door-arrived = Gekommen
door-sold = Verkauft
door-nothing-today = Heute keine Vorstellung.
door-choose = Auswählen

door-line-loading = Lädt Listen
door-line-online = Online
door-line-alone = Offline
door-alone = Scannen Sie weiter. Dieses Telefon entscheidet selbst, Stand der Listen: { $time }.
door-decided-alone = Offline: von diesem Telefon entschieden
door-storage-failing = Dieses Telefon kann keine Scans speichern und deshalb offline niemanden einlassen. Schaffen Sie Platz und laden Sie die Seite neu, solange Sie online sind.
door-page-not-kept = Laden Sie diese Seite offline nicht neu: Der Browser hat sie nicht gespeichert.
door-unsent = { $count ->
    [one] { $count } Scan noch nicht gesendet
   *[other] { $count } Scans noch nicht gesendet
}
door-stranded = Scans bleiben auf diesem Telefon und werden gesendet, sobald es wieder für ihre Spielstätte eingerichtet oder angemeldet ist.
door-save = Als Datei speichern
door-discard = Verwerfen
door-discard-sure = Diese Scans verwerfen? Ihre Tickets gelten dann als unbenutzt.
door-objections = { $count ->
    [one] { $count } Ticket offline zu Unrecht eingelassen
   *[other] { $count } Tickets offline zu Unrecht eingelassen
}
door-seen = Gesehen

door-search = Suchen
door-search-label = Name oder Buchung
door-check = Prüfen
door-code-label = Ticketcode
door-close = Schließen
door-found-nobody = Keine solche Buchung für die Vorstellungen an diesem Einlass.
door-accessible = Rollstuhl- und Begleitplätze
door-accessible-none = Keine verkauft oder reserviert.
door-found-more = Es kann weitere geben. Geben Sie mehr vom Namen ein.
door-let-in = Einlassen
door-let-out = Auschecken
door-let-all-in = Alle einlassen
door-outside = { $count ->
    [one] { $count } Ticket
   *[other] { $count } Tickets
}
door-group = { $count ->
    [one] { $count } weiteres Ticket in dieser Buchung
   *[other] { $count } weitere Tickets in dieser Buchung
}
door-group-result = { $admitted } von { $count } eingelassen
door-ticket-number = Ticket { $number }
door-found-nobody-offline = Kein Treffer auf der Gästeliste oder bei den personalisierten Tickets.
door-found-offline = Offline lassen sich nur die Gästeliste und personalisierte Tickets durchsuchen.
door-later = Späteres Zeitfenster
door-later-advice = Das Ticket gilt für { $time }. Der Einlass ist noch nicht erfasst.
door-later-admit = Trotzdem einlassen

door-settings = Einstellungen
door-done = Fertig
door-dates = Vorstellungen an diesem Einlass
door-dates-hint = Ohne Auswahl gelten Tickets für die heutigen Vorstellungen, bis im selben Saal die nächste ansteht.
door-dates-none = Diese Spielstätte hat keine kommenden Vorstellungen.
door-dates-later = Spätere Vorstellungen
door-dates-count = { $count ->
    [one] { $count } Vorstellung
   *[other] { $count } Vorstellungen
}
door-gate = Eingang
door-sound = Ton
door-sound-hint = Hoch für Ja, zweimal für benutzt, tief für Nein.
door-storage-unsure = Dieser Browser kann ungesendete Scans löschen, wenn der Speicher voll ist oder ein privater Tab geschlossen wird.
door-leave = Einlass verlassen
door-leave-sure = Einlass verlassen? Zum Scannen braucht dieses Telefon dann einen neuen Einrichtungscode oder eine Anmeldung.
door-leave-unsent = Einige Scans sind noch nicht gesendet und warten, bis dieses Telefon neu eingerichtet ist. Trotzdem verlassen?

door-next = Weiter
door-first-entry = Erster Einlass: { $passage }
door-verdict-admitted = Willkommen
door-verdict-left = Ausgecheckt
door-verdict-used = Schon benutzt
door-verdict-just-admitted = Gerade hier eingelassen
door-verdict-refused = Kein Einlass
door-verdict-unreadable = Erneut scannen
door-verdict-unreadable-words = Der Scan war unvollständig, oder dies ist nicht der QR-Code eines Tickets.
door-verdict-number = QR-Code scannen
door-verdict-number-words = Eine Buchungs- oder Ticketnummer allein lässt sich nicht prüfen. Ist der QR-Code unlesbar, kann die Kasse die Buchung finden.
door-verdict-forged = Kein gültiges Ticket
door-verdict-forged-words = Der Code ist gefälscht, verändert oder nicht von uns.
door-verdict-not-here = Falsche Spielstätte
door-verdict-not-here-words = Prüfen Sie die Adresse auf dem Ticket.
door-verdict-other-date = Falscher Termin
door-verdict-other-date-words = Dieses Ticket gilt für eine andere Vorstellung.
door-verdict-ended = Vorstellung beendet
door-verdict-ended-words = Dieses Ticket gilt für eine Vorstellung, die schon zu Ende ist.
door-verdict-unknown = Unbekanntes Ticket
door-verdict-unknown-words = Es gibt keine bezahlte Buchung dazu. Bitte an die Kasse verweisen.
door-verdict-unknown-barcode = Barcode nicht gefunden
door-verdict-unknown-barcode-words = Kein Ticket dieser Vorstellung hat diesen Barcode. Bitte erneut scannen oder an die Kasse verweisen.
door-verdict-cancelled = Storniert
door-verdict-cancelled-words = Das Ticket wurde zurückgegeben oder umgetauscht, oder die Vorstellung wurde abgesagt. Fragen Sie nach einem neueren Ticket, oder suchen Sie den Namen.
door-exchanged = Umgetauscht
door-exchanged-advice = Der Gast hat jetzt { $ticket }. Fragen Sie nach dem neuen Ticket, oder suchen Sie den Namen.
door-verdict-given-away = Weitergegeben
door-verdict-given-away-words = Dieses Ticket hat einen neueren Code. Fragen Sie danach.
door-verdict-blocked = Gesperrt
door-verdict-blocked-words = Bitte an die Kasse verweisen.
door-verdict-too-early = Zu früh
door-verdict-too-early-words = Der Einlass hat noch nicht begonnen. Das Ticket bleibt gültig.
door-verdict-too-late = Zu spät
door-verdict-too-late-words = Der Einlass zu dieser Vorstellung ist beendet.
door-verdict-other-gate = Falscher Eingang
door-verdict-other-gate-words = Dieser Eingang gilt nicht für diese Preiskategorie.
door-verdict-not-inside = Nicht eingecheckt
door-verdict-not-inside-words = Sie scannen den Auslass. Wechseln Sie zu Einlass, um den Gast einzulassen.
door-verdict-undecided = Nicht geprüft
door-verdict-no-signatures-words = Dieser Browser kann Tickets offline nicht prüfen. Aktualisieren Sie ihn oder nehmen Sie ein anderes Telefon.
door-verdict-no-lists-words = Diesem Telefon fehlen die Listen einer Vorstellung. Bringen Sie es ins WLAN.
door-verdict-no-dates-words = Wählen Sie zuerst in den Einstellungen eine Vorstellung.
door-verdict-no-line-words = Diese Liste erfordert eine Verbindung.
door-verdict-shut-out-words = Dieses Telefon darf nicht mehr scannen.
door-verdict-broken-words = Dieses Telefon kann keine Scans speichern. Schaffen Sie Platz, erlauben Sie Website-Daten und laden Sie neu.
