// Checks of unmodified programs. They need redis-server and redis-cli.

import assert from "node:assert/strict";
import readline from "node:readline";
import { setTimeout } from "node:timers/promises";

const ATOMIC = 'redis-cli -u "$REDIS_URL" incr n\n';
const RACY = 'n=$(redis-cli -u "$REDIS_URL" get n)\nredis-cli -u "$REDIS_URL" set n $((n + 1))\n';

/** No command names the file with the requests, and the programs write files of their own. */
function writeProject(s) {
  s.write("checks/count.toml", `[[check]]
name = "two counters"
store = "redis"
setup = 'echo true > generated.sh; redis-cli -u "$REDIS_URL" < seed.txt'
clients = ["sh ../app/client.sh a", "sh ../app/client.sh b"]
`);
  s.write("checks/seed.txt", "set n 0\n");
  s.write("app/client.sh", "echo $$ >> pids.txt\n. ../app/lib/add.sh > /dev/null\n");
  s.write("app/lib/add.sh", ATOMIC);
}

export default {
  async "the explorer follows an edited client, and gives each client a lane"(s) {
    writeProject(s);
    await s.serve("explore checks/count.toml");
    await s.click(".checks a");
    await s.expect(".top .verdict", "hold");
    s.write("app/lib/add.sh", RACY);
    await s.click(".outcome.bad .link");
    await s.expect(".top .verdict.bad");
    assert.deepEqual((await s.texts(".lane-head")).sort(), ["client0", "client1", "redis"]);
    assert.deepEqual(await s.texts(".command"), ["sh ../app/client.sh a", "sh ../app/client.sh b"]);
    assert.equal((await s.texts(".drawing .arrow.request")).length, (await s.texts(".step")).length - 1);
    assert.doesNotMatch((await s.texts("#page"))[0], /unordered|chooses/);
  },

  async "--watch checks again after an edit of a client or of its data, but not after their own writes"(s) {
    writeProject(s);
    const child = s.spawn("check checks/count.toml --watch --output json=checks/report.json");
    let output = "";
    child.stdout.on("data", (text) => { output += text; });
    const lines = readline.createInterface({ input: child.stderr, signal: AbortSignal.timeout(600_000) })[Symbol.asyncIterator]();
    const round = async () => {
      output = "";
      while (!(await lines.next()).value.includes("waiting for a change"));
      await setTimeout(1000);
      return output;
    };
    assert.match(await round(), /hold/);
    s.write("app/lib/add.sh", RACY);
    assert.match(await round(), /violated/);
    s.write("checks/seed.txt", "set n 4710\n");
    assert.match(await round(), /4711/);
    output = "";
    await setTimeout(2000);
    assert.equal(output, "");
  },
};
