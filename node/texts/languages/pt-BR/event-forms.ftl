form-standing-area = Sem lugar marcado
