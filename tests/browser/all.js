// The explorer in Chromium or Firefox, with the real binary. All files share one browser.

import { after, test } from "node:test";
import { Session, launch } from "./support.js";
import account from "./account.js";
import answers from "./answers.js";
import checks from "./checks.js";
import designs from "./designs.js";
import editing from "./editing.js";
import histories from "./histories.js";
import lanes from "./lanes.js";
import layout from "./layout.js";
import nodes from "./nodes.js";
import pictures from "./pictures.js";
import programs from "./programs.js";
import questions from "./questions.js";
import runs from "./runs.js";
import source from "./source.js";
import start from "./start.js";
import statements from "./statements.js";
import whatIf from "./what-if.js";

const browser = await launch();
after(() => browser.close());

for (const [name, body] of [editing, checks, source, nodes, whatIf, start, histories, account, runs, layout, programs, answers, lanes, pictures, designs, statements, questions].flatMap(Object.entries)) {
  test(name, async () => {
    const session = await Session.start(browser);
    try {
      await body(session);
    } finally {
      await session.close();
    }
  });
}
