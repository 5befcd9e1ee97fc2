"""A person's rooms on the page of stress tests: the programs are there again in any browser."""
from __future__ import annotations

import json

import pytest
from browser import WAIT_MS, Browser, log_in
from node import Node

pytestmark = pytest.mark.ci

PASSWORD = "a long enough password 7"


def test_a_room_keeps_the_programs(chromium: Browser, own_node: Node) -> None:
    expect = pytest.importorskip("playwright.sync_api").expect
    account = {"username": "ana", "email": "ana@example.org", "password": PASSWORD}
    assert own_node.request("POST", "/users/create", json.dumps(account)).status == 200
    page = chromium.open(f"http://{own_node.address}/stress-test")
    page.get_by_role("button", name="Log in").click()
    log_in(page, "not her password", "ana")
    page.get_by_text("Wrong name or password.").wait_for()
    chromium.complaints = []  # the browser notes the 401
    log_in(page, PASSWORD, "ana")
    room = page.get_by_label("Room")
    room.wait_for()
    assert page.evaluate("document.cookie") == ""
    for name, source in (("", "print(1)\n"), ("exam", "print(2)\n")):
        room.fill(name)
        room.blur()
        page.get_by_label("Tested program", exact=True).fill(source)
        with page.expect_response(lambda answer: "/rooms/update" in answer.url and answer.ok):
            page.get_by_label("Tested program", exact=True).blur()
    other = chromium.open(f"http://{own_node.address}/stress-test")  # another browser
    other.get_by_role("button", name="Log in").click()
    log_in(other, PASSWORD, "ana")
    room = other.get_by_label("Room")
    room.wait_for()
    tested = other.get_by_label("Tested program", exact=True)
    for name, source in (("exam", "print(2)\n"), ("", "print(1)\n")):
        room.fill(name)
        room.blur()
        expect(tested).to_have_value(source, timeout=WAIT_MS)
    chromium.check_quiet()
