main-menu = Menu
price-legend = Prices
basket-sold-out = No tickets are available right now. Released seats appear on the map.
