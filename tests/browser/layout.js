// The room of the panels.

import assert from "node:assert/strict";

const box = async (s, selector) => (await s.page.$(selector)).boundingBox();

export default {
  async "the lease with a pause fits a laptop, and no text is cut on a phone"(s) {
    await s.page.setViewport({ width: 1366, height: 768 });
    await s.serve("explore");
    await s.click(".famous a", "The pause that outlasts a lease");
    await s.expect(".step.fault", "client0 pauses");
    await s.expect(".step.request + .step.reply", "to client1 granted, token 2");
    await s.expect(".step[aria-selected=true]", "write with token 1");
    assert.ok(await s.page.$eval(".space", (all) => all.scrollHeight <= all.clientHeight));
    assert.doesNotMatch((await s.texts(".rows"))[0], /records/);
    await s.expect(".fold", "sends its write after its pause");
    await s.expect(".lane-phase", "holder client1");
    const diagram = await box(s, ".diagram");
    assert.ok(diagram.width * diagram.height > 0.5 * 1366 * 768);

    await s.click(".faults button");
    await s.expect(".step[aria-selected=true]", "client0 pauses");

    await s.page.setViewport({ width: 420, height: 900 });
    await s.expect(".rows.narrow");
    const cut = await s.page.$$eval(".step .label, .step .label > div", (all) => all
      .filter((one) => one.scrollHeight > one.clientHeight + 2 || one.getBoundingClientRect().right > window.innerWidth)
      .map((one) => one.textContent));
    assert.deepEqual(cut, []);
  },

  async "on a small laptop the run has most of the room, and each handle resizes its panel"(s) {
    s.example("version.py");
    await s.page.setViewport({ width: 1280, height: 640 });
    await s.serve("explore version.py --deviation no-version");
    await s.expect(".next h2", "enabled");
    const run = await box(s, ".middle");
    assert.ok(run.width * run.height > 0.55 * 1280 * 640);
    assert.ok((await box(s, ".diagram")).height > 0.6 * 640);
    await s.page.keyboard.press("/");
    assert.ok(await (await s.page.$(".state .filter:focus")).isIntersectingViewport());

    for (const [panel, size, by] of [[".why", "height", 60], [".middle", "width", -200]]) {
      const before = await box(s, panel);
      const { x, y } = await box(s, `${panel} + .splitter`);
      await s.page.mouse.move(x + 2, y + 2);
      await s.page.mouse.down();
      await s.page.mouse.move(...(size === "width" ? [x + by, y] : [x, y + by]));
      await s.page.mouse.up();
      await s.expect(`${panel}[data-sized]`);
      assert.ok(Math.abs((await box(s, panel))[size] - before[size] - by) < 3, panel);
    }

    await s.page.reload();
    await s.expect(".middle[data-sized]");
    await s.page.focus(".middle + .splitter");
    await s.page.keyboard.press("ArrowRight");
    assert.ok((await box(s, ".middle")).width > run.width - 180);
    await s.page.keyboard.press("Enter");
    assert.deepEqual(await box(s, ".middle"), run);
  },
};
