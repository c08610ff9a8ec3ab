# The basket, and purchases of several performances.
basket-title = Cesta
basket-is-empty = Su cesta está vacía.
basket-add-more = Añadir otra función
basket-change = Volver a elegir
basket-remove = Quitar
basket-paid-separately = Las entradas de distintos recintos u organizadores se pagan por separado.
basket-still-held = Estas siguen reservadas para usted:
basket-lost = Ya no está en su cesta
basket-lost-words = La reserva ha caducado o la función se ha cancelado. No se le ha cobrado nada y el resto sigue reservado.
basket-bought-together = En esta compra
problem-basket-limit = Su cesta está llena
problem-basket-limit-words = Una cesta admite hasta 20 funciones y 200 entradas. Pague primero estas y elija más después.
purchase-item-past = Pasada
purchase-item-performance-canceled = Función cancelada
basket-paid-with = Comparte el pago de
