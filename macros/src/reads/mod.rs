//! The fields that a condition reads.
//!
//! A condition is evaluated once for each distinct value of what it reads, so reading two fields is much faster than
//! reading whole nodes. A macro sees no types, so `fields` follows the syntax, and gives up at what it does not know.
//! The compiler verifies the result: the condition gets structs that have only those fields. One with `calls` needs the
//! role's own struct, and rests on `fields` alone.
//!
//! A condition on steps also needs the proof of `stutter`.

mod calls;
mod fields;
mod pairs;
mod stutter;

use proc_macro2::{Delimiter, TokenStream, TokenTree};
use syn::parse::ParseStream;
use syn::{Expr, Ident, Macro, Pat, Token};

pub(crate) use self::calls::Call;
pub(crate) use self::fields::{Fields, Shape};
pub(crate) use self::pairs::with_pairs;
pub(crate) use self::stutter::accepts_equal_ends;

fn is_in(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|listed| listed == word)
}

/// The value, the pattern and the guard of a `matches!`.
fn matched(call: &Macro) -> Option<(Expr, Pat, Option<Expr>)> {
    let parts = |input: ParseStream<'_>| {
        let value = input.parse()?;
        input.parse::<Token![,]>()?;
        let pattern = Pat::parse_multi_with_leading_vert(input)?;
        let guard = input.parse::<Option<Token![if]>>()?.map(|_| input.parse()).transpose()?;
        input.parse::<Option<Token![,]>>()?;
        Ok((value, pattern, guard))
    };
    call.parse_body_with(parts).ok().filter(|_| call.path.is_ident("matches"))
}

/// The tokens of a condition, without their nesting.
pub(crate) struct Words(Vec<String>);

impl Words {
    pub(crate) fn of(condition: TokenStream) -> Self {
        let mut words = Self(Vec::new());
        words.add(condition);
        words
    }

    fn add(&mut self, tokens: TokenStream) {
        for token in tokens {
            let TokenTree::Group(group) = token else {
                self.0.push(token.to_string());
                continue;
            };
            let [open, close] = match group.delimiter() {
                Delimiter::Parenthesis | Delimiter::None => ["(", ")"],
                Delimiter::Bracket => ["[", "]"],
                Delimiter::Brace => ["{", "}"],
            };
            self.0.push(open.to_owned());
            self.add(group.stream());
            self.0.push(close.to_owned());
        }
    }

    pub(crate) fn names(&self, ident: &Ident) -> bool {
        self.0.iter().any(|word| ident == word)
    }

    /// Like [`names`](Self::names), but also within a format string.
    pub(crate) fn may_name(&self, ident: &Ident) -> bool {
        self.names(ident)
            || self.0.iter().any(|word| ["}", ":", " "].iter().any(|end| word.contains(&format!("{{{ident}{end}"))))
    }

    /// The fields and methods that directly follow a variable: `commits` of `history.commits.len()`.
    pub(crate) fn members_of(&self, variable: &str) -> Vec<String> {
        let uses = self.0.windows(3).filter(|words| words[0] == variable && words[1] == ".");
        uses.map(|words| words[2].clone()).collect()
    }

    /// Whether `name` occurs as a variable, and each time before a `.` or a `[`.
    pub(crate) fn only_dereferences(&self, name: &str) -> bool {
        let places = (0..self.0.len()).filter(|ix| self.0[*ix] == name && (*ix == 0 || self.0[ix - 1] != "."));
        let mut places = places.peekable();
        places.peek().is_some() && places.all(|ix| self.0.get(ix + 1).is_some_and(|next| next == "." || next == "["))
    }
}

#[cfg(test)]
mod tests {
    use quote::format_ident;

    use super::*;

    fn follow(condition: &str, shape: fn(Ident) -> Shape) -> (syn::Block, Option<Fields>) {
        let body = syn::parse_str(&format!("{{ {condition} }}")).unwrap();
        let fields = Fields::of(&body, vec![(format_ident!("node"), shape(format_ident!("node")).many())]);
        (body, fields)
    }

    fn is_proved(test: &str) -> bool {
        let (body, fields) = follow(&format!("node.iter().all(|n| {test})"), Shape::Change);
        accepts_equal_ends(&body, &fields.expect(test))
    }

    #[test]
    fn each_spelling_reads_its_one_field() {
        for condition in [
            "node.iter().filter(|n| n.x && n.is_up()).count() <= majority(params.y)",
            "node.iter().all(|n| matches!(n.x, Mode::Leader { y, .. } if y == n.id()))",
            "node.iter().filter_map(|n| n.x).all(|n| node.iter().any(|a| a.x.is_some_and(|(_, w)| w == n.y)))",
            "node.iter().enumerate().all(|(i, a)| node[..i].iter().zip(0..).all(|(b, j)| i == j || agree(&a.x, &b.x)))",
            "let up: Vec<_> = node.iter().filter(|n| n.is_up()).collect(); up.windows(2).all(|w| w[0].x.fits(w[1].x))",
            "quorate::short::pairs(node.iter().filter(|n| n.x > 0)).all(|(a, b)| a.x != b.x)",
            "for n in node { if let Some(y) = n.x { return y.is_good(); } } true",
            r#"let n = node.iter().find(|n| n.x > 1)?; Some(Evidence::new(format!("{name} {:?}", n.id())))"#,
        ] {
            let fields = follow(condition, Shape::Node).1.expect(condition);
            let mut names = Vec::from_iter(fields.of_role(&format_ident!("node")).map(Ident::to_string));
            names.dedup();
            assert_eq!(names, ["x"], "{condition}");
        }
    }

    #[test]
    fn a_call_with_one_node_and_fixed_arguments_is_read_as_its_result() {
        for (condition, label) in [
            ("node.iter().any(|n| n.is_leader())", "is_leader()"),
            ("node.iter().any(|n| Node::leads(protocol, n))", "leads(protocol)"),
            ("(0..3).any(|i| node[i].leads())", "leads()"),
            ("node.iter().any(leads)", "leads()"),
            ("node[0].has(Mode::Up, params.x + 1)", "has(Mode::Up,params.x+1)"),
        ] {
            let calls = follow(condition, Shape::Node).1.expect(condition).take_calls(&format_ident!("node"));
            assert_eq!(Vec::from_iter(calls.iter().map(Call::label)), [label]);
        }
    }

    #[test]
    fn comparisons_and_calls_with_variables_need_whole_nodes() {
        for condition in [
            "node.iter().all(|a| node.iter().all(|b| agree(a, b)))",
            "(0..3).all(|params| node[0].has(params))",
            "if let Some(leads) = TEST { node.iter().any(leads) } else { true }",
            "let (leads, _) = tests(); leads(&node[0])",
            "fn leads(_: &Node) -> bool { true } leads(&node[0])",
            "node.iter().any(|n| n.clone().x)",
            "agree(node)",
            "quorate::short::pairs(node).all(|(a, b)| a == b)",
            "let rest = 1..; agree(&node[rest])",
            "node[0].term > 1 || node[0] == node[1]",
            "node.iter().all(|a| node.iter().all(|b| a.term > 1 || a != b))",
            "node[1..].contains(&node[0])",
            "match node.first() { Some(n) if leads(n, n.x) => true, _ => false }",
            "let first: &Alias = &node[0]; first.x",
            r#"node.iter().all(|n| format!("{n:?}").is_empty())"#,
        ] {
            assert!(follow(condition, Shape::Node).1.is_none(), "{condition}");
        }
    }

    #[test]
    fn the_usual_conditions_on_steps_accept_equal_ends() {
        for test in [
            "n.after.x >= n.before.x",
            "n.before.x.is_none() || n.after.x == n.before.x",
            "n.before.x.is_none_or(|v| n.after.x == Some(v))",
            "!(n.before.x && !n.after.x) && n.after.log.starts_with(&n.before.log)",
            "{ let (b, a) = (&n.before, &n.after); if b.x != Mode::Done { true } else { a.x == Mode::Done } }",
            "n.after.x == n.before.x || follows(n.after.x - 1, n.before.x)",
        ] {
            assert!(is_proved(test), "{test}");
        }
    }

    #[test]
    fn a_condition_that_fails_on_some_equal_ends_has_no_proof() {
        for test in [
            "n.after.x > n.before.x",
            "n.before.x != 3",
            "n.after.x >= n.before.y",
            "!n.before.x || !n.after.y || !n.after.z",
            "n.after.x.after == n.before.x.before",
            "n.after.x - 1 == 0 || n.after.x == n.before.x",
            "node.iter().all(|m| m.after.x >= n.before.x)",
            "{ let x = n.before.x; node.iter().all(|n| n.after.x == x) }",
            "n.before.x.is_some_and(|v| n.after.x == Some(v))",
        ] {
            assert!(!is_proved(test), "{test}");
        }
    }
}
