consent-checkbox = Je souhaite recevoir par e-mail les actualités et offres proposées par { $organization }. Je peux retirer ce consentement à tout moment.
consent-organizer-of = l’organisateur de « { $event } »
consent-notice-granted = Vous avez accepté de recevoir par e-mail les actualités et offres proposées par { $organization }.
consent-notice-withdrawn = Votre consentement aux actualités et offres proposées par { $organization } a été retiré.
consent-withdraw = Retirer le consentement
customers-subscriptions = Abonnements
