# Two-factor authentication: pages, e-mails and errors.

two-factor = Two-factor authentication
two-factor-is-on = On. Signing in requires your password and a code.
two-factor-is-off = Off. Protect your account with a code from an app on your phone.
two-factor-set-up = Set up two-factor authentication
two-factor-manage = Manage two-factor authentication
two-factor-code = One-time code
two-factor-code-hint = Enter the six digits from your authenticator app, or a recovery code.
two-factor-lost = If you have lost both your phone and your recovery codes, contact support.
two-factor-start-over = The time to enter the code has run out. Sign in again.
two-factor-scan = 1. Scan this QR code with an authenticator app
two-factor-qr = QR code for your authenticator app
two-factor-key = Or type this key into the app:
two-factor-open-app = Open the app on this device
two-factor-confirm = 2. Confirm with your password and a code
two-factor-first-code = Six digits from the app
two-factor-signs-out = Your other devices will be signed out.
two-factor-enable = Turn on
two-factor-disable = Turn off two-factor authentication
two-factor-recovery = Recovery codes
two-factor-recovery-save = Print these codes or store them in a safe place. They are shown only once. If you lose your phone, each code lets you sign in once.
two-factor-recovery-saved = I have saved the codes
two-factor-recovery-left = Unused codes: { $number }. Creating new codes invalidates them.
two-factor-recovery-replace = Create new codes
two-factor-back = Back to your account

two-factor-email-enabled = Two-factor authentication was turned on
two-factor-email-disabled = Two-factor authentication was turned off
two-factor-email-replaced = Your recovery codes were replaced
two-factor-email-used = A recovery code was used to sign in
two-factor-email-words = If you did this or asked for it, no action is needed. Otherwise, change your password now and contact support.
two-factor-email-foot = We send this e-mail to protect your account.

problem-code-required = A one-time code is required
problem-code-required-words = Enter a code from your authenticator app, or a recovery code.
problem-code-wrong = The code is wrong or was already used
problem-code-wrong-words = Wait for the next code in your app and try again.
problem-too-many-codes = Too many wrong codes
problem-too-many-codes-words = Try again later, or use a recovery code.
problem-two-factor-enabled = Two-factor authentication is already on
problem-two-factor-enabled-words = To use another app, turn it off first.
problem-two-factor-disabled = Two-factor authentication is off
problem-two-factor-disabled-words = Set it up first.
problem-staff-two-factor-required = Staff need two-factor authentication
problem-staff-two-factor-required-words = Set it up to use the support and operator pages.
problem-staff-session-expired = Your staff session has expired
problem-staff-session-expired-words = Sign in again to continue.
