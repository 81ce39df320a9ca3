//! Cargo needs a target. The check compiles nothing.
