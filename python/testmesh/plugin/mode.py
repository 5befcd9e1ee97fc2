"""Chooses between mirror mode and detect mode. Pure."""

from __future__ import annotations


class Fallback(Exception):
    """Mirror mode is impossible. The text completes "detect mode, because ..."."""
