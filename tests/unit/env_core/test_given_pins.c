#include "proto/base/mem.h"
#include "runner/env/given_pins.h"
#include "runner/env/graph.h"
#include "runner/env/requirements.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

/* The instructor names loom and constrains dye. The student has added scarf and shawl. */
#define GRAPH                                                                                      \
    "loom yarn\nloom dye\nyarn wool\nwool yarn\nscarf wool\nshawl loom\npytest pluggy\n"           \
    ".loom loom\n.Yarn yarn\n.wool wool\n.dye dye\n.scarf scarf\n.shawl shawl\n.pluggy pluggy\n"
#define SET  "dye==2\nloom==2\npluggy==2\npytest==2\nwool==2\nyarn==2\n"
#define PINS "dye==1\nloom==1\npluggy==1\npytest==1\nscarf==1\nwool==1\nyarn<2 ; os_name == \"a\"\n"
#define YARN "yarn<2 ; os_name == \"a\"\n"

static const struct given_set set = {
    .lists = {"loom\n", "dye<9\n", ""}, .versions = SET, .missing = "", .needless = "", .lost = ""};

static void a_pin_counts_if_the_code_needs_its_package(void **unused)
{
    (void)unused;
    static const struct {
        const char *imports, *given_imports, *pins, *held;
    } cases[] = {
        {"", "", "", ""},
        {"loom\ndye\npluggy\nunknown\nyarn\n", "", "", ""},
        {"shawl\n", "", "", ""},
        {"Yarn\n", "", YARN "wool==1\n", "pluggy==2\npytest==2\n"},
        {"scarf\n", "loom\n", "wool==1\n" YARN, "loom==2\npluggy==2\npytest==2\n"},
        {"Yarn\n", "Yarn\n", "wool==1\n", "pluggy==2\npytest==2\nyarn==2\n"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        owned_given_join base = {0};
        owned_given_join pinned = {0};
        owned_buf pins = BUF_INIT;
        owned_buf held = BUF_INIT;
        given_set_join(&set, (struct given_lists){"scarf\nshawl\n", "", ""}, &base);
        const struct given_uses uses = {GRAPH, cases[i].imports, cases[i].given_imports, PINS};
        assert_int_equal(given_pins_join(&set, &(struct given_base){&base, SET, ""}, &uses, &pinned,
                                         &pins, &held),
                         *cases[i].pins != '\0');
        assert_string_equal(buf_str(&pins), cases[i].pins);
        assert_string_equal(buf_str(&held), cases[i].held);
    }
}

static void only_the_pins_may_be_dropped(void **unused)
{
    (void)unused;
    struct given_set later = set;
    later.lost = "pluggy==2";
    owned_given_join base = {0};
    owned_given_join pinned = {0};
    owned_buf pins = BUF_INIT;
    owned_buf held = BUF_INIT;
    given_set_join(&later, (struct given_lists){"gone\nscarf\nwool[a]==1\n", "", ""}, &base);
    const struct given_uses uses = {GRAPH, "scarf\n", "", buf_str(&base.ignored)};
    assert_false(given_pins_join(&later, &(struct given_base){&base, "wool==1\n", ""}, &uses,
                                 &pinned, &pins, &held));
    assert_true(given_pins_join(&later, &(struct given_base){&base, SET, "gone\n"}, &uses, &pinned,
                                &pins, &held));
    assert_string_equal(buf_str(&pinned.requirements),
                        "loom==2\nloom\nscarf\nwool[a]\ndye\npytest\nwool\nyarn\n");
    assert_string_equal(buf_str(&pinned.constraints), "dye<9\npytest==2\nwool==1\n");
    assert_string_equal(
        buf_str(&pinned.fixed),
        "loom==2\nloom\nscarf\nwool[a]\ndye\npytest\nwool\nyarn\ndye<9\npytest==2\n");
    assert_null(strstr(buf_str(&pinned.preferred), "pluggy"));
}

static void the_note_quotes_ten_pins_and_imported_ones_first(void **unused)
{
    (void)unused;
    struct given_uses uses = {GRAPH, "Yarn\n", "", "a==1\nb==1\nc==1\nd==1\ne==1\nf==1\n" PINS};
    owned_buf note = BUF_INIT;
    given_pins_note_ignored(&uses, "a==1\n", "wool==1\n" YARN, "", &note);
    assert_non_null(strstr(buf_str(&note), ": b==1, c==1, d==1, e==1, f==1, dye==1, loom==1, "
                                           "pluggy==1, pytest==1, scarf==1\n"));
    given_pins_note_ignored(&uses, "", YARN, "yarn<2 ; os_name == \"a\" # constraint\n", &note);
    assert_non_null(strstr(buf_str(&note), ": yarn<2, a==1, "));
    assert_non_null(strstr(buf_str(&note), ", pluggy==1 and 3 more\n"));
}

static void a_range_that_holds_is_no_ignored_pin(void **unused)
{
    (void)unused;
    static const char *const met[] = {"a>=2", "a<10,>2.9", "a==2.10", "a==2.*",    "a~=2.3",
                                      "a!=3", "a<=2.10.0", "a!=1.*",  "b==1.0rc1", "a>1 ; b"};
    static const char *const unmet[] = {"a>2.10", "a<2.10.0", "a<3,>=2.11", "a==2.1.*", "a~=2.3.0",
                                        "a~=1.3", "a!=2.*",   "a>=3rc1",    "b>=1",     "c>=0"};
    for (size_t i = 0; i < sizeof met / sizeof *met; i++) {
        assert_true(requirements_is_met("ab==0\na==2.10.0\nb==1.0rc1\n", met[i]));
        assert_false(requirements_is_met("ab==0\na==2.10.0\nb==1.0rc1\n", unmet[i]));
    }
}

/* The expected values are those of Python's `packaging`. */
static void versions_compare_as_in_pep_440(void **unused)
{
    (void)unused;
    static const struct {
        const char *version, *met, *unmet;
    } rows[] = {
        {"2.9.0.post0", ">=2.8,>=2.9,>2.8,<3,~=2.8,==2.9.*,!=2.9,==2.9-0,==2.9.REV",
         ">2.9,<=2.9,==2.9,>2.9.post0,<2.9.post0"},
        {"2.0rc1", ">=1,>2b3,<2rc2,<=2,==2.*,==v2-C.1,!=2,<2.post1", "<2,>=2,~=2.0,>2rc1"},
        {"2.0.dev3", "<2a0,>2.dev2,>1.9,<2.dev4", "<2,>=2a0.dev0,>2.dev3"},
        {"2.0.post1.dev0", ">2.post0,>=2,>2rc1", ">2,<2.post1,>=2.post1"},
        {"2.1.0+cpu.01", "==2.1,<=2.1,>=2,==2.1+CPU-1,!=2.1+cpu,===2.1.0+cpu.01",
         ">2.1,!=2.1,==2.1+cu118,===2.1.0"},
        {"1!1.0", ">2024.1,==1!1.*,~=1!1.0", "==1.0,==1.*,<3"},
        {"2.10", ">=1rc1,~=2.3.post1,==2.10.0.*,===2.10", "~=2.3.0rc1,===2.10.0,==2.10+cpu"},
        {"2004d", "==2004d", ">=1,!=1"},
    };
    for (size_t i = 0; i < countof(rows); i++) {
        owned_mem char *versions = mem_printf("a==%s\n", rows[i].version);
        owned_mem char *met = mem_printf("a%s", rows[i].met);
        owned_mem char *unmet = mem_strdup(rows[i].unmet);
        if (!requirements_is_met(versions, met))
            fail_msg("%s does not meet %s", rows[i].version, met);
        for (char *rest = unmet; rest;) {
            owned_mem char *line = mem_printf("a%s", strsep(&rest, ","));
            if (requirements_is_met(versions, line))
                fail_msg("%s meets %s", rows[i].version, line);
        }
    }
}

static void the_graph_comes_from_the_metadata(void **unused)
{
    (void)unused;
    owned_buf graph = BUF_INIT;
    graph_put_package("py-yaml",
                      "Name: Py_YAML\r\nRequires-Dist: Zope.Interface (>=1)\r\n"
                      "requires-dist: b[x]; python_version < '3.9'\r\n"
                      "Requires-Dist: c ; extra == 'test'\r\nRequires-Dist: ?\r\n\r\n"
                      "Requires-Dist: in-the-description\n",
                      "../../bin/yaml,,\nPy_YAML-1.dist-info/RECORD,,\n_yaml.abi3.so,,\n"
                      "yaml/__init__.py,,\nyaml/a.py,,\nyam.py",
                      &graph);
    assert_string_equal(buf_str(&graph), "py-yaml zope-interface\npy-yaml b\n._yaml py-yaml\n"
                                         ".yaml py-yaml\n.yam py-yaml\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pin_counts_if_the_code_needs_its_package),
        cmocka_unit_test(only_the_pins_may_be_dropped),
        cmocka_unit_test(the_note_quotes_ten_pins_and_imported_ones_first),
        cmocka_unit_test(a_range_that_holds_is_no_ignored_pin),
        cmocka_unit_test(versions_compare_as_in_pep_440),
        cmocka_unit_test(the_graph_comes_from_the_metadata),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
