form-standing-area = Entrada geral
