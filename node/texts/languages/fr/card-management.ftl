cards-title = Cartes cadeaux et pass
cards-origin-credit = Avoir issu d’un remboursement
cards-not-refundable = La vente de cette carte n’est pas remboursable
problem-gift-card-changed = Le solde a changé
problem-gift-card-changed-words = Rien n’a été enregistré. Vérifiez le solde actuel et l’historique de la carte, puis enregistrez à nouveau.
problem-gift-card-not-adjustable = Cette carte ne permet pas cette modification
problem-gift-card-not-adjustable-words = Une carte impayée, contestée ou annulée ne peut être ni corrigée ni remboursée. Une carte émise par le personnel ne peut pas être remboursée.
cards-open = Ouvrir la carte
