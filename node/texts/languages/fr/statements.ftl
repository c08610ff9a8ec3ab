problem-reference-in-use = Une autre écriture a cette référence
problem-reference-in-use-words = Choisissez une autre référence. Une écriture contrepassée garde la sienne.
