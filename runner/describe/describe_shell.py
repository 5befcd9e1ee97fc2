"""Parses a bash script into a tree that says which commands need the results of others, for describe_steps.py.

An expression of a workflow must have no whitespace or quotes in it. The parser raises ValueError for a script that it
does not understand.
"""
import re
from typing import Iterator, List, Optional, Tuple

DEPTH_MAX = 12
SPACE = re.compile(r"(?:[ \t\r]|\\\n)*(?:#.*)?")
KEYWORD = re.compile(r"(?:if|while|until|for|case|function|!|\{|\[\[)(?=\s)|\(\(?|[\w-]+ *\(\)")
LIST_END = re.compile(r"(?:then|elif|else|fi|do|done|esac|\})(?![^\s;&|)<>])|\)|;;&?|;&|\Z")
REDIRECTION = re.compile(r"\d?(<<<|<<-?|>>|>\||[<>]&|[<>](?!\())|&(>>?)")
VARIABLE = re.compile(r"\$(?:\{[#!]?([A-Za-z_]\w*)(:?[-=+])?|([A-Za-z_]\w*))")
# The keywords that may follow each list of a compound command.
NEXT = {"if": ("then",), "elif": ("then",), "then": ("elif", "else", "fi"), "else": ("fi",), "while": ("do",),
        "until": ("do",), "do": ("done",), "{": ("}",), "(": (")",)}


class Node:
    """A word or a command. A command's `kind` is "" for a simple one, or its first keyword or operator."""

    def __init__(self, kind: str, start: int) -> None:
        self.kind, self.start, self.end = kind, start, start
        self.text = ""                                   # of a test, or of a word without its quotes
        self.uses: List[Tuple[str, bool]] = []           # variables, and whether each has a default
        self.words: List[Node] = []
        self.redirections: List[Tuple[str, Node]] = []   # the word of a here-document is its content
        self.needs: List[Node] = []  # the commands of a pipe, a substitution or a condition
        self.body: List[Node] = []   # the other commands in it

    def list_inputs(self) -> List["Node"]:
        return [*self.words, *(word for _, word in self.redirections), *self.needs]

    def walk(self) -> Iterator["Node"]:
        yield self
        for each in self.list_inputs() + self.body:
            yield from each.walk()


class Parser:
    def __init__(self, script: str, depth: int = 0) -> None:
        self.script, self.at, self.depth = script, 0, depth
        self.documents: List[Node] = []  # here-documents that start on the next line

    def take(self, pattern: "str | re.Pattern[str]") -> Optional["re.Match[str]"]:
        """Skips whitespace, and then the `pattern` if it is there."""
        space = SPACE.match(self.script, self.at)
        self.at = space.end() if space else self.at
        found = re.compile(pattern).match(self.script, self.at)
        self.at = found.end() if found else self.at
        return found

    def skip_lines(self) -> None:
        while self.take("\n"):
            for word in self.documents:
                end = re.compile(r"(?m)^\t*%s$|\Z" % re.escape(word.text)).search(self.script, self.at)
                assert end
                is_quoted, word.text = word.end - word.start > len(word.text), self.script[self.at:end.start()]
                if not is_quoted:
                    Parser(word.text, self.depth).scan(word, "", is_quoted=True)
                self.at = end.end()
            self.documents = []

    def scan(self, word: Node, stops: str, is_quoted: bool = False) -> None:
        """Adds the variables and substitutions up to one of the characters `stops` to the `word`."""
        while self.at < len(self.script):
            letter, pair = self.script[self.at], self.script[self.at:self.at + 2]
            if pair == "$(" or pair in ("<(", ">(", "=(") and not is_quoted:  # An array counts as a command.
                self.at += 1
                word.needs.append(self.read_compound())
                continue
            if letter in stops:
                return
            name = VARIABLE.match(self.script, self.at)
            word.uses += [(name[1] or name[3], bool(name[2]))] if name else []
            self.at += 2 if letter == "\\" else 1
            if pair == "$'" and not is_quoted:
                self.expect(r"(?s)'(\\.|[^'\\])*'")
            elif letter == "`" or letter == "'" and not is_quoted:
                start, self.at = self.at, self.script.index(letter, self.at) + 1
                word.needs += parse(self.script[start:self.at - 1], self.depth + 1) if letter == "`" else []
            elif letter == '"' and not is_quoted:
                self.scan(word, '"', is_quoted=True)
                self.at += 1

    def read_word(self) -> Optional[Node]:
        self.take("")
        word = Node("word", self.at)
        self.scan(word, " \t\r\n;&|()<>")
        word.end, word.text = self.at, re.sub(r"""["']""", "", self.script[word.start:self.at])
        return word if word.end > word.start else None

    def read_rest(self, node: Node) -> Node:
        """Reads words and redirections."""
        while True:
            node.end = self.at
            operator, word = self.take(REDIRECTION), self.read_word()
            if not word:
                return node
            if not operator:
                node.words.append(word)
                continue
            node.redirections.append((operator[1] or operator[2], word))
            self.documents += [word] * (operator[1] in ("<<", "<<-"))

    def expect(self, pattern: "str | re.Pattern[str]") -> str:
        found = self.take(pattern)
        if not found or self.depth > DEPTH_MAX:
            raise ValueError("not a script")
        return found[0]

    def read_compound(self) -> Node:
        start, key = self.at, self.expect(KEYWORD)
        node = Node(key, start)
        self.depth += 1
        if key == "!":
            node.needs = [self.read_command()]
        elif key in ("[[", "(("):
            node.text = self.expect(r"(?s)(?:(?![<>]\().)*?\s\]\]" if key == "[[" else r"(?s).*?\)\)+")
            Parser(node.text, self.depth).scan(node, "", is_quoted=True)
        elif key == "for":
            self.read_rest(node)
            self.take(";")
            self.skip_lines()
            key = self.expect(r"do\b")
        elif key == "case":
            node.words = list(filter(None, [self.read_word()]))
            self.expect(r"in\b")
            self.skip_lines()
            while not self.take(r"esac\b"):
                self.expect(r"\(?[^()`\n]+\)")
                node.body += self.read_list()
                self.take(";;&?|;&")
                self.skip_lines()
        elif key not in NEXT:
            node.kind = "function"
            self.take(r"[\w-]+ *(\(\))?")
            self.skip_lines()
            self.read_command()
        while key in NEXT:
            (node.needs if NEXT[key][0] in ("then", "do") else node.body).extend(self.read_list())
            key = self.expect("|".join(map(re.escape, NEXT[key])))
        self.depth -= 1
        return node

    def read_command(self) -> Node:
        self.take("")
        node = self.read_rest(self.read_compound() if KEYWORD.match(self.script, self.at) else Node("", self.at))
        if node.end == node.start:
            raise ValueError("not a script")
        return node

    def read_joined(self, kind: str) -> Node:
        """Reads a pipe for the `kind` "|", or else a chain of pipes. Returns a single command as it is."""
        parts = []
        while True:
            parts.append(self.read_command() if kind == "|" else self.read_joined("|"))
            if not self.take(r"\|(?!\|)&?" if kind == "|" else r"&&|\|\|"):
                break
            self.skip_lines()
        node = Node(kind, parts[0].start)
        node.end = parts[-1].end
        (node.needs if kind == "|" else node.body).extend(parts)
        return node if parts[1:] else parts[0]

    def read_list(self) -> List[Node]:
        found: List[Node] = []
        while True:
            self.skip_lines()
            if LIST_END.match(self.script, self.at):
                return found
            found.append(self.read_joined("&&"))
            self.take(";(?![;&])|&")


def parse(script: str, depth: int = 0) -> List[Node]:
    parser = Parser(script, depth)
    found = parser.read_list()
    parser.expect(r"\Z")
    return found
