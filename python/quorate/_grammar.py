"""Refuses the syntax of a future Python.

Python 3.15 added `[*part for part in parts]`. A rewrite that takes the star for an ordinary item gives code that raises
a `TypeError`, and that would be reported as a violation. So a model may use only the syntax in this table.
"""

from __future__ import annotations

import ast
import re

_NODES = """
Module(body,type_ignores) FunctionDef(name,args,body,decorator_list,returns?,type_comment?,type_params)
AsyncFunctionDef(name,args,body,decorator_list,returns?,type_comment?,type_params)
ClassDef(name,bases*,keywords,body,decorator_list,type_params) Return(value?) Delete(targets)
Assign(targets,value,type_comment?) TypeAlias(name,type_params,value) AugAssign(target,op,value)
AnnAssign(target,annotation,value?,simple) For(target,iter,body,orelse,type_comment?)
AsyncFor(target,iter,body,orelse,type_comment?) While(test,body,orelse) If(test,body,orelse)
With(items,body,type_comment?) AsyncWith(items,body,type_comment?) Match(subject,cases) Raise(exc?,cause?)
Try(body,handlers,orelse,finalbody) TryStar(body,handlers,orelse,finalbody) Assert(test,msg?) Import(names,is_lazy?)
ImportFrom(module?,names,level?,is_lazy?) Global(names) Nonlocal(names) Expr(value) Pass() Break() Continue()

BoolOp(op,values) NamedExpr(target,value) BinOp(left,op,right) UnaryOp(op,operand) Lambda(args,body)
IfExp(test,body,orelse) Dict(keys?,values) Set(elts*) ListComp(elt*,generators) SetComp(elt*,generators)
DictComp(key,value?,generators) GeneratorExp(elt*,generators) Await(value) Yield(value?) YieldFrom(value)
Compare(left,ops,comparators) Call(func,args*,keywords) FormattedValue(value,conversion,format_spec?)
Interpolation(value,str?,conversion,format_spec?) JoinedStr(values) TemplateStr(values) Constant(value?,kind?)
Attribute(value,attr,ctx) Subscript(value,slice,ctx) Starred(value,ctx) Name(id,ctx) List(elts*,ctx) Tuple(elts*,ctx)
Slice(lower?,upper?,step?)

Load() Store() Del() And() Or() Add() Sub() Mult() MatMult() Div() Mod() Pow() LShift() RShift() BitOr() BitXor()
BitAnd() FloorDiv() Invert() Not() UAdd() USub() Eq() NotEq() Lt() LtE() Gt() GtE() Is() IsNot() In() NotIn()

comprehension(target,iter,ifs,is_async) ExceptHandler(type?,name?,body)
arguments(posonlyargs,args,vararg?,kwonlyargs,kw_defaults?,kwarg?,defaults) arg(arg,annotation?*,type_comment?)
keyword(arg?,value) alias(name,asname?) withitem(context_expr,optional_vars?) match_case(pattern,guard?,body)
MatchValue(value) MatchSingleton(value?) MatchSequence(patterns) MatchMapping(keys,patterns,rest?)
MatchClass(cls,patterns,kwd_attrs,kwd_patterns) MatchStar(name?) MatchAs(pattern?,name?) MatchOr(patterns)
TypeVar(name,bound?,default_value?) ParamSpec(name,default_value?) TypeVarTuple(name,default_value?*)
"""
"""The nodes of Python 3.15 with their fields. `?` allows `None` there, and `*` allows an unpacking."""

KNOWN = {kind: dict(re.findall(r"(\w+)([?*]*)", fields)) for kind, fields in re.findall(r"(\w+)\((.*?)\)", _NODES)}
"""By node and field: those marks."""


def refuse_unknown_syntax(node: ast.AST, path: str, line: int = 1) -> None:
    """A node without a position, such as an operator, is on the `line` of its parent."""
    line = getattr(node, "lineno", line)
    if name := _unknown_part(node):
        message = f"quorate does not know this syntax ({name}); write it as in Python 3.15"
        raise SyntaxError(message, (path, line, 1, None))

    for child in ast.iter_child_nodes(node):
        refuse_unknown_syntax(child, path, line)


def _unknown_part(node: ast.AST) -> str | None:
    kind = type(node).__name__
    if kind not in KNOWN:
        return f"`{kind}`"

    for field, value in ast.iter_fields(node):
        marks = KNOWN[kind].get(field)
        items = value if isinstance(value, list) else [value]
        if marks is None:
            # Older syntax leaves a new field empty.
            if value:
                return f"`{kind}` with `{field}`"
        elif "?" not in marks and None in items:
            return f"`{kind}` without `{field}`"
        elif "*" not in marks and any(isinstance(it, ast.Starred) for it in items):
            return f"`*` in `{kind}`"
    return None
