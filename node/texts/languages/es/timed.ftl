# Lo que reciben a horas fijas quienes tienen entradas, y las entradas que vuelven a una fecha agotada.

org-timed = Mensajes programados
org-timed-written = Lo que se envía
# Sigue una hora.
org-timed-next = Próximo envío:
org-timed-reach = { $count ->
    [one] por ahora a una persona
   *[other] por ahora a { $count } personas
}
org-timed-never = No hay ninguna fecha para la que se envíe.
org-timed-dates = { $count ->
    [one] Para una fecha
   *[other] Para { $count } fechas
}
org-timed-delete = Eliminar
org-timed-another = Otro mensaje
org-timed-when = Cuándo se envía
org-timed-days = Días
org-timed-side = Antes o después
org-timed-before = antes de la fecha
org-timed-after = después de la fecha
org-timed-time = Hora
org-timed-hint = Según el reloj del lugar; 0 días es el mismo día. Si una fecha se cambia, vale la nueva; si se cancela, no se envía. Quien compre más tarde no lo recibe.
org-timed-same-day = El mismo día
org-timed-days-before = { $count ->
    [one] Un día antes
   *[other] { $count } días antes
}
org-timed-days-after = { $count ->
    [one] Un día después
   *[other] { $count } días después
}
org-timed-for = Para qué fechas
org-timed-all-dates = Para todas las fechas del evento, también las que se añadan más tarde
org-timed-holders = Titulares de entradas
org-timed-buyers = Compradores
org-timed-categories = Categorías de precio
org-timed-categories-hint = No marque ninguna para incluirlas todas.
org-reminder = Recordatorio, horas antes
org-reminder-hint = 24 es el día anterior, igual que si lo deja vacío; 72 son tres días antes; con 0 solo se avisa a quien lo pida.
org-visitor-note-hint = Aparece en la confirmación, en la entrada y en el recordatorio; por ejemplo, qué acceso usar. Texto sin formato, hasta { $count } caracteres. Solo la ven el equipo y quienes tienen entrada.

letters-returns = Entradas que está esperando
# $title: del evento.
letter-returned = Hay entradas: { $title }
letter-returned-words = Hay entradas para la fecha por la que preguntó. Escribimos a varias personas por cada entrada: es para quien llegue primero.
letter-returned-foot = Recibe este correo porque pidió que le avisáramos cuando hubiera entradas. Si compra, no recibirá más.
letter-waitlist-cancelled-foot = Recibe este correo porque estaba esperando entradas. La lista de espera se ha cerrado.
letter-returned-see = Elegir entradas
org-letter-returned = Entradas disponibles

box-office-only = Solo en taquilla
box-office-only-words = El recinto está sin conexión, así que las entradas solo se venden en su taquilla.
box-office-only-map = El plano muestra el último estado conocido.
box-office-only-tell = Avisarme cuando pueda reservar en línea
returns-words = Puede que alguien devuelva entradas. Entonces le escribimos, por orden de solicitud.
returns-tell = Apuntarme a la lista de espera
returns-asked = Le escribimos cuando haya entradas. Si rechazó estos correos, permítalos con el enlace al final de uno de ellos o en «Avisos», en su cuenta.
remind-heading = Aviso de inicio de venta
remind-words = Le escribimos poco después del inicio de la venta, si quedan entradas.
remind-me = Avisarme

problem-messages-enough = Demasiados mensajes para ese día
problem-messages-enough-words = Como mucho se envían tres mensajes el mismo día antes o después de una fecha. Cambie uno de ellos o elija otro día.
problem-not-sold-out = Hay entradas
problem-not-sold-out-words = Esta fecha no está agotada: elija sus entradas.
problem-line-full = La lista de espera está llena
problem-line-full-words = Vuelva a mirar de vez en cuando o elija otra fecha.
