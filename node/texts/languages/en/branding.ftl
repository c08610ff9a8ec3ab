brand-organizer = Organizer: { $name }
brand-tax-number = Tax number: { $number }
brand-organized-by = Organized by { $name }. See the organizer’s [details and terms].
brand-operator-charges = Your payment is collected by the operator of this site.
brand-site-terms = The [terms of this site] apply to its use.
brand-logo = Logo
brand-logo-choose = Choose a logo
brand-logo-hint = Your logo appears at checkout, on bookings and in order e-mails, on a white background. Use a JPEG, PNG, WebP or GIF file, ideally 320 by 96 pixels or larger.
