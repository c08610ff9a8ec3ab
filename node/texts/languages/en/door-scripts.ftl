door-title = Door
door-needs-scripts = The scanner needs JavaScript.
door-needs-https = The camera and scanning without a connection need an https address.
door-elsewhere = The scanner is open in another tab.
door-resume = Scan here

door-setup = Set up this phone
door-setup-hint = Scan or paste the set-up code that the organizer made for it.
door-setup-code = Set-up code
door-setup-go = Set up
door-setup-again = This phone is set up already. Replace its set-up?
door-clerk = Box office staff
door-clerk-name = Name
door-clerk-password = Password
door-clerk-go = Sign in
door-sign-in-again = Sign in another way
door-failed-lapsed = Your account’s session has run out. Use a clerk’s password, or set this phone up as a device. No scan is lost.
door-with-account = Sign in with an account
door-venues = Your venues
door-venues-none = Your account is not on the staff of any venue.
door-revoked = This device was revoked, and its lists are deleted. Ask the organizer for a new set-up code.
door-shift-over = You were signed out, and the lists on this phone are deleted. Sign in again.
door-failed-no-code = This is not a set-up code.
door-failed-invitation-spent = This set-up code was used already, or is too old. Ask the organizer for a new one.
door-failed-credentials-wrong = The name or the password is wrong.
door-failed-forbidden = You may not scan at this venue.
door-failed-rate-limited = Too many attempts. Wait a minute.
door-failed-offline = The server does not answer. Check the Wi-Fi and try again.
door-failed-other = That did not work ({ $code }). Try again, or ask the organizer.

door-camera-start = Start camera
door-camera-stop = Camera off
door-camera-hint = A handheld scanner works without it.
door-camera-refused = The camera does not start. Allow it in the browser’s settings, and close other apps that use it.
door-torch = Torch
door-direction = Direction
door-entry = Entry
door-exit = Exit
door-inside = Inside
door-arrived = Arrived
door-sold = Sold
door-nothing-today = No performance today.
door-choose = Choose

door-line-loading = Loading lists
door-line-online = Online
door-line-alone = Offline
door-alone = Keep scanning. This phone decides by itself, with its lists from { $time }.
door-decided-alone = Offline: decided by this phone
door-page-not-kept = Do not reload this page while offline: the browser has not saved it.
door-unsent = { $count ->
    [one] { $count } scan not sent yet
   *[other] { $count } scans not sent yet
}
door-stranded = Scans stay on this phone, and are sent once it is set up or signed in for their venue again.
door-save = Save as file
door-discard = Discard
door-discard-sure = Discard these scans? Their tickets will count as unused.
door-objections = { $count ->
    [one] { $count } ticket wrongly admitted offline
   *[other] { $count } tickets wrongly admitted offline
}
door-seen = Noted

door-search = Search
door-search-label = Name or booking
door-check = Check
door-code-label = Ticket code
door-close = Close
door-found-nobody = No such booking for the performances at this door.
door-found-more = There may be more. Type more of the name.
door-let-in = Let in
door-let-out = Check out

door-settings = Settings
door-done = Done
door-dates = Performances at this door
door-dates-hint = With none ticked, all of today’s are admitted.
door-dates-none = This venue has no upcoming performances.
door-dates-later = Later performances
door-dates-count = { $count ->
    [one] { $count } performance
   *[other] { $count } performances
}
door-gate = Gate
door-sound = Sound
door-sound-hint = High for yes, twice for used, low for no.
door-storage-unsure = This browser may delete unsent scans if the phone runs out of space, or a private tab is closed.
door-leave = Leave this door
door-leave-sure = Leave this door? To scan again, this phone needs a new set-up code or a sign-in.
door-leave-unsent = Some scans are not sent yet, and will wait until this phone is set up again. Leave anyway?

door-next = Next
door-first-entry = First entry: { $passage }
door-verdict-admitted = Welcome
door-verdict-left = Checked out
door-verdict-used = Already used
door-verdict-refused = No entry
door-verdict-forged = Not a valid ticket
door-verdict-forged-words = The code is forged, incomplete, or not one of ours.
door-verdict-not-here = Other venue
door-verdict-not-here-words = Check the address on the ticket.
door-verdict-other-date = Other date
door-verdict-other-date-words = This door is not admitting to that performance.
door-verdict-unknown = Unknown ticket
door-verdict-unknown-words = There is no paid booking for it. Send the guest to the box office.
door-verdict-cancelled = Cancelled
door-verdict-cancelled-words = The ticket was returned, or the performance was cancelled.
door-verdict-given-away = Given away
door-verdict-given-away-words = This ticket has a newer code. Ask for that one.
door-verdict-blocked = Blocked
door-verdict-blocked-words = Send the guest to the box office.
door-verdict-too-early = Too early
door-verdict-too-early-words = The doors are not open yet. The ticket stays valid.
door-verdict-too-late = Too late
door-verdict-too-late-words = The doors have closed for this performance.
door-verdict-other-gate = Other gate
door-verdict-other-gate-words = This gate does not admit that price category.
door-verdict-not-inside = Not checked in
door-verdict-not-inside-words = You are scanning exits. Switch to Entry to let the guest in.
door-verdict-undecided = Not checked
door-verdict-no-signatures-words = This browser cannot check tickets while offline. Update it, or use another phone.
door-verdict-no-lists-words = This phone lacks the lists of a performance. Bring it within reach of the Wi-Fi.
door-verdict-no-dates-words = Choose a performance in the settings first.
door-verdict-no-line-words = Finding and admitting guests by name needs a connection.
door-verdict-shut-out-words = This phone may no longer scan.
door-verdict-broken-words = This phone cannot save scans. Free some space, allow site data, and reload.
