# Tickets, die von einer Person zur anderen gehen. $name und $holder sind Personen, mit Namen, manche mit ihrer Adresse in Klammern.

# Für die, die ein Ticket weitergeben.
give-away = An jemand anderen weitergeben
their-email = E-Mail der Person
their-name = Name der Person
give-hint = Sie bekommen einen Link, den Sie der Person schicken. Das Ticket gehört ihr, sobald sie es annimmt; Ihr jetziger Code gilt ab sofort nicht mehr.
give-this-ticket = Ticket weitergeben
offered-to = Angeboten: { $name }
given-to = Weitergegeben an { $holder }
waits-for = Wartet darauf, dass { $name } annimmt
waits-hint = Bis dahin kommt mit diesem Ticket niemand hinein. Solange können Sie es jederzeit zurückholen.
send-link-to = Schicken Sie diesen Link an { $name }
copy-link = Kopieren
link-copied = Kopiert
link-hint = Wer ihn zuerst öffnet, kann das Ticket nehmen.
link-is-written = Wir schicken den Link auch per E-Mail dorthin.
write-to = An { $email } schreiben
offer-mail-subject = Ein Ticket für dich
call-back = Weitergabe abbrechen
transfer-cancel-hint = Wenn Sie die Weitergabe abbrechen, gilt der Link nicht mehr, und das Ticket bekommt einen neuen Code.
transfer-canceled = Die Weitergabe wurde abgebrochen
transfer-canceled-words = Das Ticket hat einen neuen Code. Sein Code in früheren E-Mails, PDFs und Ausdrucken gilt nicht mehr.
transfer-new-pdf = Neues PDF herunterladen

# Für die, die stornieren.
cancel-given = { $name } hat dieses Ticket und verliert es.
cancel-offered = Angeboten: { $name } kann es dann nicht mehr annehmen.

# Für die, denen ein Ticket angeboten wird.
somebody = Jemand
ticket-from = Ein Ticket von { $name }
gives-you-a-ticket = { $name } hat Ihnen ein Ticket geschickt
accept-into-account = Das Ticket kommt in Ihr Konto:
accept-sign-in = [Melden Sie sich an], um das Ticket in Ihrem Konto zu haben, oder nehmen Sie es als Gast an.
email-hint-holder = Dorthin schreiben wir, wenn sich etwas ändert.
accept-ticket = Ticket annehmen
accepting-now = Wird angenommen…
accept-hint = Es bekommt einen Code, den nur Sie sehen. { $name } kann es dann nicht mehr zurückholen, und dieser Link gilt nicht mehr.
link-is-spent = Dieser Link gilt nicht mehr
link-is-spent-words = Der Link zu einem Ticket gilt einmal.
link-spent-accepted = Haben Sie das Ticket angenommen, finden Sie es in Ihren Buchungen oder unter dem Link, den Sie dabei gesehen haben.
link-spent-called-back = Wenn nicht, wurde es zurückgeholt oder jemand anderem gegeben. Bitten Sie um einen neuen Link.

# Ein Ticket, das jemand bekommen hat.
ticket-of = Ticket: { $title }
your-ticket = Ihr Ticket
ticket-valid = Gültig
ticket-on-offer = Noch nicht angenommen
given-to-you = Für Sie
given-to-you-by = Von { $name } für Sie
have-as-guest = Sie haben dieses Ticket als Gast angenommen. Dieser Browser merkt es sich. Auf einem anderen Gerät nutzen Sie [diesen Link]. Geben Sie ihn nicht weiter.
given-ticket-cancelled = Das Ticket wurde storniert und gilt nicht mehr. Eine Erstattung geht an den Käufer.
given-terms = Zum Stornieren geben Sie das Ticket an die Person zurück, die es gekauft hat; sie erhält auch die Erstattung. Sie können es auch an andere weitergeben.
print-receipt = Auf Bonrolle drucken
printed-given = Eine Erstattung geht an die Person, die dieses Ticket gekauft hat.
printed-given-by = Dieses Ticket kommt von { $name }. Eine Erstattung geht an die Person, die es gekauft hat.

# Was Menschen geschrieben wird, die ein Ticket angeboten bekommen oder haben. $title: der Veranstaltung.
letter-offered = Ein Ticket für Sie: { $title }
letter-offered-words = { $name } hat Ihnen ein Ticket geschickt. Es gehört Ihnen, sobald Sie es annehmen.
letter-offered-foot = Sie bekommen diese E-Mail, weil jemand diese Adresse für das Ticket angegeben hat. Wenn Sie es nicht möchten, müssen Sie nichts tun.
letter-given = Ihr Ticket: { $title }
ticket-number = Ticketnummer
