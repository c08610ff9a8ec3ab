season-ticket = Abonnement
season-tickets = Abonnements
season-series-summary = { $count ->
    [one] { $count } séance restante
   *[other] Les mêmes places à { $count } séances
}
season-choice-summary = { $count ->
    [one] Choisissez { $count } événement ou plus
   *[other] Choisissez { $count } événements ou plus
}
season-save-up-to = Économisez jusqu’à { $share }
season-save = Économisez { $amount }
season-performances = Séances
season-price-series = Par place, pour toutes les séances.
season-price-remaining = Par place. Vous ne payez que les séances restantes.
season-price-choice = { $count ->
    [one] Par place, pour { $count } événement. Ajoutez-en au même tarif.
   *[other] Par place, pour { $count } événements. Ajoutez-en au même tarif.
}
season-not-chosen = Aucune date choisie
season-choose-between = Choisissez une date pour { $least } à { $max } événements.
season-choose-seats = Choisir les places
season-map-series = Les places proposées sont libres à chaque séance. Les prix valent pour toute la série.
season-step = Séance { $nth } sur { $max }. Vos places sont réservées une fois toutes choisies. Les prix indiqués ici sont des moyennes ; la commande répartit le total en proportion des prix à l’unité.
season-same-types = Choisissez { $types }, comme précédemment.
season-queue = Rejoignez la salle d’attente dans un nouvel onglet. Quand vient votre tour, revenez ici et choisissez vos billets.
season-next = Séance suivante
season-terms = Les abonnements ne sont pas remboursables. Dès l’ouverture de la vente à l’unité et jusqu’à la date limite d’une séance, vous pouvez échanger ses billets contre une autre date du même événement. Si une séance est annulée, sa part du prix vous est remboursée.
season-choose-again = Pour modifier ces billets, retirez-les et choisissez-les à nouveau.
season-exchange-event = Vous ne pouvez échanger ces billets que contre une autre date du même événement.
season-exchange-until = Vous pouvez échanger les billets de cette séance jusqu’au { $until }.
season-exchange-note = Vous gardez votre prix d’abonné. Si la place ou la date choisie est plus chère, vous payez la différence. Si elle est moins chère, la différence n’est pas remboursée. À l’entrée, présentez les nouveaux billets.
season-code = Ce code donne une entrée à chaque séance de la série dans cette réservation.
season-code-printed = Les billets individuels qui suivent indiquent les dates. Utilisez l’un ou l’autre à l’entrée.
season-code-terms = Il ne couvre ni un billet transféré, échangé ou déplacé à une autre place, ni une date ajoutée plus tard. Ne le partagez pas.
season-email = Votre abonnement : { $name }
season-new = Nouvel abonnement
season-empty = Aucun abonnement pour l’instant
season-empty-words = Programmez vos séances, puis vendez-les ensemble en série fixe ou à la carte.
season-subscribers = Abonnés
season-kind-series = Série fixe, mêmes places
season-performances-hint = Sélectionnez les dates de la série, ou toutes celles que les acheteurs peuvent choisir.
season-price-per-seat = Prix d’une place pour toute la formule
season-delete = Supprimer l’abonnement
season-delete-words = Possible seulement tant qu’il n’a pas d’abonnés.
renewal-title = Renouvelez vos places
renewal-kept-until = Nous gardons vos places pour la nouvelle saison jusqu’au { $when }. Ensuite, elles sont mises en vente au public.
renewal-conflict = Nous n’avons pas pu garder toutes vos places. Contactez le guichet pour en choisir d’autres avant de renouveler.
renewal-skip-seat = Ne pas renouveler cette place
renewal-other-seats = Pour changer de places, contactez le guichet.
renewal-decline = Vous ne renouvelez pas cette saison ?
renewal-release = Libérer les places
renewal-release-words = Les places sont mises en vente au public. Cette action est irréversible.
renewal-renewed = Vous avez renouvelé vos places. Merci !
renewal-released = Vos places ont été libérées. Vous pouvez encore acheter la série s’il reste des places.
renewal-email = Renouvelez vos places : { $name }
renewal-email-reminder = Derniers jours pour renouveler : { $name }
renewal-email-change = Modifier ou refuser
renewal-email-foot = Rien n’est renouvelé automatiquement. Toute personne qui a ces liens peut renouveler ou libérer vos places : ne les transmettez pas.
renewals-source = Garder les places des abonnés de
renewals-source-hint = L’enregistrement garde les places des abonnés : faites-le avant toute mise en vente. Aucun e-mail n’est encore envoyé.
renewals-stage-unpublished = Publiez toutes les séances, puis invitez les abonnés.
renewals-empty = Aucun abonné trouvé.
season-date-added = Les places des abonnés seront gardées aux dates ajoutées, si elles sont libres. Personne n’est débité automatiquement.
basket-package-saving = « { $name } » comprend des séances de votre panier, et vous ferait économiser { $amount }.
basket-package-view = Voir l’offre, et retirer les billets à l’unité si vous la choisissez
renewals-status-subscribed = Abonné
renewals-status-no-ticket = Pas encore de billet
subscribers-seat-count = { $count ->
    [one] { $count } place par séance
   *[other] { $count } places par séance
}
subscribers-without-ticket = { $count ->
    [one] Cette date a été ajoutée à la série. { $count } abonné n’a pas encore de billet.
   *[other] Cette date a été ajoutée à la série. { $count } abonnés n’ont pas encore de billet.
}
subscribers-date-kept = Places gardées
season-added-words = Cette date a été ajoutée à votre série. Ses billets forment une réservation distincte, avec leurs propres codes.
season-added-open = Ouvrir ces billets
subscribers-settle = Marquer comme réglé
subscribers-give-all-words = Les abonnés dont toutes les places sont gardées reçoivent des invitations, jusqu’à 200 à la fois. S’il en reste, recommencez.
