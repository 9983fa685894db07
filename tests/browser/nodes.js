// All nodes side by side, their phases, and their state machines.

import assert from "node:assert/strict";

export default {
  async "Figure 8 shows the three logs, who leads, and the machine of a server"(s) {
    await s.serve("explore raft --deviation commit-previous-term");
    await s.expect(".top .verdict.bad");
    assert.deepEqual(await s.texts("[data-field$='.log'] .item"), ["1 server0", "2 server1", "1 server0"]);
    assert.deepEqual(await s.texts(".lane-phase"), ["Follower", "Leader", "Follower"]);
    const phases = await s.page.$$eval(".phase[data-lane='0']", (all) => all.map((one) => one.dataset.phase));
    assert.deepEqual(phases, ["Follower", "Candidate", "Leader", "Follower"]);

    await s.select("appends entry 1");
    assert.deepEqual(await s.page.$$eval(".nodes .changed", (all) => all.map((one) => one.dataset.field)), ["server2.log"]);
    assert.deepEqual(await s.texts(".item.added"), ["1 server0"]);

    await s.click(".node", "server1");
    await s.expect("dialog [role=status]", "From ");
    assert.deepEqual((await s.texts(".machine .value")).sort(), ["Candidate", "Follower", "Leader"]);
    const edges = await s.texts(".edges tbody tr");
    assert.ok(edges.some((edge) => /^FollowerCandidateElection.*step 9/.test(edge)), edges.join("\n"));
    assert.ok(edges.some((edge) => /^CandidateFollower/.test(edge) && !edge.includes("step")), "a step outside the run");
    assert.ok(!edges.some((edge) => edge.startsWith("FollowerLeader")));
  },

  async "a database shows its rows, in Rust and in Python"(s) {
    await s.serve("explore row-lock --deviation release-by-name");
    await s.expect(".changed[data-field='database.lock[1]']", "held 1 → 0");
    await s.expect(".phase-name", "Holding");
    assert.doesNotMatch((await s.texts(".state"))[0], /columns|Committed/);

    s.example("version.py");
    await s.serve("explore version.py --deviation no-version");
    await s.select("UPDATE");
    await s.expect(".changed[data-field='sql.show[1]']", "seats 1 → 0");
    assert.doesNotMatch((await s.texts(".right .nodes, .right .state")).join(), /await:|live|Return|Execute/);
    // The API has one task for each client.
    assert.deepEqual((await s.texts("[data-waits=api] .wait")).map((wait) => /db\.\w+/.exec(wait)[0]).sort(), ["db.get", "db.update"]);
    await s.expect("[data-waits=client1]", "api.book()");
  },

  async "stores and tasks in Python read as rows, keys and waits"(s) {
    s.write("stores.py", `from quorate import Node, always, sleep, stores

class Worker(Node):
    done = False

    async def run(self):
        await etcd.put("leader", self.me, await etcd.grant())
        await redis.set("lock", self.me, px=3000)
        await db.update("show", 1, seats=0)
        await sleep(1)
        self.done = True

etcd, redis, db = stores.Etcd.one(), stores.Redis.one(), stores.Sql.one(rows={("show", 1): {"seats": 1}})
worker = Worker.one()

@always
def never_done():
    assert not worker.done
`);
    await s.serve("explore stores.py");
    await s.expect(".top .verdict.bad");
    for (const [step, change] of [
      ["put leader worker with lease worker", "keys[leader] {value: worker, created: 2"],
      ["SET lock", "data[lock] worker"],
      ["UPDATE", "show[1].seats 1 → 0"],
      ["run wakes", "waits in line [10] → []"],
    ]) {
      await s.select(step);
      await s.expect(".state .change", change);
      assert.doesNotMatch((await s.texts(".state, .nodes")).join(), /stored|live|Execute|Expiry|Wake|task/);
    }
    await s.expect("[data-field='etcd.keys[leader]']", "version 1");
    assert.doesNotMatch((await s.texts(".why"))[0], /itself allows/);
  },

  async "a database shows who holds a row and who waits, and a task its variables"(s) {
    s.write("bank.py", `from quorate import Node, always, stores

class Teller(Node):
    async def run(self):
        first, second = (1, 2) if self.me.index == 0 else (2, 1)
        async with db.transaction() as tx:
            row = await tx.get("account", first, for_update=True)
            await tx.update("account", first, cents=row["cents"] - 1)
            await tx.update("account", second, owner="bob")
        return first

tellers = Teller.many(2)
db = stores.Sql.one(rows={("account", n): {"cents": 10 * n, "owner": "ann"} for n in (1, 2)})
`);
    await s.serve("explore bank.py");
    await s.select("UPDATE account[2] SET cents=19");
    assert.deepEqual(await s.texts(".held td"), [
      "teller0", "read committed", "account[1]", "account[1] cents=9", "teller1",
      "teller1", "read committed", "account[2]", "account[2] cents=19", "",
    ]);
    await s.expect("[data-field='sql.account[1]']", "cents 10");
    await s.expect("[data-waits=teller1] .variable", "first = 2");
    // No state has this variable, since the task does not read it again.
    await s.select("'cents': 20");
    await s.expect(".code .variable", "row = {'cents': 20, 'id': 2, 'owner': 'ann'}");
  },

  async "the lanes of Redlock name the holder of each key"(s) {
    await s.serve("explore redlock");
    await s.expect(".phase-name", "client1");
    assert.ok(!(await s.texts(".phase-name")).includes("expires"));
  },

  async "a flag of a task is its phase, and the lane of Redis names the holder of its lock"(s) {
    s.example("lease.py");
    await s.serve("explore lease.py --deviation no-deadline");
    await s.expect(".top .verdict.bad");
    assert.deepEqual(await s.texts(".lane-phase"), ["worker1", "working", "working"]);
    await s.expect(".nodes [data-field^=redis]", "worker1");
  },
};
