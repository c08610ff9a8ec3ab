waitlist-heading = Attendre des billets
waitlist-words = Inscrivez-vous sur la liste d’attente. Quand assez de billets se libèrent, nous vous les réservons et vous écrivons, dans l’ordre des inscriptions.
waitlist-privacy = L’organisateur peut voir votre adresse e-mail sur cette liste.
waitlist-size = Nombre de personnes
waitlist-category = Catégorie de prix
waitlist-any-category = Toute catégorie
waitlist-apart = Des places séparées nous conviennent
waitlist-party-together = { $count ->
    [one] { $count } billet
   *[other] { $count } billets, côte à côte
}
waitlist-party-apart = { $count ->
    [one] { $count } billet
   *[other] { $count } billets, côte à côte ou séparés
}
waitlist-inbox = Consultez votre boîte de réception
waitlist-inbox-words = Nous vous avons envoyé un e-mail. Ouvrez son lien dans les 24 heures pour prendre votre place sur la liste d’attente.
waitlist-confirm = Confirmer votre inscription
waitlist-confirm-words = L’inscription est gratuite, et rien ne vous oblige à acheter les billets que nous vous proposons.
waitlist-replace-words = Vous figurez déjà sur cette liste avec une autre demande. Si vous confirmez, celle-ci la remplace et vous passez en fin de liste.
waitlist-joined = Vous êtes sur la liste d’attente
waitlist-joined-words = Quand vient votre tour et qu’assez de billets sont disponibles, nous vous les réservons et vous écrivons. La liste ferme une heure avant le début, ou à la fin de la vente.
waitlist-manage = Voir ou quitter la liste d’attente
waitlist-leave = Quitter la liste d’attente
waitlist-leave-words = Si vous quittez la liste, vous perdez votre rang. Une nouvelle inscription vous place en fin de liste.
waitlist-left = Vous avez quitté la liste d’attente
waitlist-left-words = Les billets que nous vous réservions vont aux personnes suivantes.
waitlist-offer = Des billets vous sont réservés
waitlist-offer-words = C’est votre tour sur la liste d’attente. Vous pouvez changer les tarifs lors de la commande. Si vous refusez ou laissez passer le délai, vous quittez la liste et les billets vont aux personnes suivantes.
waitlist-total = Total : { $total }
waitlist-deadline = Réservés jusqu’au { $when }
waitlist-accept = Acheter ces billets
waitlist-decline = Refuser l’offre
waitlist-decline-words = Les billets vont aux personnes suivantes et vous perdez votre rang sur la liste. Cette action est irréversible.
waitlist-checkout = Ces billets vous sont proposés par la liste d’attente.
waitlist-view-offer = Voir l’offre
waitlist-own-entries = Listes d’attente
waitlist-status-waiting = En attente
waitlist-status-offered = Réservés pour vous
email-waitlist-confirm = Confirmez votre inscription sur la liste d’attente : { $title }
email-waitlist-confirm-words = Ouvrez le lien dans les 24 heures pour vous inscrire sur la liste d’attente. Si vous ne l’avez pas demandé, ignorez cet e-mail.
email-waitlist-joined = Vous êtes sur la liste d’attente : { $title }
email-waitlist-offer = Des billets vous sont réservés : { $title }
email-waitlist-foot = Vous recevez cet e-mail parce que votre adresse a été inscrite sur une liste d’attente. Ne le transmettez pas : n’importe qui peut utiliser ses liens.
problem-waitlist-queue-first = La salle d’attente est prioritaire
problem-waitlist-queue-first-words = Les billets qui se libèrent vont aux visiteurs de la salle d’attente. Vous pourrez vous inscrire sur la liste d’attente quand la séance sera complète.
problem-waitlist-duplicate = Vous êtes déjà sur la liste d’attente
problem-waitlist-duplicate-words = Votre inscription utilise une autre adresse e-mail, ou une autre graphie de celle-ci. Pour modifier votre demande, quittez d’abord la liste avec le lien de notre e-mail.
problem-waitlist-closed = La liste d’attente est fermée
problem-waitlist-closed-words = Pour cette séance, aucun billet n’est réservé aux personnes en attente.
problem-waitlist-entry-ended = Ce lien n’est plus valable
problem-waitlist-entry-ended-words = Le lien ou son offre a expiré, les billets ont été achetés ou refusés, ou la liste d’attente est fermée. Tant qu’elle est ouverte, vous pouvez vous réinscrire.
problem-waitlist-offers-pending = La liste d’attente est prioritaire
problem-waitlist-offers-pending-words = Les billets disponibles sont proposés aux personnes sur la liste d’attente. Réessayez dans quelques secondes.
