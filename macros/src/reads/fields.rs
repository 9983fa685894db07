//! Follows the nodes through a condition, and collects the fields that it takes from them.
//!
//! A node may pass through variables, patterns, tuples, `pairs` and the adapters of iterators. It may end in a [`Call`].
//! Anywhere else it *escapes*, for example into a comparison, and the methods here return `None`.

use quote::ToTokens;
use syn::parse::{ParseStream, Parser};
use syn::punctuated::Punctuated;
use syn::{Block, Expr, ExprCall, ExprMethodCall, Ident, Macro, Member, Pat, Stmt, Token};

use super::pairs::is_pairs;
use super::{Call, Words, is_in, matched};

/// Methods that return some of their receiver's items.
const SELECTING: &str = "as_ref as_slice by_ref clone cloned collect copied first get into_iter iter last next nth peekable \
    rev skip step_by take to_vec";
/// Methods that return some of their receiver's items, and pass each item to a closure.
const FILTERING: &str = "filter find max_by_key min_by_key rfind skip_while take_while";
/// Methods with such a closure, whose result has no item.
const TESTING: &str = "all any for_each is_none_or is_some_and is_sorted_by_key position rposition sort_by_key";
/// Macros whose arguments are expressions.
const MACROS: &str = "assert assert_eq assert_ne format panic unreachable vec";

/// Where a value has nodes. References do not count.
#[derive(Clone, PartialEq)]
pub(crate) enum Shape {
    Plain,
    /// A node of this role.
    Node(Ident),
    /// A node of this role at both ends of a step.
    Change(Ident),
    /// A slice, an iterator or an `Option`.
    Many(Box<Self>),
    Tuple(Vec<Self>),
}

impl Shape {
    pub(crate) fn many(self) -> Self {
        if self == Self::Plain { self } else { Self::Many(Box::new(self)) }
    }

    fn tuple(parts: Vec<Self>) -> Self {
        if parts.iter().all(|part| *part == Self::Plain) { Self::Plain } else { Self::Tuple(parts) }
    }

    fn plain(self) -> Option<Self> {
        (self == Self::Plain).then_some(self)
    }

    fn item(&self) -> Option<Self> {
        if let Self::Many(item) = self { Some((**item).clone()) } else { self.clone().plain() }
    }
}

/// What a condition takes from its nodes.
pub(crate) struct Fields {
    /// The variables in scope, the innermost last.
    variables: Vec<(Ident, Shape)>,
    /// Roles, each with a field.
    taken: Vec<(Ident, Ident)>,
    calls: Vec<(Ident, Call)>,
    /// The expressions that were taken for the index of one node.
    indices: Vec<Expr>,
    end_count: usize,
}

impl Fields {
    /// `None` if a node escapes.
    pub(crate) fn of(body: &Block, roles: Vec<(Ident, Shape)>) -> Option<Self> {
        let mut fields =
            Self { variables: roles, taken: Vec::new(), calls: Vec::new(), indices: Vec::new(), end_count: 0 };
        fields.block(body)?.plain()?;
        let words = Words::of(body.to_token_stream());
        let are_nodes = fields.indices.iter().all(|index| is_number(index, &words));
        fields.calls.iter().all(|(_, call)| are_nodes && call.is_movable(&words)).then_some(fields)
    }

    /// Removes the calls on the nodes of a role, and returns each once.
    pub(crate) fn take_calls(&mut self, role: &Ident) -> Vec<Call> {
        let mut texts = std::collections::BTreeSet::new();
        let calls = self.calls.extract_if(.., |(own, _)| own == role).map(|(_, call)| call);
        calls.filter(|call| texts.insert(call.on(role).to_string())).collect()
    }

    pub(crate) fn of_role(&self, role: &Ident) -> impl Iterator<Item = &Ident> {
        self.taken.iter().filter(move |(own, _)| own == role).map(|(_, field)| field)
    }

    /// How often it takes `.before` or `.after` of a node.
    pub(super) fn end_count(&self) -> usize {
        self.end_count
    }

    fn variable(&self, name: &Ident) -> Shape {
        self.variables.iter().rfind(|(own, _)| own == name).map_or(Shape::Plain, |(_, shape)| shape.clone())
    }

    fn may_have_node(&self, code: &impl ToTokens) -> bool {
        let words = Words::of(code.to_token_stream());
        self.variables.iter().any(|(name, _)| words.may_name(name) && self.variable(name) != Shape::Plain)
    }

    fn scoped(&mut self, follow: impl FnOnce(&mut Self) -> Option<Shape>) -> Option<Shape> {
        let outer_count = self.variables.len();
        let shape = follow(self);
        self.variables.truncate(outer_count);
        shape
    }

    fn block(&mut self, block: &Block) -> Option<Shape> {
        self.scoped(|this| block.stmts.iter().try_fold(Shape::Plain, |_, statement| this.statement(statement)))
    }

    fn statement(&mut self, statement: &Stmt) -> Option<Shape> {
        match statement {
            Stmt::Local(local) => {
                let shape = local.init.as_ref().map_or(Some(Shape::Plain), |init| self.expression(&init.expr))?;
                self.plain(local.init.iter().flat_map(|init| &init.diverge).map(|(_, otherwise)| &**otherwise))?;
                self.bind(&local.pat, &shape).map(|()| Shape::Plain)
            }
            Stmt::Expr(expr, None) => self.expression(expr),
            Stmt::Expr(expr, Some(_)) => self.plain([expr]),
            Stmt::Macro(call) if self.may_have_node(call) => self.macro_call(&call.mac),
            other => (!self.may_have_node(other)).then_some(Shape::Plain),
        }
    }

    /// Follows expressions whose values must have no nodes.
    fn plain<'e>(&mut self, all: impl IntoIterator<Item = &'e Expr>) -> Option<Shape> {
        all.into_iter().try_fold(Shape::Plain, |_, expr| self.expression(expr)?.plain())
    }

    fn expression(&mut self, expr: &Expr) -> Option<Shape> {
        match expr {
            _ if !self.may_have_node(expr) => Some(Shape::Plain),
            Expr::Path(path) => Some(path.path.get_ident().map_or(Shape::Plain, |name| self.variable(name))),
            Expr::Paren(inner) => self.expression(&inner.expr),
            Expr::Group(inner) => self.expression(&inner.expr),
            Expr::Reference(inner) => self.expression(&inner.expr),
            Expr::Try(inner) => self.expression(&inner.expr)?.item(),
            Expr::Block(inner) => self.block(&inner.block),
            Expr::Field(field) => self.expression(&field.base).and_then(|base| self.field(base, &field.member)),
            Expr::Index(index) => {
                self.plain([&*index.index])?;
                let list = self.expression(&index.expr)?;
                if list == Shape::Plain || matches!(*index.index, Expr::Range(_)) {
                    return Some(list);
                }
                self.indices.push((*index.index).clone());
                list.item()
            }
            Expr::Tuple(tuple) => {
                tuple.elems.iter().map(|it| self.expression(it)).collect::<Option<_>>().map(Shape::tuple)
            }
            Expr::MethodCall(call) => self.method(call),
            Expr::Macro(call) => self.macro_call(&call.mac),
            Expr::Closure(closure) => self.closure(expr, &vec![Shape::Plain; closure.inputs.len()])?.plain(),
            Expr::Let(test) => {
                self.expression(&test.expr).and_then(|it| self.bind(&test.pat, &it)).map(|()| Shape::Plain)
            }
            Expr::If(choice) => {
                self.scoped(|this| this.plain([&*choice.cond]).and_then(|_| this.block(&choice.then_branch)))?
                    .plain()?;
                self.plain(choice.else_branch.iter().map(|(_, otherwise)| &**otherwise))
            }
            Expr::Match(choice) => {
                let shape = self.expression(&choice.expr)?;
                choice.arms.iter().try_fold(Shape::Plain, |_, arm| {
                    self.scoped(|this| this.bind(&arm.pat, &shape).and_then(|()| this.plain([&*arm.body])))
                })
            }
            Expr::ForLoop(each) => {
                let item = self.expression(&each.expr)?.item()?;
                self.scoped(|this| this.bind(&each.pat, &item).and_then(|()| this.block(&each.body)))
            }
            Expr::While(each) => self.scoped(|this| this.plain([&*each.cond]).and_then(|_| this.block(&each.body))),
            Expr::Array(array) => self.plain(&array.elems),
            Expr::Assign(both) => self.plain([&*both.left, &*both.right]),
            Expr::Binary(both) => self.plain([&*both.left, &*both.right]),
            Expr::Call(call) => self.function(call),
            Expr::Cast(inner) => self.plain([&*inner.expr]),
            Expr::Range(range) => self.plain(range.start.as_deref().into_iter().chain(range.end.as_deref())),
            Expr::Return(inner) => self.plain(inner.expr.as_deref()),
            Expr::Struct(new) => self.plain(new.fields.iter().map(|field| &field.expr).chain(new.rest.as_deref())),
            Expr::Unary(inner) => self.plain([&*inner.expr]),
            _ => None,
        }
    }

    fn field(&mut self, base: Shape, member: &Member) -> Option<Shape> {
        match (base, member) {
            (Shape::Node(role), Member::Named(field)) => {
                self.taken.push((role, field.clone()));
                Some(Shape::Plain)
            }
            (Shape::Change(role), _) => {
                self.end_count += 1;
                Some(Shape::Node(role))
            }
            (Shape::Tuple(parts), Member::Unnamed(place)) => parts.get(place.index as usize).cloned(),
            (base, _) => base.plain(),
        }
    }

    fn function(&mut self, call: &ExprCall) -> Option<Shape> {
        if let [items] = Vec::from_iter(&call.args)[..]
            && !self.variables.iter().any(|(name, _)| name == "pairs")
            && is_pairs(&call.func)
        {
            let item = self.expression(items)?.item()?;
            return Some(Shape::tuple(vec![item.clone(), item]).many());
        }

        self.plain([&*call.func])?;
        let mut role = None;
        let mut arguments = Vec::new();
        for argument in &call.args {
            match self.expression(argument)? {
                Shape::Plain => arguments.push(Some(argument.clone())),
                Shape::Node(own) if role.is_none() => {
                    role = Some(own);
                    arguments.push(None);
                }
                _ => return None,
            }
        }
        self.calls.extend(role.map(|role| (role, Call::Function((*call.func).clone(), arguments))));
        Some(Shape::Plain)
    }

    fn method(&mut self, call: &ExprMethodCall) -> Option<Shape> {
        let receiver = self.expression(&call.receiver)?;
        let name = call.method.to_string();
        if let Shape::Node(role) = receiver {
            self.calls.extend((!is_in("id is_up", &name)).then(|| (role, Call::Method(call.clone()))));
            return self.plain(&call.args);
        }
        let item = receiver.item()?;
        let own = std::slice::from_ref(&item);
        match (name.as_str(), &Vec::from_iter(&call.args)[..]) {
            ("map", [function]) => Some(self.closure(function, own)?.many()),
            ("and_then" | "filter_map" | "find_map" | "flat_map", [function]) => self.closure(function, own),
            ("zip", [other]) => Some(Shape::tuple(vec![item, self.expression(other)?.item()?]).many()),
            _ if receiver == Shape::Plain => self.plain(&call.args),
            _ if !call.turbofish.iter().all(|types| types.args.iter().all(is_list)) => None,
            ("chain", [other]) => self.expression(other).filter(|other| *other == receiver),
            ("enumerate", []) => Some(Shape::tuple(vec![Shape::Plain, item]).many()),
            ("chunks" | "windows", _) => self.plain(&call.args).map(|_| receiver.many()),
            ("expect" | "unwrap", _) => self.plain(&call.args).map(|_| item),
            ("count" | "is_empty" | "is_none" | "is_some" | "len", []) => Some(Shape::Plain),
            ("fold", [first, function]) => {
                self.plain([*first]).and_then(|sum| self.closure(function, &[sum, item]))?.plain()
            }
            ("map_or", [default, function]) => {
                self.plain([*default]).and_then(|_| self.closure(function, own))?.plain()
            }
            (_, [function]) if is_in(TESTING, &name) => self.closure(function, own)?.plain(),
            (_, [function]) if is_in(FILTERING, &name) => self.closure(function, own)?.plain().map(|_| receiver),
            ("get", [Expr::Range(_)]) => None,
            ("get", [index]) => {
                self.indices.push((*index).clone());
                self.plain([*index]).map(|_| receiver)
            }
            _ if is_in(SELECTING, &name) => self.plain(&call.args).map(|_| receiver),
            _ => None,
        }
    }

    /// The result of a function for these arguments.
    fn closure(&mut self, function: &Expr, arguments: &[Shape]) -> Option<Shape> {
        let Expr::Closure(closure) = function else {
            if let [Shape::Node(role)] = arguments {
                self.calls.push((role.clone(), Call::Passed(function.clone())));
                return self.plain([function]);
            }
            return Shape::tuple(arguments.to_vec()).plain().and_then(|_| self.plain([function]));
        };
        let result = self.scoped(|this| {
            closure.inputs.iter().zip(arguments).try_for_each(|(pattern, shape)| this.bind(pattern, shape))?;
            this.expression(&closure.body)
        })?;
        if matches!(closure.output, syn::ReturnType::Default) { Some(result) } else { result.plain() }
    }

    fn macro_call(&mut self, call: &Macro) -> Option<Shape> {
        if let Some((value, pattern, guard)) = matched(call) {
            let shape = self.expression(&value)?;
            return self.scoped(|this| this.bind(&pattern, &shape).and_then(|()| this.plain(&guard)));
        }
        is_in(MACROS, &call.path.get_ident()?.to_string()).then_some(())?;
        let list = |input: ParseStream<'_>| Punctuated::<Expr, Token![,]>::parse_terminated(input);
        self.plain(&list.parse2(call.tokens.clone()).ok()?)
    }

    /// Adds the variables of a pattern.
    fn bind(&mut self, pattern: &Pat, shape: &Shape) -> Option<()> {
        match (pattern, shape) {
            (Pat::Ident(named), _) if named.subpat.is_none() || *shape == Shape::Plain => {
                // `None` is no variable.
                self.variables.extend((named.ident != "None").then(|| (named.ident.clone(), shape.clone())));
                named.subpat.iter().try_for_each(|(_, inner)| self.bind(inner, shape))
            }
            (Pat::Guard(guarded), _) => {
                self.bind(&guarded.pat, shape).and_then(|()| self.plain([&*guarded.guard])).map(drop)
            }
            (Pat::Paren(inner), _) => self.bind(&inner.pat, shape),
            (Pat::Reference(inner), _) => self.bind(&inner.pat, shape),
            (Pat::Type(typed), _) if *shape == Shape::Plain || is_list(&typed.ty) => self.bind(&typed.pat, shape),
            (Pat::Tuple(tuple), Shape::Tuple(parts)) if tuple.elems.len() == parts.len() => {
                tuple.elems.iter().zip(parts).try_for_each(|(inner, part)| self.bind(inner, part))
            }
            (Pat::Tuple(tuple), Shape::Plain) => tuple.elems.iter().try_for_each(|inner| self.bind(inner, shape)),
            (Pat::Slice(list), _) => list.elems.iter().try_for_each(|inner| self.bind(inner, &shape.item()?)),
            (Pat::TupleStruct(some), _) => some.elems.iter().try_for_each(|inner| self.bind(inner, &shape.item()?)),
            (Pat::Struct(record), Shape::Plain) => record.fields.iter().try_for_each(|it| self.bind(&it.pat, shape)),
            (Pat::Or(cases), Shape::Plain) => cases.cases.iter().try_for_each(|inner| self.bind(inner, shape)),
            (Pat::Wild(_) | Pat::Rest(_), _) | (Pat::Lit(_) | Pat::Path(_) | Pat::Range(_), Shape::Plain) => Some(()),
            _ => None,
        }
    }
}

/// Whether an index is no range. With a range, what looks like a call on a node would be one on a slice.
fn is_number(index: &Expr, Words(body): &Words) -> bool {
    let text = index.to_token_stream().to_string();
    match index {
        Expr::Lit(_) | Expr::Binary(_) | Expr::Cast(_) => true,
        // The variable of a loop over numbers.
        Expr::Path(_) => {
            let is_list = |pair: &[String]| pair[1] == "[" && is_in("{ ( , ! & | ; in", &pair[0]);
            text.starts_with(char::is_lowercase)
                && body.windows(2).any(|pair| pair == [".", "."])
                && !body.windows(2).any(|pair| pair[0] == "let" || is_list(pair))
        }
        _ => false,
    }
}

/// Whether a type is `Vec<_>`, which fits any view of a node.
fn is_list(ty: &impl ToTokens) -> bool {
    Words::of(ty.to_token_stream()).0 == ["Vec", "<", "_", ">"]
}
