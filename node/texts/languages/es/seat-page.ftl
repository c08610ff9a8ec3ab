main-menu = Menú
price-legend = Precios
basket-sold-out = Ahora no hay entradas disponibles. Las butacas que se liberen aparecerán en el plano.
