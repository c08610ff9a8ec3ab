# Why a payment failed, for its buyer. No text may reveal that a card is lost, stolen or suspected of fraud.

payment-failure-declined = La tarjeta fue rechazada. Revise sus datos y el saldo disponible, consulte a su banco o pague de otra forma.
payment-failure-expired = La tarjeta ha caducado. Revise la fecha de caducidad o use otra tarjeta.
payment-failure-security-code = El código de seguridad de la tarjeta es incorrecto. Revíselo e inténtelo de nuevo.
payment-failure-card-details = El número o la fecha de caducidad de la tarjeta son incorrectos. Revíselos e inténtelo de nuevo.
payment-failure-billing-address = La dirección de facturación o el código postal no coinciden con la tarjeta. Revíselos e inténtelo de nuevo.
payment-failure-funds = El saldo disponible no cubre este pago. Pague de otra forma, por favor.
payment-failure-authentication = Su banco no pudo confirmar que el pago es suyo. Inténtelo de nuevo y complete la verificación de seguridad, o pague de otra forma.
payment-failure-provider = Su banco o servicio de pago rechazó el pago. Pague de otra forma, por favor.
payment-failure-abandoned = El pago se canceló o no se completó a tiempo.
payment-failure-method = Este método de pago no se puede usar aquí. Pague de otra forma, por favor.
payment-failure-temporary = El proveedor de pagos tuvo un problema técnico. Inténtelo de nuevo, por favor.
payment-failure-other = No se pudo procesar el pago. Inténtelo de nuevo o pague de otra forma. Si sigue fallando, póngase en contacto con nosotros.
