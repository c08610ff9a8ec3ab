home-location-near = Cerca de { $place }
home-location-change = Cambiar ubicación
home-location-clear = Quitar ubicación
home-location-nothing-near = No hay próximos eventos cerca de esta ubicación, así que le mostramos eventos en otros lugares.
home-location-prompt = Indique su ubicación para ver eventos cerca de usted
