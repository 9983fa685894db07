//! Proves that a condition on steps is true whenever both ends are equal.
//!
//! A condition that reads some fields does not see the steps that change only others. That is harmless only if it would
//! accept them, in every state and without a panic. A test on some states would not show that.
//!
//! The proof takes `.after` for `.before`. A value is then equal to itself, and any other test is tried with both results.

use std::collections::BTreeMap;

use quote::ToTokens;
use syn::{BinOp, Block, Expr, ExprMethodCall, Ident, Pat, Stmt, UnOp};

use super::{Fields, Words, is_in, matched};

/// Methods that do not panic.
const TOTAL: &str = "contains contains_key first get id is_empty is_none is_some is_up iter keys last len values";
/// Methods that are true of a value and itself.
const REFLEXIVE: &str = "ends_with is_subset is_superset starts_with";
/// The most tests whose results are tried in all combinations.
const TESTS_MAX: usize = 8;

/// `false` if there is no proof.
pub(crate) fn accepts_equal_ends(body: &Block, fields: &Fields) -> bool {
    let Words(words) = Words::of(body.to_token_stream());
    let ends = words.windows(2).filter(|pair| pair[0] == "." && is_in("before after", &pair[1]));
    // Other values may have fields with these names.
    ends.count() == fields.end_count() && is_always(true, &|case| case.block(body, &Scope::default()))
}

/// A value that is computed without a panic. Equal terms have equal values.
#[derive(Clone, PartialEq)]
enum Term {
    /// An argument, a constant or a literal.
    Given(String),
    /// The parameter of the closure at this depth.
    Item(usize),
    /// What is in this `Some`.
    Content(Box<Self>),
    /// A field, a method or an operator, and its operands.
    Applied(String, Vec<Self>),
}

#[derive(Clone, Default)]
struct Scope {
    variables: BTreeMap<Ident, Term>,
    /// The number of closures around it.
    depth: usize,
}

impl Scope {
    fn term(&self, expr: &Expr) -> Option<Term> {
        match expr {
            Expr::Paren(inner) => self.term(&inner.expr),
            Expr::Reference(inner) if inner.mutability.is_none() => self.term(&inner.expr),
            Expr::Lit(_) => Some(Term::Given(text(expr))),
            Expr::Path(path) => {
                let variable = path.path.get_ident().and_then(|name| self.variables.get(name));
                Some(variable.cloned().unwrap_or_else(|| Term::Given(text(expr))))
            }
            Expr::Field(field) if text(&field.member) == "after" => self.applied(".before", [&*field.base]),
            Expr::Field(field) => self.applied(&format!(".{}", text(&field.member)), [&*field.base]),
            Expr::Tuple(tuple) => self.applied("()", &tuple.elems),
            Expr::Call(call) if text(&call.func) == "Some" => Some(match self.term(call.args.first()?)? {
                Term::Content(option) => *option,
                other => Term::Applied("Some".to_owned(), vec![other]),
            }),
            Expr::MethodCall(call) if is_in("as_ref clone", &text(&call.method)) => self.term(&call.receiver),
            Expr::Call(call) if call.args.iter().any(is_end) => {
                self.applied(&format!("fn {}", text(&call.func)), &call.args)
            }
            Expr::MethodCall(call) if is_total(call) => {
                self.applied(&text(&call.method), [&*call.receiver].into_iter().chain(&call.args))
            }
            Expr::Macro(call) => {
                let (value, pattern, None) = matched(&call.mac)? else { return None };
                self.applied(&format!("matches {}", text(&pattern)), [&value])
            }
            _ => None,
        }
    }

    fn applied<'e>(&self, name: &str, operands: impl IntoIterator<Item = &'e Expr>) -> Option<Term> {
        Some(Term::Applied(name.to_owned(), operands.into_iter().map(|it| self.term(it)).collect::<Option<_>>()?))
    }

    fn bind(&mut self, pattern: &Pat, term: Term) -> Option<()> {
        match (pattern, term) {
            (Pat::Ident(named), term) if named.subpat.is_none() && named.mutability.is_none() => {
                self.variables.insert(named.ident.clone(), term);
                Some(())
            }
            (Pat::Tuple(tuple), Term::Applied(name, parts)) if name == "()" && parts.len() == tuple.elems.len() => {
                tuple.elems.iter().zip(parts).try_for_each(|(inner, part)| self.bind(inner, part))
            }
            _ => None,
        }
    }
}

/// Whether it is a node. A call with one may panic, but the condition then sees each change of that node.
fn is_end(expr: &Expr) -> bool {
    match expr {
        Expr::Reference(inner) => is_end(&inner.expr),
        Expr::Field(field) => is_in("before after", &text(&field.member)),
        _ => false,
    }
}

fn is_total(call: &ExprMethodCall) -> bool {
    is_in(TOTAL, &text(&call.method)) || is_end(&call.receiver) && call.turbofish.is_none()
}

fn text(code: &impl ToTokens) -> String {
    code.to_token_stream().to_string()
}

/// Whether a formula has this value in every case.
fn is_always(value: bool, formula: &dyn Fn(&mut Case) -> Option<bool>) -> bool {
    let mut case = Case { tests: Vec::new(), results: 0 };
    while case.results < 1 << case.tests.len() {
        if formula(&mut case) != Some(value) {
            return false;
        }
        case.results += 1;
    }
    true
}

/// One result for each test. Its methods return the value of some code, or `None` if they do not understand it.
struct Case {
    tests: Vec<Term>,
    /// A bit for each test.
    results: u32,
}

impl Case {
    fn test(&mut self, term: Term) -> Option<bool> {
        let ix = self.tests.iter().position(|known| *known == term).unwrap_or(self.tests.len());
        self.tests.extend((ix == self.tests.len()).then_some(term));
        (ix < TESTS_MAX).then(|| self.results & (1 << ix) != 0)
    }

    fn block(&mut self, block: &Block, scope: &Scope) -> Option<bool> {
        let (Stmt::Expr(last, None), others) = block.stmts.split_last()? else { return None };
        let mut scope = scope.clone();
        for statement in others {
            let Stmt::Local(local) = statement else { return None };
            let init = local.init.as_ref().filter(|init| init.diverge.is_none() && local.attrs.is_empty())?;
            scope.bind(&local.pat, scope.term(&init.expr)?)?;
        }
        self.value(last, &scope)
    }

    fn value(&mut self, expr: &Expr, scope: &Scope) -> Option<bool> {
        match expr {
            Expr::Lit(_) => text(expr).parse().ok(),
            Expr::Paren(inner) => self.value(&inner.expr, scope),
            Expr::Block(inner) => self.block(&inner.block, scope),
            Expr::Unary(inner) if matches!(inner.op, UnOp::Not(_)) => Some(!self.value(&inner.expr, scope)?),
            Expr::If(choice) => match self.value(&choice.cond, scope)? {
                true => self.block(&choice.then_branch, scope),
                false => self.value(&choice.else_branch.as_ref()?.1, scope),
            },
            Expr::Binary(both) => match both.op {
                BinOp::And(_) => Some(self.value(&both.left, scope)? && self.value(&both.right, scope)?),
                BinOp::Or(_) => Some(self.value(&both.left, scope)? || self.value(&both.right, scope)?),
                _ => self.comparison(scope.term(&both.left)?, &text(&both.op), scope.term(&both.right)?),
            },
            Expr::MethodCall(call) if !is_total(call) => predicate(call, scope),
            Expr::MethodCall(call) if call.method == "is_none" && !is_end(&call.receiver) => {
                Some(!self.test(scope.applied("is_some", [&*call.receiver])?)?)
            }
            _ => self.test(scope.term(expr)?),
        }
    }

    fn comparison(&mut self, left: Term, operator: &str, right: Term) -> Option<bool> {
        match operator {
            "!=" => Some(!self.comparison(left, "==", right)?),
            _ if !is_in("== <= >= < >", operator) => None,
            _ if left == right => Some(operator.ends_with('=')),
            _ => self.test(Term::Applied(operator.to_owned(), vec![left, right])),
        }
    }
}

/// The value of a method that compares two values, or that tests each item with a closure.
fn predicate(call: &ExprMethodCall, scope: &Scope) -> Option<bool> {
    let name = text(&call.method);
    let receiver = scope.term(&call.receiver)?;
    let argument = call.args.first().filter(|_| call.args.len() == 1)?;
    let Expr::Closure(closure) = argument else {
        return (is_in(REFLEXIVE, &name) && scope.term(argument)? == receiver).then_some(true);
    };
    let item = match name.as_str() {
        "all" | "any" => Term::Item(scope.depth),
        "is_none_or" | "is_some_and" => Term::Content(Box::new(receiver)),
        _ => return None,
    };
    let mut inner = Scope { depth: scope.depth + 1, ..scope.clone() };
    inner.bind(closure.inputs.first()?, item)?;
    let without_items = is_in("all is_none_or", &name);
    is_always(without_items, &|case| case.value(&closure.body, &inner)).then_some(without_items)
}
