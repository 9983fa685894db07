//! The application: a lock in Redis. It does not use quorate.

use std::time::Duration;

use redis::aio::MultiplexedConnection;
use redis::{AsyncCommands, RedisResult, Script, cmd};

const RELEASE: &str = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";

/// Tries twice to take the lock for 30 seconds.
pub(crate) async fn lock(redis: &mut MultiplexedConnection, token: &str) -> RedisResult<bool> {
    for wait_ms in [0, 200] {
        tokio::time::sleep(Duration::from_millis(wait_ms)).await;
        if cmd("SET").arg("lock").arg(token).arg("NX").arg("PX").arg(30_000).query_async(redis).await? {
            return Ok(true);
        }
    }
    Ok(false)
}

pub(crate) async fn unlock(redis: &mut MultiplexedConnection, token: &str) -> RedisResult<()> {
    Script::new(RELEASE).key("lock").arg(token).invoke_async(redis).await
}

/// Wrong: the lock can expire between the two commands.
pub(crate) async fn unlock_in_two_steps(redis: &mut MultiplexedConnection, token: &str) -> RedisResult<()> {
    let owner: Option<String> = redis.get("lock").await?;
    if owner.as_deref() == Some(token) { redis.del("lock").await } else { Ok(()) }
}
