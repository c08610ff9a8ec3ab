# Entradas que pasan de una persona a otra. $name y $holder son personas, por su nombre, algunas con su dirección entre paréntesis.

# Para quien cede.
give-away = Ceder a otra persona
their-email = Correo electrónico de la persona
their-name = Nombre de la persona
give-hint = Recibirá un enlace para enviárselo. La entrada será suya cuando la acepte; el código que usted tiene deja de servir de inmediato.
give-this-ticket = Ceder esta entrada
offered-to = Ofrecida a { $name }
given-to = Cedida a { $holder }
waits-for = A la espera de que { $name } acepte
waits-hint = Hasta entonces nadie puede entrar con esta entrada. Mientras tanto puede recuperarla cuando quiera.
send-link-to = Envíe este enlace a { $name }
copy-link = Copiar
link-copied = Copiado
link-hint = Quien lo abra primero puede quedarse con la entrada.
link-is-written = También enviamos el enlace por correo.
write-to = Escribir a { $email }
offer-mail-subject = Una entrada para ti
call-back = Cancelar la cesión
transfer-cancel-hint = Si cancela la cesión, el enlace deja de servir y la entrada recibe un código nuevo.
transfer-canceled = Se ha cancelado la cesión
transfer-canceled-words = La entrada tiene un código nuevo. El de los correos, PDF e impresiones anteriores ya no sirve.
transfer-new-pdf = Descargar el nuevo PDF

# Para quien cancela.
cancel-given = { $name } tiene esta entrada y la pierde.
cancel-offered = Ofrecida a { $name }, que ya no podrá aceptarla.

# Para quien recibe una oferta.
somebody = Alguien
ticket-from = Una entrada de { $name }
gives-you-a-ticket = { $name } le cede una entrada
accept-into-account = La entrada pasará a su cuenta:
accept-sign-in = [Inicie sesión] para guardar la entrada en su cuenta o acéptela como invitado.
email-hint-holder = Ahí le escribiremos si algo cambia.
accept-ticket = Aceptar la entrada
accepting-now = Aceptando…
accept-hint = Recibe un código que solo usted ve. Después { $name } ya no podrá recuperarla y este enlace dejará de funcionar.
link-is-spent = Este enlace ya no funciona
link-is-spent-words = El enlace a una entrada sirve una vez.
link-spent-accepted = Si aceptó la entrada, está en sus reservas o en el enlace que vio entonces.
link-spent-called-back = Si no, quien la cedió la recuperó o se la dio a otra persona. Pídale otro enlace.

# Una entrada que alguien recibió.
ticket-of = Entrada: { $title }
your-ticket = Su entrada
ticket-valid = Válida
ticket-on-offer = Pendiente de aceptar
given-to-you = Para usted
given-to-you-by = De { $name } para usted
have-as-guest = Aceptó esta entrada como invitado. Este navegador la recuerda. En otro dispositivo, use [este enlace]. No lo comparta.
given-ticket-cancelled = Esta entrada se ha cancelado. Ya no sirve para entrar; el dinero vuelve a quien pagó.
given-terms = Para cancelar esta entrada, devuélvala a quien la compró, que recibirá el reembolso. También puede cederla a otra persona.
print-receipt = Imprimir en rollo de recibos
printed-given = Cualquier reembolso va a quien compró esta entrada.
printed-given-by = Esta entrada la cedió { $name }. Cualquier reembolso va a quien la compró.

# Lo que se escribe a quien se le ofrece una entrada o la tiene. $title: del evento.
letter-offered = Una entrada para usted: { $title }
letter-offered-words = { $name } le cede una entrada. Será suya cuando la acepte.
letter-offered-foot = Recibe este correo porque alguien indicó esta dirección para la entrada. Si no la quiere, puede ignorar este correo.
letter-given = Su entrada: { $title }
ticket-number = Número de entrada
