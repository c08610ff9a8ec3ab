till-refund-card = Reembolsar { $amount } no cartão
till-link = Link de pagamento
till-open = Abrir o caixa
