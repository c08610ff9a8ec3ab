//! Reads and validates the attributes of a type. Every error returned here becomes a compile error.

use syn::ext::IdentExt as _;
use syn::{Attribute, Data, DeriveInput, Error, Fields, Ident, LitInt, LitStr, Member, Path, Result, Token};

/// The struct or enum that the derive is applied to.
pub(crate) struct ParsedType {
    pub(crate) ident: Ident,
    /// The name passed to the serializer.
    pub(crate) name: String,
    pub(crate) is_transparent: bool,
    /// The type that values are converted to for serialization.
    pub(crate) into: Option<syn::Type>,
    /// One record for a struct; one per variant for an enum.
    pub(crate) records: Vec<ParsedRecord>,
}

/// The fields of a struct or of an enum variant.
pub(crate) struct ParsedRecord {
    /// `None` for a struct.
    pub(crate) variant: Option<Ident>,
    /// The serialized name.
    pub(crate) name: String,
    pub(crate) since: u16,
    pub(crate) is_prefixed: bool,
    pub(crate) style: FieldStyle,
    pub(crate) fields: Vec<Field>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum FieldStyle {
    Unit,
    Newtype,
    Tuple,
    Named,
}

pub(crate) struct Field {
    pub(crate) member: Member,
    /// The serialized name; empty in a tuple.
    pub(crate) name: String,
    /// `None` for an original field.
    pub(crate) since: Option<u16>,
    pub(crate) level: Option<Path>,
}

/// The `stored` and `serde` attributes of one item.
#[derive(Default)]
struct Attributes {
    since: Option<u16>,
    fields: Option<usize>,
    level: Option<Path>,
    rename: Option<String>,
    has_default: bool,
    is_prefixed: bool,
    is_transparent: bool,
    into: Option<syn::Type>,
}

impl ParsedType {
    pub(crate) fn parse(input: &DeriveInput) -> Result<Self> {
        let ident = input.ident.clone();
        let records = match &input.data {
            Data::Struct(data) => vec![ParsedRecord::parse(&ident, false, &input.attrs, &data.fields)?],
            Data::Enum(data) => data
                .variants
                .iter()
                .map(|variant| ParsedRecord::parse(&variant.ident, true, &variant.attrs, &variant.fields))
                .collect::<Result<_>>()?,
            Data::Union(_) => return Err(Error::new(ident.span(), "a union cannot be stored")),
        };
        let allowed: &[_] = if matches!(input.data, Data::Enum(_)) { &[] } else { &["since", "fields"] };
        let Attributes { rename, is_transparent, into, .. } = Attributes::parse(&input.attrs, allowed)?;
        let name = rename.unwrap_or_else(|| ident.unraw().to_string());
        Ok(Self { ident, name, is_transparent, into, records })
    }
}

impl ParsedRecord {
    fn parse(ident: &Ident, is_variant: bool, attributes: &[Attribute], fields: &Fields) -> Result<Self> {
        let error = |problem: &str| Error::new(ident.span(), format!("`{ident}` {problem}"));
        let allowed: &[_] = if is_variant { &["since", "fields", "prefixed"] } else { &["since", "fields"] };
        let attributes = Attributes::parse(attributes, allowed)?;
        let since = attributes.since.ok_or_else(|| error("needs a feature level: `#[stored(since = N)]`"))?;
        let style = match fields {
            Fields::Unit => FieldStyle::Unit,
            Fields::Unnamed(_) if fields.len() == 1 => FieldStyle::Newtype,
            Fields::Unnamed(_) => FieldStyle::Tuple,
            Fields::Named(_) => FieldStyle::Named,
        };
        let original = match (attributes.fields, style) {
            (Some(original), _) => original,
            (None, FieldStyle::Unit | FieldStyle::Newtype) => fields.len(),
            (None, FieldStyle::Tuple | FieldStyle::Named) => {
                return Err(error("needs the number of its original fields: `#[stored(fields = N)]`"));
            }
        };
        if fields.len() < original {
            return Err(error("has lost an original field; existing data could not be read"));
        }
        if fields.len() > original && style != FieldStyle::Named {
            return Err(error("has no named fields, so a field cannot be added to it"));
        }
        let mut parsed = Vec::new();
        let mut previous = since;
        for (field, member) in fields.iter().zip(fields.members()) {
            let field = Field::parse(field, member, (parsed.len() >= original).then_some(previous))?;
            previous = field.since.unwrap_or(previous);
            parsed.push(field);
        }
        let name = attributes.rename.unwrap_or_else(|| ident.unraw().to_string());
        let variant = is_variant.then(|| ident.clone());
        Ok(Self { variant, name, since, is_prefixed: attributes.is_prefixed, style, fields: parsed })
    }
}

impl Field {
    /// `since_min` is the feature level of the preceding field, or `None` if this is an original field.
    fn parse(field: &syn::Field, member: Member, since_min: Option<u16>) -> Result<Self> {
        let Attributes { since, level, rename, has_default, .. } =
            Attributes::parse(&field.attrs, &["since", "level"])?;
        let problem = match (since_min, since) {
            (None, Some(_)) => Some("an added field must follow all original fields"),
            (Some(_), None) => {
                Some("an added field goes last and needs a feature level: `#[stored(since = N)]`")
            }
            (Some(min), Some(since)) if since < min => Some("added fields must be in order of feature level"),
            (Some(_), Some(_)) if !has_default => Some("an added field needs `#[serde(default)]`"),
            (None, None) | (Some(_), Some(_)) => None,
        };
        if let Some(problem) = problem {
            return Err(Error::new_spanned(&member, problem));
        }
        let name = rename.or_else(|| Some(field.ident.as_ref()?.unraw().to_string())).unwrap_or_default();
        Ok(Self { member, name, since, level })
    }
}

impl Attributes {
    /// `allowed` lists the keys of `#[stored(..)]` that apply to this kind of item.
    fn parse(attributes: &[Attribute], allowed: &[&str]) -> Result<Self> {
        let mut found = Self::default();
        for attribute in attributes {
            let is_serde = attribute.path().is_ident("serde");
            if !is_serde && !attribute.path().is_ident("stored") {
                continue;
            }
            attribute.parse_nested_meta(|meta| {
                let key = meta.path.require_ident()?.to_string();
                let number = || meta.value()?.parse::<LitInt>();
                let text = || meta.value()?.parse::<LitStr>();
                match (is_serde, key.as_str()) {
                    (false, key) if !allowed.contains(&key) => {
                        return Err(meta.error(format!("`{key}` is not allowed here")));
                    }
                    (false, "since") => found.since = Some(number()?.base10_parse()?),
                    (false, "fields") => found.fields = Some(number()?.base10_parse()?),
                    (false, "prefixed") => found.is_prefixed = true,
                    (false, "level") => found.level = Some(meta.value()?.parse()?),
                    // A custom default would differ from the value that serialization omits.
                    (true, "default") if !meta.input.peek(Token![=]) => found.has_default = true,
                    (true, "rename") => found.rename = Some(text()?.value()),
                    (true, "transparent") => found.is_transparent = true,
                    (true, "into") => found.into = Some(text()?.parse()?),
                    (true, "alias" | "try_from" | "deserialize_with") => drop(text()?),
                    _ => {
                        return Err(meta.error(format!("a stored type does not support this use of `{key}`")));
                    }
                }
                Ok(())
            })?;
        }
        Ok(found)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn assert_rejected(source: &str, expected: &str) {
        let error =
            ParsedType::parse(&syn::parse_str(source).unwrap()).err().expect("it is rejected").to_string();
        assert!(error.contains(expected), "{source}: {error}");
    }

    #[test]
    fn a_variant_or_struct_without_a_feature_level_does_not_compile() {
        assert_rejected("enum E { #[stored(since = 0)] Old, New }", "`New` needs a feature level");
        assert_rejected("#[stored(since = 0)] enum E { #[stored(since = 0)] Old }", "not allowed here");
        assert_rejected("struct S(u8);", "`S` needs a feature level");
        assert_rejected("#[stored(since = 0)] struct S { a: u8 }", "number of its original fields");
    }

    #[test]
    fn a_field_that_would_break_existing_data_does_not_compile() {
        for (fields, expected) in [
            ("{ a: u8, b: u8 }", "needs a feature level"),
            ("{ a: u8, #[serde(default)] b: u8 }", "needs a feature level"),
            ("{ a: u8, #[stored(since = 3)] b: u8 }", "needs `#[serde(default)]`"),
            ("{ a: u8, #[stored(since = 3)] #[serde(default = \"one\")] b: u8 }", "use of `default`"),
            ("{ a: u8, #[stored(since = 1)] #[serde(default)] b: u8 }", "in order of feature level"),
            ("{ #[stored(since = 3)] #[serde(default)] b: u8, a: u8 }", "must follow all original fields"),
            ("{ #[serde(skip_serializing_if = \"is_zero\")] a: u8 }", "use of `skip_serializing_if`"),
            ("{}", "has lost an original field"),
            ("(u8, u8)", "a field cannot be added"),
        ] {
            let attribute = "#[stored(since = 2, fields = 1)]";
            let end = if fields.ends_with(')') { ";" } else { "" };
            assert_rejected(&format!("{attribute} struct S {fields}{end}"), expected);
            assert_rejected(&format!("enum E {{ {attribute} V {fields} }}"), expected);
        }
    }
}
