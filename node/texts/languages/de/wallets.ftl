# Apple Wallet and Google Wallet passes.

wallet-apple = Zu Apple Wallet hinzufügen
wallet-google = Zu Google Wallet hinzufügen
wallet-start = Beginn
wallet-next = Nächste Vorstellung
wallet-venue = Ort
wallet-moved = Neuer Termin: { $time }
wallet-status = Status
wallet-called-off = Abgesagt
wallet-void = Nicht mehr gültig
problem-wallet-failed = Das Wallet hat das Ticket nicht angenommen
problem-wallet-failed-words = Versuchen Sie es später noch einmal. Ihr Ticket gilt auch so, auf seiner Seite oder als PDF.
problem-wallet-not-offered = Dieses Wallet wird hier nicht angeboten
problem-wallet-not-offered-words = Zeigen Sie Ihr Ticket auf seiner Seite oder als PDF.
