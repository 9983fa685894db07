// Makes the pictures of the README and the manual. `.ci/explorer QUORATE picture` runs it.

import path from "node:path";
import { ROOT, Session, launch } from "./support.js";

const browser = await launch();
const session = await Session.start(browser);
try {
  await session.page.setViewport({ width: 1440, height: 700 });
  await session.serve("explore raft --deviation commit-previous-term");
  await session.expect(".next li");
  await session.page.screenshot({ path: path.join(ROOT, "docs/explorer.png") });

  session.example("seats.py");
  const [, command] = session.run("check seats.py").stdout.match(/^open: +quorate (.*)$/m);
  await session.page.setViewport({ width: 1360, height: 640 });
  await session.serve(command);
  await session.select("UPDATE");
  await session.click("[role=tab]", "Source");
  await session.expect(".code figcaption", "Api.run");
  await session.expect(".next li");
  await session.page.screenshot({ path: path.join(ROOT, "docs/seats.png") });
} finally {
  await session.close();
  await browser.close();
}
