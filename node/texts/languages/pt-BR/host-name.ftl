host-review = Revisar seu domínio
