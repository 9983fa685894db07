// The room of the panels.

import assert from "node:assert/strict";

const box = async (s, selector) => (await s.page.$(selector)).boundingBox();

export default {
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

    for (const [panel, size, by] of [[".why", "height", 60], [".nodes", "height", -40], [".code", "height", 40], [".middle", "width", -200]]) {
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
