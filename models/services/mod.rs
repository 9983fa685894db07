//! Patterns for building services: caching, retries, messaging and discovery.
//!
//! | file | what |
//! |---|---|
//! | `cache_aside` | a cache beside a database, and what is stale in it |
//! | `checksum` | frames with a check, and what it misses |
//! | `circuit_breaker` | a caller that stops calling a failing service |
//! | `client_request` | requests with ids, retries, and an effect that happens once |
//! | `clock_sync` | clock synchronisation |
//! | `half_message` | messages that are delivered once their transaction is committed |
//! | `idempotency_key` | a payment that is repeated, and a bank outside the transaction |
//! | `outbox` | publishing exactly the committed events |
//! | `outbox_cursor` | reading events by position when they commit out of order |
//! | `rate_limiter` | a limit on the requests in a window of time |
//! | `saga` | steps at several services, and compensations |
//! | `service_registry` | a registry with leases and heartbeats |

pub mod cache_aside;
pub mod checksum;
pub mod circuit_breaker;
pub mod client_request;
pub mod clock_sync;
pub mod half_message;
mod idempotency_key;
pub mod outbox;
pub mod outbox_cursor;
pub mod rate_limiter;
pub mod saga;
pub mod service_registry;

pub use cache_aside::CacheAside;
pub use checksum::Checksum;
pub use circuit_breaker::CircuitBreaker;
pub use client_request::ClientRequest;
pub use clock_sync::ClockSync;
pub use half_message::HalfMessage;
pub(crate) use idempotency_key::IdempotencyKey;
pub use outbox::Outbox;
pub use outbox_cursor::OutboxCursor;
pub use rate_limiter::RateLimiter;
pub use saga::Saga;
pub use service_registry::ServiceRegistry;
