//! Adds one to a counter under a lock of the crate rslock, whose lease is 30 seconds.

use std::error::Error;
use std::time::Duration;

use redis::AsyncCommands;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let url = std::env::var("REDIS_URL")?;
    let mut locks = rslock::LockManager::new(vec![url.as_str()]);
    locks.set_retry(1, Duration::from_millis(2));
    let lock = locks.lock("lock", Duration::from_secs(30)).await?;
    let mut server = redis::Client::open(url)?.get_multiplexed_async_connection().await?;
    let count: Option<u64> = server.get("count").await?;
    let () = server.set("count", count.unwrap_or(0) + 1).await?;
    locks.unlock(&lock).await;
    Ok(())
}
