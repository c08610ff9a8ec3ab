summary-tickets = { $count ->
    [one] { $count } billet
   *[other] { $count } billets
}
summary-discount = Réduction
summary-named-discount = Réduction : { $name }
summary-donation = Don : { $name }
summary-fee = Dont { $name }
summary-tax = Dont { $rate } % de taxe
purchase-reversal = Paiement enregistré par erreur
purchase-returned = Rendu au vendeur
purchase-online = En ligne
purchase-by-transfer = Par virement
purchase-at-till = Au guichet
purchase-elsewhere = Dans l’ancienne billetterie
purchase-net-paid = Total payé
purchase-unpaid = Reste à payer
purchase-owed = Reste à rembourser
purchase-invoice-reduced = Déduit de la facture
purchase-original-order = Commande initiale
purchase-adjustment = Autres ajustements
