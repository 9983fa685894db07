// Measures the rendered diagram, and returns what overlaps: labels, arrows, and the marks of other steps.

const all = (selector) => [...document.querySelectorAll(selector)];
const box = (element) => element.getBoundingClientRect();
const intersect = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
const [labels, arrows] = [all(".rows .label, .rows .tag"), all(".drawing g.arrow")];
const marks = all(".drawing [data-row]").map((mark) => [mark.dataset.row, box(mark.firstChild)]);
const origin = box(document.querySelector(".drawing"));
const problems = new Set();

if (!arrows.length || !marks.length || !labels.length) problems.add("the diagram is empty");
if (document.documentElement.scrollWidth > innerWidth) problems.add("the page is too wide");
labels.forEach((label, at) => {
  const others = [...labels.slice(at + 1), ...arrows];
  if (others.some((other) => intersect(box(label), box(other)))) problems.add(`${label.textContent} covers something`);
  if (box(label).right > innerWidth) problems.add(`${label.textContent} is outside the window`);
});
for (const { firstChild: shaft, dataset: { sent, ends } } of arrows) {
  for (let along = shaft.getTotalLength(); along > 0; along -= 4) {
    const { x, y } = shaft.getPointAtLength(along);
    const point = new DOMRect(origin.x + x - 1, origin.y + y - 1, 2, 2);
    const hit = marks.find(([row, mark]) => row !== sent && row !== ends && intersect(point, mark));
    if (hit) problems.add(`the arrow from ${sent} to ${ends} touches the mark of ${hit[0]}`);
  }
}
return [...problems];
