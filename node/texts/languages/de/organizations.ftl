email-invitation = Einladung in ein Team
email-invitation-text = { $organization } lädt Sie ins Team ein. Öffnen Sie den Link und melden Sie sich an, oder legen Sie mit dieser E-Mail-Adresse ein Konto an. Der Link gilt einmal und läuft in einer Woche ab.
email-invitation-action = Einladung ansehen
email-invitation-foot = Wenn Sie diese Einladung nicht erwartet haben, können Sie diese E-Mail ignorieren.
problem-sales-suspended = Diese Tickets sind zurzeit nicht im Verkauf
problem-sales-suspended-words = Bereits gekaufte Tickets bleiben gültig.
problem-last-owner = Die Organisation braucht einen Inhaber
problem-last-owner-words = Machen Sie zuerst ein anderes Mitglied zum Inhaber.
