# Was Menschen hier mitgeteilt und, wenn sie möchten, geschrieben wird.

notifications = Mitteilungen
notifications-unread = { $count ->
    [one] { $count } neue
   *[other] { $count } neue
}
notifications-mark = Als gelesen markieren
notifications-none = Noch nichts Neues
notifications-none-words = Hier steht, was mit Ihren Buchungen geschieht, dazu Erinnerungen und Neues von allem, dem Sie folgen.
notifications-new = Neu
# $age: etwa „3 Stunden“.
notifications-ago = vor { $age }
notifications-older = Ältere
# Anstelle eines Titels.
notification-gone = ein Termin, den es nicht mehr gibt
notification-booking = Buchung { $number }
# $title: der Veranstaltung, hier und unten.
notification-reminder = Erinnerung: { $title }

letters-heading = E-Mail-Einstellungen
email-preferences-seller = Diese Einstellungen gelten nur für diesen Veranstalter. E-Mails, die Sie für die ganze Website abbestellt haben, bleiben abbestellt.
email-preferences-per-seller = Erinnerungen und Nachrichten eines einzelnen Veranstalters schalten Sie über den Link am Ende dieser E-Mails aus. Mit diesem Link oder dem in Ihrer nächsten Buchungsbestätigung schalten Sie sie wieder ein.
email-preferences-stopped-sellers = Abbestellte Veranstalter
email-preferences-stopped-sellers-hint = Wählen Sie einen Veranstalter, um seine E-Mails wieder einzuschalten.
letters-hint = E-Mails zu Ihren eigenen Käufen kommen immer.
letters-reminders = Erinnerungen vor dem Termin
letters-news = Neue Termine Ihrer Favoriten
letters-announcements = Nachrichten von Veranstaltern an ihre Gäste
# $topic: eines von denen oben.
letters-stop-words = Möchten Sie „{ $topic }“ abbestellen?
letters-stopped = Diese E-Mails bekommen Sie nicht mehr: „{ $topic }“.

letter-stop = Solche E-Mails abbestellen
letter-today = Heute: { $title }
letter-tomorrow = Morgen: { $title }
letter-reminder-words = Halten Sie am Eingang die Codes Ihrer Tickets bereit, auf dem Handy oder auf Papier.
letter-announcement = Zu Ihrem Besuch: { $title }
letter-announcement-words = Der Veranstalter schreibt:
letter-see-tickets = Zu den Tickets
letter-holder-foot = Sie bekommen diese E-Mail, weil Sie Tickets haben.
letter-former-holder-foot = Sie bekommen diese E-Mail, weil Sie Tickets für diesen abgesagten Termin hatten.
letter-news = Neue Termine Ihrer Favoriten
letter-news-words = Diese Termine stehen jetzt fest.
letter-news-foot = Sie bekommen diese E-Mail, weil Sie diesen Veranstaltungen, Häusern oder Künstlern folgen.

org-announce = An Gäste schreiben
org-announced = Ihre Nachricht ist unterwegs.
org-announcements = Gesendete Nachrichten
org-announcement-text = Ihre Nachricht
org-announcement-hint = Reiner Text. Er kommt in einer E-Mail mit Termin, Ort und Tickets, jeweils in der Sprache des Gastes; Ihre Worte bleiben, wie sie sind.
org-announcement-reply = Antworten gehen an
org-announcement-who = Empfänger
org-announcement-this = Alle mit Tickets für diesen Termin
org-announcement-all = Alle mit Tickets für diesen oder einen kommenden Termin der Veranstaltung
org-announcement-preview = Vorschau
org-announcement-answers = Antworten gehen an { $address }.
org-announcement-nobody = Es gibt keine Gäste, die per E-Mail erreichbar sind.
org-announcement-send = { $count ->
    [one] An eine Person schicken
   *[other] An { $count } Personen schicken
}
org-announcement-sent = { $count ->
    [one] An eine Person geschickt
   *[other] An { $count } Personen geschickt
}
org-announcement-change = Ändern
org-letter-reminder = Erinnerung
org-letter-announcement = Ihre Nachricht
org-letter-unwanted = Abbestellt

problem-announced-enough = Tageslimit erreicht
problem-announced-enough-words = Dieselben Gäste bekommen höchstens drei Nachrichten am Tag. Schreiben Sie morgen wieder.

preferences = Weitere Benachrichtigungen
remind-also = Zusätzliche Erinnerungen
remind-also-hint = An die meisten Termine erinnern wir am Tag davor. Zusätzliche Erinnerungen kommen auf demselben Weg und nie nachts.
remind-week = Eine Woche vorher
remind-hours = Drei Stunden vorher
phone-heading = Ihr Handy
phone-number = Handynummer
phone-number-hint = Mit Ländervorwahl, etwa +49 171 3920012. Veranstalter sehen sie nicht.
phone-send = Code senden
phone-send-again = Neuen Code senden
phone-code = Code aus der SMS an { $number }
phone-code-message = { $code } ist Ihr Code für { $site }. Er gilt 10 Minuten.
phone-prove = Nummer bestätigen
phone-remove = Nummer entfernen
phone-unreached = Unsere letzte SMS konnte nicht zugestellt werden. Bitte prüfen Sie die Nummer.
phone-sms = Per SMS
phone-sms-hint = Wählen Sie, was wir an Ihre bestätigte Nummer senden.
phone-push = Per Push-Mitteilung
phone-push-hint = Auf Geräten, auf denen Sie in unserer App angemeldet sind.
phone-changes = Verlegungen, Absagen und Stornierungen
phone-bookings = Buchungen und Erstattungen
phone-support = Antworten auf Ihre Fragen
wrong-number = Schreiben Sie die Nummer mit Ländervorwahl, etwa +49 171 3920012.
problem-number-unreached = An diese Nummer senden wir keine SMS
problem-number-unreached-words = Prüfen Sie die Ländervorwahl und lassen Sie die 0 danach weg. Ihre E-Mails kommen wie bisher.
problem-address-unproved = Bestätigen Sie zuerst Ihre E-Mail-Adresse
problem-address-unproved-words = Folgen Sie dem Link, den wir Ihnen geschickt haben. In Ihrem Konto können Sie ihn erneut anfordern.
problem-wrong-code = Dieser Code ist falsch oder abgelaufen
problem-wrong-code-words = Geben Sie ihn noch einmal ein oder fordern Sie einen neuen an.
problem-codes-enough = Heute keine weiteren Codes
problem-codes-enough-words = Wir senden fünf Codes am Tag. Versuchen Sie es morgen wieder.
