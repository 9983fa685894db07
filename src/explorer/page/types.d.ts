// The data that the server sends, as far as the modules with `@ts-check` read it, and what they use of the other modules.

/** A value of a model, as serde writes it. */
type Value = null | boolean | number | string | Value[] | { [name: string]: Value };
type Fields = { [name: string]: Value };
type View = import("preact").ComponentChildren;

interface Instance { protocol: string; deviations: string[]; environment: Fields }
type Variable = [name: string, value: string];
interface Task { name: string; file: string; line: number; text: string; locals: Variable[]; awaits?: string[] }
interface Moment { now: string; timers: { node: string; label: string; due: string; ticks: number }[] }
interface NodeState {
  name: string; kind: "role" | "store" | "client"; role: string; command?: string; state?: Value; storage?: Value;
  lane_label?: string; paused?: boolean; panic?: string; tasks?: Task[]; tables?: { title: string; columns: string[]; rows: string[][] }[];
}
interface Caveat { word: string; level: "error" | "warning" | "note"; sentence: string; run?: string[]; command?: string }
interface Change { mark: "A" | "M" | "D"; path: string; before?: Value; after?: Value }
interface Step { kind: string; subject: string; action: { message?: Value; timer?: Value; choice?: Value }; changes: Change[] }
interface Call { client: string; turn: number; operation: Value; answer: Value; invoked: number; returned: number | null }
interface Excerpt {
  file: string; name: string; line: number; text: string; ran: number[]; resumes: number[]; waits: number[]; fails: number[];
  locals: Variable[];
}
interface Incident {
  name: string; protocol: string; url: string; bug: string; fix: string; differs?: string;
  bug_check: number; fix_check: number; violates: string[];
}

interface Arrow { from: number; to: number; sent: number; ends: number | null; kind: string; label: string }
interface MessageStyle { name: string; text: string; sort: number; is_reply: boolean; is_ignored: boolean; held_until: number | null }
/** `index` is its place among the arrows of the diagram. A lie has none. */
type StyledArrow = Arrow & Partial<MessageStyle> & { index?: number; is_late?: boolean; cut_off_at?: number };
interface ShownLog { row: number; lane: number; name: string; omitted: number; entries: [text: string, number: number][] }
interface Annotations {
  key_rows: number[]; messages: MessageStyle[]; forgers: Record<number, number[]>; logs: ShownLog[];
  remarks: Record<number, string[]>; fields_read: string[]; late: { arrow: number; before: number } | null;
  waits: { lane: number; label: string }[]; endnotes: { kind: string; who: string; what: string; note: string }[];
}

interface Run {
  setting: string;
  code: string;
  instance: Instance;
  nodes: string[];
  steps: Step[];
  pool: unknown[];
  states: { nodes: number[] }[];
  goal: { property: string; kind: string; outcome: string; evidence: string } | null;
  ending?: { kind: "loop"; from: number } | { kind: "stop" } | { kind: "trap" } | null;
  fairness?: string[];
  properties: { name: string; witness: boolean }[];
  calls: Call[];
  orders: { from: number; to: number; order: [number, number][]; whole: boolean }[];
  diagram: {
    events: { kind: string; lane: number | null; label: string }[];
    arrows: Arrow[];
    bands: { from: number; to: number | null; sides: number[][] }[];
    loop_to: number | null;
    flags: { row: number; property: string; witness: boolean }[];
  };
  sources?: { excerpts: Excerpt[]; rows: number[][]; is_traced: boolean; deviations: Excerpt[] };
  explanation?: { has_internals: boolean; clock?: Moment[]; refusal?: string; annotations: Annotations };
  incidents?: Incident[];
  other_starts?: { code: string; text: string }[];
  declared?: Fields | null;
  origin?: { number?: number; environment?: Fields | null };
  astray?: unknown;
}

interface Origin { name: string | null; environment: Fields | null; code: string | null; has_this_instance: boolean }
interface OpenedCheck { number?: number; name?: string | null; hasPrevious?: boolean }
interface Verdict { property: string; verdict: string; steps: number | null; code: string | null; not_tested: string | null }
interface Premise { text: string; command: string | null; address: string | null }
interface Status {
  done: boolean; distinct: number; ended: string | null; verdicts: Verdict[]; caveats: Caveat[]; premises: Premise[];
  headline: { tone: "good" | "doubtful" | "bad"; sentence: string } | null; command: string | null;
}
interface Message { from: string; to: string; message: Value; label: string }
interface Search { limits: { from?: number; afterEdit?: boolean; grow?: boolean; about?: string }; status?: Status; error?: string }
interface Revision { id: string; error: string | null; is_superseded: boolean; outdated: string | null }
interface Machine { states: Value[][]; edges: [number, number, string][]; expanded: number; is_complete: boolean }
interface Question { chapter: string; protocol: string; question: string; answer: string; check: number; property: string; command: string }
interface Check { protocol: string; name: string; address: string }

/** The pixel positions in the diagram. */
interface Grid {
  lanes: number[]; laneWidth: number; left: number; width: number; height: number;
  /** Where the steps end, and where the marks of the endnotes are. */
  end: number; endMark: number;
  x(lane: number): number; y(row: number | null): number; markX(row: number): number | null; isFolded(row: number): boolean;
}
interface Box { x: number; y: number; width: number; height: number }

declare module "quorate/words" {
  export function html(strings: TemplateStringsArray, ...values: unknown[]): View;
  export function variantOf(value: unknown): string | null;
  export function bareKey(name: string): string;
  export function nameOf(value: unknown): string;
  export function notation(value: Value | undefined): string;
  export function partsOf(value: Value | undefined): [string, Value][] | null;
  export function headOf(value: Value): string;
  export function cut(text: string, limit: number): string;
  export function plural(count: number, word: string): string;
  export function equal(a: unknown, b: unknown): boolean;
  export function after(row: number): string;
  export function prose(text: string): View;
}
declare module "quorate/hooks" {
  export function useFetched<T>(load: () => Promise<T>, key: unknown, fail: (error: Error) => void): T | undefined;
  export function withStorage<T>(use: (storage: Storage) => T): T | null;
  export function useListener(type: string, listener: () => void): void;
}
declare module "quorate/changes" {
  interface Comparison { path: string; before?: Value; after?: Value }
  export function stateAt(run: Run, row: number): { nodes: Fields[]; network: Message[] };
  export function compare(before: Value | undefined, after: Value | undefined): Comparison;
  export function differences(comparison: Comparison): Comparison[];
}
declare module "quorate/diagram/labels" {
  export function headline(run: Run, row: number): { who: string; what: string; note: string };
}
declare module "quorate/diagram/marks" {
  export function Mark(props: { kind: string; x: number; y: number }): View;
  export function Legend(props: { run: Run }): View;
}
declare module "quorate/dialogs/dialogs" {
  export function Dialog(props: { title: string; close(): void; wide?: boolean }): View;
}
declare module "quorate/dialogs/search" {
  export const OPENING_SEARCH: object;
  export function useSearch(): { search: Search | null; start(run: Run, limits: object): unknown; forget(): void };
}
declare module "quorate/source" {
  export const source: {
    isLive: boolean;
    canCheck: boolean;
    run(code: string): Promise<Run>;
    settings(code: string): Promise<{ deviations: { name: string }[] }>;
    compare(code: string, variant: string): Promise<{ code: string; contrast: { words: string } }>;
    revision(known: string): Promise<Revision>;
    machine(code: string, node: number): Promise<Machine>;
    origin(code: string, check: number): Promise<Origin>;
    library(): Promise<{ checks: { protocol: string; name: string }[] }>;
    reconfigure(code: string, instance: Instance, check?: number): Promise<{ code: string; blocked: string | null }>;
  };
}
