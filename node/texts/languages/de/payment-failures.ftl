# Why a payment failed, for its buyer. No text may reveal that a card is lost, stolen or suspected of fraud.

payment-failure-declined = Die Karte wurde abgelehnt. Prüfen Sie die Angaben und den verfügbaren Betrag, fragen Sie Ihre Bank oder zahlen Sie auf anderem Weg.
payment-failure-expired = Die Karte ist abgelaufen. Prüfen Sie das Ablaufdatum oder verwenden Sie eine andere Karte.
payment-failure-security-code = Die Prüfnummer der Karte ist falsch. Prüfen Sie sie und versuchen Sie es noch einmal.
payment-failure-card-details = Die Kartennummer oder das Ablaufdatum ist falsch. Prüfen Sie beides und versuchen Sie es noch einmal.
payment-failure-billing-address = Die Rechnungsadresse oder Postleitzahl passt nicht zur Karte. Prüfen Sie sie und versuchen Sie es noch einmal.
payment-failure-funds = Der verfügbare Betrag reicht für diese Zahlung nicht aus. Bitte zahlen Sie auf anderem Weg.
payment-failure-authentication = Ihre Bank konnte nicht bestätigen, dass die Zahlung von Ihnen stammt. Versuchen Sie es noch einmal und schließen Sie die Sicherheitsprüfung ab, oder zahlen Sie auf anderem Weg.
payment-failure-provider = Ihre Bank oder Ihr Zahlungsdienst hat die Zahlung abgelehnt. Bitte zahlen Sie auf anderem Weg.
payment-failure-abandoned = Die Zahlung wurde abgebrochen oder nicht rechtzeitig abgeschlossen.
payment-failure-method = Dieses Zahlungsmittel kann hier nicht verwendet werden. Bitte zahlen Sie auf anderem Weg.
payment-failure-temporary = Beim Zahlungsdienst gab es eine technische Störung. Bitte versuchen Sie es noch einmal.
payment-failure-other = Die Zahlung konnte nicht verarbeitet werden. Versuchen Sie es noch einmal oder zahlen Sie auf anderem Weg. Wenn es wieder nicht klappt, wenden Sie sich bitte an uns.
