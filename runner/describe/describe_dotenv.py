"""Parses .env files. The harness also uses this module, for the files that the steps of a workflow write."""
import re
from typing import Dict

VALUE_MAX = 8192  # characters of a variable
NAMES_MAX = 300  # variables that are read from one source
ROW = re.compile(r"""(?m)^[ \t]*(?:export[ \t]+)?([A-Za-z_][A-Za-z0-9_]*)[ \t]*="""
                 r"""(?:[ \t]*"((?:\\.|[^"\\]){0,%d})"|[ \t]*'([^']{0,%d})'|(.*))""" % (VALUE_MAX, VALUE_MAX))
ESCAPES = {"n": "\n", "t": "\t", '"': '"', "\\": "\\"}
REFERENCE = re.compile(r"\$\{(\w+)(?::?-([^{}]*))?\}")


def parse_dotenv(content: str) -> Dict[str, str]:
    """Returns the variables as python-dotenv reads them in an empty environment."""
    values: Dict[str, str] = {}
    for row in ROW.finditer(content):
        key, double, single, plain = row.groups()
        if double is not None:
            text = re.sub(r"\\(.)", lambda match: ESCAPES.get(match[1], match[0]), double)
        else:
            text = single if single is not None else re.split(r"\s#", plain)[0].strip()
        text = REFERENCE.sub(lambda match: values.get(match[1], match[2] or ""), text, 32)
        if len(text) <= VALUE_MAX and len(values) <= NAMES_MAX:
            values[key] = text
    return values
