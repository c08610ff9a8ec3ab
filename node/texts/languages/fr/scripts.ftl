suggestions = Suggestions
what-movie = film
what-concert = concert
what-theatre = théâtre
what-musical = comédie musicale
what-opera = opéra
what-dance = danse
what-sport = sport
what-comedy = humour
what-family = famille
what-festival = festival
what-talk = conférence
what-other = autre
what-venue = lieu
what-performer = artiste
what-help = aide
what-city = ville
what-genre = genre
one-minute-left = Il reste une minute pour payer vos billets.
fifteen-seconds-left = Il reste quinze secondes.
one-moment = Un instant…
moved-here = Le serveur ne répondait plus : vous continuez sur celui-ci.
moved-on = Le serveur ne répondait plus : un autre a pris le relais.
go-on-there = Continuer sur un autre serveur
no-connection = Pas de connexion
no-connection-staff-words = Le serveur est injoignable, ou son certificat HTTPS n’est pas valide. Réessayez pour voir le message d’erreur du navigateur.
no-connection-words = Le serveur est injoignable. Vérifiez votre connexion et réessayez.
did-not-work = Cela n’a pas fonctionné
answer-not-understood = Nous avons reçu une réponse inattendue. Veuillez actualiser la page.
dismiss = Fermer
seat-not-sold-online = non vendue en ligne
seat-selected = sélectionnée
seat-taken = prise
seat-name = Rang { $row }, place { $seat }
seat-place = { $section }, rang { $row }, place { $seat }
seat-place-short = { $section } · Rang { $row } · Place { $seat }
row-name = Rang { $row }
row-of-section = { $section }, rang { $row }
seat-number = Place { $seat }
is-taken = { $place } : place prise.
now-selected = Sélection : { $place }. { $tickets }, { $total }.
now-removed = Retrait : { $place }. { $tickets }, { $total }.
ticket-count = { $count ->
    [one] { $count } billet
   *[other] { $count } billets
}
area-shrank = { $count ->
    [one] { $area } : il ne reste que { $count } place. Votre sélection a été réduite.
   *[other] { $area } : il ne reste que { $count } places. Votre sélection a été réduite.
}
live = En direct
reconnecting = Reconnexion…
map-changed = Modifié
load-again = Actualiser
continue-with-rest = Continuez avec le reste, ou choisissez-en d’autres.
choose-others = Choisissez-en d’autres.
still-held = Réservé pour vous : encore { $left }
go-to-checkout = Passer à la commande
give-back = Libérer les billets
ticket-for = Billet pour { $place }
remove = Retirer
remove-place = Retirer { $place }
tickets-for-area = Billets { $kind } pour { $area }, { $price } chacun
one-less = Un de moins : { $kind }, { $area }
one-more = Un de plus : { $kind }, { $area }
places-left-in-area = { $count ->
    [one] { $count } disponible
   *[other] { $count } disponibles
}
area-sold-out = Complet
none-free = complet
free-count = { $count ->
    [one] { $count } disponible
   *[other] { $count } disponibles
}
wheelchair-spaces-free = { $count ->
    [one] { $count } place pour fauteuil roulant
   *[other] { $count } places pour fauteuil roulant
}
companion-seats-free = { $count ->
    [one] { $count } place d’accompagnateur
   *[other] { $count } places d’accompagnateur
}
join-waitlist = S’inscrire sur la liste d’attente
not-for-sale = { $place } n’est plus disponible.
place-not-sold-online = { $place } : pas de vente en ligne.
area-has-left = { $count ->
    [one] { $area } : il reste { $count } place.
   *[other] { $area } : il reste { $count } places.
}
one-customer-limit = { $count ->
    [one] La limite pour cette séance est de { $count } billet par client.
   *[other] La limite pour cette séance est de { $count } billets par client.
}
seat-is-wheelchair = place pour fauteuil roulant
seat-is-companion = place d’accompagnateur
seat-is-restricted = visibilité réduite
seats-fit = { $count ->
    [one] { $count } place disponible correspond.
   *[other] { $count } places disponibles correspondent.
}
list-none-fit = Aucune place disponible ne correspond. Essayez de modifier les filtres.
map-not-shown = Le plan de salle ne peut pas être affiché ici. « Meilleures places » fonctionne sans lui.
map-did-not-arrive = Le plan de salle n’a pas pu être chargé
try-again = Réessayer
seats-place = { $section }, rang { $row }, places { $seats }
just-taken = { $count ->
    [one] { $places } : cette place vient d’être prise par quelqu’un d’autre, et a été retirée de votre sélection.
   *[other] { $places } : ces places viennent d’être prises par quelqu’un d’autre, et ont été retirées de votre sélection.
}
find-nearest = { $count ->
    [one] Trouver la place la plus proche
   *[other] Trouver les places les plus proches
}
taken-before-hold = { $count ->
    [one] { $places } : cette place vient d’être prise par quelqu’un d’autre. Rien n’a été réservé.
   *[other] { $places } : ces places viennent d’être prises par quelqu’un d’autre. Rien n’a été réservé.
}
from-amount = dès { $price }
seats-free = { $count ->
    [one] { $count } place libre
   *[other] { $count } places libres
}
section-sold-out = complet
map-filtered = Le plan n’affiche que les places qui correspondent à vos filtres.
map-unfiltered = Le plan affiche toutes les places.
none-like-these = Aucune autre place ne correspond.
ask-for-fewer = Essayez avec moins de billets ou dans une autre partie de la salle.
best-for-you = Meilleures places : { $places }. Billets : { $total }.
not-side-by-side = Pas côte à côte, mais proches : { $places }. Billets : { $total }.
show-others = En voir d’autres
none-together = { $seats ->
    [one] Nous n’avons pas trouvé de place.
   *[other] Nous n’avons pas trouvé { $seats } places côte à côte.
}
places-selected = Sélection : { $places }.
nothing-like-it = Il ne reste aucune place comparable.
row-and-seat = rang { $row }, place { $seats }
row-and-seats = rang { $row }, places { $seats }
two-apart = Ces places ne sont pas côte à côte : { $places }.
some-apart = Ces places ne sont pas toutes côte à côte : { $places }.
find-together = En trouver { $seats } côte à côte à proximité
seat-in-row = la place { $seat } du rang { $row }
leaves-single = { $count ->
    [one] Ce choix laisse { $places } isolée. Si possible, merci de vous décaler d’une place.
   *[other] Ce choix laisse { $places } isolées. Si possible, merci de vous décaler d’une place.
}
map-live-again = Le plan de salle est de nouveau en direct.
map-changed-words = Le plan de salle ou ses prix ont changé.
you-are-offline = Vous êtes hors ligne.
line-is-broken = La connexion a été perdue.
map-shows-state-of = Le plan montre les disponibilités de { $time }. Il se mettra à jour au retour de la connexion.
map-may-be-old = Le plan n’est peut-être plus à jour. Il se mettra à jour au retour de la connexion.
sketch-of-view = Croquis de la vue. { $words }
payment-incomplete = Veuillez vérifier vos données de paiement.
payment-not-started = Le paiement n’a pas pu être lancé. Veuillez réessayer.
gateway-silent = Le prestataire de paiement ne répond pas. Veuillez réessayer.
kept-ticket = Vous êtes hors ligne. Voici votre billet tel que vous l’avez ouvert la dernière fois.
