problem-accounts-unmapped = La correspondance des comptes est incomplète
problem-accounts-unmapped-words = Le récapitulatif quotidien indique les comptes manquants.
problem-summary-too-large = Une journée dépasse les limites du logiciel comptable
problem-summary-too-large-words = Elle a trop de lignes ou un montant trop élevé. Exportez un lieu à la fois.
