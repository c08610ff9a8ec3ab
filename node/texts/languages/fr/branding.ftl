brand-organizer = Organisateur : { $name }
brand-tax-number = Numéro fiscal : { $number }
brand-contact = Contact
brand-operator-charges = Votre paiement est encaissé par l’exploitant de ce site.
brand-site-terms = Les [conditions de ce site] s’appliquent à son utilisation.
site-operator = Exploitant
