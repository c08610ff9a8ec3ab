order-and-pay = Pedido con obligación de pago · { $amount }
fees-included = Todos los gastos incluidos.
types-can-differ = Después podrá cambiarlo para cada butaca.
venue-on-map = Mapa
printed-table = Mesa
printed-chair = Asiento
time-at-venue = hora local
