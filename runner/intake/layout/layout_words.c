/* Classifies files and folders by their names, in several languages and any letter case. The search
 * for the projects in an upload uses this to tell a student's folder from a folder of tests, data
 * or code. */
#include "proto/base/pytest_files.h"
#include "runner/intake/layout/layout_internal.h"

#include <string.h>
#include <strings.h>

size_t layout_base(const struct layout_folder *child, const char **base)
{
    const char *slash = child->len ? memrchr(child->path, '/', child->len) : NULL;
    *base = slash ? slash + 1 : child->path;
    return child->len - (size_t)(*base - child->path);
}

static bool is_named(const char *base, size_t len, const char *name)
{
    return strlen(name) == len && strncasecmp(base, name, len) == 0;
}

static bool has_prefix(const char *base, size_t len, const char *with)
{
    return len >= strlen(with) && strncasecmp(base, with, strlen(with)) == 0;
}

static bool has_suffix(const char *base, size_t len, const char *with)
{
    size_t with_len = strlen(with);
    return len >= with_len && strncasecmp(base + len - with_len, with, with_len) == 0;
}

bool layout_is_settings(const char *base, size_t len)
{
    static const char *const names[] = {"setup.py",    "Pipfile",      "uv.lock",    "pylock.toml",
                                        "poetry.lock", "testmesh.ini", "noxfile.py", "manage.py"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (is_named(base, len, names[i]))
            return true;
    return pytest_files_section(base, len) != NULL;
}

bool layout_is_requirements(const char *base, size_t len)
{
    return has_prefix(base, len, "requirements") && has_suffix(base, len, ".txt");
}

unsigned layout_python(const char *base, size_t len)
{
    if (has_suffix(base, len, ".ipynb"))
        return LAYOUT_NOTEBOOK;
    if (!has_suffix(base, len, ".py"))
        return 0;
    if (is_named(base, len, "__init__.py"))
        return LAYOUT_PYTHON;
    if (is_named(base, len, "conftest.py"))
        return LAYOUT_PYTHON | LAYOUT_FIXTURES;
    bool is_test = has_prefix(base, len, "test_") || has_suffix(base, len, "_test.py") ||
                   is_named(base, len, "tests.py");
    return LAYOUT_PYTHON | (is_test ? LAYOUT_TESTS : LAYOUT_CODE);
}

/* Whether the name is that of a standard subfolder of a Python project. */
bool layout_is_part(const struct layout_folder *child)
{
    const char *base;
    size_t len = layout_base(child, &base);
    return is_named(base, len, "tests") || is_named(base, len, "test") ||
           is_named(base, len, "src");
}

/* Whether `word` is in `words`, a list with a space before and after each word. */
static bool is_listed(const char *word, size_t len, const char *words)
{
    for (const char *at = words + 1; *at; at += strcspn(at, " ") + 1)
        if (strncasecmp(at, word, len) == 0 && at[len] == ' ')
            return true;
    return false;
}

/* Whether the name has at least one of `words`, and otherwise only words from `with`. So
 * "unit_tests" is a folder of tests, but "test-ana" and "testimonials" are not. */
static bool is_made_of(const struct layout_folder *child, const char *words, const char *with)
{
    const char *base;
    size_t len = layout_base(child, &base);
    bool has_word = false;
    for (size_t at = 0; at < len;) {
        size_t word = 0;
        while (at + word < len && !strchr(" _-.", base[at + word]))
            word++;
        if (word > 0 && is_listed(base + at, word, words))
            has_word = true;
        else if (word > 0 && !is_listed(base + at, word, with))
            return false;
        at += word + 1;
    }
    return has_word;
}

bool layout_is_tests(const struct layout_folder *child)
{
    return is_made_of(
        child,
        " test tests testing unittest unittests testcase testcases pytest teste testes "
        "prueba pruebas ",
        " unit unitario unitarios unitários unitaria unitarias unitaires integration "
        "integracao integração integracion integración functional automated case cases "
        "caso casos suite e2e de py python ");
}

/* Whether the name suggests a component of one project, and not a student. */
bool layout_is_piece(const struct layout_folder *child)
{
    return is_made_of(
        child,
        /* code */
        " src source code codigo código codigos códigos fonte fuente python backend server "
        "servidor app api core common utils util helpers models modules modulos módulos "
        "scripts notebooks lib libs bin "
        /* the web */ "frontend client cliente web www site static templates assets public css js "
        "html "
        /* reports */ "report reports relatorio relatório relatorios relatórios informe informes "
        "memoria rapport bericht doc docs documents documentos documentation "
        "documentacao documentação documentacion documentación enunciado enunciados "
        /* pictures */ "img imgs image images imagem imagens imagen imagenes imágenes figures "
        "figuras "
        "fotos photos screenshots capturas video videos slides presentation "
        "apresentacao apresentação presentacion presentación "
        /* data */ "data dados datos dataset datasets input inputs output outputs resources "
        "recursos "
        "config deploy docker ",
        " de do da del la the final tp1 tp2 tp3 tp v1 v2 v3 1 2 3 ");
}

bool layout_is_data(const struct layout_folder *child)
{
    return is_made_of(child,
                      " data dados datos daten données donnees dataset datasets input inputs "
                      "entrada entradas resources recursos ",
                      " files ficheiros sample samples raw de 1 2 3 ");
}

/* Whether the name suggests a folder that holds several students' submissions. */
bool layout_is_shelf(const struct layout_folder *child)
{
    return is_made_of(child,
                      " late fix fixes fixed corrected correction corrections changed submissions "
                      "resubmissions students class entregas atrasados alunos turma ",
                      " and new 1 2 3 ");
}
