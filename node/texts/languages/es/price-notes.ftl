price-note-order-fees = más { $fees } por pedido
price-note-fee = { $amount } de { $name }
price-note-tier = { $name } hasta el { $when }
