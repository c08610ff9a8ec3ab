skip-to-content = Aller au contenu
main-navigation = Principale
breadcrumb = Fil d’Ariane
language = Langue
whats-on = Programme
my-bookings = Mes réservations
cluster = Cluster
help = Aide
refunds = Remboursements
for-developers = Pour les développeurs
promise = Vous voyez le total, frais compris, avant de payer.
stale = Dernière mise à jour il y a { $age }. Les disponibilités ont pu changer, et certaines réservations peuvent être impossibles pour le moment.
site-description = Billets de théâtre, concerts, cinéma, sport et musées.
search = Rechercher
search-everything = Tout
more-menu = Plus
how-refunds-work = Comment annuler
from-price = dès [{ $price }]
sold-out-except-wheelchair = Complet, sauf places pour fauteuil roulant
promo-code-required = Code promo requis
stars-of-five = Note : { $stars } sur 5
tickets = { $count ->
    [one] { $count } billet
   *[other] { $count } billets
}
seconds = { $count ->
    [one] { $count } seconde
   *[other] { $count } secondes
}
minutes = { $count ->
    [one] { $count } minute
   *[other] { $count } minutes
}
hours = { $count ->
    [one] { $count } heure
   *[other] { $count } heures
}
days = { $count ->
    [one] { $count } jour
   *[other] { $count } jours
}
metres-away = { $distance }{ "\u00A0" }m
kilometres-away = { $distance }{ "\u00A0" }km
miles-away = { $distance }{ "\u00A0" }mi
