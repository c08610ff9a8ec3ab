# After the purchase: the booking page, My bookings and the confirmation e-mail.

confirmation-thanks = Vielen Dank für Ihre Bestellung
confirmation-sent-to = Wir haben Ihre Tickets an { $email } gesendet.
confirmation-wrong-email = Falsche E-Mail-Adresse?
confirmation-correct-email = Richtige Adresse
confirmation-correct-hint = Ihre Tickets erhalten neue Codes, die bereits gesendeten werden ungültig. Das ist zweimal möglich, bis eine Stunde nach der Bestellung.
confirmation-resend = Tickets erneut senden
confirmation-corrected = Ihre E-Mail-Adresse wurde geändert. Der bisherige Link und die bisherigen Ticketcodes sind ungültig.
confirmation-not-corrected = Die E-Mail-Adresse lässt sich hier nicht ändern. Schreiben Sie uns, dann ändern wir sie für Sie.
payment-return-title = Bitte prüfen Sie Ihre E-Mails
payment-return-text = Wir senden Ihnen Ihre Tickets per E-Mail, sobald Ihre Zahlung bestätigt ist. Wenn Sie bezahlt haben, zahlen Sie bitte nicht noch einmal.
payment-return-browser = Ob die Zahlung geklappt hat, sehen Sie in dem Browser oder der App, in der Sie bestellt haben.
confirmation-tickets-canceled = Ihre Stornierung ist bestätigt. Eine etwaige Erstattung sehen Sie unter „Zahlung“.
confirmation-performance-canceled = Diese Vorstellung wurde abgesagt
confirmation-withheld-discount = Gruppenrabatt der verbleibenden Tickets
confirmation-cancellation-fee = Stornogebühr
confirmation-not-refunded = Nicht erstattet: { $name }
confirmation-remembered = Dieser Browser merkt sich Ihre Gastbuchungen. Auf einem gemeinsam genutzten Gerät können Sie sie entfernen. Ihre Tickets und Buchungslinks bleiben gültig.
confirmation-forget = Gastbuchungen von diesem Gerät entfernen
confirmation-booking-missing = Fehlt eine Buchung?
confirmation-receipt = Bestellübersicht
confirmation-receipt-pdf = Beleg oder Rechnung als PDF abrufen
confirmation-partly-canceled = Buchung teilweise storniert: { $title }
confirmation-new-time = Neuer Termin: { $when }
confirmation-help-wrong-email = Als Gast die falsche E-Mail-Adresse eingegeben? Öffnen Sie die Buchung innerhalb einer Stunde unter [Meine Buchungen] in dem Browser, mit dem Sie gekauft haben, und korrigieren Sie die Adresse. Danach schreiben Sie uns bitte.
