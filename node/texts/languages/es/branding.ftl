brand-organizer = Organizador: { $name }
brand-tax-number = Número de identificación fiscal: { $number }
brand-contact = Contacto
brand-operator-charges = El pago lo cobra el operador de este sitio.
brand-site-terms = El uso de este sitio se rige por sus [condiciones].
brand-logo = Logotipo
brand-logo-choose = Elegir un logotipo
brand-logo-hint = El logotipo aparece sobre fondo blanco en la cabecera y en los correos. Se admiten archivos JPEG, PNG, WebP y GIF, a ser posible de 320 × 96 píxeles o más.

site-operator = Operador
site-brand = Nombre y logotipo
site-name = Nombre del sitio
site-name-hint = Los compradores lo ven en la cabecera, en los títulos de las páginas y en los correos.
site-single-seller = Vendedor único
site-all-sellers = Ninguno: mostrar todos los vendedores
site-single-seller-hint = La tienda de este vendedor pasa a ser la página de inicio, y todas las páginas usan su marca. Otros vendedores ya no pueden registrarse.
site-not-replicated = Cada nodo aún usa su propio archivo de configuración. Ejecute «marquee cluster settings adopt» antes de guardar.
