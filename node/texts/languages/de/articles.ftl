# The help center. Parts in brackets are links. The search keywords are in help-keywords.ftl.

help-search = Wobei brauchen Sie Hilfe?
help-vain = Dazu haben wir nichts gefunden. Schreiben Sie uns, oder sehen Sie hier nach:
help-all = Alle Themen
help-write = Noch nicht gelöst?
help-write-words = Schreiben Sie uns, unser Team antwortet Ihnen persönlich.
help-not-enough = Frage noch offen?
help-others = Weitere Themen
help-own = Ihre Buchungen
help-no-bookings = Mit diesem Konto ist nichts gebucht, was noch bevorsteht. Haben Sie als Gast oder mit einer anderen Adresse gekauft?
help-bookings-unknown = Ihre Buchungen lassen sich gerade nicht anzeigen. Laden Sie die Seite gleich noch einmal.
help-sign-in = [Melden Sie sich an], um hier Ihre eigenen Buchungen zu sehen.
help-see-tickets = Tickets ansehen
help-send-again = E-Mail noch einmal senden
help-sent = Ihre Tickets sind per E-Mail zu Ihnen unterwegs.
help-ask-about = Hilfe zu dieser Buchung

art-no-ticket = Ich habe bezahlt, aber kein Ticket
art-no-ticket-booking = Ihr Ticket steht unter [Meine Buchungen], sobald die Zahlung bestätigt ist. Eine E-Mail brauchen Sie dafür nicht.
art-no-ticket-waits = Steht dort, dass die Zahlung läuft, hat Ihre Bank noch nicht geantwortet. Das dauert höchstens ein paar Minuten, und die Seite ändert sich automatisch. Bitte zahlen Sie nicht ein zweites Mal.
art-no-ticket-gone = Waren Ihre Plätze vergeben, als die Zahlung kam, oder wurde sie abgelehnt, erhalten Sie Ihr ganzes Geld unaufgefordert zurück. Ihre Bank braucht dafür eventuell einige Tage.
art-no-ticket-find = Als Gast gekauft? [Lassen Sie sich Ihre Buchungen schicken].
art-no-email = Wo ist meine E-Mail?
art-no-email-look = Ihre Tickets kommen innerhalb einer Minute per E-Mail. Sehen Sie auch im Spam-Ordner nach und suchen Sie nach dem Titel der Veranstaltung.
art-no-email-find = Ist dort nichts, [lassen Sie sie noch einmal schicken], und zwar an die Adresse, die Sie angegeben haben. Kommt auch dann nichts, war die Adresse vielleicht vertippt: Schreiben Sie uns.
art-no-email-page = Hinein kommen Sie auch ohne sie: Die Codes stehen ebenso unter [Meine Buchungen].
art-cannot-come = Ich kann nicht kommen
art-cannot-come-back = Solange die Stornofrist läuft, können Sie Tickets zurückgeben. Wie viel Sie erhalten, steht bei Ihrer Buchung; hier lesen Sie, [wie Erstattungen funktionieren].
art-cannot-come-give = Danach, oder wenn Sie nichts verlieren möchten, [geben Sie das Ticket weiter], sofern die Veranstaltung das erlaubt: Das kostet nichts und geht bis zum Einlassende.
art-moved = Der Termin wurde verlegt oder abgesagt
art-moved-valid = Wird ein Termin verlegt, gelten Ihre Tickets für den neuen, und wir schreiben Ihnen.
art-moved-back = Können Sie dann nicht, geben Sie sie zurück: Nach einer Verlegung erhalten Sie eine Zeit lang alles zurück. Bis wann, steht bei Ihrer Buchung.
art-moved-off = Wird abgesagt, erhalten Sie unaufgefordert alles zurück, auf dem Weg, auf dem Sie bezahlt haben. An der Kasse Bezahltes holen Sie dort ab.
help-tickets = Tickets und Einlass

art-sign-in = Passwort vergessen oder Anmeldung nicht möglich
art-sign-in-reset = Wählen Sie bei der Anmeldung [Passwort vergessen?] und geben Sie Ihre E-Mail-Adresse ein. Wir schicken Ihnen einen Link, mit dem Sie ein neues Passwort festlegen. Er gilt eine Stunde.
art-sign-in-change = Warten Sie nach zu vielen falschen Passwörtern einige Minuten. Sobald Sie angemeldet sind, können Sie das Passwort in [Ihrem Konto] ändern.
art-sign-in-code = Mit Zwei-Faktor-Authentifizierung brauchen Sie auch den Code aus Ihrer Authenticator-App oder einen Wiederherstellungscode. Wenn Sie beides verloren haben oder die Anmeldung weiterhin scheitert, [schreiben Sie uns].
art-sign-in-guest = Wenn Sie als Gast gekauft haben, brauchen Sie kein Passwort: [Lassen Sie sich Ihre Buchungen schicken].

art-wallet = Tickets auf dem Handy, im Wallet oder auf Papier
art-wallet-pdf = Sie brauchen weder App noch Drucker. Öffnen Sie Ihre Buchung unter [Meine Buchungen] und zeigen Sie den QR-Code auf dem Handy. Zum Speichern oder Ausdrucken wählen Sie „PDF herunterladen“.
art-wallet-add = Wenn diese Website Wallets anbietet, steht bei Ihren Tickets „Zu Apple Wallet hinzufügen“ oder „Zu Google Wallet hinzufügen“. Bei einer Verlegung oder Absage wird das Ticket dort aktualisiert.
art-wallet-offline = Eine Ticketseite, die Sie auf dem Handy geöffnet haben, funktioniert auch offline. Browser können sie löschen; speichern Sie daher auch das PDF, wenn Sie lange im Voraus kaufen.

art-transfer = Ein Ticket an jemand anderen weitergeben
art-transfer-how = Öffnen Sie Ihre Buchung unter [Meine Buchungen], wählen Sie „An jemand anderen weitergeben“ und schicken Sie der Person den Link. Die Weitergabe ist kostenlos, und Ihr eigener Code wird sofort ungültig.
art-transfer-accept = Die Person braucht kein Konto. Sobald sie annimmt, erhält sie das Ticket auf ihren Namen und mit neuem Code. Bis dahin können Sie „Weitergabe abbrechen“ wählen.
art-transfer-resale = Auf dieser Website können Sie Tickets nicht weiterverkaufen. Bei einer Weitergabe fließt kein Geld, und eine [Erstattung] geht an die Person, die gekauft hat.

art-discounts = Aktionscodes, Ermäßigungen und Gebühren
art-discounts-code = Öffnen Sie vor dem Bezahlen „Haben Sie einen Aktionscode?“ und geben Sie den Code ein. Für einen Vorverkauf gibt es auf der Seite der Vorstellung das Feld „Haben Sie einen Vorverkaufscode?“. Ein abgelehnter Code kann vertippt, abgelaufen, aufgebraucht oder für eine andere Veranstaltung sein.
art-discounts-types = Wenn der Veranstalter Ermäßigungen anbietet, etwa für Kinder, Studierende oder Senioren, wählen Sie den Tarif bei der Platzwahl oder beim Bezahlen. Frühbucherpreise und Gruppenrabatte gelten automatisch.
art-discounts-fees = Vor dem Bezahlen sehen Sie den Gesamtbetrag mit allen Gebühren und Steuern. Ob Gebühren bei einem Storno erstattet werden, legt der Veranstalter fest.

art-gift-cards = Gutscheine, Guthaben und Mehrfachkarten
art-gift-cards-buy = Wenn [Ihre Spielstätte] Gutscheine oder Mehrfachkarten verkauft, finden Sie auf ihrer Seite die Schaltfläche „Gutscheine“. Nach dem Bezahlen erhalten Sie ein PDF zum Ausdrucken oder Weiterleiten.
art-gift-cards-redeem = Zum Einlösen öffnen Sie beim Bezahlen „Mit Gutschein oder Mehrfachkarte zahlen“ und geben den Code ein. Sie können bis zu fünf Karten kombinieren und den Rest anders bezahlen. Eine Karte gilt nur in der Spielstätte, die sie ausgestellt hat.
art-gift-cards-balance = Ein Restbetrag bleibt auf der Karte, und Erstattungen gehen auf sie zurück. „Guthaben abfragen“ auf der Gutscheinseite zeigt den Rest und ein etwaiges Ablaufdatum.

art-season-tickets = Abonnements und Verlängerung
art-season-tickets-buy = Wenn [Ihre Spielstätte] Abonnements verkauft, stehen sie auf ihrer Seite. Mit einem Festabo haben Sie an jedem Termin dieselben Plätze und einen Code pro Platz. Beim Wahlabo suchen Sie die Vorstellungen aus und erhalten für jede ein Ticket.
art-season-tickets-miss = Wenn Sie an einem Termin verhindert sind, öffnen Sie ihn unter [Meine Buchungen]. Dort können Sie das Ticket weitergeben oder umtauschen, wenn der Veranstalter es erlaubt. Für eine Erstattung wenden Sie sich an den Veranstalter.
art-season-tickets-renew = Ein Abonnement verlängert sich nie automatisch. Bietet der Veranstalter eine Verlängerung an, bleiben Ihre Plätze bis zu einer Frist reserviert. Über die Links in Ihrer Einladung können Sie verlängern oder ablehnen.

art-waiting-list = Ausverkauft: die Warteliste
art-waiting-list-join = Zurückgegebene oder nicht bezahlte Tickets gehen wieder in den Verkauf. Bietet die Seite einer ausverkauften Vorstellung eine Warteliste an, tragen Sie dort Ihre E-Mail-Adresse ein. Erhalten Sie einen Bestätigungslink, öffnen Sie ihn. Der Eintrag ist kostenlos und unverbindlich.
art-waiting-list-offer = Wir benachrichtigen die Wartenden der Reihe nach. Reichen die freien Plätze nicht für Ihre Gruppe, behalten Sie Ihre Position. Bei manchen Veranstaltungen sind die Tickets bis zur Frist in der E-Mail für Sie reserviert. Bei den übrigen erhält sie, wer zuerst kauft.
art-waiting-list-remind = Hat der Verkauf noch nicht begonnen, wählen Sie „Erinnern“, um zum Start benachrichtigt zu werden.

art-waiting-room = Warteraum und Warteschlange
art-waiting-room-why = Wenn viele gleichzeitig Tickets möchten, lässt ein Warteraum sie nacheinander ein. Lassen Sie die Seite geöffnet: Sie führt zu den Tickets, sobald Sie an der Reihe sind. Neuladen ändert Ihre Position nicht.
art-waiting-room-draw = Unter allen, die vor dem Verkaufsstart beitreten, wird die Reihenfolge ausgelost. Wer später kommt, steht dahinter. Für manche Verkäufe brauchen Sie ein Konto mit bestätigter E-Mail-Adresse.
art-waiting-room-turn = Sobald Sie an der Reihe sind, haben Sie zehn Minuten für die Auswahl. Ein Platz in der Warteschlange garantiert kein Ticket.

art-visit = Barrierefreiheit und Ihr Besuch
art-visit-wheelchair = Der Saalplan zeigt Rollstuhlplätze und Plätze für Begleitpersonen. Mit „Jemand von uns nutzt einen Rollstuhl“ werden sie für Sie ausgewählt.
art-visit-services = In der [Suche] findet der Filter „Barrierefreiheit“ Vorstellungen mit Untertiteln, Audiodeskription, Gebärdensprache oder Hörschleife sowie entspannte Vorstellungen.
art-visit-rules = Auf der Seite der Veranstaltung finden Sie den Beginn, „Karte und Anfahrt“ und eine etwaige Altersfreigabe. Parken, Taschen, Essen und Nacheinlass regelt jede Spielstätte selbst. Bei Fragen dazu [schreiben Sie uns] und nennen Sie Ihre Buchung.

art-notifications = Erinnerungen, Benachrichtigungen und Abbestellen
art-notifications-stop = Um Erinnerungen, Neuigkeiten oder Nachrichten eines Veranstalters abzubestellen, wählen Sie am Ende der E-Mail „Solche E-Mails abbestellen“. E-Mails zu Ihren eigenen Käufen schicken wir immer.
art-notifications-choose = Mit einem Konto können Sie jede Art unter [E-Mail-Einstellungen] ein- oder ausschalten.
art-notifications-follow = Um von neuen Terminen zu erfahren, melden Sie sich an und wählen Sie „Folgen“ bei einer Veranstaltung, Spielstätte oder Person. In [Ihrem Konto] können Sie das wieder beenden.
