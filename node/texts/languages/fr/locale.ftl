locale-name = Français
labeled-value = { $label } : { $value }
