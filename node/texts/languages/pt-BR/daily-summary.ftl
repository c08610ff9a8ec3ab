problem-accounts-unmapped = O mapeamento de contas está incompleto
problem-accounts-unmapped-words = O resumo diário lista as contas que faltam.
problem-summary-too-large = Um dia excede os limites do programa de contabilidade
problem-summary-too-large-words = Ele tem linhas demais ou um valor alto demais. Exporte um local por vez.
