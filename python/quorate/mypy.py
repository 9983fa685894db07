"""A plugin that lets mypy check the calls and fields of nodes: `plugins = ["quorate.mypy"]`.

`Server.one()` is a `Ref[Server]`. It has the methods of `Server`, and each result can be awaited. Python has no type
for that, so without the plugin any attribute of a `Ref` passes.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from mypy import errorcodes
from mypy.nodes import SYMBOL_FUNCBASE_TYPES, Decorator, TypeInfo
from mypy.plugin import AttributeContext, MethodContext, Plugin
from mypy.subtypes import find_member
from mypy.types import CallableType, Instance, Type, TypeVarType, get_proper_type

from ._context import suggestion

_NODE, _REF = "quorate._nodes.Node", "quorate._nodes.Ref"
_REPLY, _STORE = "quorate._types.Reply", "quorate.stores._node.Store"


def _role(reference: Type) -> Instance | None:
    """None if the role is unknown, as that of `self.sender` is."""
    reference = get_proper_type(reference)
    role = get_proper_type(reference.args[0]) if isinstance(reference, Instance) else None
    role = get_proper_type(role.upper_bound) if isinstance(role, TypeVarType) else role
    is_known = isinstance(role, Instance) and role.type.fullname not in (_NODE, _STORE)
    return role if isinstance(role, Instance) and is_known and role.type.has_base(_NODE) else None


def _is_handler(role: TypeInfo, name: str) -> bool:
    """The methods of the library's stores have the right types already."""
    owner, member = role.get_containing_type_info(name), role[name].node
    is_method = (
        isinstance(member, SYMBOL_FUNCBASE_TYPES) or isinstance(member, Decorator) and not member.var.is_property
    )
    return is_method and owner is not None and not owner.fullname.startswith("quorate.")


class _Nodes(Plugin):
    def get_attribute_hook(self, fullname: str) -> Callable[[AttributeContext], Type] | None:
        owner, _, name = fullname.rpartition(".")
        return partial(self._member, name) if owner == _REF else None

    def get_method_hook(self, fullname: str) -> Callable[[MethodContext], Type] | None:
        return self._added if fullname.endswith((".one", ".many")) else None

    def _instance(self, fullname: str, argument: Type) -> Instance:
        symbol = self.lookup_fully_qualified(fullname)
        assert symbol is not None and isinstance(symbol.node, TypeInfo)
        return Instance(symbol.node, [argument])

    def _member(self, name: str, context: AttributeContext) -> Type:
        role = _role(context.type)
        if role is None or name in self._instance(_REF, role).type.names:
            return context.default_attr_type
        member = get_proper_type(find_member(name, role, role))
        if member is None:
            near = suggestion(name, [it for base in role.type.mro for it in base.names if it[0] != "_"])
            problem = f'"{role.type.name}" has no handler or field "{name}"{near}'
            context.api.fail(problem, context.context, code=errorcodes.ATTR_DEFINED)
            return context.default_attr_type
        if not isinstance(member, CallableType) or not role.type.get(name) or not _is_handler(role.type, name):
            return member
        result = get_proper_type(member.ret_type)
        is_coroutine = isinstance(result, Instance) and result.type.fullname == "typing.Coroutine"
        value = result.args[2] if isinstance(result, Instance) and is_coroutine else result
        return member.copy_modified(ret_type=self._instance(_REPLY, value))

    def _added(self, context: MethodContext) -> Type:
        """A store has the type of its class for other type checkers. Here the methods of a subclass need a `Ref`."""
        added = get_proper_type(context.default_return_type)
        if isinstance(added, Instance) and added.type.fullname == "builtins.list":
            return added.copy_modified(args=[self._reference(added.args[0])])
        return self._reference(added)

    def _reference(self, node: Type) -> Type:
        store = get_proper_type(node)
        return self._instance(_REF, store) if isinstance(store, Instance) and store.type.has_base(_STORE) else node


def plugin(version: str) -> type[Plugin]:
    """The entry point for mypy."""
    return _Nodes
