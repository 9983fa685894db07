//! The diagram as a standalone SVG file, with light and dark colours.
//!
//! From the top, it has the title with the evidence, the lanes with a row for each step, and a legend.

use quorate_core::trace::Labels;

use super::annotations::{Annotations, Counterexample, MessageStyle, ShownLog};
use super::diagram::{Arrow, Diagram, Event, Flag, Span};
use super::run_view::RunView;
use super::words::cut;
use crate::text::wrap::wrapped_lines;
use crate::text::xml::escaped;

/// Pixels from row to row, at least.
const ROW: usize = 36;
/// Pixels from one line of text to the next.
const LINE: usize = 15;
/// The most characters in a line beside a step.
const LINE_CHARS: usize = 76;
/// The number of colours for kinds of message and for entries of logs.
const TONES: usize = 4;
/// Pixels from lane to lane.
const LANE: usize = 160;
/// Pixels left of the lanes, for step numbers and flags.
const LEFT: usize = 56;
/// Pixels above the first row.
const TOP: usize = 64;
/// The approximate width of a character, in pixels.
const LETTER: usize = 7;
/// The least distance between an arrow and the mark of another step, in pixels.
const CLEARANCE: f64 = 12.0;

/// Each mark has its own shape, so none depends on colour.
const STYLE: &str = "\
.paper{fill:#fff}.ink{fill:#1f2430}.faint{fill:#6b7280}.lane{stroke:#c9ced8}.head{fill:#eef1f6;stroke:#c9ced8}\
.dot{fill:#2f6fde}.bad{stroke:#c62f3b;fill:none}.badtip{fill:#c62f3b}\
.warn{stroke:#a15c00;fill:none}.warntip{fill:#a15c00}.down{fill:#c62f3b;opacity:.16}.paused{fill:#a15c00;opacity:.18}\
.band{fill:#7a4fd0;opacity:.09}.split{stroke:#7a4fd0}.node{stroke:#1f2430;fill:#fff}\
text{font:12px ui-sans-serif,system-ui,sans-serif;paint-order:stroke;stroke:#fff;stroke-width:4px;stroke-linejoin:round}\
.mono{font-family:ui-monospace,SFMono-Regular,Menlo,monospace;font-size:11.5px}.title{font-weight:650;font-size:13px}\
.heading{font-weight:650;font-size:16px}.strong{font-weight:700}.key{fill:#f5c400;opacity:.17}\
.t0{color:#2257c9}.t1{color:#0f766e}.t2{color:#7c3aca}.t3{color:#4d7010}.toned{fill:currentColor}.mono,.flat{stroke:none}\
.msg{stroke:currentColor;fill:none}.entry{fill:#fff;stroke:currentColor}\
@media(prefers-color-scheme:dark){.paper{fill:#14171d}.ink{fill:#e7eaf0}.faint{fill:#9aa3b2}.lane{stroke:#3a4150}\
.head{fill:#1f242d;stroke:#3a4150}\
.t0{color:#85aeff}.t1{color:#5fd4c4}.t2{color:#c4a3ff}.t3{color:#b4d86a}.entry{fill:#14171d}\
.dot{fill:#7aa9ff}.bad{stroke:#ff7b83}.badtip{fill:#ff7b83}\
.warn{stroke:#f0b35a}.warntip{fill:#f0b35a}.node{stroke:#e7eaf0;fill:#14171d}.split{stroke:#b79cff}text{stroke:#14171d}}";

/// A line of text after its CSS classes.
type TextLine = (&'static str, String);

/// Renders a diagram under a title.
pub fn svg(diagram: &Diagram, title: &str) -> String {
    draw(diagram, &Annotations::default(), &[("ink heading", title.to_owned())])
}

/// Renders a run with its verdict, its evidence and its annotations.
pub(crate) fn annotated_svg(run: &RunView, labels: &Labels, found: Option<Counterexample<'_>>) -> String {
    let protocol = &run.instance.protocol;
    let mut heading = match (&run.goal, labels.refusal()) {
        (_, Some(refusal)) => {
            vec![("ink heading", format!("{protocol} cannot be checked")), ("ink", refusal.to_string())]
        }
        (Some(goal), None) => vec![
            ("ink heading", format!("{protocol}: {} is {}", goal.property, goal.outcome.word())),
            ("ink title", goal.evidence.clone()),
        ],
        (None, None) => vec![("ink heading", protocol.clone())],
    };
    heading.push(("faint", run.setting.clone()));
    heading.extend(labels.start_notes().iter().map(|note| ("faint", format!("At the start, {note}"))));

    draw(&run.diagram, &Annotations::of(run, labels, found), &heading)
}

fn draw(diagram: &Diagram, annotations: &Annotations, heading: &[TextLine]) -> String {
    let texts = row_texts(diagram, annotations);
    let flag_chars = diagram.flags.iter().map(|flag| flag.property.chars().count()).max().unwrap_or(0);
    let width = labels_x(diagram) + (LINE_CHARS + flag_chars) * LETTER + 30;
    let mut pen = Pen { out: String::new(), diagram, annotations, ys: row_positions(&texts, &annotations.logs) };

    let top = pen.heading(heading, width);
    pen.put(&format!("<g transform=\"translate(0 {top})\">"));
    pen.key_rows(width);
    pen.bands(width);
    pen.lanes();
    diagram.spans.iter().for_each(|span| pen.span(span));
    for (ix, arrow) in diagram.arrows.iter().enumerate() {
        let style = annotations.messages.get(ix).cloned().unwrap_or_default();
        if annotations.late.is_some_and(|late| late.arrow == ix) {
            pen.late_arrow(arrow, &style);
        } else {
            pen.arrow(arrow, &style);
        }
    }
    pen.lies();
    pen.waits();
    annotations.logs.iter().for_each(|log| pen.log(log));
    diagram.events.iter().enumerate().for_each(|(ix, event)| pen.event(ix + 1, event));
    texts.iter().enumerate().for_each(|(row, lines)| pen.row_text(row, lines));
    diagram.flags.iter().for_each(|flag| pen.flag(flag, width));
    pen.back();
    let height = top + pen.legend(width);

    let title = escaped(&Vec::from_iter(heading.iter().map(|(_, text)| text.as_str())).join(". "));
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" width=\"{width}\" height=\"{height}\" \
         role=\"img\">\n<title>{title}</title>\n<style>{STYLE}</style>\n<rect class=\"paper\" width=\"{width}\" \
         height=\"{height}\"/>\n{}</g>\n</svg>\n",
        pen.out
    )
}

fn wrapped(class: &'static str, text: &str, chars_max: usize) -> Vec<TextLine> {
    wrapped_lines(chars_max, text).into_iter().map(|line| (class, line)).collect()
}

/// By row: the lines beside it. The endnotes have one more row.
fn row_texts(diagram: &Diagram, annotations: &Annotations) -> Vec<Vec<TextLine>> {
    let mut texts = vec![wrapped("faint mono", "start", LINE_CHARS)];
    for (row, event) in (1..).zip(&diagram.events) {
        let class = if annotations.key_rows.contains(&row) { "ink mono strong" } else { "ink mono" };
        texts.push([wrapped(class, &event.label, LINE_CHARS), wrapped("faint mono", &event.note, LINE_CHARS)].concat());
    }

    for (row, lines) in texts.iter_mut().enumerate() {
        let remarks = annotations.remarks.get(&row).into_iter().flatten();
        lines.extend(remarks.flat_map(|remark| wrapped("warntip mono", remark, LINE_CHARS)));
    }

    let endnotes = annotations.endnotes.iter().flat_map(|endnote| {
        let headline = format!("{} {}", endnote.who, endnote.what);
        [wrapped("warntip mono strong", &headline, LINE_CHARS), wrapped("ink mono", &endnote.note, LINE_CHARS)].concat()
    });
    texts.extend(Some(Vec::from_iter(endnotes)).filter(|lines| !lines.is_empty()));
    texts
}

/// The vertical position of the mark in each row, and of one more row after the last.
fn row_positions(texts: &[Vec<TextLine>], logs: &[ShownLog]) -> Vec<usize> {
    let mut line_counts = Vec::from_iter(texts.iter().map(Vec::len));
    for log in logs {
        // A log begins below the mark, with its name, and leaves room for a save in the next row.
        line_counts[log.row] = line_counts[log.row].max(log.entries.len() + 3);
    }

    let mut ys = vec![TOP];
    for (row, count) in line_counts.into_iter().enumerate() {
        ys.push(ys[row] + ROW.max(count * LINE + 6));
    }
    ys
}

fn x(lane: usize) -> usize {
    LEFT + LANE / 2 + lane * LANE
}

/// The position of the cross of a lost message.
fn crossing(arrow: &Arrow) -> f64 {
    let from = x(arrow.from) as f64;
    let to = x(arrow.to) as f64;
    from + (to - from) * 0.6
}

/// Labels have a column of their own, so that they cover no arrow.
fn labels_x(diagram: &Diagram) -> usize {
    LEFT + diagram.lanes.len() * LANE
}

struct Pen<'a> {
    out: String,
    diagram: &'a Diagram,
    annotations: &'a Annotations,
    /// The [`row_positions`].
    ys: Vec<usize>,
}

impl Pen<'_> {
    fn put(&mut self, line: &str) {
        self.out.push_str(line);
        self.out.push('\n');
    }

    fn rows(&self) -> usize {
        self.diagram.events.len()
    }

    fn text(&mut self, class: &str, (x, y): (usize, usize), anchor: &str, text: &str) {
        let text = escaped(text);
        self.put(&format!("<text class=\"{class}\" x=\"{x}\" y=\"{y}\" text-anchor=\"{anchor}\">{text}</text>"));
    }

    /// The vertical position of a row. A diagram that a caller has made may name rows after its last.
    fn y(&self, row: usize) -> usize {
        self.ys[row.min(self.rows() + 1)]
    }

    /// The lower edge of the last row.
    fn bottom(&self) -> usize {
        self.ys[self.ys.len() - 1] - 10
    }

    /// Writes the lines above the lanes, and returns their height.
    fn heading(&mut self, heading: &[TextLine], width: usize) -> usize {
        let mut y = 8;
        for (class, line) in heading.iter().flat_map(|(class, text)| wrapped(class, text, width / (LETTER + 2))) {
            y += LINE + 4;
            self.text(class, (16, y), "start", &line);
        }
        y
    }

    fn key_rows(&mut self, width: usize) {
        for row in self.annotations.key_rows.range(..=self.rows()) {
            let [top, bottom] = [self.y(*row) - 11, self.y(row + 1) - 12];
            self.put(&format!("<path class=\"key\" d=\"M0 {top}h{width}V{bottom}H0z\"/>"));
        }
    }

    fn lanes(&mut self) {
        let bottom = self.bottom();
        for (lane, name) in self.diagram.lanes.iter().enumerate() {
            let x = x(lane);
            self.put(&format!("<line class=\"lane\" x1=\"{x}\" x2=\"{x}\" y1=\"{}\" y2=\"{bottom}\"/>", TOP - 20));
            let left = x - 52;
            self.put(&format!("<rect class=\"head\" x=\"{left}\" y=\"14\" width=\"104\" height=\"28\" rx=\"8\"/>"));
            self.text("ink title", (x, 33), "middle", &cut(name, 14));
        }
    }

    fn bands(&mut self, width: usize) {
        for band in &self.diagram.bands {
            let top = self.y(band.from);
            let bottom = band.to.map_or(self.bottom(), |row| self.y(row));
            let height = bottom - top;
            self.put(&format!("<rect class=\"band\" x=\"0\" y=\"{top}\" width=\"{width}\" height=\"{height}\"/>"));
            self.cut_links(band.from);
            for border in borders(&band.sides, self.diagram.lanes.len()) {
                let x = x(border) - LANE / 2;
                self.put(&format!(
                    "<line class=\"split\" x1=\"{x}\" x2=\"{x}\" y1=\"{top}\" y2=\"{bottom}\" stroke-dasharray=\"2 4\" \
                     stroke-width=\"2\"/>"
                ));
            }
        }
    }

    /// The links that are cut in a row, one below the other: dashed arrows that end at a bar.
    fn cut_links(&mut self, row: usize) {
        let links: Vec<_> = self.diagram.arrows.iter().filter(|one| one.kind == "cut" && one.sent == row).collect();
        for (ix, link) in links.iter().enumerate() {
            let side = if link.to > link.from { 1 } else { -1 };
            let from = x(link.from);
            let to = x(link.to).saturating_add_signed(-6 * side);
            let y = self.y(row) - 16 + 32 * (ix + 1) / (links.len() + 1);
            let back = -7 * side;
            self.put(&format!(
                "<g class=\"split\" fill=\"none\" stroke-width=\"2\"><path stroke-dasharray=\"4 3\" d=\"M{from} {y}H{to}\"/>\
                 <path d=\"M{to} {y}l{back} -4m0 8L{to} {y}m0 -5v10\"/></g>"
            ));
        }
    }

    fn span(&mut self, span: &Span) {
        let top = self.y(span.from);
        let bottom = span.to.map_or(self.bottom(), |row| self.y(row));
        let x = x(span.lane) - 9;
        let height = bottom - top;
        let class = span.what;
        self.put(&format!("<rect class=\"{class}\" x=\"{x}\" y=\"{top}\" width=\"18\" height=\"{height}\" rx=\"4\"/>"));
    }

    fn arrow(&mut self, arrow: &Arrow, style: &MessageStyle) {
        let (class, tip) = match arrow.kind {
            "drop" | "lost" | "forged" => ("bad", "badtip"),
            "cut" => return,
            "corrupt" => ("warn", "warntip"),
            _ => ("msg", "toned"),
        };
        let [class, tip] = [class, tip].map(|class| format!("{class} t{}", style.sort % TONES));

        let from = x(arrow.from) as f64;
        let to = x(arrow.to) as f64;
        let side = if to >= from { 1.0 } else { -1.0 };
        let Some(ends) = arrow.ends else { return self.arrow_in_flight(arrow, style) };
        let top = self.y(arrow.sent) as f64;
        let bottom = self.y(ends) as f64;
        let mut start = (from + side * 6.0, top);
        let end = match arrow.kind {
            _ if arrow.from == arrow.to => (to + 9.0, bottom),
            "drop" | "lost" => (crossing(arrow), bottom),
            _ => (to - side * 9.0, bottom),
        };
        let mut path = format!("M{} {}", start.0, start.1);
        if arrow.from == arrow.to
            || style.held_until.is_some()
            || (arrow.sent + 1..ends).any(|row| self.touches(start, end, row))
        {
            // Runs down beside the sender's lane, and crosses in the last row.
            start = (from + side * 24.0, bottom - 14.0);
            path += &format!(" L{} {} V{}", start.0, top + 14.0, start.1);
        }

        let weight = if self.annotations.key_rows.contains(&ends) { 2.6 } else { 1.3 };
        let dashes = if style.is_reply { " stroke-dasharray=\"6 3\"" } else { "" };
        let line =
            format!("<path class=\"{class}\" d=\"{path} L{} {}\" stroke-width=\"{weight}\"{dashes}", end.0, end.1);
        self.put(&format!("{line}/>"));
        if arrow.kind == "duplicate" {
            self.put(&format!("{line} transform=\"translate(0 -4)\"/>"));
        }
        if matches!(arrow.kind, "drop" | "lost") {
            self.put(&format!(
                "<path class=\"bad\" stroke-width=\"2.4\" d=\"M{} {}l10 10m0 -10l-10 10\"/>",
                end.0 - 5.0,
                end.1 - 5.0
            ));
        } else {
            let angle = (end.1 - start.1).atan2(end.0 - start.0).to_degrees();
            self.put(&format!(
                "<path class=\"{tip}\" d=\"M0 0l-9 -4.5v9z\" transform=\"translate({} {}) rotate({angle:.1})\"/>",
                end.0, end.1
            ));
        }

        if !style.name.is_empty() {
            // Each row ends one arrow, so there is room just before the end.
            let back = (LANE as f64 / 2.3 / (end.0 - start.0).hypot(end.1 - start.1)).min(0.5);
            let x = end.0 + (start.0 - end.0) * back;
            let y = end.1 + (start.1 - end.1) * back - 3.0;
            let name = escaped(&style.name);
            self.put(&format!("<text class=\"{tip}\" x=\"{x:.0}\" y=\"{y:.0}\" text-anchor=\"middle\">{name}</text>"));
        }
    }

    /// A message that does not arrive: a dotted line that ends before the next lane.
    fn arrow_in_flight(&mut self, arrow: &Arrow, style: &MessageStyle) {
        let side = if arrow.to >= arrow.from { 1 } else { -1 };
        let [from, y] = [x(arrow.from), self.y(arrow.sent)];
        let end = from.saturating_add_signed(side * (LANE as isize * 3 / 4));
        let tone = style.sort % TONES;
        self.put(&format!("<path class=\"msg t{tone}\" d=\"M{from} {y}L{end} {}\" stroke-dasharray=\"1 3\"/>", y + 12));

        // The messages of one step to one side share a line, which has the name of the first.
        let mut flying = self.diagram.arrows.iter().filter(|other| other.ends.is_none() && other.sent == arrow.sent);
        let first = flying.find(|other| other.from == arrow.from && (other.to >= other.from) == (side > 0));
        if first == Some(arrow) && !style.name.is_empty() {
            self.text("faint", (from.midpoint(end), y + 20), "middle", &style.name);
        }
    }

    /// The late message: a thick line to the endnotes, which ends beside its receiver.
    fn late_arrow(&mut self, arrow: &Arrow, style: &MessageStyle) {
        let [from, top] = [x(arrow.from), self.y(arrow.sent)];
        let end = x(arrow.to).saturating_add_signed(if arrow.to > arrow.from { -24 } else { 24 });
        let bottom = self.y(self.rows() + 1);
        self.put(&format!(
            "<g class=\"warn\" stroke-width=\"2.6\"><path d=\"M{from} {top}L{end} {}\" stroke-dasharray=\"2 4\"/>\
             <circle cx=\"{end}\" cy=\"{bottom}\" r=\"5\"/></g>",
            bottom - 5
        ));
        self.text("warntip strong", (from.midpoint(end), top.midpoint(bottom)), "middle", &style.text);
    }

    /// An hourglass on the lane of each node that waits forever, with its label.
    fn waits(&mut self) {
        let y = self.y(self.rows() + 1);
        for wait in &self.annotations.waits {
            self.put(&mark("waits", x(wait.lane), y));
            self.text("warntip strong", (x(wait.lane), y + 22), "middle", &cut(&wait.label, LANE / LETTER));
        }
    }

    /// Whether the line from `start` to `end` comes too close to the mark in `row`.
    fn touches(&self, start: (f64, f64), end: (f64, f64), row: usize) -> bool {
        let Some(lane) = self.diagram.events.get(row - 1).and_then(|event| event.lane) else { return false };
        let dx = end.0 - start.0;
        let dy = end.1 - start.1;
        (dx * (self.y(row) as f64 - start.1) - dy * (x(lane) as f64 - start.0)).abs() < CLEARANCE * dx.hypot(dy)
    }

    /// An arrow from each sender of a forged message.
    fn lies(&mut self) {
        for (row, event) in (1..).zip(&self.diagram.events) {
            let Some((senders, to)) = self.annotations.forgers.get(&row).zip(event.lane) else { continue };
            for &from in senders {
                let arrow = Arrow { from, to, sent: row, ends: Some(row), kind: "forged", label: String::new() };
                self.arrow(&arrow, &MessageStyle { name: "forged".to_owned(), ..MessageStyle::default() });
                self.put(&mark("forged", x(from), self.y(row)));
            }
        }
    }

    /// The name of a log, and a box for each entry below it.
    fn log(&mut self, log: &ShownLog) {
        let x = x(log.lane);
        let mut y = self.y(log.row) + LINE + 3;
        let name = match (log.entries.len(), log.omitted) {
            (0, _) => format!("{} empty", log.name),
            (_, 0) => log.name.clone(),
            (_, omitted) => format!("{}: {omitted} more", log.name),
        };
        self.text("faint", (x, y), "middle", &name);

        for (text, number) in &log.entries {
            let tone = number % TONES;
            self.put(&format!("<path class=\"entry t{tone}\" d=\"M{} {}h88v14h-88z\"/>", x - 44, y + 4));
            y += LINE;
            self.text(&format!("flat toned t{tone}"), (x, y), "middle", text);
        }
    }

    fn event(&mut self, row: usize, event: &Event) {
        let Some(x) = event.lane.map(x) else { return };
        let y = self.y(row);

        // The receiver of a lie has done nothing wrong.
        let kind = if self.annotations.forgers.contains_key(&row) { "deliver" } else { event.kind };
        self.put(&mark(kind, x, y));
        if event.saves {
            self.put(&mark("save", x, y - 14));
        }
    }

    fn row_text(&mut self, row: usize, lines: &[TextLine]) {
        let y = self.y(row) + 4;
        if row <= self.rows() {
            self.text("faint mono", (34, y), "end", &row.to_string());
        }
        for (ix, (class, line)) in lines.iter().enumerate() {
            self.text(class, (labels_x(self.diagram), y + ix * LINE), "start", line);
        }
    }

    /// Explains the marks that occur, and that no row names. Returns the lower edge of the picture.
    fn legend(&mut self, width: usize) -> usize {
        let Diagram { events, arrows, .. } = self.diagram;
        let entries = [
            ("key", "key step", !self.annotations.key_rows.is_empty()),
            ("deliver", "delivery", !arrows.is_empty()),
            ("reply", "reply", self.annotations.messages.iter().any(|style| style.is_reply)),
            ("fly", "still in flight", arrows.iter().any(|arrow| arrow.ends.is_none())),
            ("forged", "Byzantine sender", !self.annotations.forgers.is_empty()),
            ("local", "local step", events.iter().any(|event| event.kind == "local")),
            ("choose", "choice", events.iter().any(|event| event.kind == "choose")),
            ("save", "save", events.iter().any(|event| event.saves)),
        ];

        let mut x = 24;
        let mut y = self.bottom() + 28;
        for (kind, words, _) in entries.into_iter().filter(|(.., occurs)| *occurs) {
            let room = words.len() * LETTER + 40;
            if x + room > width {
                x = 24;
                y += 22;
            }
            self.put(&mark(kind, x, y));
            self.text("faint", (x + 14, y + 4), "start", words);
            x += room;
        }
        y + 18
    }

    fn flag(&mut self, flag: &Flag, width: usize) {
        let y = self.y(flag.row);
        let (class, shape) = match flag.witness {
            true => ("warntip", "M0 -5.5l1.7 3.6 3.9.5-2.9 2.7.7 3.9L0 3.3l-3.4 1.9.7-3.9-2.9-2.7 3.9-.5z"),
            false => ("badtip", "M0 -7L7.5 6.5H-7.5z"),
        };
        self.put(&format!("<path class=\"{class}\" d=\"{shape}\" transform=\"translate(48 {y})\"/>"));
        // Stacks the flags of one row.
        let before =
            self.diagram.flags.iter().take_while(|other| *other != flag).filter(|other| other.row == flag.row).count();
        self.text(class, (width - 8, y + 4 + before * 12), "end", &flag.property);
    }

    fn back(&mut self) {
        let Some(to) = self.diagram.loop_to else { return };
        let top = self.y(to);
        let bottom = self.y(self.rows());
        self.put(&format!(
            "<path class=\"warn\" stroke-width=\"2\" d=\"M16 {bottom} h-2 q-8 0 -8 -8 V{} q0 -8 8 -8 h2\"/>\
             <path class=\"warntip\" d=\"M21 {top}l-8 -4.5v9z\"/>",
            top + 8
        ));
        self.text("faint mono", (4, bottom + 22), "start", "forever");
    }
}

/// The mark of a step at a lane.
fn mark(kind: &str, x: usize, y: usize) -> String {
    let at = format!("transform=\"translate({x} {y})\"");
    match kind {
        "timeout" => format!("<g {at}><circle class=\"node\" r=\"7\"/><path class=\"node\" d=\"M0 -4V0L3 2\"/></g>"),
        "local" => format!("<circle {at} class=\"node\" r=\"5\"/>"),
        "choose" => format!("<path {at} class=\"node\" d=\"M0 -7L7 0L0 7L-7 0z\"/>"),
        "crash" | "fault" | "lose-save" | "tear-save" => {
            format!(
                "<g {at}><rect class=\"badtip\" x=\"-8\" y=\"-8\" width=\"16\" height=\"16\" rx=\"3\"/><path class=\"node\" d=\"M-4 -4l8 8m0 -8l-8 8\"/></g>"
            )
        }
        "waits" => format!("<path {at} class=\"warntip\" d=\"M-6 -8h12L-6 8h12z\"/>"),
        "forged" => format!("<path {at} class=\"badtip\" d=\"M0 -8L8 0L0 8L-8 0z\"/>"),
        "save" => format!("<path {at} class=\"node\" d=\"M-4 -3h8v7h-8zm2 0v3h4v-3\"/>"),
        "key" => format!("<path {at} class=\"key\" d=\"M-9 -7h18v14h-18z\"/>"),
        "reply" => format!("<path {at} class=\"msg t0\" stroke-dasharray=\"6 3\" d=\"M-8 0h16\"/>"),
        "fly" => format!("<path {at} class=\"msg t0\" stroke-dasharray=\"1 3\" d=\"M-8 -3l16 6\"/>"),
        "failed-save" => format!("<path {at} class=\"badtip\" d=\"M-8 -6H8L0 8z\"/>"),
        "restart" | "resume" => format!("<path {at} class=\"dot\" d=\"M-5 -7L8 0L-5 7z\"/>"),
        "pause" => format!("<path {at} class=\"warntip\" d=\"M-6 -7h4v14h-4zM2 -7h4v14h-4z\"/>"),
        "drift" => format!("<path {at} class=\"warn\" stroke-width=\"2\" d=\"M-7 2q3.5 -7 7 0t7 0\"/>"),
        "corrupt" => format!("<path {at} class=\"warntip\" d=\"M0 -8L8 6H-8z\"/>"),
        _ => format!("<circle {at} class=\"dot\" r=\"5\"/>"),
    }
}

/// The lanes that are on another side of the partition than their left neighbour.
fn borders(sides: &[Vec<usize>], lanes: usize) -> impl Iterator<Item = usize> {
    let side = |lane: usize| sides.iter().position(|side| side.contains(&lane));
    (1..lanes).filter(move |lane| side(*lane) != side(lane - 1))
}
