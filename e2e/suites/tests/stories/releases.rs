//! Releases under load. Requests must not be lost.

mod assets;
mod autoscaling;
mod checks;
mod commands;
mod crashes;
mod isolation;
mod jobs;
mod preview;
mod promotion;
mod quota;
mod resizing;
mod taken_back;
mod volumes;
mod workers;
