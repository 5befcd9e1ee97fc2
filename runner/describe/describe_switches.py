"""Finds the environment variables that only switch the code to another branch, so that describe_variables.py does not
guess values for them.

A variable is a switch if the code is ready for its absence wherever it uses the value, directly or through a name
that it was assigned to. In doubt a variable is no switch."""
import ast
from typing import Dict, Iterable, Iterator, List, Set, Tuple

from describe_environ import DEFAULT, IMPLIED, RAISES, Code, bindings, last_name, read_fields, find_reads


def find_switches(code: Code, names: Set[str]) -> Set[str]:
    fields = {field.name for field in read_fields(code)} if names else set()
    return {name for name in names if name.upper() not in fields and Variable(code, name).is_switch()}


def may_abort(lines: Iterable[ast.AST]) -> bool:
    """Whether the statements contain a `raise`, or mention exit() or fail()."""
    return any(isinstance(part, ast.Raise) or last_name(part) in ("exit", "fail")
               for line in lines for part in ast.walk(line))


def assigned_names(lines: Iterable[ast.AST]) -> Set[str]:
    return {name for line in lines for name, _ in bindings(line)}


def negates(node: ast.AST) -> bool:
    """Whether a step of a condition is true if its operand is absent: `not x`, `x is None`, `x != "on"`."""
    if not isinstance(node, ast.Compare):
        return isinstance(node, ast.UnaryOp)
    other = node.comparators[0]
    is_empty = isinstance(other, ast.Constant) and not other.value
    return is_empty != isinstance(node.ops[0], (ast.IsNot, ast.NotEq, ast.NotIn))


class Variable:
    """The uses of one environment variable. `kinds` says for each read how it behaves if the variable is not set, and
    `uses` has the syntax nodes at which the value is used."""

    def __init__(self, code: Code, name: str) -> None:
        self.code = code
        self.parents: Dict[ast.AST, ast.AST] = {}
        words = [name, *(call for call, implied in IMPLIED.items() if implied == name)]
        self.kinds = {node: read.kind for node in self.load_nodes(words) if not isinstance(node, ast.If)
                      for read in find_reads([node]) if read.name == name}
        self.uses = {use for read in self.kinds for use in self.find_uses(read)}

    def is_switch(self) -> bool:
        return bool(self.uses) and all(self.kinds.get(use) == DEFAULT or self.is_tested(use) or self.is_guarded(use)
                                       for use in self.uses)

    def load_nodes(self, words: List[str]) -> List[ast.AST]:
        """Returns the syntax nodes of the files that contain one of the `words`, and records their parents."""
        nodes = list(self.code.nodes(words))
        self.parents.update((child, node) for node in nodes for child in ast.iter_child_nodes(node))
        return nodes

    def walk_up(self, node: ast.AST) -> Iterator[Tuple[ast.AST, ast.AST]]:
        """Yields (node, parent) for `node` and each of its ancestors below the module."""
        while node in self.parents:
            yield node, self.parents[node]
            node = self.parents[node]

    def find_uses(self, read: ast.AST) -> List[ast.AST]:
        """Returns the uses of the name that a read is assigned to, or else the read itself."""
        holders = assigned_names([self.parents[read]])
        if not holders or self.kinds[read] in (RAISES, DEFAULT):
            return [read]
        is_local = not any(isinstance(target, ast.Attribute) for target in ast.iter_child_nodes(self.parents[read]))
        functions = [parent for _, parent in self.walk_up(read)
                     if isinstance(parent, (ast.FunctionDef, ast.AsyncFunctionDef))]
        scope = ast.walk(functions[0]) if functions and is_local else self.load_nodes(list(holders))
        return [node for node in scope if isinstance(node, (ast.Name, ast.Attribute)) and
                isinstance(node.ctx, ast.Load) and last_name(node) in holders] or [read]

    def is_tested(self, use: ast.AST) -> bool:
        """Whether the use only tests the value, and the code can continue if the variable is not set."""
        if self.kinds.get(use) == RAISES:
            return False
        is_negated, is_optional = negates(use), isinstance(use, ast.Compare)
        for node, parent in self.walk_up(use):
            if isinstance(parent, ast.BoolOp):
                is_optional |= isinstance(parent.op, ast.Or) and node is not parent.values[-1]
            elif isinstance(parent, ast.UnaryOp) or isinstance(parent, ast.Compare) and node is parent.left or \
                    isinstance(parent, ast.Call) and last_name(parent.func) == "bool":
                is_negated, is_optional = is_negated != negates(parent), True
            elif isinstance(parent, ast.If):
                absent, present = (parent.body, parent.orelse) if is_negated else (parent.orelse, parent.body)
                only_warns = not present and all(isinstance(line, ast.Expr) for line in absent)
                only_repairs = not absent and last_name(use) in assigned_names(present)
                return not (may_abort(absent) or only_warns or only_repairs)
            else:
                break
        is_choice = isinstance(parent, ast.IfExp) and node is parent.test
        return is_choice or is_optional and not isinstance(parent, ast.Assert)

    def tests_variable(self, node: ast.AST) -> bool:
        return isinstance(node, (ast.If, ast.IfExp)) and \
            any(part in self.uses and self.is_tested(part) for part in ast.walk(node.test))

    def is_guarded(self, use: ast.AST) -> bool:
        """Whether a condition or a handler has dealt with the absence before the use."""
        for node, parent in self.walk_up(use):
            if self.tests_variable(parent):
                return True
            lines = getattr(parent, "body", None)
            if not isinstance(lines, list) or node not in lines:
                continue
            if any(last_name(handler.type) == "KeyError" and not may_abort(handler.body)
                   for handler in getattr(parent, "handlers", ())):
                return True
            for line in filter(self.tests_variable, lines[:lines.index(node)]):
                if isinstance(line.body[-1], ast.Return) or last_name(use) in assigned_names(line.body + line.orelse):
                    return True
        return False
