consent-checkbox = Quero receber e-mails com novidades e ofertas enviadas por { $organization }. Posso retirar este consentimento a qualquer momento.
consent-organizer-of = quem organiza “{ $event }”
consent-notice-granted = Você aceitou receber e-mails com novidades e ofertas enviadas por { $organization }.
consent-notice-withdrawn = Seu consentimento para novidades e ofertas enviadas por { $organization } foi retirado.
consent-withdraw = Retirar consentimento
customers-subscriptions = Assinaturas
