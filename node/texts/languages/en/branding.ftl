brand-organizer = Organizer: { $name }
brand-tax-number = Tax number: { $number }
brand-contact = Contact
brand-operator-charges = Your payment is collected by the operator of this site.
brand-site-terms = The [terms of this site] apply to its use.
brand-logo = Logo
brand-logo-choose = Choose a logo
brand-logo-hint = Your logo appears in the page header and in e-mails, on a white background. Use a JPEG, PNG, WebP or GIF file, ideally 320 by 96 pixels or larger.

site-operator = Operator
site-brand = Name and logo
site-name = Site name
site-name-hint = Buyers see it in the header, in page titles and in e-mails.
site-single-seller = Single seller
site-all-sellers = None: show all sellers
site-single-seller-hint = This seller’s storefront becomes the home page, and all pages use its brand. Other sellers can no longer sign up.
site-not-replicated = Each node still uses its own configuration file. Run “marquee cluster settings adopt” before you save.
