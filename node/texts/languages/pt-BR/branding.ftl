brand-organizer = Organizador: { $name }
brand-tax-number = Número fiscal: { $number }
brand-contact = Contato
brand-operator-charges = Seu pagamento é recebido pelo operador deste site.
brand-site-terms = Os [termos deste site] se aplicam ao seu uso.
site-operator = Operador
