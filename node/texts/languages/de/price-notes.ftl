price-note-order-fees = zuzüglich { $fees } pro Bestellung
price-note-fee = { $amount } { $name }
price-note-tier = { $name } bis { $when }
