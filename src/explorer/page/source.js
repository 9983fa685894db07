// Where the page gets its data: from the server, or from the page itself if it is an offline file.

const embedded = document.getElementById("runs");

/** The data of an offline page; null if there is a server. */
export const offline = embedded ? JSON.parse(embedded.textContent) : null;

const token = new URLSearchParams(location.search).get("token") ?? "";

export const STOPPED = "`quorate explore` has stopped. Start it again to continue.";

async function request(route, query = {}, init = {}) {
  const response = await fetch(`/api/${route}?${new URLSearchParams(query)}`, init).catch((cause) => {
    throw new Error(STOPPED, { cause });
  });
  if (response.ok) return response;
  const body = await response.json().catch(() => ({}));
  throw new Error(body.error ?? `The server returned status ${response.status}`);
}

const json = async (...args) => (await request(...args)).json();

const server = {
  isLive: true,
  canCheck: token !== "",
  canExport: () => true,
  library: () => json("library"),
  find: (words) => json("find", { words }),
  revision: (known) => json("revision", { known }),
  machine: (code, node) => json("machine", { code, node }),
  run: (code) => json("run", { code }),
  fork: (code, at, take) => json("run", { code, at, take }),
  inject: (code, { route, query }) => json(route, { code, ...query }),
  options: (code, at) => json("options", { code, at }),
  insight: (code) => json("insight", { code }),
  compare: (code, variant) => json("compare", { code, with: variant }),
  settings: (code) => json("settings", { code }),
  origin: (code, check) => json("origin", { code, check }),
  reconfigure: (code, instance, check) =>
    json("reconfigure", { code, instance: JSON.stringify(instance), ...Number.isInteger(check) && { check } }),
  async exported(code, form) {
    const response = await request("export", { code, form });
    const [, name] = /filename="([^"]+)"/.exec(response.headers.get("content-disposition"));
    return { name, text: await response.text() };
  },
  check: (search) => json("checks", { token }, { method: "POST", body: JSON.stringify({ ...search, adapt: true }) }),
  stop: (id) => json(`checks/${id}/stop`, { token }, { method: "POST", keepalive: true }),
  /** Calls `onStatus` with each status of a search, and resolves to the last one. */
  watch: (id, onStatus) => new Promise((resolve, reject) => {
    const events = new EventSource(`/api/checks/${id}`);
    events.onmessage = (event) => {
      const status = JSON.parse(event.data);
      onStatus(status);
      if (!status.done) return;
      events.close();
      resolve(status);
    };
    events.onerror = () => {
      events.close();
      reject(new Error(STOPPED));
    };
  }),
};

function embeddedRun(code) {
  const run = offline.runs.find((one) => one.telling.code === code);
  if (!run) throw new Error("This file does not contain that run. Open it with `quorate explore`.");
  return run;
}

const embeddedExport = (code, format) => embeddedRun(code).exports.find(({ name }) => name === format);

const file = {
  isLive: false,
  canCheck: false,
  canExport: (code, format) => ["svg", "png"].includes(format) || Boolean(embeddedExport(code, format)),
  async run(code) {
    const { telling, explanation, sources } = embeddedRun(code);
    const hasRun = ({ runs }) => runs?.some((index) => offline.runs[index].telling === telling);
    return { ...telling, explanation, sources, check: offline.checks.find(hasRun), change: offline.summary?.changes.find(hasRun) };
  },
  options: async (code, at) => embeddedRun(code).options[at],
  insight: async () => null,
  async exported(code, format) {
    const { extension, text } = embeddedExport(code, format);
    return { name: `${embeddedRun(code).telling.instance.protocol}.${extension}`, text };
  },
};

export const source = offline ? file : server;
