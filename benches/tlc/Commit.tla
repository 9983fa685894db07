---- MODULE Commit ----
\* Two-phase commit, with the steps of commit.rs. A message is never removed, so it can arrive late, twice or never.
CONSTANT Manager
VARIABLES phase,    \* of each manager: "working", "prepared", or an outcome
          offered,  \* the managers that have sent Prepared
          heard,    \* those whose message the leader has taken
          decision  \* of the leader. It also stands for the messages that announce it
vars == <<phase, offered, heard, decision>>

Outcome == {"commit", "abort"}

Init == phase = [m \in Manager |-> "working"] /\ offered = {} /\ heard = {} /\ decision = "none"

Vote(m) == /\ phase[m] = "working"
           /\ \/ phase' = [phase EXCEPT ![m] = "prepared"] /\ offered' = offered \cup {m}
              \/ phase' = [phase EXCEPT ![m] = "abort"] /\ UNCHANGED offered
           /\ UNCHANGED <<heard, decision>>

Hear(m) == /\ decision = "none" /\ m \in offered /\ m \notin heard
           /\ heard' = heard \cup {m}
           /\ UNCHANGED <<phase, offered, decision>>

Decide == /\ decision = "none"
          /\ decision' \in IF heard = Manager THEN Outcome ELSE {"abort"}
          /\ UNCHANGED <<phase, offered, heard>>

Learn(m) == /\ decision # "none" /\ phase[m] \notin Outcome
            /\ phase' = [phase EXCEPT ![m] = decision]
            /\ UNCHANGED <<offered, heard, decision>>

Next == Decide \/ \E m \in Manager : Vote(m) \/ Hear(m) \/ Learn(m)

\* No run has a loop, so one condition of fairness is as strong as one for each step. It is also the cheapest for TLC.
Spec == Init /\ [][Next]_vars /\ WF_vars(Next)

Consistent == ~(Outcome \subseteq {phase[m] : m \in Manager})
AllDecide == <>(\A m \in Manager : phase[m] \in Outcome)
====
