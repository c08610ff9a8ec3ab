problem-reference-in-use = Outro lançamento tem esta referência
problem-reference-in-use-words = Escolha outra referência. Um lançamento estornado mantém a dele.
