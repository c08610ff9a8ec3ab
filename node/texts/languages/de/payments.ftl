# Payment notices for organizers and support.

# $title: of the event, here and below.
letter-disputed = Zahlung strittig: { $title }
# $amount: with its currency, here and below.
letter-disputed-words = Ein Käufer hat einer Zahlung von { $amount } widersprochen. Die Bank behält das Geld bis zu ihrer Entscheidung ein; so lange sind die Tickets gesperrt.
letter-disputed-answer = Sie können widersprechen: Wer sich um die Zahlungen kümmert, antwortet der Bank beim Zahlungsdienst. Dort steht auch, bis wann.
letter-dispute-won = Für Sie entschieden: { $title }
letter-dispute-won-words = Die Bank hat festgestellt, dass die Zahlung von { $amount } stimmt. Das Geld bleibt bei Ihnen, und die Tickets gelten wieder.
letter-dispute-lost = Für den Käufer entschieden: { $title }
letter-dispute-lost-words = Die Bank hat dem Käufer { $amount } zurückgegeben. Die Tickets gelten nicht mehr.
letter-see-order = Zur Bestellung
letter-organizer-foot = Sie bekommen diese E-Mail, weil es Ihre Veranstaltung ist.

# $count: the number of attempts. $said: the gateway's response, untranslated.
org-history-asked-payment = Der Zahlungsdienst wurde { $count }-mal nach der Zahlung gefragt. Seine letzte Antwort: { $said }
org-history-asked-refund = Der Zahlungsdienst wurde { $count }-mal nach einer Erstattung gefragt. Seine letzte Antwort: { $said }
# $said: the gateway's status, untranslated.
org-history-told-payment = Der Zahlungsdienst hat die Zahlung selbst gemeldet: { $said }
org-history-told-refund = Der Zahlungsdienst hat eine Erstattung selbst gemeldet: { $said }
