---- MODULE InSync ----
\* A log that is replicated to a set of in-sync replicas, with the actions of in_sync.rs.
\* A controller elects a leader among them, for a new epoch. The leader commits an entry once all of them store it.
EXTENDS Integers, Sequences, FiniteSets, TLC
CONSTANTS Name,     \* the replicas
          Epochs,   \* the last epoch
          Entries   \* the length of the longest log
VARIABLES controller,  \* its epoch, the leader of that epoch, and the in-sync replicas
          replicas,    \* by name
          committed    \* every entry that some leader has committed, as <<position, epoch>>
vars == <<controller, replicas, committed>>

Min(S) == CHOOSE x \in S : \A y \in S : x <= y
Max(S) == CHOOSE x \in S : \A y \in S : x >= y
NoMap == [name \in {} |-> 0]

\* An entry is the epoch in which it was written. The watermark counts the entries that are known to be committed.
\* A leader has the followers that it waits for, and how many entries each follower had when it last fetched.
NewReplica == [epoch |-> 0, role |-> "joining", log |-> <<>>, watermark |-> 0, inSync |-> {}, stored |-> NoMap]

\* Any replica may be the first leader.
Init == /\ controller \in [epoch : {1}, leader : Name, inSync : {Name}]
        /\ replicas = [name \in Name |-> NewReplica]
        /\ committed = {}

Leads(name) == replicas[name].role = "leading"

\* The number of entries that a leader and all followers in its set store.
Replicated(leader) ==
    LET own == replicas[leader]
        Stored(follower) == IF follower \in DOMAIN own.stored THEN own.stored[follower] ELSE 0
    IN  Min({Len(own.log)} \cup {Stored(follower) : follower \in own.inSync})

\* The length of the longest prefix that two logs share.
Common(one, other) == Max({n \in 0..Min({Len(one), Len(other)}) : SubSeq(one, 1, n) = SubSeq(other, 1, n)})

Follows(follower, leader) == /\ follower # leader
                             /\ Leads(leader)
                             /\ replicas[follower].epoch = replicas[leader].epoch

\* The controller accepts a change of the set only from the present leader.
MayChangeSet(follower, leader) == /\ follower # leader
                                  /\ Leads(leader)
                                  /\ replicas[leader].epoch = controller.epoch

Elect(name) ==
    /\ controller.epoch < Epochs
    /\ name \in controller.inSync
    /\ controller' = [controller EXCEPT !.epoch = @ + 1, !.leader = name]
    /\ UNCHANGED <<replicas, committed>>

Learn(name) ==
    LET leads == controller.leader = name
    IN  /\ replicas[name].epoch < controller.epoch
        /\ replicas' = [replicas EXCEPT ![name].epoch = controller.epoch,
                                        ![name].role = IF leads THEN "leading" ELSE "joining",
                                        ![name].inSync = IF leads THEN controller.inSync \ {name} ELSE {},
                                        ![name].stored = NoMap]
        /\ UNCHANGED <<controller, committed>>

Write(leader) ==
    /\ Leads(leader)
    /\ Len(replicas[leader].log) < Entries
    /\ replicas' = [replicas EXCEPT ![leader].log = Append(@, replicas[leader].epoch)]
    /\ UNCHANGED <<controller, committed>>

Commit(leader) ==
    /\ Leads(leader)
    /\ Replicated(leader) > replicas[leader].watermark
    /\ replicas' = [replicas EXCEPT ![leader].watermark = Replicated(leader)]
    /\ committed' = committed \cup {<<at, replicas[leader].log[at]>> : at \in 1..Replicated(leader)}
    /\ UNCHANGED controller

\* A follower that joins removes the entries which its leader lacks.
Truncate(follower, leader) ==
    /\ Follows(follower, leader)
    /\ replicas[follower].role = "joining"
    /\ replicas' = [replicas EXCEPT ![follower].log = SubSeq(@, 1, Common(@, replicas[leader].log)),
                                    ![follower].role = "following"]
    /\ UNCHANGED <<controller, committed>>

\* A fetch shows the leader what the follower stores. Its answer has the next entry, if any, and the watermark.
Fetch(follower, leader) ==
    LET old == replicas[follower].log
        source == replicas[leader].log
        new == IF Len(old) < Len(source) THEN Append(old, source[Len(old) + 1]) ELSE old
    IN  /\ Follows(follower, leader)
        /\ replicas[follower].role = "following"
        /\ replicas' = [replicas EXCEPT ![leader].stored = (follower :> Len(old)) @@ @,
                                        ![follower].log = new,
                                        ![follower].watermark = Min({replicas[leader].watermark, Len(new)})]
        /\ UNCHANGED <<controller, committed>>

Remove(follower, leader) ==
    /\ MayChangeSet(follower, leader)
    /\ follower \in replicas[leader].inSync
    /\ controller' = [controller EXCEPT !.inSync = @ \ {follower}]
    /\ replicas' = [replicas EXCEPT ![leader].inSync = @ \ {follower}]
    /\ UNCHANGED committed

Readmit(follower, leader) ==
    /\ MayChangeSet(follower, leader)
    /\ follower \notin replicas[leader].inSync
    /\ follower \in DOMAIN replicas[leader].stored
    /\ replicas[leader].stored[follower] = Len(replicas[leader].log)
    /\ controller' = [controller EXCEPT !.inSync = @ \cup {follower}]
    /\ replicas' = [replicas EXCEPT ![leader].inSync = @ \cup {follower}]
    /\ UNCHANGED committed

Next == \E name \in Name :
            \/ Elect(name) \/ Learn(name) \/ Write(name) \/ Commit(name)
            \/ \E leader \in Name : \/ Truncate(name, leader) \/ Fetch(name, leader)
                                    \/ Remove(name, leader) \/ Readmit(name, leader)

Fairness == \A name \in Name : /\ WF_vars(Learn(name))
                               /\ \A leader \in Name : WF_vars(Truncate(name, leader)) /\ WF_vars(Fetch(name, leader))

Spec == Init /\ [][Next]_vars /\ Fairness

HasAllCommitted(name) == \A entry \in committed : /\ entry[1] <= Len(replicas[name].log)
                                                  /\ replicas[name].log[entry[1]] = entry[2]

InSyncReplicasAreComplete == \A name \in controller.inSync : HasAllCommitted(name)

CatchesUp == \A name \in Name : <>[]HasAllCommitted(name)

Renamings == Permutations(Name)
====
