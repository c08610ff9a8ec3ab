# Offering and buying gift cards and passes.
card-sale-link = Tarjetas regalo
card-sale-gift-card = Tarjeta regalo
card-sale-pass = Bono
card-sale-undated = Sin fecha fija
card-sale-lead = Solo para { $venue }, en línea y en taquilla. Tras pagar, recibirá un PDF para imprimir o reenviar.
card-sale-check-balance = Consultar el saldo
card-sale-other-venues = Otros recintos:
card-sale-unavailable = Ahora no está a la venta en línea. Pregunte en taquilla.
card-sale-amount = Importe
card-sale-other-amount = Otro
card-sale-message = Mensaje en la tarjeta (opcional)
card-sale-quantity = Cantidad
card-sale-wrong-amount = Introduzca un importe en este intervalo: { $range }.
card-sale-wrong-quantity = Introduzca una cantidad de 1 a { $most }.
card-sale-wrong-message = El mensaje es demasiado largo. Número máximo de caracteres: { $most }.
card-sale-in-parts = Se puede gastar en varias compras.
card-sale-pass-limit = { $count ->
    [one] Cubre { $count } entrada por función.
   *[other] Cubre hasta { $count } entradas por función.
}
card-sale-surcharge = En entradas de más de { $price }, se paga la diferencia.
card-sale-valid-for = { $count ->
    [one] Caduca { $count } día después de la compra.
   *[other] Caduca { $count } días después de la compra.
}
card-sale-how-to-pay = Para pagar entradas, muestre este código en taquilla o introdúzcalo al comprar en línea: { $url }
card-sale-how-to-check = Para consultar el saldo, elija allí «{ $link }».
card-sale-how-to-use = Muestre este código en taquilla, o [elija entradas] e introdúzcalo al pagar.
card-sale-balance-at = Saldo a { $time }. Valor original: { $value }.
card-sale-only-at = Solo para { $venue }, { $address }.
card-sale-refund-terms = Para devolver una tarjeta regalo o un bono sin usar, contacte con el vendedor.
card-sale-download = Descargar el PDF
card-sale-code-withheld = Solo su titular tiene el código
card-sale-subtotal = Subtotal
card-sale-kept-for = Tiempo restante: [4:05]. Haga el pedido antes de las { $until }.
card-sale-email-hint = Enviaremos aquí el PDF.
card-sale-headline = Su pedido
card-sale-sent-to = Hemos enviado el PDF a { $email }.
card-sale-booked = Su pedido: { $title }
card-sale-booked-words = Gracias por su pedido.
card-sale-attached = Su tarjeta regalo o su bono se adjunta en PDF. Para regalarlo, imprima o reenvíe solo ese archivo, porque este correo da acceso a su pedido.
card-sale-canceled = Cancelación: { $title }
card-sale-unpaid-words = El pago no se ha completado. Su banco liberará cualquier importe retenido.
card-sale-charged-back-words = Su banco ha devuelto el cargo, por lo que el código ya no es válido.
card-sale-seller-lead = Se venden en línea y en taquilla, y sirven para sus funciones en este recinto. El impuesto se aplica al canjearlos.
card-sale-add = Añadir una tarjeta regalo o un bono
card-sale-kind = Tipo
card-sale-on-sale = A la venta
card-sale-off-sale = No está a la venta
card-sale-valid-days = Días hasta la caducidad
card-sale-valid-days-hint = Déjelo vacío para que no caduque. Muchos países exigen un plazo mínimo.
card-sale-suggested = Importes sugeridos
card-sale-min = Importe mínimo
card-sale-max = Importe máximo
card-sale-visit-count = Número de visitas
card-sale-visit-value = Precio por visita
card-sale-visit-value-hint = El bono cuesta este importe por el número de visitas.
card-sale-per-performance = Máximo de entradas por función
card-sale-covers = Cubre entradas de hasta
card-sale-covers-hint = Por encima de este precio, impuestos incluidos, se paga la diferencia. Déjelo vacío para cubrir cualquier entrada.
card-sale-delete = Eliminar esta oferta
card-sale-delete-hint = Solo es posible antes del primer pedido. Después, retírela de la venta; las tarjetas vendidas siguen siendo válidas.
card-sale-refund-words = Solo se reembolsan tarjetas sin usar. Sus códigos dejan de funcionar.
card-sale-refund-all = Todas las tarjetas
card-sale-refund-selected = Tarjetas seleccionadas
card-sale-refund-review = { $count ->
    [one] ¿Cancelar una tarjeta?
   *[other] ¿Cancelar { $count } tarjetas?
}
card-sale-fault-bounds = No puede ser inferior al importe mínimo, que debe ser mayor que cero.
card-sale-fault-suggested = Introduzca como máximo { $most }, entre el importe mínimo y el máximo.
card-sale-fault-covers = No puede ser inferior al precio por visita.
card-sale-fault-fixed = No se puede cambiar. Añada otra tarjeta regalo u otro bono.
problem-card-product-sold = Esta oferta tiene pedidos
problem-card-product-sold-words = Retírela de la venta. Las tarjetas vendidas siguen siendo válidas.
