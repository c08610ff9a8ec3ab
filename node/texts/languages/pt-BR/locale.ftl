locale-name = Português
labeled-value = { $label }: { $value }
