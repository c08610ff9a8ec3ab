# The name of this language in the language menu, in the language itself.
locale-name = English
# A label and its value, such as "Booking number: 1-C7N4G".
labeled-value = { $label }: { $value }
