count=$(redis-cli -u "$REDIS_URL" get count)
redis-cli -u "$REDIS_URL" set count $((${count:-0} + 1))
