#include "cli/link.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void links_and_paths(void **unused)
{
    (void)unused;
    static const char *const links[] = {"https://github.com/o/n",   "HTTPS://GitHub.com/o/n",
                                        "github.com/o/n",           "www.github.com/o/n/tree/main",
                                        "git.school.org:8443/o/n",  "git@github.com:o/n.git",
                                        "ssh://git@github.com/o/n", "git://github.com/o/n"};
    static const char *const paths[] = {
        "",         ".",           "..",        "./hw1/ana",   "../hw1/ana",  "hw1",
        "hw1/ana",  "hw.zip",      "class/a/b", "/home/ana/x", "~/class/a",   "v1.2/ana/b",
        "hw.d/ana", "a_b.org/o/n", "file:x",    "github.com",  "a b.org/o/n", "github.com//x",
        ".git/a/b", "C:/class/a"};
    for (size_t i = 0; i < sizeof links / sizeof *links; i++)
        if (!link_is_repository(links[i]))
            fail_msg("%s is no link", links[i]);
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++)
        if (link_is_repository(paths[i]))
            fail_msg("%s is a link", paths[i]);
}

static void whose_it_is(void **unused)
{
    (void)unused;
    static const char *const servers[] = {NULL, "", "https://code.firm.org:8443/", "Hub.firm.org"};
    static const char *const ours[] = {
        "github.com/o/gitlab.com",    "git@GitHub.com:o/n",
        "https://www.github.com/o/n", "https://o@github.com/o/n",
        "github.school.edu/o/n",      "https://firm.ghe.com/o/n",
        "code.firm.org:8443/o/n",     "ssh://git@code.firm.org:22/o/n",
        "http://hub.firm.org/o/n"};
    static const char *const others[] = {"gitlab.com/github.com/n",
                                         "https://github.com@example.org/github.com/n",
                                         "mygithub.com/o/n",
                                         "https://a.ghe.com.example.org/o/n",
                                         "https://aghe.com/o/n",
                                         "https://code.firm.org/o/n",
                                         "example.org/o/n?https://github.com/",
                                         "https://example.org#@github.com/o/n",
                                         "https:///o/n",
                                         "hub.firm.org:444/o/n"};
    for (size_t i = 0; i < sizeof ours / sizeof *ours; i++)
        if (!link_is_of_github(ours[i], servers, 4))
            fail_msg("%s gets no token", ours[i]);
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (link_is_of_github(others[i], servers, 4))
            fail_msg("%s gets the token", others[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(links_and_paths),
                                       cmocka_unit_test(whose_it_is)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
