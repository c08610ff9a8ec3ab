sell-link = Vender ingressos
sell-continue = Abrir sua lista de configuração
help-selling = Como se tornar organizador
help-selling-start = Abra [Vender ingressos], entre e informe o nome da sua organização. Se for preciso aprovação, avisaremos você da decisão.
help-selling-steps = Depois, uma lista orienta você sobre repasses, seu local, a sala e o primeiro evento. Um rascunho fica privado até você publicá-lo.
