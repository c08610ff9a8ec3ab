email-exchanged = Vos billets ont été échangés : { $title }
email-exchanged-words = Ces billets remplacent des billets de la réservation { $number }. Les billets échangés ne sont plus valables.
email-exchange-paid = Vous avez payé une différence de { $amount }.
email-exchange-retained = Le vendeur conserve { $amount } selon les conditions de remboursement.
email-exchange-even = Il n’y avait rien de plus à payer.
email-exchange-failed = Vos billets n’ont pas été échangés. Ce paiement n’a pas modifié votre réservation précédente.
exchange-email-kind = Billets échangés
exchange-history-for = Des billets ont été échangés contre la réservation { $number }.
exchange-history-from = Ces billets remplacent des billets de la réservation { $number }.
exchange-history-refund = La somme de { $amount } est remboursée sur le paiement de la réservation { $number }.
webhook-booking-exchanged = Billets échangés
problem-exchange-not-allowed = Ces billets ne peuvent pas être échangés en ligne
problem-exchange-not-allowed-words = Veuillez contacter l’organisateur.
problem-exchange-ticket-count = Le nombre de billets ne correspond pas
problem-exchange-ticket-count-words = Choisissez un nouveau billet pour chaque billet que vous échangez.
problem-exchange-other-performance = L’échange n’est pas possible pour cette séance
problem-exchange-other-performance-words = Choisissez une séance du même organisateur dans le même lieu.
problem-exchange-outdated = Vos billets ont changé entre-temps
problem-exchange-outdated-words = Rien n’a été échangé ni débité. Veuillez ouvrir votre réservation et recommencer.
problem-payment-method-required = Un moyen de paiement est nécessaire
problem-payment-method-required-words = Veuillez choisir comment payer.
exchange-title = Échanger des billets
exchange-unavailable = Ces billets ne peuvent pas être échangés pour le moment.
exchange-which-tickets = Billets à échanger
exchange-which-date = Date des nouveaux billets
exchange-which-time = Nouvel horaire le { $day }
exchange-other-events = Choisir un autre événement
exchange-current-date = Date actuelle
exchange-waive = Offrir la différence si les nouveaux billets coûtent plus cher
exchange-use-map = Choisir les places et les tarifs
exchange-choose-types = Choisir les tarifs
exchange-choose-tickets = { $count ->
    [one] Choisissez un nouveau billet pour l’échange.
   *[other] Choisissez { $count } nouveaux billets pour l’échange.
}
exchange-hint = Vous voyez la différence de prix avant de confirmer. Les billets actuels restent valables jusqu’à la fin de l’échange.
exchange-choose-seats = { $count ->
    [one] Choisissez une nouvelle place pour l’échange.
   *[other] Choisissez { $count } nouvelles places pour l’échange.
}
exchange-change-choice = Changer de billets ou de date
exchange-review = Vérifier l’échange
exchange-old = Billets actuels
exchange-new = Nouveaux billets
exchange-new-total = Total de la nouvelle réservation
exchange-credit = Crédit des billets actuels
exchange-add-on-ends = Annulé, car la nouvelle séance ne le propose pas : { $name }
exchange-retained = Conservé selon les conditions de remboursement
exchange-you-pay = Vous payez { $amount }
exchange-buyer-pays = L’acheteur paie { $amount }
exchange-we-refund = Nous remboursons { $amount }
exchange-refund-gateway = Le remboursement est versé sur le moyen de paiement d’origine de l’acheteur.
exchange-refund-reason = Différence de prix d’un échange
exchange-no-difference = Aucune différence
exchange-confirm = Confirmer l’échange
exchange-terms = Les billets actuels restent valables jusqu’à la fin de l’échange. Pour une même séance, les conditions de remboursement ne changent pas. Les billets d’une autre séance ont la date limite d’annulation la plus proche et le taux de remboursement le plus bas des deux réservations.
exchange-terms-free = Les billets actuels restent valables jusqu’à la fin de l’échange. Pour les billets payants, la date limite d’annulation est la plus proche des deux suivantes : celle de votre réservation actuelle et celle qui s’applique normalement à leur séance.
exchange-complete = Vos billets ont été échangés
exchange-complete-sign-in = Connectez-vous pour voir vos nouveaux billets
exchange-complete-guest = Pour voir vos nouveaux billets, ouvrez le lien de notre e-mail ou de la page de votre réservation précédente.
exchange-payment-link = Lien de paiement
exchange-payment-link-hint = N’envoyez ce lien qu’à l’acheteur, car il montre les détails de sa réservation. Les billets sont échangés dès qu’il a payé. Le lien ne fonctionne que tant que les nouveaux billets sont réservés. Vous pouvez aussi faire l’échange en caisse, ou offrir la différence.
exchange-extend = Réserver jusqu’à 24 heures
exchange-held-until = Les nouveaux billets sont réservés jusqu’au { $when }.
exchange-status = Échange effectué
exchange-failed = Vos billets n’ont pas été échangés
exchange-failed-words = Les billets ont changé, ou les nouveaux ont été pris avant l’arrivée de votre paiement. Ce paiement est intégralement remboursé.
exchange-headline = Réservation échangée
exchange-paid-by-credit = Payé avec les billets échangés
exchange-credit-from = Payé avec le crédit de la réservation { $number }
exchange-credit-to = Crédit reporté sur la réservation { $number }
exchange-item-for = Des billets ont été échangés contre des billets pour { $item }.
exchange-item-from = Ces billets remplacent vos billets pour { $item }.
exchange-item-credit = Crédit reporté sur les nouveaux billets
exchange-item-show = Afficher ces billets
exchange-open-new = Ouvrir la nouvelle réservation
exchange-open-old = Ouvrir la réservation précédente
art-exchange = Puis-je changer de date ou de places ?
art-exchange-how = Oui, si l’organisateur le permet et que la date limite d’annulation n’est pas passée. Ouvrez [votre réservation] et choisissez « Échanger des billets ». Choisissez les billets, une date du même événement dans le même lieu, et les nouvelles places.
art-exchange-price = D’autres places dans la même séance et la même catégorie ne coûtent rien si vous gardez les mêmes tarifs. Si les nouveaux billets coûtent plus cher, vous ne payez que la différence. S’ils coûtent moins cher, la différence est remboursée selon les [conditions de remboursement]. Vous voyez le montant avant de confirmer, et vos billets restent valables jusqu’à la fin de l’échange.
art-exchange-limits = Vous ne pouvez pas échanger en ligne des billets scannés, transférés ou achetés au guichet. Si votre réservation ne propose pas d’échange, [contactez-nous].
seat-move-title = Changer de places
seat-move-which = Places à libérer
seat-move-dates = { $count ->
    [one] { $count } date restante
   *[other] { $count } dates restantes
}
seat-move-hint = Rien n’est débité ni remboursé, et le renouvellement garde les nouvelles places. Une saison déjà renouvelée doit être modifiée séparément. Les billets utilisés, transférés ou échangés pour une autre séance ne changent pas.
seat-move-choose = Choisir les nouvelles places
seat-move-pick = { $count ->
    [one] Choisissez une nouvelle place. Les places proposées sont libres à toutes les dates restantes.
   *[other] Choisissez { $count } nouvelles places. Les places proposées sont libres à toutes les dates restantes.
}
seat-move-confirm = Passer à ces places
seat-move-nothing = Cette réservation n’a aucun billet de série à déplacer.
seat-move-notice = Vos places ont été changées. Pour ces places, présentez les codes de cette page.
seat-move-same = L’abonné a déjà ces places.
seat-move-count = { $count ->
    [one] L’abonné doit avoir exactement une place après le changement.
   *[other] L’abonné doit avoir { $count } places différentes après le changement.
}
seat-move-unavailable = { $seat } n’est pas disponible pour { $date }.
seat-move-other-hall = { $date } utilise une autre salle ou un autre plan. Échangez les billets date par date.
seat-move-blocked = Les billets pour { $date } ne peuvent pas être échangés : { $reason }.
problem-seat-move-impossible = L’abonné n’a pas changé de places
problem-seat-move-impossible-words = Aucun billet n’a été modifié.
email-seat-move = Vos nouvelles places : { $title }
email-seat-move-words = Nous vous avons attribué d’autres places, sans frais. Chacun de ces billets a son propre code. Vos anciens billets et le code de votre abonnement ne donnent plus accès aux places que vous avez libérées.
