basket-title = Panier
basket-is-empty = Votre panier est vide.
basket-add-more = Ajouter une autre séance
basket-change = Choisir à nouveau
basket-remove = Retirer
basket-paid-separately = Les billets de lieux ou de vendeurs différents se paient séparément.
basket-still-held = Ces billets vous sont toujours réservés :
basket-repeated = Déjà dans votre panier : { $name }
basket-repeated-words = Vous l’avez déjà choisi ({ $choice }). Votre nouveau choix doit-il le remplacer, ou s’y ajouter ?
basket-replace = Remplacer : ne garder que le nouveau choix ({ $choice })
basket-keep-all = Ajouter : je veux tout ({ $choice })
basket-lost = Retiré de votre panier
basket-lost-words = Le délai a expiré ou la séance a été annulée. Rien ne vous a été débité, et le reste vous est toujours réservé.
basket-bought-together = Également dans cet achat
booking-show-tickets = Billets et détails
booking-show-own-codes = Billets avec leur propre code
booking-show-cards = Afficher le code
booking-all-performances = Toutes les séances :
booking-performances = { $count ->
    [one] { $count } séance
   *[other] { $count } séances
}
booking-only-for = Seulement pour { $item } :
booking-series-code-except = Ce code donne une entrée à chaque séance de la série dans cette réservation, sauf : { $items }.
booking-other-documents = Pour les autres parties de cet achat
booking-transfer-covers = Seul ce billet pour { $item } est transféré.
booking-use-series-code = À l’entrée, présentez le code de l’abonnement ci-dessus.
booking-rescheduled = Reportée
booking-ended-items = Passés, annulés ou échangés
booking-payment-history = Tous les paiements et remboursements
booking-partial = Ce lien n’ouvre qu’une partie de votre achat. Pour les autres billets, utilisez le lien de votre premier e-mail de confirmation.
problem-basket-limit = Votre panier est plein
problem-basket-limit-words = Un panier contient jusqu’à 20 séances et 200 billets. Veuillez d’abord payer ceux-ci, puis en choisir d’autres.
purchase-item-past = Passée
purchase-item-performance-canceled = Séance annulée
