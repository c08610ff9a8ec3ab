order-lines-not-recorded = Taxe non enregistrée
order-lines-refunded = Remboursé : { $amount }
order-lines-billing = Adresse de facturation
problem-unknown-add-on = Cette option n’est pas disponible
problem-unknown-add-on-words = Veuillez choisir à nouveau vos options. Vos billets sont toujours réservés.
checkout-add-on-left = { $count ->
    [one] Plus que { $count }
   *[other] Plus que { $count }
}
problem-add-on-sold-out = Cette option est épuisée
problem-add-on-sold-out-words = Vous pouvez continuer sans elle.
problem-too-many-add-ons = La quantité choisie pour une option est trop élevée
problem-too-many-add-ons-words = Veuillez choisir une quantité inférieure.
problem-invalid-donation = Ce don n’est pas possible
problem-invalid-donation-words = Veuillez saisir un autre montant, ou continuer sans don.
problem-ticket-type-count = Chaque billet doit avoir un tarif
problem-ticket-type-count-words = Veuillez choisir un tarif pour chaque billet.
problem-tax-changed = La taxe a changé
problem-tax-changed-words = Rien ne vous a été débité, et vos billets sont toujours réservés. Vérifiez le total et commandez à nouveau.
problem-total-changed = Le total a changé
problem-total-changed-words = Rien ne vous a été débité. Vérifiez le nouveau total et commandez à nouveau.
problem-below-minimum-charge = Le total est trop faible pour un paiement en ligne
problem-below-minimum-charge-words = Ajoutez un billet ou une option, ou achetez au guichet.
problem-invalid-answer = Une réponse manque ou n’est pas valide
problem-invalid-answer-words = Veuillez répondre à toutes les questions obligatoires.
problem-partial-group-return = Ces billets ne peuvent être annulés ou échangés qu’ensemble
problem-partial-group-return-words = Ils bénéficient d’une réduction de groupe. Sélectionnez-les tous, ou contactez l’organisateur. Un billet seul ne peut changer de place que dans sa séance et sa catégorie.
problem-order-too-large = Cette commande est trop volumineuse
problem-order-too-large-words = Veuillez la diviser en commandes plus petites.
problem-too-many-hold-changes = Cette sélection a été modifiée trop souvent
problem-too-many-hold-changes-words = Vous pouvez la commander telle quelle, ou choisir à nouveau vos billets.
