#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/env/build_inner.h"
#include "runner/env/env_uv.h"
#include "runner/env/indexes.h"
#include "runner/env/pyc.h"
#include "runner/env/pytest_bound.h"
#include "runner/env/requirements.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* Where a step sees things, in a jail. */
#define IN_JAIL    "/in"
#define CACHE_JAIL "/cache"
#define TEMP_JAIL  "/build"
#define OUT_JAIL   "/out"

extern const unsigned char compare_py[];
extern const unsigned char dated_py[];
extern const unsigned char fit_py[];
extern const unsigned char mirror_py[];
extern const unsigned char pip_hook_py[];
extern const unsigned char plugins_py[];
extern const unsigned char prefer_py[];
extern const unsigned char record_py[];
extern const unsigned char sift_py[];
extern const unsigned char venv_pkg_resources_py[];

#define UV_CONFIG "uv.toml"
/* Without this log uv is silent about a 401 or 403 that it can avoid by choosing other versions,
 * and about requests that it repeats. */
#define UV_LOG "RUST_LOG=uv_client::registry_client=debug,uv_client::retry=trace,uv_resolver=warn"
/* Only this log names a package whose code runs to tell its dependencies. */
#define UV_LOG_SOURCES ",uv_distribution::source=debug"

#define AUTHORITIES "authorities.pem"

static bool is_jailed(const struct build *build) { return build->spec.config->runtime_dir != NULL; }

static const char *keep(struct build_command *self, char *text_owned)
{
    assert(self->text_count < countof(self->texts));
    self->texts[self->text_count++] = text_owned;
    return text_owned;
}

static void arg(struct build_command *self, const char *text)
{
    assert(self->argc < BUILD_ARGS_MAX);
    self->argv[self->argc++] = text;
}

static void args(struct build_command *self, const char *const *texts)
{
    for (; *texts != NULL; texts++)
        arg(self, *texts);
}

static void var(struct build_command *self, const char *text)
{
    assert(self->envc < BUILD_VARS_MAX);
    self->envp[self->envc++] = text;
}

static void bind_path(struct build_command *self, const struct jail_bind *bind)
{
    assert(self->bind_count < BUILD_BINDS_MAX);
    self->binds[self->bind_count++] = *bind;
}

/* Whether the installer only chooses versions in this step. */
static bool is_dry_run(const struct build *build)
{
    return build->step == BUILD_RESOLVE || build->step == BUILD_SIFT || build->step == BUILD_FIT ||
           build->step == BUILD_PROBE;
}

/* The tree of this step, on the host. */
static const char *tree(const struct build *build)
{
    return is_dry_run(build) ? build->scratch : build->spec.dir;
}

/* Strangers' code writes to caches: theirs is thrown away. */
static bool uses_shared_cache(const struct build *build) { return build->step == BUILD_WHEELS; }

/* Paths as the step sees them. */
struct seen {
    const char *tree;
    const char *in;
    const char *cache;
    const char *temp;
    const char *uv;
};

static struct seen look(struct build_command *self, const struct build *build)
{
    const struct build_spec *spec = &build->spec;
    if (is_jailed(build))
        return (struct seen){ENV_ROOT, IN_JAIL, CACHE_JAIL, TEMP_JAIL, ENV_UV};
    return (struct seen){
        .tree = tree(build),
        .in = keep(self, mem_printf("%s/in", spec->work)),
        .cache =
            uses_shared_cache(build) ? spec->cache : keep(self, mem_printf("%s/cache", spec->work)),
        .temp = keep(self, mem_printf("%s/build", spec->work)),
        .uv = spec->uv,
    };
}

static void bind_all(struct build_command *self, const struct build *build)
{
    const struct build_spec *spec = &build->spec;
    bind_path(self, &(struct jail_bind){tree(build), ENV_ROOT, build_installs(build), false});
    for (size_t i = 0; i < spec->python->bind_count; i++)
        bind_path(self, &(struct jail_bind){.source = spec->python->binds[i]});
    if (build->step == BUILD_PLUGINS)
        return;
    bind_path(self, &(struct jail_bind){.source = keep(self, mem_printf("%s/in", spec->work)),
                                        .target = IN_JAIL});
    if (build->step == BUILD_COMPILE) {
        bind_path(self, &(struct jail_bind){keep(self, mem_printf("%s/" PYC_OUT, spec->work)),
                                            OUT_JAIL, true, false});
        return;
    }
    bind_path(self, &(struct jail_bind){keep(self, mem_printf("%s/build", spec->work)), TEMP_JAIL,
                                        true, false});
    const char *cache =
        uses_shared_cache(build) ? spec->cache : keep(self, mem_printf("%s/cache", spec->work));
    bind_path(self, &(struct jail_bind){cache, CACHE_JAIL, true, false});
    if (spec->uv != NULL)
        bind_path(self, &(struct jail_bind){.source = spec->uv, .target = ENV_UV});
    for (size_t i = 0; i < spec->settings->bind_count; i++) {
        const char *path = spec->settings->binds[i];
        /* A jail has its own /etc, and /usr. */
        if (strncmp(path, "/usr/", 5) != 0 && strncmp(path, "/etc/", 5) != 0)
            bind_path(self, &(struct jail_bind){.source = path, .optional = true});
    }
}

static void take_vars(struct build_command *self, const struct build *build,
                      const struct seen *seen)
{
    static const char *const always[] = {
        "PATH=/usr/local/bin:/usr/bin:/bin",
        "LANG=C.UTF-8",
        "NO_COLOR=1",
        "PIP_CONFIG_FILE=/dev/null",
        "PIP_NO_INPUT=1",
        "PIP_DISABLE_PIP_VERSION_CHECK=1",
        "UV_PYTHON_DOWNLOADS=never",
        "PIP_ROOT_USER_ACTION=ignore",
    };
    for (size_t i = 0; i < countof(always); i++)
        var(self, always[i]);
    /* The compilers that the node has checked: one in /usr/local may lead out of the sandbox. */
    if (file_exists("/usr/bin/gcc"))
        var(self, "CC=/usr/bin/gcc");
    if (file_exists("/usr/bin/g++"))
        var(self, "CXX=/usr/bin/g++");
    const char *temp = build->step == BUILD_COMPILE ? "/tmp" : seen->temp;
    var(self, keep(self, mem_printf("HOME=%s", temp)));
    var(self, keep(self, mem_printf("TMPDIR=%s", temp)));
    static const char *const bundles[] = {"SSL_CERT_FILE", "PIP_CERT", "REQUESTS_CA_BUNDLE"};
    for (size_t i = 0; i < countof(bundles) && build->spec.settings->authorities.len > 0; i++)
        var(self, keep(self, mem_printf("%s=%s/" AUTHORITIES, bundles[i], seen->in)));
    /* The operator's proxies, and their passwords, are for the node's own one: a gate names that.
     */
    bool has_gate = is_jailed(build) && build->spec.config->egress != NULL;
    for (char *const *at = build->spec.settings->vars; *at != NULL; at++)
        if (!has_gate || !egress_is_proxy_variable(*at))
            var(self, *at);
}

static bool takes_prereleases(const struct build *build)
{
    return strncmp(build->spec.requirements, REQUIREMENTS_PRE, strlen(REQUIREMENTS_PRE)) == 0;
}

/* A list as the installer is given it; sift.py writes its own ones. */
static const char *list_path(struct build_command *self, const struct build *build,
                             const struct seen *seen, const char *name)
{
    return keep(self, mem_printf("%s/%s", build->step == BUILD_SIFT ? seen->temp : seen->in, name));
}

/* The first argument is the path of the requirements. */
static void take_lists(struct build_command *self, const struct build *build,
                       const struct seen *seen)
{
    if (build->step == BUILD_PROBE) {
        arg(self, list_path(self, build, seen, "probe.txt"));
        args(self,
             (const char *const[]){"--no-deps", "--no-cache-dir", "--only-binary=:all:", NULL});
    } else if (build->spec.mirror != NULL) { /* mirror.py writes the list, and adds its flags */
        arg(self, keep(self, mem_printf("%s/requirements.txt", seen->temp)));
        if (build->spec.uv == NULL)
            arg(self, "--only-binary=:all:");
    } else if (build->pins.len > 0) {
        arg(self, list_path(self, build, seen, "pins.txt"));
        arg(self, "--no-deps");
    } else {
        arg(self, list_path(self, build, seen, "requirements.txt"));
        arg(self, "-c");
        arg(self, list_path(self, build, seen, "constraints.txt"));
        if (!build->is_unbounded)
            arg(self, keep(self, mem_printf("--constraint=%s/bound.txt", seen->in)));
        if (build_is_resolved(build))
            arg(self, "--no-deps");
        else if (build->spec.uv != NULL && *build->spec.overrides != '\0')
            arg(self, keep(self, mem_printf("--override=%s/overrides.txt", seen->in)));
    }
}

static void take_sift(struct build_command *self, const struct build *build,
                      const struct seen *seen)
{
    args(self, (const char *const[]){build->spec.python->executable, "-I", "-S", "-c",
                                     (const char *)sift_py, seen->in, seen->temp, NULL});
}

static void take_fit(struct build_command *self, const struct build *build, const struct seen *seen)
{
    const struct python *python = build->spec.python;
    const char *versions = keep(self, mem_printf("%s %s", python->version, build->spec.other_pythons));
    args(self, (const char *const[]){python->executable, "-I", "-S", "-c", (const char *)fit_py, versions,
                                     seen->temp, NULL});
}

static void take_date(struct build_command *self, const struct build *build,
                      const struct seen *seen)
{
    args(self, (const char *const[]){build->spec.python->executable, "-I", "-S", "-c",
                                     (const char *)dated_py, build->spec.as_of,
                                     list_path(self, build, seen, ""), seen->temp, NULL});
}

/* A dry run of pip only says whether the lists go together. */
static void take_preferred(struct build_command *self, const struct build *build,
                           const struct seen *seen)
{
    if (build->spec.uv != NULL ? !is_dry_run(build) : build->step != BUILD_PIP)
        return;
    args(self, (const char *const[]){build->spec.python->executable, "-I", "-S", "-c", (const char *)prefer_py,
                                     keep(self, mem_printf("%s/preferred.txt", seen->in)), seen->temp, NULL});
}

static void take_mirror(struct build_command *self, const struct build *build,
                        const struct seen *seen)
{
    assert(build->step == BUILD_WHEELS || build->step == BUILD_PIP);
    args(self, (const char *const[]){build->spec.python->executable, "-E", "-S",
                                     list_path(self, build, seen, "mirror.py"), seen->temp,
                                     seen->tree, NULL});
}

/* A silent index must show in the installer's output before the time of the build is over. */
static void take_timeout(struct build_command *self, const struct build *build, const char *name)
{
    unsigned most_s = build->spec.config->build_wall_ms / 3000 + 1;
    unsigned wanted_s = build->spec.settings->timeout_s;
    var(self, keep(self, mem_printf("%s=%u", name, wanted_s < most_s ? wanted_s : most_s)));
}

static bool has_uv_config(const struct build *build)
{
    return build->spec.settings->uv_config != NULL || *build->spec.indexes != '\0';
}

static void take_uv(struct build_command *self, const struct build *build, const struct seen *seen)
{
    bool resolves = is_dry_run(build);
    args(self, (const char *const[]){seen->uv, "pip", resolves ? "compile" : "install",
                                     "--no-config", "--no-progress", "--python",
                                     keep(self, mem_printf("%s/bin/python", seen->tree)),
                                     "--cache-dir", seen->cache, "--link-mode", "copy", NULL});
    var(self, build->step == BUILD_RESOLVE || build->step == BUILD_BUILDS ? UV_LOG UV_LOG_SOURCES
                                                                          : UV_LOG);
    take_timeout(self, build, "UV_HTTP_TIMEOUT");
    if (has_uv_config(build))
        arg(self, keep(self, mem_printf("--config-file=%s/" UV_CONFIG, seen->in)));
    if (resolves)
        args(self, (const char *const[]){"-q", "--no-header", "--no-annotate", NULL});
    if (build->step == BUILD_WHEELS)
        arg(self, "--no-build");
    /* The index may have changed since a cache got its pages. */
    if (uses_shared_cache(build) || build->index_errors > 0)
        arg(self, "--refresh");
    /* The tree has no build backend. Unlike --no-build, this does not change the chosen versions. */
    if (build->step == BUILD_RESOLVE && build_may_fit(build))
        arg(self, "--no-build-isolation");
    if (build->spec.settings->no_index)
        arg(self, "--no-index");
    if (takes_prereleases(build))
        args(self, (const char *const[]){"--prerelease", "allow", NULL});
    if (!resolves)
        arg(self, "-r");
    take_lists(self, build, seen);
}

/* `pip --python` starts pip twice: to read that word, then with this file of its own. */
static const char pip_py[] =
    "import os, pip, sys\n"
    "python = sys.argv[1]\n"
    "runner = os.path.join(os.path.dirname(pip.__file__), '__pip-runner__.py')\n"
    "slow = [sys.executable, '-I', '-m', 'pip', '--python', python]\n"
    "start = [python, runner] if os.path.exists(runner) else slow\n"
    "os.execv(start[0], start + sys.argv[2:])\n";

static void take_pip(struct build_command *self, const struct build *build, const struct seen *seen)
{
    args(self, (const char *const[]){build->spec.python->executable, "-I", "-c", pip_py,
                                     keep(self, mem_printf("%s/bin/python", seen->tree)), "install",
                                     "--no-compile", "--progress-bar", "off",
                                     "--no-warn-script-location", "--cache-dir", seen->cache, "-r",
                                     NULL});
    take_lists(self, build, seen);
    var(self, keep(self, mem_printf("PYTHONPATH=%s", seen->in))); /* for pip_hook.py */
    take_timeout(self, build, "PIP_DEFAULT_TIMEOUT");
    if (is_dry_run(build))
        args(self, (const char *const[]){"--dry-run", "--ignore-installed", NULL});
    if (takes_prereleases(build))
        arg(self, "--pre");
}

/* By the bare interpreter: the environment's own was in strangers' hands. */
static void take_compile(struct build_command *self, const struct build *build,
                         const struct seen *seen)
{
    const char *out =
        is_jailed(build) ? OUT_JAIL : keep(self, mem_printf("%s/" PYC_OUT, build->spec.work));
    args(self,
         (const char *const[]){
             build->spec.python->executable, "-I", "-S", "-W", "ignore", "-c", (const char *)pyc_py,
             keep(self, mem_printf("%s/%s", seen->in, strrchr(PYC_LIST, '/') + 1)), seen->tree, out,
             NULL});
}

static void take_plugins(struct build_command *self, const struct build *build)
{
    var(self, "LANG=C.UTF-8");
    args(self, (const char *const[]){build->spec.python->executable, "-I", "-S", "-c",
                                     (const char *)plugins_py, ENV_ROOT, NULL});
}

/* Only what was installed without running anything may feed what all share, and only where jails
 * keep builds away from it. */
static const char *pyc_cache(const struct build *build, bool to_feed)
{
    if (!is_jailed(build) || (to_feed && build->installed_by != BUILD_WHEELS))
        return "";
    return build->spec.pyc;
}

struct lend_place build_lend(const struct build *self)
{
    const char *shared = self->spec.config->shared;
    bool may_share = is_jailed(self) && shared != NULL && *self->spec.content != '\0';
    return (struct lend_place){.shared = may_share ? shared : "", .content = self->spec.content};
}

static void take_helper(struct build_command *self, const struct build *build)
{
    const struct build_spec *spec = &build->spec;
    const struct python *python = spec->python;
    struct lend_place place = build_lend(build);
    if (build->step == BUILD_TAKE) {
        args(self, (const char *const[]){spec->config->self, "--helper", "env", "take",
                                         place.shared, place.content, spec->dir, NULL});
        return;
    }
    if (build->step == BUILD_UNPACK) {
        char hex[HASH_HEX];
        const char *hash = keep(self, mem_strdup(hash_hex(&build->parcel_hash, hex)));
        const char *most =
            keep(self, mem_printf("%llu", (unsigned long long)spec->config->build_max_bytes));
        args(self, (const char *const[]){spec->config->self, "--helper", "env", "unpack",
                                         build->parcel, hash, spec->dir, most, NULL});
        return;
    }
    if (build->step == BUILD_SEAL) {
        args(self, (const char *const[]){spec->config->self, "--helper", "env", "seal", spec->dir,
                                         spec->work, pyc_cache(build, true), python->tag,
                                         place.content, place.shared,
                                         build_is_portable(build) ? BUILD_PORTABLE : "", NULL});
        return;
    }
    const char *salt = keep(self, mem_printf("%s %s", python->abi, python->version));
    args(self, (const char *const[]){spec->config->self, "--helper", "env", "look", spec->dir,
                                     is_jailed(build) ? ENV_ROOT : spec->dir, spec->work,
                                     pyc_cache(build, false), python->tag, salt, NULL});
}

int build_command_init(struct build_command *self, const struct build *build, struct err *err)
{
    memset(self, 0, sizeof *self);
    const struct build_spec *spec = &build->spec;
    if (build_is_ours(build)) {
        if (spec->config->self == NULL)
            return err_set(err, ERR_INVALID, "the store does not know its own program");
        take_helper(self, build);
        return 0;
    }
    struct seen seen = look(self, build);
    bind_all(self, build);
    if (build->step == BUILD_PLUGINS) {
        take_plugins(self, build);
        return 0;
    }
    take_vars(self, build, &seen);
    if (build->step == BUILD_COMPILE)
        take_compile(self, build, &seen);
    if (build->step == BUILD_SIFT)
        take_sift(self, build, &seen);
    if (build->step == BUILD_FIT)
        take_fit(self, build, &seen);
    if (build->step == BUILD_COMPILE)
        return 0;
    bool chooses = build->pins.len == 0 && build->step != BUILD_PROBE;
    if (build->spec.mirror != NULL)
        take_mirror(self, build, &seen);
    else if (build->spec.as_of != NULL && chooses)
        take_date(self, build, &seen);
    if (*build->spec.preferred != '\0' && chooses)
        take_preferred(self, build, &seen);
    if (build->spec.uv == NULL)
        take_pip(self, build, &seen);
    else
        take_uv(self, build, &seen);
    return 0;
}

void build_command_fini(struct build_command *self)
{
    for (size_t i = 0; i < self->text_count; i++)
        free(self->texts[i]);
    self->text_count = 0;
}

/* Makes one folder that the installer may write to. */
static int make_writable(const struct build *build, const char *path, struct err *err)
{
    uid_t uid = build->spec.config->uid;
    int rc = file_make_dirs(path, 0755, err);
    if (rc == 0 && env_has_own_user(build->spec.config) && chown(path, uid, uid) != 0)
        rc = err_set(err, ERR_IO, "chown %s: %m", path);
    return rc;
}

int build_work_make(const struct build *build, struct err *err)
{
    static const char *const folders[] = {"in", "build", "cache", PYC_OUT};
    int rc = 0;
    for (size_t i = 0; i < countof(folders) && rc == 0; i++) {
        owned_mem char *path = mem_printf("%s/%s", build->spec.work, folders[i]);
        rc = i == 0 ? file_make_dirs(path, 0755, err) : make_writable(build, path, err);
    }
    return rc;
}

static int write_text(const char *dir, const char *name, const struct buf *text, struct err *err)
{
    owned_mem char *path = mem_printf("%s/%s", dir, name);
    owned_fd int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0644);
    if (fd < 0)
        return err_set(err, ERR_IO, "create %s: %m", path);
    return file_write_all(fd, buf_str(text), text->len, err);
}

/* --pre is given on the command line. */
static int write_list(const struct build *build, const char *name, const char *list,
                      const char *head, struct err *err)
{
    owned_mem char *in = mem_printf("%s/in", build->spec.work);
    owned_buf text = BUF_INIT;
    size_t pre = strlen(REQUIREMENTS_PRE);
    buf_puts(&text, head);
    buf_puts(&text, strncmp(list, REQUIREMENTS_PRE, pre) == 0 ? list + pre : list);
    return write_text(in, name, &text, err);
}

/* The file may hold passwords: only the installer reads it.
 *
 * uv takes a package from the first index that has it, so a higher version on the main index never
 * replaces it. But PyTorch's index has a few versions of common packages, and lists pin others: so
 * the next index is asked if no version fits, unless that could replace a package of the
 * operator's own additional indexes. */
static int write_uv_config(const struct build *build, struct err *err)
{
    const char *own = build->spec.settings->uv_config;
    owned_buf text = BUF_INIT;
    buf_puts(&text, own != NULL ? own : "index-strategy = \"unsafe-first-match\"\n");
    indexes_put_uv(build->spec.indexes, &text);
    uid_t uid = build->spec.config->uid;
    owned_mem char *path = mem_printf("%s/in/" UV_CONFIG, build->spec.work);
    owned_fd int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0 || (env_has_own_user(build->spec.config) && fchown(fd, uid, uid) != 0))
        return err_set(err, ERR_IO, "create %s: %m", path);
    return file_write_all(fd, buf_str(&text), text.len, err);
}

static int write_mirror(const struct build *build, struct err *err)
{
    owned_buf errors = BUF_INIT;
    blame_put_index_errors(&errors);
    const struct {
        const char *name, *text;
    } files[] = {{"mirror.py", (const char *)mirror_py},
                 {"compare.py", (const char *)compare_py},
                 {"record.py", (const char *)record_py},
                 {"mirror.json", build->spec.mirror},
                 {"index-errors.txt", buf_str(&errors)}};
    int rc = 0;
    for (size_t i = 0; i < countof(files) && rc == 0; i++)
        rc = write_list(build, files[i].name, files[i].text, "", err);
    return rc;
}

int build_settings_write(const struct build *build, struct err *err)
{
    int rc = build->spec.mirror != NULL ? write_mirror(build, err) : 0;
    if (rc == 0)
        rc = write_list(build, AUTHORITIES, buf_str(&build->spec.settings->authorities), "", err);
    if (rc == 0)
        rc = write_list(build, "fixed.txt", build->spec.fixed, "", err);
    if (rc == 0)
        rc = write_list(build, "declared.txt", build->spec.declared, "", err);
    if (rc == 0)
        rc = write_list(build, "preferred.txt", build->spec.preferred, "", err);
    if (rc != 0)
        return rc;
    if (build->spec.uv == NULL)
        return write_list(build, "sitecustomize.py", (const char *)pip_hook_py, "", err);
    return has_uv_config(build) ? write_uv_config(build, err) : 0;
}

int build_inputs_write(const struct build *build, struct err *err)
{
    int rc = write_list(build, "requirements.txt", build->spec.requirements,
                        buf_str(&build->no_build), err);
    if (rc == 0)
        rc = write_list(build, "constraints.txt", build->spec.constraints, "", err);
    if (rc == 0)
        rc = write_list(build, "probe.txt", "pytest\n", "", err);
    owned_mem char *bound = mem_printf("pytest<%d\n", PYTEST_BOUND_MAJOR);
    if (rc == 0)
        rc = write_list(build, "bound.txt", bound, "", err);
    if (rc == 0 && *build->spec.overrides != '\0')
        rc = write_list(build, "overrides.txt", build->spec.overrides, "", err);
    return rc == 0 ? write_list(build, "pins.txt", buf_str(&build->pins), "", err) : rc;
}

static int link_to(const char *target, const char *dir, const char *name, struct err *err)
{
    owned_mem char *path = mem_printf("%s/%s", dir, name);
    return symlink(target, path) == 0 ? 0 : err_set(err, ERR_IO, "link %s: %m", path);
}

/* The files of ours in site-packages. */
static int write_site(const char *site, bool has_setuptools, struct err *err)
{
    /* Environments are shared, so each job keeps its project's .pth file elsewhere (payload.py). */
    owned_buf text = BUF_INIT;
    buf_puts(&text, "import os, site; job = os.environ.get('TESTMESH_SITE', '/work/.site'); "
                    "os.path.isdir(job) and site.addsitedir(job)\n");
    int rc = write_text(site, "testmesh.pth", &text, err);
    buf_clear(&text);
    buf_puts(&text, (const char *)venv_pkg_resources_py);
    return rc == 0 && has_setuptools ? write_text(site, "pkg_resources.py", &text, err) : rc;
}

/* What `python -m venv --without-pip` makes, in a fiftieth of its time. */
int build_tree_make(const struct build *build, const char *dir, struct err *err)
{
    const struct python *python = build->spec.python;
    const char *dot = strchr(python->version, '.');
    int minor = (int)((size_t)(dot - python->version) + 1 + strcspn(dot + 1, "."));
    owned_mem char *bin = mem_printf("%s/bin", dir);
    owned_mem char *lib = mem_printf("%s/lib", dir);
    owned_mem char *versioned = mem_printf("%s/python%.*s", lib, minor, python->version);
    owned_mem char *site = mem_printf("%s/site-packages", versioned);
    owned_mem char *name = mem_printf("python%.*s", minor, python->version);
    owned_mem char *home = mem_strdup(python->executable);
    *strrchr(home, '/') = '\0';

    const char *const folders[] = {dir, bin, lib, versioned, site};
    int rc = 0;
    for (size_t i = 0; i < countof(folders) && rc == 0; i++)
        rc = make_writable(build, folders[i], err);
    if (rc == 0)
        rc = link_to(python->executable, bin, "python", err);
    if (rc == 0)
        rc = link_to("python", bin, "python3", err);
    if (rc == 0)
        rc = link_to("python", bin, name, err);
    if (rc == 0)
        rc = link_to("lib", dir, "lib64", err);
    if (rc == 0)
        rc = write_site(site, build->spec.mirror == NULL && strtol(dot + 1, NULL, 10) <= 11, err);
    owned_buf settings = BUF_INIT;
    buf_printf(&settings,
               "home = %s\ninclude-system-site-packages = false\nversion = %s\n"
               "executable = %s\n",
               home, python->version, python->executable);
    return rc == 0 ? write_text(dir, "pyvenv.cfg", &settings, err) : rc;
}
