test-mode = Mode test.
test-mode-text = Toute vente est un test et sera supprimée.
test-mode-sale = TEST : cette vente sera supprimée
launch-welcome = Votre site fonctionne, mais rien n’y est encore en vente
