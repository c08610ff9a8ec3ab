# Exchanges: the e-mail, the order history and errors.

email-exchanged = Sus entradas se han cambiado: { $title }
email-exchanged-words = Estas entradas sustituyen a entradas de la reserva { $number }. Las entradas cambiadas ya no son válidas.
email-exchange-paid = Ha pagado una diferencia de { $amount }.
email-exchange-refund = Se le devuelven { $amount } por la misma vía por la que pagó.
email-exchange-retained = El vendedor retiene { $amount } según la política de reembolso.
email-exchange-even = No ha tenido que pagar nada más.
email-exchange-failed = Sus entradas no se han cambiado. Este pago no ha modificado su reserva anterior.

exchange-email-kind = Entradas cambiadas
exchange-history-for = Se cambiaron entradas por la reserva { $number }.
exchange-history-from = Estas entradas sustituyen a entradas de la reserva { $number }.
exchange-history-refund = Se devuelven { $amount } del pago de la reserva { $number }.
webhook-booking-exchanged = Entradas cambiadas

problem-exchange-not-allowed = Estas entradas no se pueden cambiar en línea
problem-exchange-not-allowed-words = Póngase en contacto con el organizador.
problem-exchange-ticket-count = El número de asientos no coincide
problem-exchange-ticket-count-words = Elija un asiento por cada entrada que cambie.
problem-exchange-other-performance = No se puede cambiar a esta función
problem-exchange-other-performance-words = Elija una función del mismo organizador en el mismo recinto.
problem-exchange-outdated = Sus entradas se han modificado entretanto
problem-exchange-outdated-words = No se ha cambiado ni cobrado nada. Abra su reserva y empiece de nuevo.
problem-payment-method-required = Se necesita una forma de pago
problem-payment-method-required-words = Elija cómo quiere pagar.
