# Lo que se comunica aquí a la gente y, si quiere, también por correo.

notifications = Avisos
notifications-unread = { $count ->
    [one] { $count } nuevo
   *[other] { $count } nuevos
}
notifications-mark = Marcar como leídos
notifications-none = Nada por ahora
notifications-none-words = Aquí verá lo que pasa con sus reservas, los recordatorios y las novedades de lo que sigue.
notifications-new = Nuevo
# $age: como «3 horas».
notifications-ago = hace { $age }
notifications-older = Anteriores
# En lugar de un título.
notification-gone = una fecha que ya no está en cartelera
notification-booking = reserva { $number }
# $title: del evento, aquí y abajo.
notification-reminder = Recordatorio: { $title }

letters-heading = Preferencias de correo
email-preferences-seller = Estas preferencias solo se aplican a este organizador. Los correos desactivados para todo el sitio siguen desactivados.
email-preferences-per-seller = Los recordatorios y mensajes de un solo organizador se desactivan con el enlace al final de esos correos. Se reactivan con ese enlace o con el de su próxima confirmación de reserva.
email-preferences-stopped-sellers = Organizadores de los que se ha dado de baja
email-preferences-stopped-sellers-hint = Elija un organizador para reactivar sus correos.
letters-hint = Los correos sobre sus propias compras llegan siempre.
letters-reminders = Recordatorios antes del evento
letters-news = Nuevas fechas de lo que sigue
letters-announcements = Mensajes de los organizadores a quienes tienen entradas
# $topic: uno de los de arriba.
letters-stop-words = ¿Quiere darse de baja de «{ $topic }»?
letters-stopped = Ya no recibirá estos correos: «{ $topic }».

letter-stop = Dejar de recibir estos correos
letter-today = Hoy: { $title }
letter-tomorrow = Mañana: { $title }
letter-reminder-words = Tenga a mano los códigos de sus entradas al llegar, en el móvil o en papel.
letter-announcement = Sobre su visita: { $title }
letter-announcement-words = El organizador escribe:
letter-see-tickets = Ver sus entradas
letter-holder-foot = Recibe este correo porque tiene entradas.
letter-former-holder-foot = Recibe este correo porque tenía entradas para esta función cancelada.
letter-news = Nuevas fechas de lo que sigue
letter-news-words = Se han anunciado estas fechas.
letter-news-foot = Recibe este correo porque sigue estos eventos, lugares o artistas.

org-announce = Escribir a quienes tienen entradas
org-announced = Su mensaje está en camino.
org-announcements = Mensajes enviados
org-announcement-text = Su mensaje
org-announcement-hint = Solo texto. Llega en un correo con fecha, lugar y entradas en el idioma de cada lector; sus palabras quedan tal cual.
org-announcement-reply = Las respuestas van a
org-announcement-who = Destinatarios
org-announcement-this = Todos los que tienen entradas para esta fecha
org-announcement-all = Todos los que tienen entradas para esta fecha o para cualquier otra próxima del evento
org-announcement-preview = Vista previa
org-announcement-answers = Las respuestas van a { $address }.
org-announcement-nobody = No hay asistentes a los que podamos escribir.
org-announcement-send = { $count ->
    [one] Enviar a una persona
   *[other] Enviar a { $count } personas
}
org-announcement-sent = { $count ->
    [one] Enviado a una persona
   *[other] Enviado a { $count } personas
}
org-announcement-change = Cambiarlo
org-letter-reminder = Recordatorio
org-letter-announcement = Su mensaje
org-letter-unwanted = No deseado

problem-announced-enough = Límite diario alcanzado
problem-announced-enough-words = Las mismas personas reciben como mucho tres mensajes al día. Escriba de nuevo mañana.

preferences = Más avisos
remind-also = Recordatorios adicionales
remind-also-hint = La mayoría de los eventos avisan el día anterior. Los recordatorios adicionales llegan por la misma vía, y nunca de noche.
remind-week = Una semana antes
remind-hours = Tres horas antes
phone-heading = Su móvil
phone-number = Número de móvil
phone-number-hint = Con el prefijo del país, por ejemplo +34. Los organizadores no lo ven.
phone-send = Enviarme un código
phone-send-again = Enviar otro código
phone-code = Código enviado al { $number }
phone-code-message = { $code } es su clave de { $site }. Caduca en 10 minutos.
phone-prove = Confirmar el número
phone-remove = Quitar el número
phone-unreached = No se pudo entregar nuestro último SMS. Compruebe el número.
phone-sms = Por SMS
phone-sms-hint = Elija qué enviamos a su número confirmado.
phone-push = Por notificación push
phone-push-hint = En los dispositivos en los que haya iniciado sesión en nuestra aplicación.
phone-changes = Cambios de fecha y cancelaciones
phone-bookings = Reservas y reembolsos
phone-support = Respuestas a sus preguntas
wrong-number = Escriba el número con el prefijo del país, por ejemplo +34.
problem-number-unreached = No podemos enviar SMS a este número
problem-number-unreached-words = Compruebe el prefijo del país y omita el 0 que le siga. Sus correos llegan como siempre.
problem-address-unproved = Confirme primero su correo
problem-address-unproved-words = Siga el enlace que le enviamos. Puede pedirlo de nuevo en su cuenta.
problem-wrong-code = El código es incorrecto o ha caducado
problem-wrong-code-words = Escríbalo de nuevo o pida otro.
problem-codes-enough = No hay más códigos por hoy
problem-codes-enough-words = Enviamos cinco códigos al día. Inténtelo mañana.
