from conftest import call
from grids import with_holes


def test_a_fresh_node_has_done_nothing(one_node):
    assert call(one_node, "/stats")["all"] == {"solved": 0, "validations": 0}


def test_validations_rise(one_node):
    call(one_node, "/solve", {"sudoku": with_holes(2)})
    assert call(one_node, "/stats")["all"]["validations"] >= 41


def test_an_unknown_path_has_a_json_answer(one_node):
    # Fails: urlopen raises for a 404, which the author of this suite did not expect.
    assert call(one_node, "/nothing") == {"error": "no such path"}
