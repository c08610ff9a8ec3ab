//! A macro for forms that share most fields with a catalog type such as `EventDetails`, so that each field is
//! listed only once.

/// Defines a form struct. The fields after `with fields of T` are copied by name to and from the catalog type
/// `T`.
macro_rules! form {
    (
        $(#[$about:meta])*
        pub struct $form:ident {
            $($(#[$own_about:meta])* pub $own:ident: $own_type:ty,)*
        } with fields of $facts:ident {
            $($(#[$field_about:meta])* pub $field:ident: $field_type:ty,)*
        }
    ) => {
        $(#[$about])*
        #[derive(Debug, Clone, Default, PartialEq, serde::Serialize, serde::Deserialize, utoipa::ToSchema)]
        #[serde(deny_unknown_fields)]
        pub struct $form {
            $($(#[$own_about])* pub $own: $own_type,)*
            $($(#[$field_about])* pub $field: $field_type,)*
        }

        impl $form {
            /// Returns this form with the shared fields copied from `facts`.
            fn with_facts(self, facts: &$facts) -> Self {
                Self { $($field: facts.$field.clone(),)* ..self }
            }

            /// Returns `facts` with the shared fields copied from this form.
            fn add_to(&self, facts: $facts) -> $facts {
                $facts { $($field: self.$field.clone(),)* ..facts }
            }
        }
    };
}

pub(super) use form;
