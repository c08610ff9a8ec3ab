# The basket, and purchases of several performances.
basket-title = Cesta
basket-is-empty = Su cesta está vacía.
basket-add-more = Añadir otra función
basket-change = Volver a elegir
basket-remove = Quitar
basket-paid-separately = Las entradas de distintos recintos u organizadores se pagan por separado.
basket-still-held = Estas siguen reservadas para usted:
basket-repeated = Ya está en su cesta: { $name }
basket-repeated-words = Ya lo había elegido ({ $choice }). ¿Quiere sustituirlo por la nueva selección o añadirla?
basket-replace = Sustituir: conservar solo la nueva selección ({ $choice })
basket-keep-all = Añadir: lo quiero todo ({ $choice })
basket-lost = Ya no está en su cesta
basket-lost-words = La reserva ha caducado o la función se ha cancelado. No se le ha cobrado nada y el resto sigue reservado.
basket-bought-together = También en esta compra
booking-show-tickets = Entradas y detalles
booking-show-own-codes = Entradas con sus propios códigos
booking-show-cards = Mostrar el código
booking-all-performances = Todas las funciones:
booking-performances = { $count ->
    [one] { $count } función
   *[other] { $count } funciones
}
booking-only-for = Solo para { $item }:
booking-series-code-except = Este código permite entrar una vez a cada función de abono de esta reserva, excepto: { $items }.
booking-other-documents = Para las demás partes de esta compra
booking-transfer-covers = Solo se transfiere esta entrada para { $item }.
booking-use-series-code = En la puerta, muestre el código del abono que aparece arriba.
booking-rescheduled = Nueva fecha
booking-ended-items = Pasadas, canceladas o cambiadas
booking-payment-history = Todos los pagos y reembolsos
booking-partial = Este enlace solo abre una parte de su compra. Para ver las demás entradas, use el enlace del primer correo de confirmación.
problem-basket-limit = Su cesta está llena
problem-basket-limit-words = Una cesta admite hasta 20 funciones y 200 entradas. Pague primero estas y elija más después.
purchase-item-past = Pasada
purchase-item-performance-canceled = Función cancelada
