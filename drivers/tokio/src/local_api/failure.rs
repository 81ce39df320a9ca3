//! An error as the local API and the command report it: with its code, and whether its caller was at fault.

use serde_json::{Value, json};
use tom_engine::api::Code;

use crate::{Error, Refusal};

/// The request, or the command line, was at fault.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct WrongInput(pub String);

/// The answer to a request that has failed.
#[derive(Debug, thiserror::Error)]
#[error("{text}")]
pub struct Failure {
    /// For people.
    pub text: String,
    /// For programs.
    pub code: Code,
    /// Whether whoever made the request was at fault.
    pub is_input: bool,
}

impl Failure {
    /// One for which the caller is not to blame.
    pub fn new(code: Code, text: impl Into<String>) -> Self {
        Self {
            text: text.into(),
            code,
            is_input: false,
        }
    }

    /// One for which it is.
    pub fn input(code: Code, text: impl Into<String>) -> Self {
        Self {
            is_input: true,
            ..Self::new(code, text)
        }
    }

    /// Its text has the error's causes, each of them once.
    #[must_use]
    pub fn of(error: &anyhow::Error) -> Self {
        let mut text = error.to_string();
        for cause in error.chain().skip(1).map(ToString::to_string) {
            if !text.contains(&cause) {
                text = format!("{text}: {cause}");
            }
        }
        let (code, is_input) = classify(error);
        Self {
            text,
            code,
            is_input,
        }
    }

    /// Reads an answer, if it reports a failure. A transfer's own `error` is none.
    #[must_use]
    pub fn from_json(answer: &Value) -> Option<Self> {
        let text = answer["error"].as_str()?.to_owned();
        let is_input = answer["input"].as_bool()?;
        let code = answer["code"].as_str().and_then(Code::from_name);
        let code = code.unwrap_or(Code::Failed);
        Some(Self {
            text,
            code,
            is_input,
        })
    }

    /// The answer's JSON.
    #[must_use]
    pub fn to_json(&self) -> Value {
        json!({ "error": self.text, "input": self.is_input, "code": self.code, "retry": self.code.may_retry() })
    }
}

fn classify(error: &anyhow::Error) -> (Code, bool) {
    #[cfg(feature = "names")]
    if let Some(crate::names::NameError::Name(_)) = error.downcast_ref() {
        return (Code::Invalid, true);
    }
    if let Some(failure) = error.downcast_ref::<Failure>() {
        return (failure.code, failure.is_input);
    }
    if error.is::<WrongInput>() {
        return (Code::Invalid, true);
    }
    match error.downcast_ref::<Error>() {
        Some(Error::Request(error)) => (error.code(), error.is_input()),
        Some(error) => (
            error.code(),
            matches!(error, Error::Refused(Refusal::Misuse(_))),
        ),
        None => (Code::Failed, false),
    }
}

/// Whether whoever made the request was at fault.
#[must_use]
pub fn is_input(error: &anyhow::Error) -> bool {
    classify(error).1
}
