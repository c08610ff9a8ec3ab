//! Converts between HTML forms and the API's JSON documents, so that both share the same parsing and
//! validation. Each form field is a member of the document.

use marquee_formats::forms::deserialize;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use super::form::{FieldErrors, FieldGroup, FormValues, first_pointer_segment};

/// How a field's text maps to a JSON value.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum JsonValueKind {
    /// A string.
    #[default]
    Text,
    /// An integer.
    Number,
    /// A boolean, which is true for the text `true`.
    Flag,
    /// An array, split at commas and line breaks.
    List,
    /// An array, split at line breaks.
    Lines,
}

/// Parses submitted fields into a document. Empty optional fields are omitted.
pub(crate) fn fields_to_document<T: DeserializeOwned>(
    groups: &[FieldGroup],
    fields: &FormValues,
    errors: &mut FieldErrors,
) -> Option<T> {
    let mut document = Map::new();
    for field in groups.iter().flat_map(|group| &group.fields) {
        let text = fields.get(&field.name);
        let items = fields.split_list(&field.name, field.holds);
        if text.is_empty() && items.is_empty() && !field.is_required {
            continue;
        }
        let value = match field.holds {
            JsonValueKind::Text if field.items.is_some() => Value::from(items),
            JsonValueKind::Text => Value::from(text),
            JsonValueKind::Number => Value::from(fields.parse_number::<u32>(&field.name, errors)),
            JsonValueKind::Flag => Value::from(text == "true"),
            JsonValueKind::List | JsonValueKind::Lines => Value::from(items),
        };
        document.insert(field.name.clone(), value);
    }
    let form = deserialize::deserialize_form(Value::Object(document));
    form.map_err(|fault| {
        errors.add(first_pointer_segment(fault.pointer.trim_start_matches('/')), fault.detail)
    })
    .ok()
}

/// Converts a document to form field values.
pub(crate) fn document_to_fields(groups: &[FieldGroup], document: &impl Serialize) -> FormValues {
    // Serializing strings and numbers cannot fail. If it did, the form would be empty.
    let document = serde_json::to_value(document).unwrap_or_default();
    let typed = |value: &Value| match value {
        Value::String(text) => text.clone(),
        Value::Null => String::new(),
        Value::Number(_) | Value::Bool(_) | Value::Array(_) | Value::Object(_) => value.to_string(),
    };
    let mut fields = FormValues::default();
    for field in groups.iter().flat_map(|group| &group.fields) {
        let Some(value) = document.get(&field.name) else { continue };
        let between = if field.holds == JsonValueKind::Lines { "\n" } else { ", " };
        match value.as_array().map(|items| items.iter().map(typed).collect::<Vec<_>>()) {
            Some(items) if field.items.is_some() => fields.set_list(&field.name, items),
            Some(items) => fields.push(field.name.clone(), items.join(between)),
            None => fields.push(field.name.clone(), typed(value)),
        }
    }
    fields
}

#[cfg(test)]
mod tests {
    use marquee_formats::forms::EventForm;

    use super::super::form::Field;
    use super::*;

    #[test]
    fn form_fields_round_trip_through_the_api_document() {
        let field = |name| Field::text(name, String::new());
        let groups = [
            FieldGroup::new(String::new(), vec![field("title").required(), field("host"), field("key")]),
            FieldGroup::new(
                String::new(),
                vec![
                    field("performers").with_json_kind(JsonValueKind::Lines),
                    field("genres").with_json_kind(JsonValueKind::List),
                    Field::number("duration_min", String::new()),
                ],
            ),
        ];
        let typed = [
            ("title", "Così fan tutte"),
            ("host", ""),
            ("performers", "Ana Björk, soprano\r\n\r\n Bo"),
            ("genres", "opera, , buffa"),
            ("duration_min", "190"),
        ];
        let mut errors = FieldErrors::default();
        let form: EventForm =
            fields_to_document(&groups, &FormValues::from_pairs(typed), &mut errors).unwrap();
        assert!(errors.is_empty());
        let list = |items: &[&str]| items.iter().map(|item| (*item).to_owned()).collect::<Vec<_>>();
        let wanted = EventForm {
            title: "Così fan tutte".to_owned(),
            performers: list(&["Ana Björk, soprano", "Bo"]),
            genres: list(&["opera", "buffa"]),
            duration_min: Some(190),
            ..EventForm::default()
        };
        assert_eq!(form, wanted);

        let again = document_to_fields(&groups, &form);
        let typed: Vec<_> = again.iter().collect();
        let wanted = [
            ("title", "Così fan tutte"),
            ("host", ""),
            ("key", ""),
            ("performers", "Ana Björk, soprano\nBo"),
            ("genres", "opera, buffa"),
            ("duration_min", "190"),
        ];
        assert_eq!(typed, wanted);
    }

    #[test]
    fn invalid_number_is_reported_at_its_field() {
        let groups = [FieldGroup::new(
            String::new(),
            vec![
                Field::text("title", String::new()).required(),
                Field::number("duration_min", String::new()),
            ],
        )];
        let mut errors = FieldErrors::default();
        let typed = FormValues::from_pairs([("title", "Così"), ("duration_min", "two hours")]);
        let form: Option<EventForm> = fields_to_document(&groups, &typed, &mut errors);
        assert_eq!(form.unwrap().duration_min, None);
        assert_eq!(errors.field_names(), ["duration_min"]);
    }
}
