---- MODULE Synod ----
\* Single-decree Paxos, with the steps of synod.rs. Proposer b has the one ballot b, and wants the value b.
\* A delivery removes its message. A message that its receiver ignores stays in flight.
EXTENDS Integers, FiniteSets, TLC
CONSTANTS Acceptor, Ballot
VARIABLES asking,    \* the ballots that are in phase 1
          reports,   \* by such a ballot: the promises that its proposer has taken
          promised,  \* by acceptor
          vote,      \* by acceptor: its latest
          cast,      \* every vote of the run, with its acceptor
          prepares, promises, accepts  \* the messages in flight
vars == <<asking, reports, promised, vote, cast, prepares, promises, accepts>>

NoVote == [ballot |-> 0, value |-> 0]
IsQuorum(S) == 2 * Cardinality(S) > Cardinality(Acceptor)

Init == /\ asking = Ballot /\ reports = [b \in Ballot |-> {}]
        /\ promised = [a \in Acceptor |-> 0] /\ vote = [a \in Acceptor |-> NoVote] /\ cast = {}
        /\ prepares = [to : Acceptor, ballot : Ballot] /\ promises = {} /\ accepts = {}

OnPrepare(m) == /\ m.ballot > promised[m.to]
                /\ promised' = [promised EXCEPT ![m.to] = m.ballot]
                /\ prepares' = prepares \ {m}
                /\ promises' = promises \cup {[from |-> m.to, ballot |-> m.ballot, vote |-> vote[m.to]]}
                /\ UNCHANGED <<asking, reports, vote, cast, accepts>>

Proposal(b, votes) == LET latest == CHOOSE v \in votes : \A w \in votes : v.ballot >= w.ballot
                      IN [ballot |-> b, value |-> IF latest = NoVote THEN b ELSE latest.value]

OnPromise(m) == LET b == m.ballot
                    all == reports[b] \cup {m}
                IN /\ b \in asking
                   /\ promises' = promises \ {m}
                   /\ IF IsQuorum(all)
                      THEN /\ asking' = asking \ {b} /\ reports' = [reports EXCEPT ![b] = {}]
                           /\ accepts' = accepts \cup [to : Acceptor, vote : {Proposal(b, {r.vote : r \in all})}]
                      ELSE reports' = [reports EXCEPT ![b] = all] /\ UNCHANGED <<asking, accepts>>
                   /\ UNCHANGED <<promised, vote, cast, prepares>>

OnAccept(m) == /\ m.vote.ballot >= promised[m.to]
               /\ promised' = [promised EXCEPT ![m.to] = m.vote.ballot]
               /\ vote' = [vote EXCEPT ![m.to] = m.vote]
               /\ cast' = cast \cup {m}
               /\ accepts' = accepts \ {m}
               /\ UNCHANGED <<asking, reports, prepares, promises>>

Next == \/ \E m \in prepares : OnPrepare(m)
        \/ \E m \in promises : OnPromise(m)
        \/ \E m \in accepts : OnAccept(m)
Spec == Init /\ [][Next]_vars

Chosen == {v \in {m.vote : m \in cast} : IsQuorum({m \in cast : m.vote = v})}
Agreement == Cardinality({v.value : v \in Chosen}) <= 1
Renamings == Permutations(Acceptor)
====
