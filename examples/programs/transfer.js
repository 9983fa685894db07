// Moves 10 between two accounts with node-postgres. Usage: transfer.js FROM TO [ordered]
import pg from "pg";

const [from, to, ordered] = process.argv.slice(2);
const changes = [
  { id: Number(from), amount: -10 },
  { id: Number(to), amount: 10 },
];
if (ordered) changes.sort((one, other) => one.id - other.id);

const client = new pg.Client(process.env.DATABASE_URL);
await client.connect();
try {
  await client.query("begin");
  for (const { id, amount } of changes) {
    await client.query("update account set balance = balance + $1 where id = $2", [amount, id]);
  }
  await client.query("commit");
} finally {
  await client.end();
}
