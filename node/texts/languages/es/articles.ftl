# The help center. Parts in brackets are links. The search keywords are in help-keywords.ftl.

help-search = ¿En qué podemos ayudarle?
help-vain = No hemos encontrado nada sobre eso. Escríbanos o mire aquí:
help-all = Todos los temas
help-write = ¿Sigue sin solución?
help-write-words = Escríbanos y le responderá una persona de nuestro equipo.
help-not-enough = ¿No resuelve su duda?
help-others = Otros temas
help-own = Sus reservas
help-no-bookings = Con esta cuenta no hay nada reservado que esté por venir. ¿Compró sin cuenta o con otra dirección?
help-bookings-unknown = Sus reservas no se pueden mostrar en este momento. Vuelva a cargar la página dentro de un rato.
help-sign-in = [Inicie sesión] para ver aquí sus propias reservas.
help-see-tickets = Ver entradas
help-send-again = Enviar el correo otra vez
help-sent = Sus entradas van de camino por correo electrónico.
help-ask-about = Ayuda con esta reserva

art-no-ticket = He pagado y no tengo entrada
art-no-ticket-booking = Su entrada aparece en [Mis reservas] en cuanto se confirma el pago. No necesita ningún correo.
art-no-ticket-waits = Si allí dice que el pago está en curso, su banco aún no ha respondido. Tarda unos minutos como mucho, y la página cambia sola. Por favor, no pague otra vez.
art-no-ticket-gone = Si sus butacas ya no estaban libres cuando llegó el pago, o si este fue rechazado, recupera todo su dinero automáticamente. Su banco puede tardar unos días.
art-no-ticket-find = ¿Compró sin cuenta? [Haga que le enviemos sus reservas].
art-no-email = ¿Dónde está mi correo?
art-no-email-look = Sus entradas llegan por correo electrónico en un minuto. Mire también en la carpeta de correo no deseado y busque el título del evento.
art-no-email-find = Si no hay nada, [pida que se lo enviemos otra vez] a la dirección que indicó. Si tampoco llega, quizá la dirección tenía una errata: escríbanos.
art-no-email-page = Puede entrar sin él: los códigos también están en [Mis reservas].
art-cannot-come = No puedo ir
art-cannot-come-back = Mientras dure el plazo de cancelación, puede devolver entradas. Cuánto recupera figura en su reserva; aquí explicamos [cómo funcionan los reembolsos].
art-cannot-come-give = Después, o si prefiere no perder nada, [ceda la entrada a otra persona] si el evento lo permite: no cuesta nada y se puede hasta que cierren las puertas.
art-moved = La fecha ha cambiado o se ha suspendido
art-moved-valid = Si cambia la fecha, sus entradas valen para la nueva, y le escribimos.
art-moved-back = Si entonces no puede ir, devuélvalas: tras un cambio de fecha recupera todo durante un tiempo. Hasta cuándo, figura en su reserva.
art-moved-off = Si se suspende, recupera todo automáticamente, por la misma vía por la que pagó. Lo pagado en taquilla se recoge allí.
help-tickets = Entradas y acceso

art-sign-in = He olvidado mi contraseña o no puedo iniciar sesión
art-sign-in-reset = Elija [¿Olvidó su contraseña?] al iniciar sesión y escriba su correo electrónico. Le enviaremos un enlace para elegir una contraseña nueva. Es válido durante una hora.
art-sign-in-change = Tras demasiadas contraseñas incorrectas, espere unos minutos. Con la sesión iniciada, puede cambiar la contraseña en [su cuenta].
art-sign-in-code = Con la autenticación en dos pasos, necesita también el código de su aplicación de autenticación o un código de recuperación. Si ha perdido ambos o sigue sin poder iniciar sesión, [escríbanos].
art-sign-in-guest = Si compró sin cuenta, no necesita contraseña: [pida que le enviemos sus reservas].

art-wallet = Entradas en el móvil, en Wallet o en papel
art-wallet-pdf = No necesita aplicación ni impresora. Abra su reserva en [Mis reservas] y muestre el código QR en el móvil. Para guardar o imprimir las entradas, elija «Descargar PDF».
art-wallet-add = Si este sitio lo ofrece, sus entradas muestran «Añadir a Cartera de Apple» o «Añadir a Google Wallet». El pase se actualiza si la función cambia de fecha o se cancela.
art-wallet-offline = Una página de entradas que ya haya abierto en el móvil funciona también sin conexión. El navegador puede borrarla, así que guarde el PDF si compra con mucha antelación.

art-transfer = Ceder una entrada a otra persona
art-transfer-how = Abra su reserva en [Mis reservas], elija «Ceder a otra persona» y envíe el enlace al destinatario. La cesión es gratuita, y su propio código deja de valer de inmediato.
art-transfer-accept = El destinatario no necesita cuenta. Al aceptar, recibe la entrada a su nombre y con un código nuevo. Hasta entonces, puede elegir «Cancelar la cesión».
art-transfer-resale = En este sitio no se pueden revender entradas. La cesión no incluye ningún pago, y cualquier [reembolso] va al comprador original.

art-discounts = Códigos promocionales, descuentos y gastos de gestión
art-discounts-code = Antes de pagar, abra «¿Tiene un código promocional?» y escriba el código. Para una preventa, use «¿Tiene un código de preventa?» en la página de la función. Un código rechazado puede estar mal escrito, caducado o agotado, o ser de otro evento.
art-discounts-types = Si el organizador ofrece precios reducidos, por ejemplo para niños, estudiantes o mayores, elija ese tipo de entrada con las butacas o al pagar. Los descuentos por compra anticipada y de grupo se aplican automáticamente.
art-discounts-fees = Antes de pagar verá el total con todos los gastos e impuestos. El organizador decide si los gastos se devuelven cuando usted cancela.

art-gift-cards = Tarjetas regalo, saldo y bonos
art-gift-cards-buy = Si [su recinto] vende tarjetas regalo o bonos de varias visitas, su página tiene el botón «Tarjetas regalo». Tras pagar, recibirá un PDF para imprimir o reenviar.
art-gift-cards-redeem = Para canjear una tarjeta o un saldo, abra «Pagar con tarjeta regalo o bono» al pagar y escriba el código. Puede combinar hasta cinco tarjetas y pagar el resto de otra forma. Una tarjeta solo vale en el recinto que la emitió.
art-gift-cards-balance = El importe no gastado queda en la tarjeta, y los reembolsos vuelven a ella. «Consultar el saldo», en la página de tarjetas regalo, muestra lo que queda y la fecha de caducidad, si la hay.

art-season-tickets = Abonos de temporada y renovaciones
art-season-tickets-buy = Si [su recinto] vende abonos, aparecen en su página. Un abono fijo le da las mismas butacas en todas las fechas, con un código por butaca. Con un abono a la carta, elige las funciones y recibe una entrada para cada una.
art-season-tickets-miss = Si no puede asistir a una fecha, ábrala en [Mis reservas] para ceder o cambiar la entrada, si el organizador lo permite. Para un reembolso, diríjase al organizador.
art-season-tickets-renew = Un abono nunca se renueva automáticamente. Si el organizador ofrece la renovación, sus butacas se guardan hasta una fecha límite. Use los enlaces de su invitación para renovar o renunciar.

art-waiting-list = Entradas agotadas: la lista de espera
art-waiting-list-join = Las entradas devueltas o no pagadas vuelven a la venta. Si la página de una función agotada ofrece lista de espera, escriba allí su correo electrónico. Si recibe un enlace de confirmación, ábralo. Apuntarse es gratis y no obliga a comprar.
art-waiting-list-offer = Avisamos por orden de inscripción. Si no hay asientos suficientes para su grupo, conserva su puesto. Algunos eventos le guardan las entradas hasta el plazo que indica el correo. En los demás, son para quien compre primero.
art-waiting-list-remind = Si la venta aún no ha empezado, elija «Avisarme» para recibir un aviso cuando se abra.

art-waiting-room = La sala de espera y la cola virtual
art-waiting-room-why = Cuando mucha gente quiere entradas a la vez, una sala de espera da paso por turnos. Deje la página abierta: le llevará a las entradas cuando le toque. Recargarla no cambia su puesto.
art-waiting-room-draw = Un sorteo ordena a quienes entran antes de que abra la venta, y los demás se colocan detrás. Algunas ventas exigen una cuenta con el correo electrónico confirmado.
art-waiting-room-turn = Cuando llegue su turno, tendrá diez minutos para elegir. Un puesto en la cola no garantiza que queden entradas.

art-visit = Accesibilidad y su visita
art-visit-wheelchair = El plano indica las plazas para silla de ruedas y de acompañante. Para que las elijamos por usted, marque «Uno de nosotros usa silla de ruedas».
art-visit-services = En la [búsqueda], el filtro «Accesibilidad» encuentra funciones con subtítulos, audiodescripción, lengua de signos o bucle auditivo, y funciones relajadas.
art-visit-rules = La página del evento muestra la hora de inicio, «Mapa y cómo llegar» y la clasificación por edad, si la hay. Cada recinto fija sus normas sobre aparcamiento, bolsos, comida y retrasos. Para consultarlas, [escríbanos] e indique su reserva.

art-notifications = Recordatorios, avisos y cómo darse de baja
art-notifications-stop = Para darse de baja de recordatorios, novedades o mensajes de un organizador, elija «Dejar de recibir estos correos» al final de uno de ellos. Los correos sobre sus compras se envían siempre.
art-notifications-choose = Con una cuenta, puede activar o desactivar cada tipo en [Preferencias de correo].
art-notifications-follow = Para enterarse de nuevas fechas, inicie sesión y elija «Seguir» en la página de un evento, recinto o artista. Puede dejar de seguirlos en [su cuenta].
