# Apple Wallet and Google Wallet passes.

wallet-apple = Añadir a Cartera de Apple
wallet-google = Añadir a Google Wallet
wallet-start = Comienza
wallet-next = Próxima función
wallet-venue = Lugar
wallet-moved = Nueva fecha: { $time }
wallet-status = Estado
wallet-called-off = Función cancelada
wallet-void = Ya no es válida
problem-wallet-failed = La cartera no ha aceptado la entrada
problem-wallet-failed-words = Inténtelo más tarde. Su entrada sigue siendo válida, en su página o en PDF.
problem-wallet-not-offered = Esta cartera no se ofrece aquí
problem-wallet-not-offered-words = Muestre su entrada en su página o en PDF.
