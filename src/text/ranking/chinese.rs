//! Which English words does a question in Chinese stand for? `两阶段提交会阻塞吗` becomes "2pc block".
//!
//! Chinese has no spaces, so the longest known term is taken at each place. Characters of no known term are left out.

/// Each line has terms with one meaning, and after `=` the words that the library uses for it.
const TERMS: &str = "\
两阶段提交 二阶段提交 两段式提交 两段提交 二段提交 两阶段 二阶段 兩階段提交 2阶段提交 = 2pc
三阶段提交 三段式提交 三段提交 三阶段 三階段提交 3阶段提交 = 3pc
分布式事务 原子提交 = atomic commit
事务 = transaction
长事务 = saga
补偿 = compensation
提交 = commit
回滚 中止 = abort
协调者 协调器 = coordinator
参与者 = participant
共识 一致性算法 一致性协议 = consensus
选举 选主 = election
预投票 = pre vote
投票 选票 = vote
任期 = term
领导者 领导人 = leader
跟随者 追随者 = follower
候选人 候选者 = candidate
提议者 提案者 = proposer
接受者 = acceptor
日志 = log
快照 = snapshot
成员变更 = membership
联合共识 = joint configuration
心跳 = heartbeat
多数派 过半 大多数 = majority
少数派 = minority
法定人数 仲裁 = quorum
视图戳复制 = viewstamped
原子广播 = zab
可靠广播 = reliable broadcast
广播 = broadcast
拜占庭将军 = byzantine generals
实用拜占庭容错 拜占庭容错 = pbft
拜占庭 = byzantine
叛徒 作恶 = traitor
签名 = signature
工作量证明 = proof work
区块链 = blockchain
比特币 = bitcoin
双花 双重支付 = double spend
分叉 = fork
主从复制 主备复制 主从 主备 = primary backup
主节点 主库 = primary
从节点 从库 备库 = backup
链式复制 = chain replication
同步副本 = isr
异步 = asynchronous
同步 = synchronous
复制 = replication
副本 = replica
故障转移 故障切换 主从切换 主备切换 = failover
哨兵 = sentinel
脑裂 = split brain
线性一致性 线性一致 线性化 强一致性 强一致 = linearizable
最终一致性 最终一致 收敛 = converge
读己之写 写后读 = read your writes
单调读 = monotonic reads
一致性 一致 = consistent
可用性 可用 = available
原子性 = atomic
隔离性 隔离 = isolation
流言 八卦 = gossip
谣言传播 谣言 = rumour
反熵 = anti entropy
墓碑 = tombstone
最后写入胜出 最后写入者胜 = lww
无冲突复制数据类型 = crdt
计数器 = counter
故障检测 = failure detector
分布式锁 分散式鎖 锁 = lock
乐观锁 乐观并发控制 樂觀鎖 = optimistic lock
悲观锁 行锁 = row lock
红锁 = redlock
互斥 = mutual exclusion
解锁 释放 = unlock
租约 = lease
续期 续约 看门狗 = renew
过期 = expire
防护令牌 隔离令牌 栅栏令牌 = fencing token
令牌 = token
会话 = session
临时节点 = ephemeral node
顺序节点 = sequential node
惊群 羊群效应 = herd
比较并交换 = compare set
版本号 版本 = version
丢失更新 更新丢失 = lost update
写偏斜 写倾斜 = write skew
幂等键 = idempotency key
幂等 = idempotent
发件箱 本地消息表 = outbox
双写 = dual write
旁路缓存 = cache aside
缓存 = cache
队列 = queue
恰好一次 精确一次 = exactly once
重试 = retry
重复 = duplicate
死锁 = deadlock
活锁 = livelock
饥饿 = starve
公平 = fair
阻塞 = block
安全 = safe
活性 = liveness
网络分区 分区 = partition
崩溃 宕机 挂了 挂掉 故障 = crash
重启 = restart
暂停 停顿 = pause
超时 = timeout
时钟漂移 = clock drift
时钟回拨 时钟跳跃 = clock jump
时钟 = clock
丢失 丢包 丢 = lose
消息 = message
持久化 = save
删除 = delete
旧数据 陈旧 = stale
读 = read
写 = write";

/// The English words for the terms in a Chinese word, and its parts in Latin letters. Empty for any other word.
pub(super) fn translated(word: &str) -> Vec<&str> {
    if !word.chars().any(|letter| ('\u{4e00}'..='\u{9fff}').contains(&letter)) {
        return Vec::new();
    }

    let mut words = Vec::new();
    let mut rest = word;
    while let Some(first) = rest.chars().next() {
        let length = if let Some((term, meaning)) = longest_term(rest) {
            words.extend(meaning.split(' '));
            term.len()
        } else if first.is_ascii() {
            let latin = rest.split(|letter: char| !letter.is_ascii()).next().unwrap_or(rest);
            words.push(latin);
            latin.len()
        } else {
            first.len_utf8()
        };
        rest = &rest[length..];
    }
    words
}

/// The longest term with which a text begins, and its meaning.
fn longest_term(text: &str) -> Option<(&'static str, &'static str)> {
    let lines = TERMS.lines().filter_map(|line| line.split_once(" = "));
    let terms = lines.flat_map(|(terms, meaning)| terms.split(' ').map(move |term| (term, meaning)));
    terms.filter(|(term, _)| text.starts_with(term)).max_by_key(|(term, _)| term.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_term_counts_and_latin_words_stay() {
        assert_eq!(translated("两阶段提交会阻塞吗"), ["2pc", "block"]);
        assert_eq!(translated("Redis分布式锁的死锁"), ["Redis", "lock", "deadlock"]);
        assert_eq!(translated("raft算法"), ["raft"]);
        assert!(["lock", "größe", "天气"].iter().all(|word| translated(word).is_empty()));
    }
}
