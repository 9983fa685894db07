// Adds one with Sequelize. With the argument `version`, its optimistic lock makes the loser of a race try again.
import { DataTypes, OptimisticLockError, Sequelize } from "sequelize";

const db = new Sequelize(process.env.DATABASE_URL, { logging: false });
const options = { tableName: "counter", timestamps: false, version: process.argv[2] === "version" };
const Counter = db.define("counter", { n: DataTypes.INTEGER }, options);

for (let attempt = 0; attempt < 3; attempt++) {
  try {
    const counter = await Counter.findByPk(1);
    counter.n += 1;
    await counter.save();
    break;
  } catch (error) {
    if (!(error instanceof OptimisticLockError)) throw error;
  }
}
await db.close();
