storefront-title = Loja
storefront-lead = Sua loja mostra apenas os seus eventos, com seu nome, logotipo e cor.
storefront-empty = Ela abre quando você adiciona um local ou evento, ou escolhe a URL.
storefront-unapproved = Ela abre quando sua organização for aprovada.
storefront-former = Nomes anteriores que ainda funcionam:
