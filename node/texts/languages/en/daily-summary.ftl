# The export for accounting programs, and its account mapping.

daily-summary-title = Daily summary for Xero, QuickBooks or DATEV
daily-summary-link = Daily summary
daily-summary-unmapped = Map these accounts first
daily-summary-files-hint = Import each day only once, after it is over. Amounts are not converted, so import a file only into books in its currency.
daily-summary-import-none = Choose your accounting program in the account mapping.
daily-summary-import-xero = Import the files into Xero as manual journals. If you use tax codes, set the amounts to “Tax inclusive” before you post the drafts.
daily-summary-import-quickbooks = Import the files into QuickBooks Online as journal entries, with account numbers turned off and the date format MM/DD/YYYY.
daily-summary-import-datev = Import the files into DATEV as posting batches. Each tax rate needs its own mapping with a tax code.
accounting-account-deferred-revenue = Deferred revenue
accounting-account-revenue-adjustment = Revenue adjustment for advance sales
accounting-account-clearing = Clearing account for DATEV
mapping-title = Account mapping
mapping-program = Accounting program
mapping-no-tax = Xero tax rate for lines without tax
mapping-no-tax-hint = The default is “Tax Exempt”.
mapping-field-datev-consultant-number = Consultant number
mapping-field-datev-client-number = Client number
mapping-field-datev-fiscal-year-start-month = First month of the fiscal year (1–12)
mapping-field-datev-account-length = Account length (4–8)
mapping-accounts-hint = Enter your account numbers, or account names for QuickBooks. Leave unused accounts empty. DATEV accounts with automatic tax belong in the mappings by tax rate below.
mapping-bank-hint = Use a transit account, so that your bank feed does not book the deposits again.
mapping-deferred-hint = Defers advance sales on the last day of the export, and reverses that on the next day.
mapping-rate-group = Mapping by tax rate ({ $number })
mapping-rate-hint = With a tax code, amounts include tax, and your program calculates it. For Xero, enter the name of the tax rate. For DATEV, enter the posting key, or “auto” for an automatic account. Save to get more rows.
mapping-code = Account in your program
mapping-tax-code = Tax code
mapping-fault-no-tax-code = Leave this empty for the tax account and for QuickBooks.
mapping-fault-key = Enter the posting key of the tax rate, or “auto” for an automatic account.
mapping-fault-number = Enter an account number of up to { $most } digits.
mapping-fault-clearing = This must differ from the clearing account.
mapping-fault-formula = This must not start with =, +, - or @, or contain a semicolon.
problem-accounts-unmapped = The account mapping is incomplete
problem-accounts-unmapped-words = The daily summary lists the missing accounts.
problem-summary-too-large = A day exceeds the limits of the accounting program
problem-summary-too-large-words = It has too many lines or too large an amount. Export one venue at a time.
