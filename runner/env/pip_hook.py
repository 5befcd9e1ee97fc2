"""Makes pip fail when an index answers a request for a project page with an error.

pip logs such an error at debug level only, and continues as if the package did not exist. This file is pip's
sitecustomize module, so it also reaches the pip that installs build requirements. `pip --log` is no alternative: it
removes the output of failed builds from the console. blame.c knows the message.
"""
import logging
import os
import re
import sys

FAILED = re.compile(r"Could not fetch URL (https?://\S+?)(?: \(from \S+\))?: (.*) - skipping", re.DOTALL)


def strip_url(url: str) -> str:
    """The URL without credentials and without a final slash."""
    return re.sub(r"://[^/]*@", "://", url).rstrip("/")


def means_absent(url: str, reason: str) -> bool:
    """Object stores answer 403 for a missing package. From an index with a password, 403 is a refusal."""
    additional = [strip_url(index) for index in os.environ.get("PIP_EXTRA_INDEX_URL", "").split()
                  if not re.search(r"://[^/]*@", index)]
    return reason.startswith("404 ") or (reason.startswith("403 ") and strip_url(url).rpartition("/")[0] in additional)


def exit_on_index_error(record: logging.LogRecord) -> bool:
    found = FAILED.match(record.getMessage())
    if found and not means_absent(*found.groups()):
        print("ERROR: The index failed for %s: %s" % found.groups(), file=sys.stderr, flush=True)
        os._exit(1)
    return True


collector = logging.getLogger("pip._internal.index.collector")
collector.setLevel(logging.DEBUG)
collector.addFilter(exit_on_index_error)
