confirm-email-title = Confirmez votre adresse e-mail
confirm-email-words = Saisissez le code à six chiffres que le personnel de { $seller } vous a communiqué.
confirm-email-code = Code
confirm-email-submit = Confirmer
confirm-email-digits = Le code comporte six chiffres.
confirm-email-wrong = { $count ->
    [one] Le code est incorrect. Il vous reste { $count } essai.
   *[other] Le code est incorrect. Il vous reste { $count } essais.
}
confirm-email-done = Votre adresse e-mail est confirmée
confirm-email-done-words = Les e-mails concernant vos réservations sont désormais envoyés à cette adresse. Vos billets et vos liens restent valables.
confirm-email-kept = L’organisateur dispose désormais de cette adresse e-mail. Les réservations faites avec un compte et celles que l’équipe n’a pas sélectionnées conservent l’ancienne. Si vous avez un compte, modifiez-y votre adresse e-mail. Vos billets et vos liens restent valables.
confirm-email-partial = Certaines de vos réservations n’ont pas pu être mises à jour et conservent l’ancienne adresse e-mail. Demandez un nouveau lien à la billetterie. Vos billets restent valables.
confirm-email-find = Recevoir les liens de mes réservations
email-confirm-customer-words = Le personnel de { $seller } a saisi cette adresse e-mail pour un client. S’il s’agit de vous, ouvrez le lien dans un délai d’une semaine et saisissez le code qui vous a été communiqué.
email-confirm-customer-action = Saisir le code
email-confirm-customer-foot = Si vous n’attendiez pas cet e-mail, ignorez-le. Sans le code, cette adresse e-mail ne sera pas utilisée.
email-subscriber-canceled = Des billets de votre abonnement ont été annulés pour cette date.
email-subscriber-payer = Une autre personne a payé votre abonnement. Adressez-vous à elle pour les billets et un éventuel remboursement.
email-subscriber-foot = Vous recevez cet e-mail parce que vous êtes titulaire de l’abonnement.
