pass-name = Pass
pass-names = Pass
pass-series-summary = { $count ->
    [one] Entrée à { $count } date restante
   *[other] Entrée à { $count } dates
}
pass-dates = Dates
pass-price-series = Par personne, pour toutes les dates.
pass-price-remaining = Par personne. Vous ne payez que les dates restantes.
pass-price-choice = { $count ->
    [one] Par personne, pour { $count } événement. Ajoutez-en au même tarif.
   *[other] Par personne, pour { $count } événements. Ajoutez-en au même tarif.
}
pass-choose = Choisir des pass
pass-quantity-note = Chaque pass est valable pour une personne à chaque date. Les prix valent pour tout le pass.
pass-step = Date { $nth } sur { $max }. Vos billets sont réservés une fois tous choisis. Les prix indiqués ici sont des moyennes ; la commande répartit le total en proportion des prix à l’unité.
pass-terms = Ces billets ne sont pas remboursables. Une date ne peut être échangée que si le même événement a une date non comprise dans votre pass, et seulement entre l’ouverture de la vente à l’unité et la date limite. Si une date est annulée, sa part du prix vous est remboursée.
pass-exchange-note = Vous gardez le prix de votre pass, et pouvez choisir une date qu’il ne comprend pas encore. Si le nouveau billet est plus cher, vous payez la différence. S’il est moins cher, la différence n’est pas remboursée. À l’entrée, présentez les nouveaux billets.
pass-code = Ce code donne une entrée à chaque date du pass.
pass-code-except = Ce code donne une entrée à chaque date du pass, sauf : { $items }.
pass-code-terms = Il ne couvre ni un billet transféré ou échangé, ni une date ajoutée plus tard. Ne le partagez pas.
pass-use-code = À l’entrée, présentez le code de votre pass ci-dessus.
pass-email = Votre pass : { $name }
pass-added-words = Cette date a été ajoutée à votre pass. Ses billets ont leurs propres codes.
pass-new = Nouveau pass
pass-empty = Aucun pass pour l’instant
pass-empty-words = Programmez vos dates, puis vendez-en plusieurs ensemble à un prix unique.
pass-holders = Détenteurs de pass
pass-kind-series = Toutes les dates sélectionnées
pass-dates-hint = Sélectionnez les dates du pass, ou toutes celles que les acheteurs peuvent choisir.
pass-price = Prix d’un pass
pass-delete = Supprimer le pass
pass-delete-words = Possible seulement tant que personne n’a ce pass.
pass-date-added = Les pass déjà vendus ne comprennent pas les dates ajoutées. Vous pouvez les offrir ou les vendre à chaque détenteur à la page suivante.
pass-renewals-source = Proposer un renouvellement aux détenteurs de
pass-renewals-hint = L’enregistrement n’envoie pas encore d’e-mail.
pass-no-holders = Aucun détenteur de pass trouvé.
pass-without-ticket = { $count ->
    [one] Cette date a été ajoutée au pass. { $count } détenteur n’a pas encore de billet.
   *[other] Cette date a été ajoutée au pass. { $count } détenteurs n’ont pas encore de billet.
}
pass-give-all-words = Les détenteurs reçoivent des invitations, jusqu’à 200 à la fois. S’il en reste, recommencez.
