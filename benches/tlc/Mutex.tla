---- MODULE Mutex ----
\* Lamport's mutual exclusion on FIFO links, with the steps of ../models/lamport_mutex.py.
EXTENDS Integers, FiniteSets, Sequences
CONSTANT ClockMax
VARIABLES time,      \* by process
          stamps,    \* by process and requester: the time of the open request, or 0
          answered,  \* by process: the peers that have acknowledged its request
          inside,    \* the processes in the critical section
          link       \* by sender and receiver. A request is its time
vars == <<time, stamps, answered, inside, link>>

Process == 1 .. 3
Released == 0
Acknowledged == -1

Init == /\ time = [p \in Process |-> 1] /\ stamps = [p \in Process |-> [q \in Process |-> 0]]
        /\ answered = [p \in Process |-> {}] /\ inside = {}
        /\ link = [p \in Process |-> [q \in Process |-> <<>>]]

\* A request and a release both set the process's own stamp, and send it to the peers.
Announce(p, stamp) == /\ stamps' = [stamps EXCEPT ![p][p] = stamp]
                      /\ link' = [link EXCEPT ![p] = [q \in Process |-> IF q = p THEN <<>> ELSE Append(@[q], stamp)]]

IsFirst(p) == LET known == stamps[p]
              IN \A q \in Process : known[q] > 0 => 4 * known[p] + p <= 4 * known[q] + q

Act(p) == /\ IF stamps[p][p] = 0 THEN Announce(p, time[p]) /\ UNCHANGED <<answered, inside>>
             ELSE IF p \in inside
             THEN Announce(p, Released) /\ inside' = inside \ {p} /\ answered' = [answered EXCEPT ![p] = {}]
             ELSE /\ answered[p] = Process \ {p} /\ IsFirst(p)
                  /\ inside' = inside \cup {p} /\ UNCHANGED <<stamps, answered, link>>
          /\ UNCHANGED time

Deliver(from, to) ==
    /\ link[from][to] # <<>>
    /\ LET m == Head(link[from][to])
           rest == [link EXCEPT ![from][to] = Tail(@)]
       IN /\ IF m = Acknowledged
             THEN answered' = [answered EXCEPT ![to] = @ \cup {from}] /\ UNCHANGED stamps
             ELSE stamps' = [stamps EXCEPT ![to][from] = m] /\ UNCHANGED answered
          /\ IF m > 0
             THEN /\ time' = [time EXCEPT ![to] = 1 + (IF m > @ THEN m ELSE @)]
                  /\ link' = [rest EXCEPT ![to][from] = Append(@, Acknowledged)]
             ELSE link' = rest /\ UNCHANGED time
    /\ UNCHANGED inside

Next == \E p \in Process : Act(p) \/ \E q \in Process : Deliver(p, q)
Spec == Init /\ [][Next]_vars

ClocksBounded == \A p \in Process : time[p] <= ClockMax
OneInside == Cardinality(inside) <= 1
====
