# Search terms of the help center. The English file explains the format.

help-stop-words =
    a à agora ainda amanhã ao aos as até com como consigo da das de devo do dos e é ela ele em essa esse esta está estão
    este estou eu faço favor fazer foi gostaria há hoje isso já mais mas me meu meus mim minha minhas muito na nas no nos
    nossa nosso o obrigada obrigado oi olá onde ontem os ou para pela pelo pode podem por porque posso pra preciso quais
    qual quando quanto que quem quero se ser seu só sou sua tem tenho ter um uma vai você vocês vou

help-synonyms =
    não nunca nenhum nenhuma nada sem, ingresso bilhete tíquete, mail email, pedido reserva, comprar compra comprei,
    pagar pagamento paguei, cobrado cobrança cobraram debitado descontado,
    evento show espetáculo concerto sessão apresentação filme jogo peça, amigo amiga alguém esposa marido irmão irmã mãe
    pai filho filha colega namorado namorada, celular telefone smartphone iphone android,
    mudar alterar corrigir alteração mudança, errado errada erro errei engano, excluir apagar deletar exclusão,
    receber recebi chegou chegar, adiado adiada adiamento remarcado remarcada, recusado recusada negado negada falhou,
    esqueci esquecer perdi, assento lugar poltrona, data dia, criança bebê, local teatro cinema estádio

keywords-no-ticket =
    sumiu, desapareceu, pendente, processando, cadê, duas vezes, duplicado, paguei não ingresso, cobrado não,
    cobrado ingresso, encontrar ingresso, achar ingresso, encontrar pedido, perdi ingresso, não aparece,
    onde estão meus ingressos, onde está meu ingresso

keywords-no-email =
    confirmação, spam, reenviar, lixo eletrônico, não mail, não receber, não confirmação, mail errado, endereço errado,
    enviar de novo, receber ingresso, gmail, hotmail, outlook

keywords-sign-in =
    senha, login, logar, redefinir, bloqueada, invadida, autenticador, esqueci senha, duas etapas, dois fatores,
    código de verificação, código de recuperação, entrar conta, acessar conta, não consigo entrar

keywords-cannot-come =
    doente, doença, covid, gripe, febre, hospital, imprevisto, viagem, greve, velório, não ir, não comparecer, não poder,
    ingresso sobrando

keywords-exchange =
    troca, trocar, trocar ingresso, trocar data, trocar assento, mudar data, mudar assento, mudar horário, outra data,
    outro assento, outro horário, data errada, assento errado, assento melhor

keywords-moved =
    adiado, chuva, evento cancelado, foi cancelado, nova data, continua válido, ainda vale, vai acontecer

keywords-refunds =
    reembolso, reembolsar, estorno, estornar, devolução, devolver, cancelar, cancelamento, desistir, desistência,
    arrependimento, cancelar ingresso, cancelar pedido, cancelar compra, dinheiro de volta

keywords-tickets =
    entrada, portaria, catraca, qr, imprimir, bilheteria, retirar, documento, identidade, qr code, código de barras,
    ver ingresso, mostrar ingresso, onde estão meus ingressos

keywords-wallet =
    wallet, carteira, apple, google, celular, aplicativo, app, imprimir, impresso, impressora, papel, pdf, baixar, bateria,
    internet, offline, print, ingresso celular

keywords-transfer =
    transferir, revender, revenda, repassar, titularidade, amigo, transferir ingresso, transferência ingresso,
    dar ingresso, passar ingresso, vender meu, ingresso amigo, outra pessoa, mudar nome ingresso, aceitar ingresso

keywords-seats =
    assento, mapa, fileira, setor, plateia, carrinho, juntos, escolher assento, lado a lado, melhor assento, tempo acabou,
    mais tempo, visão parcial, como comprar

keywords-visit =
    acessibilidade, acessível, cadeirante, pcd, deficiência, deficiente, cadeira de rodas, mobilidade reduzida,
    acompanhante, elevador, escada, rampa, surdo, cego, libras, audiodescrição, legendas, cão guia, estacionamento,
    mochila, comida, bebida, idade, atrasado, abertura portões, classificação indicativa

keywords-paying =
    pagar, recusado, cartão, visa, mastercard, paypal, pix, boleto, parcelar, parcelamento, cartão de crédito,
    cartão de débito, cartão recusado, pagamento recusado, forma pagamento

keywords-bank-transfer =
    iban, bic, ted, depósito, referência, vencimento, transferência bancária, pagar transferência, dados bancários,
    pagar depois

keywords-discounts =
    cupom, desconto, promoção, promocional, código, meia, estudante, idoso, professor, grupo, taxa, preço, meia entrada,
    pré venda, código promocional, taxa de serviço, taxa de conveniência, criança paga

keywords-gift-cards =
    presente, voucher, saldo, crédito, passe, resgatar, vale presente, cartão presente, gift card

keywords-season-tickets =
    assinatura, assinante, temporada, pacote, renovar, renovação, mesmo assento

keywords-waiting-list =
    esgotado, esgotou, lotado, lista de espera, lista espera, ingresso disponível, acabaram ingresso, me avisar, me avisem,
    início vendas

keywords-waiting-room =
    fila, posição, sorteio, recarregar, sala de espera, fila virtual, minha vez, na minha frente

keywords-receipt =
    recibo, comprovante, imposto, comprovante compra, comprovante pagamento, prestação de contas

keywords-invoice =
    fatura, empresa, cnpj, contador, nota fiscal, nota de crédito, endereço de cobrança

keywords-account =
    conta, perfil, cadastro, cadastrar, privacidade, lgpd, excluir conta, criar conta, excluir dados, dados pessoais,
    meus dados, mudar mail, trocar mail, mudar nome

keywords-notifications =
    descadastrar, newsletter, propaganda, lembrete, notificação, notificações, seguir, cancelar inscrição, parar receber,
    não quero mais receber, muitos mail

keywords-selling =
    organizador, produtor, vendedor, organizar, vender ingresso, criar evento, publicar evento, meu evento, nosso evento

keywords-contact =
    contato, ajuda, suporte, atendimento, atendente, sac, reclamação, reclamar, humano, ligar, whatsapp, falar com,
    falar alguém, número telefone, achados e perdidos
