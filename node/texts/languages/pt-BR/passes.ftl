pass-name = Passe
pass-names = Passes
pass-series-summary = { $count ->
    [one] Entrada em { $count } data restante
   *[other] Entrada em { $count } datas
}
pass-dates = Datas
pass-price-series = Por pessoa, para todas as datas.
pass-price-remaining = Por pessoa. Você paga apenas pelas datas restantes.
pass-price-choice = { $count ->
    [one] Por pessoa, para { $count } evento. Adicione mais pelo mesmo preço unitário.
   *[other] Por pessoa, para { $count } eventos. Adicione mais pelo mesmo preço unitário.
}
pass-choose = Escolher passes
pass-quantity-note = Cada passe dá entrada a uma pessoa em todas as datas. Os preços são do passe inteiro.
pass-step = Data { $nth } de { $max }. Seus ingressos são reservados depois que você escolher todos. Os preços aqui são médias; na finalização, o total é dividido na proporção dos preços avulsos.
pass-terms = Estes ingressos não são reembolsáveis. Uma data só pode ser trocada se o mesmo evento tiver uma data que seu passe não inclui, e somente do início da venda avulsa até o prazo da data. Se uma data for cancelada, você recebe de volta a parte dela no preço.
pass-exchange-note = Você mantém o preço do passe e pode escolher uma data que ele ainda não inclui. Se o novo ingresso for mais caro, você paga a diferença. Se for mais barato, não há reembolso. Na entrada, mostre os novos ingressos.
pass-code = Este código dá uma entrada em cada data do passe.
pass-code-except = Este código dá uma entrada em cada data do passe, exceto: { $items }.
pass-code-terms = Ele não cobre um ingresso transferido ou trocado, nem uma data adicionada depois. Não o compartilhe.
pass-use-code = Na entrada, mostre o código do seu passe acima.
pass-email = Seu passe: { $name }
pass-added-words = Esta data foi adicionada ao seu passe. Os ingressos dela têm códigos próprios.
pass-new = Novo passe
pass-empty = Nenhum passe ainda
pass-empty-words = Programe suas datas e venda várias juntas por um só preço.
pass-holders = Titulares de passe
pass-kind-series = Todas as datas selecionadas
pass-dates-hint = Selecione as datas do passe, ou todas as datas que os compradores podem escolher.
pass-price = Preço de um passe
pass-delete = Excluir passe
pass-delete-words = Isso só é possível enquanto ninguém tiver o passe.
pass-date-added = Os passes já vendidos não incluem as datas adicionadas. Você pode dá-las ou vendê-las a cada titular na próxima página.
pass-renewals-source = Oferecer renovação aos titulares de
pass-renewals-hint = Salvar ainda não envia e-mails.
pass-no-holders = Nenhum titular de passe encontrado.
pass-without-ticket = { $count ->
    [one] Esta data foi adicionada ao passe. { $count } titular ainda não tem ingresso.
   *[other] Esta data foi adicionada ao passe. { $count } titulares ainda não têm ingresso.
}
pass-give-all-words = Os titulares recebem cortesias, até 200 por vez. Se restarem alguns, escolha isto de novo.
