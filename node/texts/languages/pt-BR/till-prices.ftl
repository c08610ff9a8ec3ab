counter-split = Em dinheiro e com cartão na bilheteria
