//! The explorer: its server, its diagram, and its page in a real browser.
//!
//! | module | contains |
//! |---|---|
//! | `relay` | a protocol with every kind of step, and with markup in its texts |
//! | `http`, `noise` | routes, guards and limits; random requests |
//! | `picture` | the diagram and its SVG |
//! | `options` | enabled and disabled actions |
//! | `page` | the files of the page |
//! | `browser`, `long_runs` | the page in Chromium |

mod browser;
mod http;
mod long_runs;
mod noise;
mod options;
mod page;
mod picture;
mod relay;

use quorate_test_support::{driver, server};
