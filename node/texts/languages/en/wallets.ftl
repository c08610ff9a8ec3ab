# Apple Wallet and Google Wallet passes.

wallet-apple = Add to Apple Wallet
wallet-google = Add to Google Wallet
wallet-start = Starts
wallet-next = Next performance
wallet-venue = Venue
wallet-moved = New time: { $time }
wallet-status = Status
wallet-called-off = Performance canceled
wallet-void = No longer valid
problem-wallet-failed = The ticket could not be added to your wallet
problem-wallet-failed-words = Try again later. Your ticket is valid without it, on its page or as a PDF.
problem-wallet-not-offered = This wallet is not offered here
problem-wallet-not-offered-words = Show your ticket on its page or as a PDF.
