//! Tests that run side by side. Each of them touches only its own namespace.

mod admission;
mod application_jobs;
mod at_rest;
mod broker;
mod cache;
mod causes;
mod data_tier;
mod database;
mod deleted_objects;
mod deletion;
mod delivery;
mod edge;
mod edited_fields;
mod external_database;
mod hello;
mod manifests;
mod name_conflicts;
mod operation;
mod outage;
mod plans;
mod programs;
mod pruning;
mod releases;
mod shop;
mod workers;
