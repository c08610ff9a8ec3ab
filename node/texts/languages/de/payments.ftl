# Payment notices for organizers and support.

# $title: of the event, here and below.
letter-disputed = Zahlung strittig: { $title }
# $amount: with its currency, here and below.
letter-disputed-words = Ein Käufer hat einer Zahlung von { $amount } widersprochen. Die Bank behält das Geld bis zu ihrer Entscheidung ein.
letter-disputed-answer = Sie können widersprechen: Wer sich um die Zahlungen kümmert, antwortet der Bank beim Zahlungsdienst. Dort steht auch, bis wann.
letter-dispute-won = Für Sie entschieden: { $title }
letter-dispute-won-words = Die Bank hat festgestellt, dass die Zahlung von { $amount } stimmt.
letter-dispute-lost = Für den Käufer entschieden: { $title }
letter-dispute-lost-words = Die Bank hat dem Käufer { $amount } zurückgegeben.
letter-dispute-lost-unknown = Die Bank hat dem Käufer den strittigen Betrag zurückgegeben. Die Höhe steht beim Zahlungsdienst.
letter-dispute-tickets-blocked = Die Tickets der Bestellung sind gesperrt.
letter-dispute-tickets-valid = Die Tickets der Bestellung gelten wieder.
letter-dispute-tickets-cancelled = Mit der Rückbuchung wurden die Tickets storniert und zum Verkauf freigegeben.
letter-dispute-tickets-none = Die Bestellung hat keine gültigen Tickets.
email-dispute-none-canceled = Mit der Rückbuchung wurden keine Tickets storniert.
email-dispute-some-canceled = Mit der Rückbuchung wurden einige Tickets storniert und zum Verkauf freigegeben. Die übrigen behält der Käufer.
letter-dispute-refunds-held = Erstattungen von { $amount } warten auf die Entscheidung der Bank.
letter-dispute-refunds-sent = Unabhängig von der Anfechtung wurden oder werden dem Käufer { $amount } erstattet.
letter-dispute-refunds-failed = Erstattungen von { $amount } sind fehlgeschlagen und stehen noch aus.
letter-dispute-refunds-dropped = Noch nicht gesendete Erstattungen wurden mit dem Geld verrechnet, das der Käufer zurückerhalten hat.
letter-dispute-overpaid = Insgesamt erhält der Käufer { $amount } mehr zurück, als er bezahlt hat.
email-dispute-remainder = Für die stornierten Tickets haben Sie noch { $amount }. Sie können den Betrag in der Bestellung erstatten oder behalten.
email-dispute-unpaid = Der Käufer schuldet Ihnen jetzt { $amount }. Erfassen Sie in der Bestellung eine Zahlung, oder buchen Sie den Betrag aus.
letter-alert-failed = Eine Erstattung ist fehlgeschlagen: { $title }
letter-alert-failed-words = Der Zahlungsdienst konnte { $amount } nicht erstatten; Sie schulden dem Käufer den Betrag weiterhin. Auf der Seite der Bestellung können Sie die Erstattung wiederholen, als anderweitig gezahlt eintragen oder ausbuchen.
letter-alert-still-valid = Voll erstattet, Tickets gelten noch: { $title }
letter-alert-still-valid-words = Nach einer Erstattung im Dashboard des Zahlungsdienstes erhält der Käufer die ganze Zahlung von { $amount } zurück. Die Tickets gelten weiterhin. Ist das nicht gewollt, stornieren Sie sie auf der Seite der Bestellung; es wird nichts doppelt erstattet.
letter-see-order = Zur Bestellung
letter-organizer-foot = Sie bekommen diese E-Mail, weil es Ihre Veranstaltung ist.

# $count: the number of attempts. $said: the gateway's response, untranslated.
org-history-asked-payment = Der Zahlungsdienst wurde { $count }-mal nach der Zahlung gefragt. Seine letzte Antwort: { $said }
org-history-asked-refund = Der Zahlungsdienst wurde { $count }-mal nach einer Erstattung gefragt. Seine letzte Antwort: { $said }
# $said: the gateway's status, untranslated.
org-history-told-payment = Der Zahlungsdienst hat die Zahlung selbst gemeldet: { $said }
org-history-told-refund = Der Zahlungsdienst hat eine Erstattung selbst gemeldet: { $said }
