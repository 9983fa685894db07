---- MODULE Ledger ----
\* Three accounts in a ring, with the steps of ../models/ledger.py.
EXTENDS Integers
CONSTANT Coins
VARIABLE balances

Init == balances = <<Coins, 0, 0>>
Pay(payer) == balances[payer] > 0 /\ balances' = [balances EXCEPT ![payer] = @ - 1, ![(payer % 3) + 1] = @ + 1]
Spec == Init /\ [][\E payer \in 1 .. 3 : Pay(payer)]_balances

Conserved == balances[1] + balances[2] + balances[3] = Coins
====
