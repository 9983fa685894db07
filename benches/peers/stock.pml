/* `../models/stock.py`, with -DN=CLIENTS. SPIN checks the invariant, and that every client ends. */

mtype = { get, put };
chan requests[N] = [1] of { mtype, byte, byte };
chan answers[N] = [1] of { byte, byte };

active [N] proctype client() {
  byte value, modified;
  chan ask = requests[_pid], hear = answers[_pid];
  xs ask;
  xr hear;
  ask!get, 0, 0;
  do
  :: atomic { hear?value, modified; ask!put, value - 1, modified; modified = 0; value = 0 }
     atomic {
       hear?value, _;
       if
       :: value -> value = 0; break
       :: else -> ask!get, 0, 0
       fi
     }
  od
}

active proctype store() {
  byte stock = N, revision, taken, from, value, modified;
  mtype command;
end:
  do
  :: atomic {
       if
#define REQUEST(i) :: (i < N && nempty(requests[i % N])) -> from = i
       REQUEST(0) REQUEST(1) REQUEST(2) REQUEST(3) REQUEST(4) REQUEST(5)
       REQUEST(6) REQUEST(7) REQUEST(8) REQUEST(9) REQUEST(10) REQUEST(11)
       fi;
       requests[from]?command, value, modified;
       if
       :: command == get -> answers[from]!stock, revision
       :: command == put && modified == revision -> stock = value; revision++; taken++; answers[from]!1, 0
       :: else -> answers[from]!0, 0
       fi;
       assert(stock + taken <= N);
       from = 0; value = 0; modified = 0; command = 0
     }
  od
}
