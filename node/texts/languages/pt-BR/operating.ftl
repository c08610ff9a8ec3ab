test-mode = Modo de teste.
test-mode-text = Toda venda é um teste e será excluída.
test-mode-sale = TESTE: esta venda será excluída
launch-welcome = Seu site está no ar, mas ainda não tem nada à venda
