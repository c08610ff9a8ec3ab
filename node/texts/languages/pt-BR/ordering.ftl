order-and-pay = Comprar e pagar · { $amount }
fees-included = Inclui todas as taxas.
types-can-differ = Você pode alterá-lo depois para cada assento.
venue-on-map = Mapa
printed-table = Mesa
printed-chair = Lugar
time-at-venue = horário local
