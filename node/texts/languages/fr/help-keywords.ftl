# Search terms of the help center. The English file explains the format.

help-stop-words =
    a ai alors au aux avec avez avoir avons bonjour c ça ce ces cest cet cette comment dans de déjà demain des dois doit
    donc du elle en encore est et été être faire fait faut hier il ils j jai jaimerais je jen la le les leur lui ma mais me
    merci mes moi mon ne nos notre nous on ont ou par peut peux plus possible pour pourquoi pouvez puis quand que quel
    quelle quelles quels quest qui quoi sa se ses si soir son sont souhaite suis sur svp t toujours tout très un une veux
    vos votre voudrais vous y aujourdhui

help-synonyms =
    pas non jamais aucun aucune rien sans impossible nai narrive nest, billet ticket, mail email courriel lemail demail,
    réservation commande, acheter achat acheté, payer paiement payé régler règlement, débité débitée prélevé prélèvement,
    spectacle concert événement représentation séance film match, ami amie quelquun femme mari frère sœur mère père fils
    fille collègue copain copine, téléphone portable smartphone iphone android mobile,
    changer modifier corriger changement modification, mauvais mauvaise erreur trompé trompée, supprimer effacer suppression,
    recevoir reçois arrivé, annuler annulation annulé annulée, reporté reportée report décalé décalée,
    refusé refusée rejeté rejetée échoué échec, oublié oublier perdu perdue, place siège, date jour,
    enfant bébé, salle théâtre cinéma stade

keywords-no-ticket =
    introuvable, disparu, manquant, en attente, deux fois, double, payé pas billet, débité pas, débité billet,
    trouver billet, trouver réservation, retrouver, perdu billet, où sont mes billets, où est mon billet

keywords-no-email =
    confirmation, spam, indésirables, renvoyer, pas mail, pas recevoir, pas reçu, pas confirmation, mauvais mail,
    mauvaise adresse, faute de frappe, recevoir billet, gmail, hotmail, outlook

keywords-sign-in =
    connexion, connecter, identifiant, mot de passe, réinitialiser, bloqué, piraté, double authentification, deux facteurs,
    code de vérification, code de secours, accéder compte

keywords-cannot-come =
    malade, maladie, covid, grippe, fièvre, hôpital, empêchement, empêché, imprévu, absent, grève, enterrement, pas venir,
    pas aller, pas assister, plus venir, plus y aller, billet en trop

keywords-exchange =
    échange, échanger, changer date, changer place, changer billet, changer spectacle, changer heure, autre date,
    autre place, autre spectacle, mauvais date, mauvais place, meilleure place

keywords-moved =
    reporté, déplacé, reprogrammé, maintenu, météo, pluie, spectacle annulé, est annulé, été annulé, nouvelle date,
    toujours valable, encore valable

keywords-refunds =
    remboursement, rembourser, remboursable, annuler, annuler billet, annuler réservation, rendre billet, récupérer argent,
    rétractation, changé davis, frais annulation

keywords-tickets =
    entrée, lentrée, entrer, contrôle, qr, scanner, imprimer, guichet, retirer, qr code, code barres, pièce didentité,
    voir billet, présenter billet, où sont mes billets

keywords-wallet =
    wallet, apple, google, téléphone, application, imprimer, imprimante, papier, pdf, télécharger, batterie, réseau,
    hors ligne, capture décran, billet téléphone

keywords-transfer =
    transférer, transfert, revendre, revente, céder, ami, donner billet, offrir billet, vendre billet, billet ami,
    autre personne, changer nom billet, accepter billet, à ma place

keywords-seats =
    place, plan, rang, rangée, balcon, panier, ensemble, choisir place, côte à côte, meilleure place, délai expiré,
    plus de temps, visibilité réduite, comment réserver

keywords-visit =
    accessibilité, accessible, pmr, handicap, handicapé, fauteuil roulant, mobilité réduite, accompagnateur, ascenseur,
    escalier, sourd, malentendant, aveugle, malvoyant, audiodescription, sous titres, langue des signes, chien, parking,
    garer, vestiaire, sac, poussette, âge, retard, ouverture portes, entracte

keywords-paying =
    payer, refusé, visa, mastercard, paypal, cb, espèces, sécurisé, carte bancaire, carte bleue, carte de crédit,
    carte refusé, paiement refusé, moyen paiement, 3d secure, plusieurs fois

keywords-bank-transfer =
    virement, iban, bic, rib, sepa, référence, échéance, payer virement, coordonnées bancaires, payer plus tard

keywords-discounts =
    promo, réduction, remise, coupon, prévente, code, tarif, prix, frais, étudiant, senior, chômeur, groupe, code promo,
    tarif réduit, tarif enfant, moins cher, frais réservation

keywords-gift-cards =
    cadeau, solde, crédit, pass, carnet, carte cadeau, chèque cadeau, bon cadeau, bon dachat, un avoir, mon avoir

keywords-season-tickets =
    abonnement, labonnement, abonné, abonner, saison, renouveler, renouvellement, réabonnement, même place

keywords-waiting-list =
    complet, épuisé, désistement, liste dattente, liste attente, plus de places, plus de billets, place disponible,
    billet disponible, me prévenir, mise en vente

keywords-waiting-room =
    file, queue, position, tirage, actualiser, salle dattente, file dattente, file attente, mon tour, devant moi, avant moi

keywords-receipt =
    justificatif, preuve, tva, reçu, note de frais, preuve achat, preuve dachat

keywords-invoice =
    facture, facturation, entreprise, société, tva, siret, comptable, adresse facturation, numéro tva

keywords-account =
    compte, profil, inscription, rgpd, confidentialité, supprimer compte, créer compte, supprimer données,
    données personnelles, mes données, changer mail, changer adresse, changer nom

keywords-notifications =
    désabonner, désinscrire, désinscription, newsletter, infolettre, publicité, rappel, notification, suivre,
    plus recevoir, trop de mails, arrêter mail

keywords-selling =
    organisateur, organiser, vendeur, association, devenir organisateur, vendre des billets, créer spectacle,
    publier spectacle, notre spectacle

keywords-contact =
    contact, contacter, joindre, aide, assistance, réclamation, plainte, conseiller, humain, appeler, écrire,
    service client, parler quelquun, numéro téléphone, objets trouvés
