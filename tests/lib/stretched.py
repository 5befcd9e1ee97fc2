"""Seeds for fuzzers in which one word is very long. A short run never grows an input enough to overflow a buffer."""
from __future__ import annotations

import os
import random
import re
from typing import Iterable

LENGTHS = (300, 5000, 65000)
WORDS_MAX = 12  # of one seed
WORD = re.compile(rb"[A-Za-z0-9_]{2,}")


def write(seeds: Iterable[str], folder: str) -> None:
    """Writes the variants of each file into `folder`. The choice of words depends only on the file."""
    for number, path in enumerate(sorted(seeds)):
        with open(path, "rb") as file:
            data = file.read()
        words = list(WORD.finditer(data))
        for word in random.Random(data).sample(words, min(len(words), WORDS_MAX)):
            for length in LENGTHS:
                with open(os.path.join(folder, f"{number}-{word.start()}-{length}"), "wb") as file:
                    file.write(data[:word.start()] + (word[0] * length)[:length] + data[word.end():])
