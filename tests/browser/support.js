// Runs the binary in `QUORATE` in a temporary folder, and shows its pages in one browser: Chromium, or the one in `FIREFOX`.

import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import os from "node:os";
import path from "node:path";
import readline from "node:readline";
import puppeteer from "puppeteer-core";

export const ROOT = path.resolve(import.meta.dirname, "../..");
const QUORATE = path.resolve(process.env.QUORATE ?? path.join(ROOT, "target/quick/quorate"));
const WAIT = { timeout: Number(process.env.WAIT_MS ?? 300_000), polling: 50 };

const BROWSER = process.env.FIREFOX ? { browser: "firefox", executablePath: process.env.FIREFOX } : {
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
  pipe: true,
  args: ["--no-sandbox", "--disable-gpu", "--disable-component-update", "--hide-scrollbars"],
};

export const launch = () => puppeteer.launch({
  ...BROWSER,
  timeout: WAIT.timeout,
  protocolTimeout: 2 * WAIT.timeout,
  defaultViewport: { width: 1440, height: 900 },
});

/** A folder, the explorers that run in it, and a tab. */
export class Session {
  folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-browser-"));
  #children = [];
  #errors = [];

  static async start(browser) {
    const session = new Session();
    session.page = await browser.newPage();
    session.page.setDefaultTimeout(WAIT.timeout);
    session.page.on("pageerror", (error) => session.#errors.push(error.message));
    return session;
  }

  /** Ends everything, and fails if a script of the page has. */
  async close() {
    await this.page.close();
    await this.stopServers();
    fs.rmSync(this.folder, { recursive: true });
    assert.deepEqual(this.#errors, []);
  }

  async stopServers() {
    const running = this.#children.filter((child) => child.exitCode === null);
    await Promise.all(running.map((child) => child.kill("SIGINT") && once(child, "exit")));
  }

  write(name, text) {
    fs.mkdirSync(path.dirname(path.join(this.folder, name)), { recursive: true });
    fs.writeFileSync(path.join(this.folder, name), text);
  }

  /** Copies a model of `python/examples`, and returns its text. */
  example(name) {
    const text = fs.readFileSync(path.join(ROOT, "python/examples", name), "utf8");
    this.write(name, text);
    return text;
  }

  run(command) {
    return spawnSync(QUORATE, command.split(" "), { cwd: this.folder, encoding: "utf8" });
  }

  /** Runs a command that the page has printed, in a shell. */
  runPrinted(command) {
    const env = { ...process.env, PATH: `${path.dirname(QUORATE)}${path.delimiter}${process.env.PATH}` };
    return spawnSync(command, { cwd: this.folder, encoding: "utf8", shell: true, env });
  }

  /** Starts a command that runs until the session is closed. */
  spawn(command) {
    const child = spawn(QUORATE, command.split(" "), { cwd: this.folder });
    this.#children.push(child);
    return child;
  }

  /** Starts a command that serves the explorer, and opens the address that it prints, followed by `suffix`. */
  async serve(command, suffix = "") {
    const child = this.spawn(command);
    let errors = "";
    child.stderr.on("data", (text) => { errors += text; });
    for await (const line of readline.createInterface(child.stdout)) {
      if (line.startsWith("http://")) return this.page.goto(line + suffix);
    }
    throw new Error(`\`${command}\` has printed no address: ${errors}`);
  }

  open(file) {
    return this.page.goto(`file://${path.join(this.folder, file)}`);
  }

  /** Waits until an element that matches `selector` contains `text`. */
  async expect(selector, text = "") {
    const has = (all, part) =>
      [...document.querySelectorAll(all)].some((one) => one.textContent.replace(/\s+/g, " ").includes(part));
    try {
      await this.page.waitForFunction(has, WAIT, selector, text);
    } catch (cause) {
      const shown = await this.page.evaluate(() => document.body.innerText);
      throw new Error(`no \`${selector}\` contains \`${text}\`; the page says:\n${shown}`, { cause });
    }
  }

  texts(selector) {
    return this.page.$$eval(selector, (all) => all.map((one) => one.textContent.replace(/\s+/g, " ").trim()));
  }

  /** Clicks the first element that matches `selector` and contains `text`. Opens its tab first. */
  async click(selector, text = "") {
    await this.expect(selector, text);
    const at = (await this.texts(selector)).findIndex((one) => one.includes(text));
    const element = (await this.page.$$(selector))[at];
    const tab = await element.evaluate((one) => one.closest("[role=tabpanel][hidden]")?.getAttribute("aria-labelledby"));
    if (tab) await this.page.click(`#${tab}`);
    await element.click();
  }

  /** Selects the first step whose label contains `text`. A remark may quote a later step. */
  async select(text) {
    await this.click(".step .label > :not(.remark)", text);
    await this.expect(".step[aria-selected=true]", text);
  }
}
