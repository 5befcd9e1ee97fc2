import time

while True:
    time.sleep(0.01)


def test_never_seen():
    assert True
