locale-name = Español
labeled-value = { $label }: { $value }
