storefront-title = Boutique
storefront-lead = Votre boutique n’affiche que vos événements, avec votre nom, votre logo et votre couleur.
storefront-empty = Elle ouvre dès que vous ajoutez un lieu ou un événement, ou choisissez son URL.
storefront-unapproved = Elle ouvre dès que votre organisation est approuvée.
storefront-former = Anciens noms qui fonctionnent encore :
