# In-app notifications and optional e-mails.

notifications = Notifications
notifications-unread = { $count ->
    [one] { $count } new
   *[other] { $count } new
}
notifications-mark = Mark as read
notifications-none = Nothing yet
notifications-none-words = Booking updates, reminders and news about what you follow will appear here.
notifications-new = New
# $age: such as "3 hours".
notifications-ago = { $age } ago
notifications-older = Show older
# Replaces a missing title.
notification-gone = a date that is no longer listed
notification-booking = booking { $number }
# $title: of the event, here and below.
notification-reminder = Reminder: { $title }

letters-heading = E-mail preferences
email-preferences-seller = These preferences apply only to this organizer. E-mails that you turned off for the whole site stay off.
email-preferences-per-seller = To stop one organizer’s reminders and messages, use the link at the bottom of one of them. To resume them, use that link or the one in your next booking confirmation.
email-preferences-stopped-sellers = Organizers that you have unsubscribed from
email-preferences-stopped-sellers-hint = Choose an organizer to turn its e-mails back on.
letters-hint = We always send e-mails about your own purchases.
letters-reminders = Reminders before the event
letters-news = New dates for what you follow
letters-announcements = Messages from organizers to ticket holders
# $topic: one of those above.
letters-stop-words = Do you want to unsubscribe from “{ $topic }”?
letters-stopped = You have unsubscribed from “{ $topic }”.

letter-stop = Stop these e-mails
letter-today = Today: { $title }
letter-tomorrow = Tomorrow: { $title }
letter-reminder-words = Have your tickets ready when you arrive, on your phone or on paper.
letter-announcement = About your visit: { $title }
letter-announcement-words = The organizer writes:
letter-see-tickets = See your tickets
letter-holder-foot = You are receiving this e-mail because you have tickets.
letter-former-holder-foot = You are receiving this e-mail because you had tickets for this canceled performance.
letter-news = New dates for what you follow
letter-news-words = These dates have just been announced.
letter-news-foot = You are receiving this e-mail because you follow these events, places or people.

org-announce = E-mail ticket holders
org-announced = Your message is on its way.
org-announcements = Sent messages
org-announcement-text = Your message
org-announcement-hint = Plain text. The e-mail adds the date, venue and tickets in each recipient’s language. Your message is not translated.
org-announcement-reply = Reply-to e-mail
org-announcement-who = Recipients
org-announcement-this = Ticket holders for this performance
org-announcement-all = Ticket holders for this and all upcoming performances of the event
org-announcement-preview = Preview
org-announcement-answers = Replies go to { $address }.
org-announcement-nobody = There are no ticket holders we can e-mail.
org-announcement-send = { $count ->
    [one] Send to one person
   *[other] Send to { $count } people
}
org-announcement-sent = { $count ->
    [one] Sent to one person
   *[other] Sent to { $count } people
}
org-announcement-change = Edit
org-letter-reminder = Reminder
org-letter-announcement = Your message
org-letter-unwanted = Unsubscribed

problem-announced-enough = Daily limit reached
problem-announced-enough-words = You can send the same ticket holders three messages a day. Try again tomorrow.

preferences = More ways to be notified
remind-also = Extra reminders
remind-also-hint = Most events remind you the day before. Extra reminders come the same way, and never at night.
remind-week = A week before
remind-hours = Three hours before
phone-heading = Your phone
phone-number = Mobile number
phone-number-hint = With the country code, such as +1 202 555 0143. Organizers do not see it.
phone-send = Send me a code
phone-send-again = Send a new code
phone-code = Code sent to { $number }
phone-code-message = { $code } is your { $site } code. It is valid for 10 minutes.
phone-prove = Confirm number
phone-remove = Remove number
phone-unreached = Our last text message could not be delivered. Please check the number.
phone-sms = By text message
phone-sms-hint = Choose what we send to your confirmed number.
phone-push = By push notification
phone-push-hint = On devices where you are signed in to our app.
phone-changes = Changed dates and cancellations
phone-bookings = Bookings and refunds
phone-support = Answers to your questions
wrong-number = Enter the number with its country code, such as +1 202 555 0143.
problem-number-unreached = We cannot text this number
problem-number-unreached-words = Check the country code, and leave out a 0 after it. Your e-mails come as before.
problem-address-unproved = Confirm your e-mail address first
problem-address-unproved-words = Follow the link that we sent you. Your account page can send it again.
problem-wrong-code = This code is wrong or has expired
problem-wrong-code-words = Type it again, or ask for a new one.
problem-codes-enough = No more codes today
problem-codes-enough-words = We send five codes a day. Try again tomorrow.
