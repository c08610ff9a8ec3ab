# Why a payment failed, for its buyer. No text may reveal that a card is lost, stolen or suspected of fraud.

payment-failure-declined = The card was declined. Check its details and available funds, ask your bank, or pay another way.
payment-failure-expired = The card has expired. Check its expiration date, or use another card.
payment-failure-security-code = The card’s security code is incorrect. Check it and try again.
payment-failure-card-details = The card number or expiration date is incorrect. Check them and try again.
payment-failure-billing-address = The billing address or postal code does not match the card. Check it and try again.
payment-failure-funds = The available funds do not cover this payment. Please pay another way.
payment-failure-authentication = Your bank could not confirm that this payment is yours. Try again and complete its security check, or pay another way.
payment-failure-provider = Your bank or payment service declined the payment. Please pay another way.
payment-failure-abandoned = The payment was canceled or was not completed in time.
payment-failure-method = This payment method cannot be used here. Please pay another way.
payment-failure-temporary = The payment provider had a technical problem. Please try again.
payment-failure-other = The payment could not be processed. Try again or pay another way. If it keeps failing, please contact us.
