org-organize = Tableau de bord
org-seats = Places
org-tickets-word = Billets
org-prices = Prix
org-by-now-conflict = Modifié entre-temps. Enregistrez à nouveau pour le remplacer par votre saisie.
org-by-now = Valeur actuelle : { $value }
org-by-now-nothing = Valeur actuelle : vide
org-purchase-dates = { $count ->
    [one] { $count } date
   *[other] { $count } dates
}
org-purchase-canceled = annulations : { $count }
org-refund-all = Cette date
org-refund-all-words = Tous les billets de cette séance sont annulés et remboursés.
org-refund-tickets = Billets sélectionnés
org-refund-tickets-words = Les billets sélectionnés de cette séance sont annulés et remboursés.
org-refund-review-tickets = { $count ->
    [one] Annuler { $count } billet ?
   *[other] Annuler { $count } billets ?
}
org-refund-confirm = Rembourser { $amount }
org-refund-after-dispute = Le paiement étant contesté, ce remboursement attend la décision de la banque. Il est versé si vous gagnez le litige, et abandonné si la banque rend l’argent à l’acheteur.
org-refund-bank-transfer = Cette commande a été payée sur facture ou importée : le remboursement n’est pas automatique. Faites le virement, puis marquez le remboursement comme payé.
