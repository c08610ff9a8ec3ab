brand-organizer = Organizador: { $name }
brand-tax-number = Número de identificación fiscal: { $number }
brand-organized-by = Organizado por { $name }. Más información en sus [datos y condiciones].
brand-operator-charges = El pago lo cobra el operador de este sitio.
brand-site-terms = El uso de este sitio se rige por sus [condiciones].
brand-logo = Logotipo
brand-logo-choose = Elegir un logotipo
brand-logo-hint = El logotipo aparece sobre fondo blanco en el pago, en las reservas y en los correos de los pedidos. Se admiten archivos JPEG, PNG, WebP y GIF, a ser posible de 320 × 96 píxeles o más.
