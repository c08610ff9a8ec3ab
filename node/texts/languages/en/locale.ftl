# The name of this language in the language menu, in the language itself.
locale-name = English
