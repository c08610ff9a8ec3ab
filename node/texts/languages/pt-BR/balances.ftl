problem-value-date-out-of-range = Esta data de crédito não é possível
problem-value-date-out-of-range-words = A data não pode estar no futuro nem mais de 90 dias antes do pedido.
