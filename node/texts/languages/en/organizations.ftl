email-invitation = You are invited to join a team
email-invitation-text = { $organization } invites you to join its team. Open the link and sign in, or create an account with this e-mail address. The link works once and expires in a week.
email-invitation-action = View invitation
email-invitation-foot = If you did not expect this invitation, you can ignore this e-mail.
problem-sales-suspended = These tickets are not on sale at the moment
problem-sales-suspended-words = Tickets that you have already bought stay valid.
problem-last-owner = The organization needs an owner
problem-last-owner-words = Make another member an owner first.
