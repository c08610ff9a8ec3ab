# Exchanges: the e-mail, the order history and errors.

email-exchanged = Ihre Tickets wurden umgetauscht: { $title }
email-exchanged-words = Diese Tickets ersetzen Tickets der Buchung { $number }. Die umgetauschten Tickets gelten nicht mehr.
email-exchange-paid = Sie haben eine Differenz von { $amount } bezahlt.
email-exchange-refund = Sie erhalten { $amount } auf dem Weg zurück, auf dem Sie bezahlt haben.
email-exchange-retained = Der Verkäufer behält gemäß den Erstattungsbedingungen { $amount } ein.
email-exchange-even = Es war nichts nachzuzahlen.
email-exchange-failed = Ihre Tickets wurden nicht umgetauscht. Diese Zahlung hat Ihre frühere Buchung nicht verändert.

exchange-email-kind = Tickets umgetauscht
exchange-history-for = Tickets wurden gegen die Buchung { $number } umgetauscht.
exchange-history-from = Diese Tickets ersetzen Tickets der Buchung { $number }.
exchange-history-refund = { $amount } werden aus der Zahlung für die Buchung { $number } erstattet.
webhook-booking-exchanged = Tickets umgetauscht

problem-exchange-not-allowed = Diese Tickets lassen sich nicht online umtauschen
problem-exchange-not-allowed-words = Bitte wenden Sie sich an den Veranstalter.
problem-exchange-ticket-count = Die Anzahl der Plätze stimmt nicht
problem-exchange-ticket-count-words = Wählen Sie für jedes Ticket, das Sie umtauschen, einen Platz.
problem-exchange-other-performance = Ein Umtausch in diese Vorstellung ist nicht möglich
problem-exchange-other-performance-words = Wählen Sie eine Vorstellung desselben Veranstalters am selben Ort.
problem-exchange-outdated = Ihre Tickets haben sich inzwischen geändert
problem-exchange-outdated-words = Es wurde nichts umgetauscht oder abgebucht. Bitte öffnen Sie Ihre Buchung und beginnen Sie von vorn.
problem-payment-method-required = Eine Zahlungsart ist erforderlich
problem-payment-method-required-words = Bitte wählen Sie, wie Sie bezahlen möchten.
