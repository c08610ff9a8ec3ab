card-sale-link = Cartes cadeaux
card-sale-gift-card = Carte cadeau
card-sale-pass = Pass
card-sale-undated = Sans date fixe
card-sale-lead = Valable uniquement dans ce lieu ({ $venue }), en ligne et au guichet. Après le paiement, vous recevez un PDF à imprimer ou à transmettre.
card-sale-check-balance = Consulter le solde d’une carte
card-sale-other-venues = Autres lieux :
card-sale-unavailable = Cette offre n’est pas en vente en ligne pour le moment. Adressez-vous au guichet.
card-sale-amount = Montant
card-sale-other-amount = Autre
card-sale-message = Message sur la carte (facultatif)
card-sale-quantity = Quantité
card-sale-wrong-amount = Saisissez un montant dans cette fourchette : { $range }.
card-sale-wrong-quantity = Saisissez une quantité de 1 à { $most }.
card-sale-wrong-message = Le message est trop long. Nombre maximal de caractères : { $most }.
card-sale-in-parts = Utilisable en plusieurs fois.
card-sale-pass-limit = { $count ->
    [one] Paie { $count } billet par séance.
   *[other] Paie jusqu’à { $count } billets par séance.
}
card-sale-surcharge = Pour les billets de plus de { $price }, vous payez la différence.
card-sale-valid-for = { $count ->
    [one] Valable { $count } jour à partir de l’achat.
   *[other] Valable { $count } jours à partir de l’achat.
}
card-sale-how-to-pay = Pour payer des billets, présentez ce code au guichet, ou saisissez-le lors de la commande : { $url }
card-sale-how-to-check = Pour connaître le solde, choisissez-y « { $link } ».
card-sale-how-to-use = Présentez ce code au guichet, ou [choisissez des billets] et saisissez-le lors de la commande.
card-sale-balance-at = Solde au { $time }. Valeur initiale : { $value }.
card-sale-only-at = Valable uniquement dans ce lieu : { $venue }, { $address }.
card-sale-refund-terms = Pour rendre une carte cadeau ou un pass non utilisé, contactez le vendeur.
card-sale-download = Télécharger le PDF
card-sale-code-withheld = Seul le détenteur a le code
card-sale-subtotal = Sous-total
card-sale-kept-for = Temps restant : [4:05]. Veuillez commander avant la fin du délai ({ $until }).
card-sale-email-hint = Nous y envoyons le PDF.
card-sale-headline = Votre commande
card-sale-sent-to = Nous avons envoyé le PDF à { $email }.
card-sale-booked = Votre commande : { $title }
card-sale-booked-words = Merci pour votre commande.
card-sale-attached = Votre carte cadeau ou votre pass se trouve dans le PDF joint. Pour l’offrir, imprimez ou transmettez seulement ce fichier, car cet e-mail donne accès à votre commande.
card-sale-canceled = Annulation : { $title }
card-sale-unpaid-words = Votre paiement n’a pas abouti. Votre banque libérera toute somme qu’elle a bloquée.
card-sale-charged-back-words = Votre banque a annulé le paiement : le code ne fonctionne donc plus.
card-sale-seller-lead = Ils se vendent en ligne et en caisse, et paient vos séances dans ce lieu. La taxe est due à leur utilisation.
card-sale-add = Ajouter une carte cadeau ou un pass
card-sale-kind = Type
card-sale-on-sale = En vente
card-sale-off-sale = Pas en vente
card-sale-valid-days = Jours avant expiration
card-sale-valid-days-hint = Laissez vide pour une durée illimitée. De nombreux pays imposent une durée minimale.
card-sale-suggested = Montants suggérés
card-sale-min = Montant minimal
card-sale-max = Montant maximal
card-sale-visit-count = Nombre d’entrées
card-sale-visit-value = Prix par entrée
card-sale-visit-value-hint = Le pass coûte ce montant multiplié par le nombre d’entrées.
card-sale-per-performance = Billets par séance, au plus
card-sale-covers = Couvre les billets jusqu’à
card-sale-covers-hint = Au-delà de ce prix, taxes comprises, le détenteur paie la différence. Laissez vide pour couvrir tout billet.
card-sale-delete = Supprimer cette offre
card-sale-delete-hint = Possible seulement avant la première commande. Ensuite, retirez-la de la vente ; les cartes vendues restent valables.
card-sale-refund-words = Seules les cartes non utilisées sont remboursables. Leurs codes cessent de fonctionner.
card-sale-refund-all = Toutes les cartes
card-sale-refund-selected = Cartes sélectionnées
card-sale-refund-review = { $count ->
    [one] Annuler { $count } carte ?
   *[other] Annuler { $count } cartes ?
}
card-sale-fault-bounds = Doit être au moins égal au montant minimal, qui doit être supérieur à zéro.
card-sale-fault-suggested = Saisissez-en { $most } au plus, chacun entre le montant minimal et le montant maximal.
card-sale-fault-covers = Doit être au moins égal au prix par entrée.
card-sale-fault-fixed = Ceci ne peut pas changer. Ajoutez plutôt une autre carte cadeau ou un autre pass.
problem-card-product-sold = Cette carte cadeau ou ce pass a déjà des commandes
problem-card-product-sold-words = Retirez plutôt l’offre de la vente. Les cartes vendues restent valables.
