locale-name = Deutsch
labeled-value = { $label }: { $value }
