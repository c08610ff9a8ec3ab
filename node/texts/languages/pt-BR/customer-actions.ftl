confirm-email-title = Confirme seu e-mail
confirm-email-words = Digite o código de seis dígitos que a equipe de { $seller } informou a você.
confirm-email-code = Código
confirm-email-submit = Confirmar
confirm-email-digits = O código tem seis dígitos.
confirm-email-wrong = { $count ->
    [0] O código está incorreto. Você não tem mais tentativas.
    [one] O código está incorreto. Você tem mais { $count } tentativa.
   *[other] O código está incorreto. Você tem mais { $count } tentativas.
}
confirm-email-done = Seu e-mail foi confirmado
confirm-email-done-words = Os e-mails sobre seus pedidos agora vão para este endereço. Seus ingressos e links continuam válidos.
confirm-email-kept = O organizador agora tem este endereço de e-mail. Os pedidos feitos com uma conta e os que a equipe não selecionou mantêm o endereço anterior. Se você tem uma conta, altere o e-mail nela. Seus ingressos e links continuam válidos.
confirm-email-partial = Não foi possível atualizar alguns dos seus pedidos, que continuam com o e-mail antigo. Peça um novo link à bilheteria. Seus ingressos continuam válidos.
confirm-email-find = Receber os links dos meus pedidos
email-confirm-customer-words = A equipe de { $seller } cadastrou este e-mail para um cliente. Se for você, abra o link em até uma semana e digite o código que recebeu.
email-confirm-customer-action = Digitar o código
email-confirm-customer-foot = Se você não esperava este e-mail, ignore-o. Sem o código, este endereço não será usado.
email-subscriber-canceled = Ingressos da sua assinatura foram cancelados para esta data.
email-subscriber-payer = Outra pessoa pagou a sua assinatura. Fale com ela sobre os ingressos e um eventual reembolso.
email-subscriber-foot = Você recebeu este e-mail porque é titular da assinatura.
