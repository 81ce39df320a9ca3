//! Checks JSON against the schemas in `schema/`.
//!
//! A general validator takes longer to compile than the runner, so this has only the part of JSON Schema 2020-12 that
//! those files use. A schema with any other keyword or pattern is refused, so no constraint is skipped in silence.

mod pattern;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::fmt;

use serde::Deserialize;
use serde_json::{Map, Value};

use pattern::Pattern;

/// A schema, or a part of one. Each field is the keyword of that name.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Schema {
    #[serde(rename = "$schema")]
    _dialect: String,
    #[serde(rename = "title")]
    _title: String,
    #[serde(rename = "$defs")]
    definitions: BTreeMap<String, Self>,
    #[serde(rename = "$ref")]
    reference: Option<String>,
    #[serde(rename = "type")]
    types: Option<Types>,
    #[serde(rename = "const")]
    constant: Option<Value>,
    #[serde(rename = "enum")]
    choices: Option<Vec<Value>>,
    minimum: Option<f64>,
    maximum: Option<f64>,
    min_length: usize,
    pattern: Option<Pattern>,
    min_items: usize,
    items: Option<Box<Self>>,
    required: Vec<String>,
    properties: BTreeMap<String, Self>,
    additional_properties: Option<Additional>,
    any_of: Option<Vec<Self>>,
    one_of: Option<Vec<Self>>,
    not: Option<Box<Self>>,
    #[serde(rename = "if")]
    condition: Option<Box<Self>>,
    then: Option<Box<Self>>,
    #[serde(rename = "else")]
    otherwise: Option<Box<Self>>,
}

#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum Types {
    One(Type),
    Any(Vec<Type>),
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Type {
    Array,
    Integer,
    Null,
    Object,
    String,
}

/// What holds for the fields that `properties` does not name.
#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum Additional {
    Allowed(bool),
    Like(Box<Schema>),
}

/// One way in which a value departs from its schema.
#[derive(Debug)]
pub(crate) struct Mismatch {
    /// Where, such as `/out/0/socket`. It is empty for the whole value.
    pub(crate) pointer: String,
    pub(crate) what: String,
}

impl Schema {
    /// All that is wrong with a value.
    pub(crate) fn mismatches(&self, value: &Value) -> Vec<Mismatch> {
        let mut walk = Walk::new(self);
        walk.check(self, value);
        walk.found
    }
}

impl Types {
    fn all(&self) -> &[Type] {
        match self {
            Self::One(one) => std::slice::from_ref(one),
            Self::Any(any) => any,
        }
    }
}

impl fmt::Display for Types {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names = Vec::from_iter(self.all().iter().map(|it| format!("{it:?}")));
        f.write_str(&names.join(" or ").to_lowercase())
    }
}

impl Type {
    fn includes(self, value: &Value) -> bool {
        match self {
            Self::Array => value.is_array(),
            // JSON Schema counts 1.0 as an integer.
            Self::Integer => value.as_f64().is_some_and(|number| number.fract() == 0.0),
            Self::Null => value.is_null(),
            Self::Object => value.is_object(),
            Self::String => value.is_string(),
        }
    }
}

/// One pass over a value.
struct Walk<'a> {
    root: &'a Schema,
    found: Vec<Mismatch>,
}

impl<'a> Walk<'a> {
    const fn new(root: &'a Schema) -> Self {
        Self {
            root,
            found: Vec::new(),
        }
    }

    fn note(&mut self, what: String) {
        let pointer = String::new();
        self.found.push(Mismatch { pointer, what });
    }

    fn fits(&self, schema: &Schema, value: &Value) -> bool {
        let mut trial = Self::new(self.root);
        trial.check(schema, value);
        trial.found.is_empty()
    }

    /// Checks a field or an item. Pointers are built on the way back, so a sound value needs none.
    fn descend(&mut self, key: &dyn fmt::Display, schema: &Schema, value: &Value) {
        let earlier = self.found.len();
        self.check(schema, value);
        for mismatch in &mut self.found[earlier..] {
            mismatch.pointer = format!("/{key}{}", mismatch.pointer);
        }
    }

    fn check(&mut self, schema: &Schema, value: &Value) {
        if let Some(reference) = &schema.reference {
            self.follow(reference, value);
        }
        self.check_kind(schema, value);
        match value {
            Value::Null | Value::Bool(_) => {}
            Value::Number(_) => self.check_number(schema, value),
            Value::String(text) => self.check_text(schema, text),
            Value::Array(items) => self.check_items(schema, items),
            Value::Object(fields) => self.check_fields(schema, fields),
        }
        self.check_alternatives(schema, value);
        self.check_condition(schema, value);
    }

    fn follow(&mut self, reference: &str, value: &Value) {
        let name = reference.strip_prefix("#/$defs/");
        match name.and_then(|name| self.root.definitions.get(name)) {
            Some(schema) => self.check(schema, value),
            None => self.note(format!("the schema does not define {reference}")),
        }
    }

    fn check_kind(&mut self, schema: &Schema, value: &Value) {
        if let Some(types) = &schema.types
            && !types.all().iter().any(|it| it.includes(value))
        {
            self.note(format!("{value} is not of type {types}"));
        }
        if let Some(constant) = &schema.constant
            && constant != value
        {
            self.note(format!("{constant} was expected"));
        }
        if let Some(choices) = &schema.choices
            && !choices.contains(value)
        {
            let choices = Value::from(choices.as_slice());
            self.note(format!("{value} is not one of {choices}"));
        }
    }

    fn check_number(&mut self, schema: &Schema, value: &Value) {
        let Some(number) = value.as_f64() else {
            return;
        };
        if let Some(minimum) = schema.minimum
            && number < minimum
        {
            self.note(format!("{value} is less than the minimum of {minimum}"));
        }
        if let Some(maximum) = schema.maximum
            && number > maximum
        {
            self.note(format!("{value} is greater than the maximum of {maximum}"));
        }
    }

    fn check_text(&mut self, schema: &Schema, text: &str) {
        let least = schema.min_length;
        if text.chars().count() < least {
            self.note(format!("the length of {text:?} is less than {least}"));
        }
        if let Some(pattern) = &schema.pattern
            && !pattern.matches(text)
        {
            self.note(format!("{text:?} does not match \"{}\"", pattern.source));
        }
    }

    fn check_items(&mut self, schema: &Schema, items: &[Value]) {
        let least = schema.min_items;
        if items.len() < least {
            self.note(format!("the number of items is less than {least}"));
        }
        if let Some(each) = &schema.items {
            for (index, item) in items.iter().enumerate() {
                self.descend(&index, each, item);
            }
        }
    }

    fn check_fields(&mut self, schema: &Schema, fields: &Map<String, Value>) {
        for name in &schema.required {
            if !fields.contains_key(name) {
                self.note(format!("{name:?} is a required property"));
            }
        }
        for (name, field) in fields {
            if let Some(named) = schema.properties.get(name) {
                self.descend(name, named, field);
                continue;
            }
            match &schema.additional_properties {
                None | Some(Additional::Allowed(true)) => {}
                Some(Additional::Allowed(false)) => {
                    self.note(format!("the property {name:?} is not allowed"));
                }
                Some(Additional::Like(other)) => self.descend(name, other, field),
            }
        }
    }

    fn check_alternatives(&mut self, schema: &Schema, value: &Value) {
        if let Some(forms) = &schema.any_of
            && !forms.iter().any(|form| self.fits(form, value))
        {
            self.note(format!("{value} has none of the forms in `anyOf`"));
        }
        if let Some(forms) = &schema.one_of {
            let fitting = forms.iter().filter(|form| self.fits(form, value)).count();
            if fitting != 1 {
                self.note(format!("{value} has {fitting} of the forms in `oneOf`"));
            }
        }
        if let Some(form) = &schema.not
            && self.fits(form, value)
        {
            self.note(format!("{value} has the form that `not` forbids"));
        }
    }

    fn check_condition(&mut self, schema: &Schema, value: &Value) {
        let Some(condition) = &schema.condition else {
            return;
        };
        let branch = if self.fits(condition, value) {
            &schema.then
        } else {
            &schema.otherwise
        };
        if let Some(branch) = branch {
            self.check(branch, value);
        }
    }
}
