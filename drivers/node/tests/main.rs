//! The integration tests, in one binary. A new file in this folder needs its line here.
#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]
#![allow(clippy::disallowed_methods, reason = "processes run in real time")]

mod common;

#[cfg(unix)]
mod access;
mod addresses;
mod bootstrap;
#[cfg(unix)]
mod bot;
#[cfg(target_os = "linux")]
mod carriers;
mod chaos;
mod chat;
mod clocks;
mod commands;
mod crash;
mod decisions;
mod decode;
mod demo;
mod driver_check;
mod early_data;
mod engine;
mod everyday;
#[cfg(target_os = "linux")]
mod exit_codes;
#[cfg(unix)]
mod family;
#[cfg(target_os = "linux")]
mod fifteen;
#[cfg(unix)]
mod file_trees;
#[cfg(unix)]
mod files;
#[cfg(unix)]
mod files_in_use;
mod friends;
#[cfg(unix)]
mod groups;
mod local_api;
mod memory;
mod messages;
mod metrics;
mod network_change;
mod noise;
mod open_network;
mod people;
mod punch;
mod readers;
mod recall;
mod restart;
#[cfg(unix)]
mod retirement;
#[cfg(unix)]
mod rights;
mod ring;
mod roles;
#[cfg(unix)]
mod services;
mod store;
mod streams;
#[cfg(unix)]
mod stress;
mod tape;
mod tcp;
#[cfg(unix)]
mod ui;
#[cfg(unix)]
mod update_server;
#[cfg(unix)]
mod verify;
#[cfg(unix)]
mod waiting;
