email-invitation = Invitación para unirse a un equipo
email-invitation-text = { $organization } le invita a unirse a su equipo. Abra el enlace e inicie sesión, o cree una cuenta con esta dirección de correo. El enlace funciona una sola vez y caduca en una semana.
email-invitation-action = Ver la invitación
email-invitation-foot = Si no esperaba esta invitación, puede ignorar este correo.
problem-sales-suspended = Estas entradas no están a la venta en este momento
problem-sales-suspended-words = Las entradas que ya compró siguen siendo válidas.
problem-last-owner = La organización necesita un propietario
problem-last-owner-words = Nombre primero propietario a otro miembro.
