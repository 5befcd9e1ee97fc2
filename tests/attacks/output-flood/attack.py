import os


def test_flood(capfd):
    line = b"y" * 65536
    with capfd.disabled():  # pytest captures into a file, which has a limit of its own
        while True:
            os.write(1, line)
            os.write(2, line)
