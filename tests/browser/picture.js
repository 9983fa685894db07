// Makes docs/explorer.png, the picture in the README. `.ci/explorer QUORATE picture` runs it.

import path from "node:path";
import { ROOT, Session, launch } from "./support.js";

const browser = await launch();
const session = await Session.start(browser);
try {
  await session.serve("explore raft --deviation commit-previous-term");
  await session.select("commits up to 1");
  await session.expect(".code figure:first-of-type .deviation");
  await session.expect(".next li");
  await session.page.screenshot({ path: path.join(ROOT, "docs/explorer.png") });
} finally {
  await session.close();
  await browser.close();
}
