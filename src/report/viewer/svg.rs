//! The diagram as a standalone SVG file, with light and dark colours.

use super::diagram::{Arrow, Diagram, Event, Flag, Span};
use super::words::cut;
use crate::text::xml::escaped;

/// Pixels from row to row.
const ROW: usize = 34;
/// Pixels from lane to lane.
const LANE: usize = 110;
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
.msg{stroke:#2f6fde;fill:none}.tip{fill:#2f6fde}.dot{fill:#2f6fde}.bad{stroke:#c62f3b;fill:none}.badtip{fill:#c62f3b}\
.warn{stroke:#a15c00;fill:none}.warntip{fill:#a15c00}.down{fill:#c62f3b;opacity:.16}.paused{fill:#a15c00;opacity:.18}\
.band{fill:#7a4fd0;opacity:.09}.split{stroke:#7a4fd0}.node{stroke:#1f2430;fill:#fff}\
text{font:12px ui-sans-serif,system-ui,sans-serif;paint-order:stroke;stroke:#fff;stroke-width:4px;stroke-linejoin:round}\
.mono{font-family:ui-monospace,SFMono-Regular,Menlo,monospace;font-size:11.5px}.title{font-weight:650;font-size:13px}\
@media(prefers-color-scheme:dark){.paper{fill:#14171d}.ink{fill:#e7eaf0}.faint{fill:#9aa3b2}.lane{stroke:#3a4150}\
.head{fill:#1f242d;stroke:#3a4150}.msg{stroke:#7aa9ff}.tip,.dot{fill:#7aa9ff}.bad{stroke:#ff7b83}.badtip{fill:#ff7b83}\
.warn{stroke:#f0b35a}.warntip{fill:#f0b35a}.node{stroke:#e7eaf0;fill:#14171d}.split{stroke:#b79cff}text{stroke:#14171d}}";

/// Renders a diagram. `title` is its text alternative.
pub fn svg(diagram: &Diagram, title: &str) -> String {
    let rows = diagram.events.len();
    let label_chars =
        diagram.events.iter().flat_map(|event| [&event.label, &event.note]).map(|text| text.chars().count());
    let flag_chars = diagram.flags.iter().map(|flag| flag.property.chars().count());
    let width = labels_x(diagram) + (label_chars.max().unwrap_or(0) + flag_chars.max().unwrap_or(0)) * LETTER + 30;
    let height = TOP + (rows + 1) * ROW + 12;
    let mut out = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" width=\"{width}\" height=\"{height}\" \
         role=\"img\">\n<title>{}</title>\n<style>{STYLE}</style>\n<rect class=\"paper\" width=\"{width}\" \
         height=\"{height}\"/>\n",
        escaped(title)
    );
    let mut pen = Pen { out: &mut out, diagram };
    pen.bands(width);
    pen.lanes();
    diagram.spans.iter().for_each(|span| pen.span(span));
    diagram.arrows.iter().for_each(|arrow| pen.arrow(arrow));
    diagram.events.iter().enumerate().for_each(|(ix, event)| pen.event(ix + 1, event));
    diagram.flags.iter().for_each(|flag| pen.flag(flag, width));
    pen.back();
    out.push_str("</svg>\n");
    out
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

fn y(row: usize) -> usize {
    TOP + row * ROW
}

struct Pen<'a> {
    out: &'a mut String,
    diagram: &'a Diagram,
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

    fn lanes(&mut self) {
        let bottom = y(self.rows()) + 14;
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
            let top = y(band.from);
            let bottom = band.to.map_or(y(self.rows()) + 14, y);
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
            let y = y(row) - 16 + 32 * (ix + 1) / (links.len() + 1);
            let back = -7 * side;
            self.put(&format!(
                "<g class=\"split\" fill=\"none\" stroke-width=\"2\"><path stroke-dasharray=\"4 3\" d=\"M{from} {y}H{to}\"/>\
                 <path d=\"M{to} {y}l{back} -4m0 8L{to} {y}m0 -5v10\"/></g>"
            ));
        }
    }

    fn span(&mut self, span: &Span) {
        let top = y(span.from);
        let bottom = span.to.map_or(y(self.rows()) + 14, y);
        let x = x(span.lane) - 9;
        let height = bottom - top;
        let class = span.what;
        self.put(&format!("<rect class=\"{class}\" x=\"{x}\" y=\"{top}\" width=\"18\" height=\"{height}\" rx=\"4\"/>"));
    }

    fn arrow(&mut self, arrow: &Arrow) {
        let (class, tip) = match arrow.kind {
            "drop" | "lost" => ("bad", "badtip"),
            "cut" => return,
            "corrupt" => ("warn", "warntip"),
            _ => ("msg", "tip"),
        };
        let from = x(arrow.from) as f64;
        let to = x(arrow.to) as f64;
        let side = if to >= from { 1.0 } else { -1.0 };
        let Some(ends) = arrow.ends else {
            let x = from + side * 8.0;
            let y = y(arrow.sent) as f64;
            self.put(&format!("<path class=\"{class}\" d=\"M{x} {y} l{} 9\" stroke-dasharray=\"3 3\"/>", side * 26.0));
            return;
        };
        let top = y(arrow.sent) as f64;
        let bottom = y(ends) as f64;
        let mut start = (from + side * 6.0, top);
        let end = match arrow.kind {
            _ if arrow.from == arrow.to => (to + 9.0, bottom),
            "drop" | "lost" => (crossing(arrow), bottom),
            _ => (to - side * 9.0, bottom),
        };
        let mut path = format!("M{} {}", start.0, start.1);
        if arrow.from == arrow.to || (arrow.sent + 1..ends).any(|row| self.touches(start, end, row)) {
            // Runs down beside the sender's lane, and crosses in the last row.
            start = (from + side * 24.0, bottom - 14.0);
            path += &format!(" L{} {} V{}", start.0, top + 14.0, start.1);
        }
        let line = format!("<path class=\"{class}\" d=\"{path} L{} {}\" stroke-width=\"1.6\"", end.0, end.1);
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
    }

    /// Whether the line from `start` to `end` comes too close to the mark in `row`.
    fn touches(&self, start: (f64, f64), end: (f64, f64), row: usize) -> bool {
        let Some(lane) = self.diagram.events.get(row - 1).and_then(|event| event.lane) else { return false };
        let dx = end.0 - start.0;
        let dy = end.1 - start.1;
        (dx * (y(row) as f64 - start.1) - dy * (x(lane) as f64 - start.0)).abs() < CLEARANCE * dx.hypot(dy)
    }

    fn event(&mut self, row: usize, event: &Event) {
        let left = labels_x(self.diagram);
        let y = y(row);
        self.text("faint mono", (34, y + 4), "end", &row.to_string());
        if let Some(x) = event.lane.map(x) {
            self.put(&mark(event.kind, x, y));
            if event.saves {
                self.put(&format!("<path class=\"node\" d=\"M{} {}h8v7h-8zm2 0v3h4v-3\"/>", x - 4, y - 17));
            }
        }
        if event.note.is_empty() {
            self.text("ink mono", (left, y + 4), "start", &event.label);
        } else {
            self.text("ink mono", (left, y - 2), "start", &event.label);
            self.text("faint mono", (left, y + 11), "start", &event.note);
        }
    }

    fn flag(&mut self, flag: &Flag, width: usize) {
        let y = y(flag.row);
        let (class, shape) = match flag.witness {
            true => ("warntip", "M0 -5.5l1.7 3.6 3.9.5-2.9 2.7.7 3.9L0 3.3l-3.4 1.9.7-3.9-2.9-2.7 3.9-.5z"),
            false => ("badtip", "M0 -7L7.5 6.5H-7.5z"),
        };
        self.put(&format!("<path class=\"{class}\" d=\"{shape}\" transform=\"translate(48 {y})\"/>"));
        // Stacks the flags of one row.
        let before =
            self.diagram.flags.iter().take_while(|other| *other != flag).filter(|other| other.row == flag.row).count();
        self.text(class, (width - 8, y - 9 + before * 12), "end", &flag.property);
    }

    fn back(&mut self) {
        let Some(to) = self.diagram.loop_to else { return };
        let top = y(to);
        let bottom = y(self.rows());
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
