/* assemble: the composition root: what a node is made of, in which order, and who is told what. */
#include "node/node_inner.h"

#include "node/address.h"
#include "node/api/setup.h"
#include "node/apps/apps.h"
#include "node/machine.h"
#include "node/space/sweep.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/places.h"
#include "proto/base/str.h"
#include "runner/child/cgroup.h"
#include "runner/child/forkserver.h"
#include "runner/child/orphans.h"
#include "runner/env/python_installed.h"
#include "runner/services/installed.h"
#include "runner/egress/egress.h"

#include <errno.h>
#include <event2/event.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Below the data folder; least recently used first. */
#define FILES_MAX_BYTES (UINT64_C(4) << 30)
#define TREES_MAX_BYTES (UINT64_C(4) << 30)

#define EARLY_MS 1000 /* a start that takes longer is told to who asks */

#define ORPHANS_MS 1000 /* the longest wait for killed sandboxes when the node stops */

#define PREPARE_AT_ONCE 4
#define PREPARE_SLOTS   (PREPARE_AT_ONCE + PLACES_FURTHER + 1)
#define PREPARE_BEGUN   8 /* see AGENT_CHORES_MAX for further ones */

/* ---- what the machine has -------------------------------------------------------------------- */

static int check_isolation(struct node *self, struct err *err)
{
    jail_probe(self->runtime_dir, self->program, (uid_t)self->options.uid_base, &self->jail);
    self->is_sandboxed = self->jail.tier == 'A';
    if (self->is_sandboxed)
        return 0;
    if (self->options.allow_unsandboxed &&
        self->options.require_isolation == OPTIONS_ISOLATION_NONE) {
        self->jail.advice[0] = '\0';
        return unsandboxed_init(&self->unsandboxed, &self->options, self->program, err);
    }
    return err_set(err, ERR_UNAVAILABLE, "the sandbox cannot be created: %s", self->jail.problem);
}

/* Returns a name of --host that other machines may use, or NULL. */
static const char *find_public_host(const struct node_options *options)
{
    for (size_t i = 0; i < options->host.count; i++) {
        const char *name = options->host.items[i];
        owned_mem char *address = mem_printf("%s:1", name); /* ::1 would lose its end as a port */
        if (!address_is_loopback(name) && !address_is_loopback(address) &&
            !str_ends_with(name, ".localhost"))
            return name;
    }
    return NULL;
}

/* Returns a name or address at which strangers would be served without the operator's consent, or
 * NULL. A public name counts also on loopback, where it stands for a reverse proxy. */
static const char *find_exposed(const struct node_options *options)
{
    if (options->open || options->token_file)
        return NULL;
    const char *host = find_public_host(options);
    if (host)
        return host;
    for (size_t i = 0; i < options->listen.count; i++)
        if (!address_is_loopback(options->listen.items[i]))
            return options->listen.items[i];
    return NULL;
}

static int check_exposure(const struct node *self, struct err *err)
{
    const char *exposed = find_exposed(&self->options);
    if (exposed && !self->options.worker)
        return err_set(err, ERR_INVALID,
                       "%s %s makes this node reachable from other machines: set --token-file "
                       "PATH, or --open to serve everybody",
                       find_public_host(&self->options) ? "--host" : "--listen", exposed);
    if (node_options_forbid_peers(&self->options) && self->options.join.count > 0)
        return err_set(err, ERR_INVALID,
                       "--join: a node with tokens needs a mesh key to join. " HOST_KEY_ADVICE);
    const char *tokens = self->options.token_file;
    if (tokens && access(tokens, F_OK) != 0 && errno == ENOENT)
        return err_set(err, ERR_NOT_FOUND,
                       "--token-file %.150s does not exist. To create it:\n"
                       "  testmesh token new --scope evaluate --scope run --token-file %.150s",
                       tokens, tokens);
    return 0;
}

static int open_scratch(struct node *self, struct err *err)
{
    if (!self->options.worker)
        return 0;
    if (scratch_open(&self->scratch, self->options.data, err))
        return err->code;
    free(self->options.data);
    self->options.data = mem_strdup(self->scratch.path);
    return 0;
}

/* ---- putting it together --------------------------------------------------------------------- */

static struct job_limits module_limits(const struct node_options *options)
{
    return (struct job_limits){.wall_ms = options->module_timeout_ms,
                               .cpu_ms = options->module_cpu_ms ? options->module_cpu_ms
                                                                : options->module_timeout_ms * 64,
                               .memory_bytes = options->module_memory_bytes,
                               .processes = (uint64_t)options->module_processes,
                               .file_bytes = options->module_file_size_bytes,
                               .tmp_bytes = options->module_disk_bytes,
                               .descriptors = (uint64_t)options->module_files,
                               .output_bytes = options->module_output_bytes};
}

static struct archive_limits archive_limits(const struct node_options *options)
{
    struct archive_limits limits = ARCHIVE_LIMITS_DEFAULT;
    limits.entry_count = (uint32_t)options->archive_entries;
    limits.total_bytes = options->archive_bytes;
    limits.file_bytes = options->archive_file_size_bytes;
    limits.depth = (uint32_t)options->archive_depth;
    return limits;
}

static void on_reading(void *arg, size_t count)
{
    struct node *self = arg;
    (void)count;
    if (clock_mono_ms() - self->began_ms >= EARLY_MS)
        early_answer(&self->early);
}

static int open_store(struct node *self, struct err *err)
{
    union {
        char **in;
        const char *const *out;
    } listen = {.in = self->options.listen.items};
    self->began_ms = clock_mono_ms();
    self->early = (struct early){
        .base = self->base, .listen = listen.out, .listen_count = self->options.listen.count};
    const struct disk_ops *ops = self->options.worker ? &self->scratch.ops : NULL;
    self->store = store_open(&(struct store_options){.dir = self->options.data,
                                                     .base = self->base,
                                                     .cluster = self->options.cluster,
                                                     .progress = on_reading,
                                                     .progress_arg = self,
                                                     .keeps_bases = self->options.worker,
                                                     .ops = ops},
                             err);
    return self->store ? 0 : err->code;
}

/* A member that went on alone would split its mesh, so the operator must decide. */
static int check_former_peers(const struct node *self, struct err *err)
{
    if (!node_options_forbid_peers(&self->options))
        return 0;
    owned_buf peers = BUF_INIT;
    struct member_list list = {0};
    store_read_peers(self->store, &peers);
    member_list_read(&list, buf_str(&peers), clock_mono_ms(), clock_wall_ms());
    /* The first releases stored only addresses, which the list skips. */
    bool is_member = list.count > 0 ? member_list_lowest(&list) != WIRE_RETIRED : peers.len > 0;
    member_list_fini(&list);
    if (!is_member)
        return 0;
    return err_set(err, ERR_INVALID,
                   "this node was in a mesh, but a node with tokens needs a mesh key to have "
                   "peers.\n" HOST_KEY_ADVICE "\n"
                   "To run it alone, without the data that only its peers have, delete "
                   "%.200s/peers.txt",
                   self->options.data);
}

/* Its warm server has the folder that goes; a later build of that key is another folder. */
static void on_env_evicted(void *arg, const char *key)
{
    struct node *self = arg;
    if (self->engine)
        engine_forget(self->engine, key);
}

static int open_envs(struct node *self, struct err *err)
{
    owned_mem char *dir = mem_printf("%s/envs", self->options.data);
    union {
        char **in;
        const char *const *out;
    } pythons = {.in = self->options.python.items}, hosts = {.in = self->options.index_host.items};
    const struct python_private private_paths = {.data = self->options.data,
                                                 .key_file = self->options.key_file,
                                                 .token_file = self->options.token_file};
    struct env_config config = {
        .dir = dir,
        .pythons = pythons.out,
        .python_count = self->options.python.count,
        .private_paths = &private_paths,
        .uv = self->options.uv,
        .self = self->program,
        .runtime_dir = self->is_sandboxed ? self->runtime_dir : NULL,
        .restrictions = self->is_sandboxed ? NULL : &self->unsandboxed.installers,
        /* Not a slot's: what builds must not reach what runs. */
        .uid = (uid_t)self->options.uid_base - 1,
        .egress = self->way_out.egress,
        .shared = self->options.shared_envs,
        .index_hosts = hosts.out,
        .index_host_count = self->options.index_host.count,
        .allowed_indexes = &self->options.allow_index,
        .build_wall_ms = (uint32_t)self->options.env_timeout_ms,
        .max_age_ms = self->options.env_max_age_ms,
        .renews_early = !self->options.is_env_max_age_set,
        .cap_bytes = self->options.envs_max_bytes ? self->options.envs_max_bytes : UINT64_MAX,
        .evicted = on_env_evicted,
        .evicted_arg = self};
    self->envs = env_store_new(self->base, &config, err);
    if (!self->envs)
        return err->code;
    owned_buf versions = BUF_INIT;
    size_t count = 0;
    const struct python *all = env_store_pythons(self->envs, &count);
    for (size_t i = 0; i < count; i++)
        buf_printf(&versions, "%s%s (%s)", i ? ", " : "", all[i].version, all[i].executable);
    self->pythons = buf_steal(&versions);
    return 0;
}

static void add_python_bind(struct engine_pythons *all, const char *path)
{
    for (size_t i = 0; i < all->bind_count; i++)
        if (strcmp(all->binds[i].source, path) == 0)
            return;
    all->binds[all->bind_count++] = (struct job_bind){path, path};
}

static void list_pythons(struct node *self, struct engine_pythons *all)
{
    size_t count;
    const struct python *pythons = env_store_pythons(self->envs, &count);
    for (const struct python *each = pythons; each < pythons + count; each++) {
        if (all->word_count == countof(all->words) ||
            all->bind_count + each->bind_count > countof(all->binds))
            break;
        all->words[all->word_count++] = each->version;
        all->words[all->word_count++] = each->executable;
        for (size_t i = 0; i < each->bind_count; i++)
            add_python_bind(all, each->binds[i]);
    }
}

static int open_engine(struct node *self, struct err *err)
{
    struct engine_config config = {.runtime_dir = self->runtime_dir,
                                   .isolation =
                                       self->is_sandboxed ? ENGINE_JAILED : ENGINE_UNSANDBOXED,
                                   .fork_server = self->options.fork_server,
                                   .servers_max = self->slots.servers,
                                   .preload_bytes = self->slots.preload_bytes,
                                   .cores = self->slots.gauge.cores,
                                   .uid_first = (unsigned)self->options.uid_base,
                                   .helper = self->program};
    list_pythons(self, &config.pythons);
    if (!self->is_sandboxed) {
        env_store_probe_tests(self->envs, self->runtime_dir, config.uid_first,
                              &self->unsandboxed.tests);
        unsandboxed_settle(&self->unsandboxed, self->jail.problem);
        config.restrictions = &self->unsandboxed.tests;
    }
    self->engine = engine_new(self->base, &config, err);
    return self->engine ? 0 : err->code;
}

static void remove_tmp(void *arg, const char *path) { store_remove_tmp(arg, path); }

/* Without a sandbox, the servers of all jobs would share the ports of the machine. */
static int find_services(const struct node *self, uint32_t *out, struct err *err)
{
    struct err why = ERR_INIT;
    uint32_t usable = self->is_sandboxed ? service_find_installed() : 0;
    *out = usable;
    if (self->options.services && service_read_set(self->options.services, out, &why))
        return err_set(err, ERR_INVALID, "--services %s", why.text);
    owned_mem char *missing = service_name_set(*out & ~usable);
    if (*missing != '\0')
        return err_set(err, ERR_UNAVAILABLE, "--services names %s, but %s", missing,
                       self->is_sandboxed ? "the package is not installed; see `testmesh doctor`"
                                          : "services need a sandbox");
    return 0;
}

static int open_prepare(struct node *self, struct err *err)
{
    owned_mem char *cache = mem_printf("%s/cache", self->options.data);
    uint32_t services;
    if (find_services(self, &services, err))
        return err->code;
    self->prepare =
        prepare_host_new(&(struct prepare_config){.base = self->base,
                                                  .engine = self->engine,
                                                  .envs = self->envs,
                                                  .dir = cache,
                                                  .program = self->program,
                                                  .runtime_dir = self->runtime_dir,
                                                  .services = services,
                                                  .slot_first = slots_count_numbers(&self->slots),
                                                  .at_once = PREPARE_AT_ONCE,
                                                  .limits = module_limits(&self->options),
                                                  .trash = store_tmp_dir(self->store),
                                                  .remove = remove_tmp,
                                                  .remove_arg = self->store},
                         err);
    if (!self->is_sandboxed)
        (void)chmod(cache, 0700); /* it holds all projects; see unsandboxed.h */
    return self->prepare ? engine_warm(self->engine, prepare_host_bare(self->prepare), err)
                         : err->code;
}

/* An environment, then a slot, byte code and the list of modules; each may take its whole time. */
static uint32_t prepare_limit_ms(const struct node_options *options)
{
    uint64_t ms = options->env_timeout_ms + 4 * options->module_timeout_ms;
    return ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
}

static void name_node(struct node *self)
{
    const char *wanted = self->options.name;
    if (wanted)
        (void)snprintf(self->name, sizeof self->name, "%s", wanted);
    else if (gethostname(self->name, sizeof self->name - 1))
        self->name[0] = 0;
}

static int open_host(struct node *self, struct err *err)
{
    const struct node_options *options = &self->options;
    union {
        char **in;
        const char *const *out;
    } join = {.in = options->join.items};
    name_node(self);
    if (!wire_text_ok(self->name, WIRE_NAME_MAX))
        return err_set(err, ERR_INVALID, "--name contains characters that cannot be printed");
    if (open_prepare(self, err))
        return err->code;
    struct archive_limits limits = archive_limits(options);
    struct clones_config clones;
    git_policy_init(&self->git, options, &limits, self->program, &clones);
    struct statuses_config statuses;
    git_policy_statuses(&self->git, options, self->program, &statuses);
    clones.policy.egress = statuses.policy.egress = self->way_out.egress;
    self->host = host_new(
        &(struct host_config){.base = self->base,
                              .store = self->store,
                              .executor = {.store = self->store,
                                           .engine = self->engine,
                                           .prepare = self->prepare,
                                           .address = self->address,
                                           .limits = module_limits(options),
                                           .counts_disturbed = options->no_repeat,
                                           .tier = self->is_sandboxed ? self->jail.tier : 0},
                              .clones = clones,
                              .statuses = statuses,
                              .public_url = options->public_url,
                              .data = options->data,
                              .cluster = options->cluster,
                              .name = self->name,
                              .key_file = options->key_file,
                              .forbids_peers = node_options_forbid_peers(options),
                              .join = join.out,
                              .join_count = options->join.count,
                              .slots = options->no_tests ? 0 : self->slots.pace.least,
                              .chores = PREPARE_BEGUN,
                              .prepare_timeout_ms = prepare_limit_ms(options),
                              .allow_single = options->allow_single,
                              .is_worker = options->worker},
        err);
    if (!self->host)
        return err->code;
    host_on_exit(self->host, node_on_exit_wanted, self);
    return 0;
}

static void on_room(void *arg)
{
    struct node *self = arg;
    bool is_short = space_is_short(self->space);
    if (is_short != self->is_short)
        host_set_room(self->host, !is_short);
    self->is_short = is_short;
}

static int open_space(struct node *self, struct err *err)
{
    self->space = space_new(&(struct space_config){.base = self->base,
                                                   .store = self->store,
                                                   .prepare = self->prepare,
                                                   .envs = self->envs,
                                                   .data = self->options.data,
                                                   .files_max_bytes = FILES_MAX_BYTES,
                                                   .trees_max_bytes = TREES_MAX_BYTES,
                                                   .keep_bytes = self->options.keep_bytes,
                                                   .keep_ms = self->options.keep_ms,
                                                   .is_worker = self->options.worker});
    space_add_listener(self->space, on_room, self);
    self->sweep = sweep_new(&(struct sweep_config){.base = self->base,
                                                   .store = self->store,
                                                   .host = self->host,
                                                   .prepare = self->prepare,
                                                   .envs = self->envs,
                                                   .data = self->options.data,
                                                   .keeps_trees = self->options.worker},
                            err);
    return self->sweep ? 0 : err->code;
}

/* Behind the slots of modules, of projects that are being described, and of surveys. */
static struct app_slots app_slots(const struct node *self)
{
    const struct node_options *options = &self->options;
    unsigned slots = options->calls ? (unsigned)options->calls
                                    : slots_for_calls(&self->slots, options->call_memory_bytes);
    unsigned first = slots_count_numbers(&self->slots) + PREPARE_SLOTS + BACKEND_SLOTS;
    return (struct app_slots){.first = first,
                              .count = slots,
                              .memory_bytes = options->call_memory_bytes,
                              .is_unsandboxed = !self->is_sandboxed};
}

static void open_parcels(struct node *self)
{
    self->parcels =
        parcels_new(&(struct parcels_config){.base = self->base,
                                             .host = self->host,
                                             .store = self->store,
                                             .envs = self->envs,
                                             .patience_ms = self->options.env_timeout_ms / 2});
}

static int read_proxies(struct node *self, struct err *err)
{
    const struct opt_list *list = &self->options.trusted_proxy;
    self->proxies = mem_new_array(list->count + 1, sizeof *self->proxies);
    for (size_t i = 0; i < list->count; i++)
        if (git_network_parse(&self->proxies[i], list->items[i], err))
            return err_wrap(err, "--trusted-proxy");
    return 0;
}

static void open_api(struct node *self)
{
    union {
        char **in;
        const char *const *out;
    } hosts = {.in = self->options.git_host.items};
    self->api = api_new(
        &(struct backend_config){.base = self->base,
                             .pool = self->pool,
                             .store = self->store,
                             .host = self->host,
                             .apps = app_list,
                             .app_slots = app_slots(self),
                             .engine = self->engine,
                             .bare = prepare_host_bare(self->prepare),
                             .slot_first = slots_count_numbers(&self->slots) + PREPARE_SLOTS,
                             .space = self->space,
                             .leave = node_on_leave_wanted,
                             .leave_arg = self,
                             .auth = self->auth,
                             .address = self->address,
                             .program = self->program,
                             .archive_limits = archive_limits(&self->options),
                             .git_hosts = {hosts.out, self->options.git_host.count},
                             .upload_max_bytes = self->options.upload_max_bytes,
                             .cores = self->slots.gauge.cores,
                             .proxies = {self->proxies, self->options.trusted_proxy.count},
                             .registers = self->options.registers,
                             .is_worker = self->options.worker,
                             .is_exposed = find_exposed(&self->options) != NULL,
                             .web_dir = self->options.web_dir,
                             .facts = {.version = TESTMESH_VERSION,
                                       .tier_text = self->is_sandboxed ? self->jail.text : "none",
                                       .python = self->pythons,
                                       .key_file = self->options.key_file,
                                       .token_file = self->options.token_file,
                                       .hosts = &self->options.host,
                                       .installer = env_store_installer(self->envs)},
                             .metrics = {.envs = self->envs,
                                         .loop_late = &self->lag.late,
                                         .data = self->options.data,
                                         .sandbox = self->is_sandboxed ? "A" : "none"}});
}

/* The first address is the one that others are told, unless --advertise says better. */
static int listen_on(struct node *self, const char *address, struct err *err)
{
    uint16_t port = 0;
    if (http_server_listen(self->server, address, &port, err))
        return err_wrap(err, "--listen %s", address);
    egress_add_own_port(self->way_out.egress, port);
    if (self->address[0])
        return 0;
    self->port = port;
    owned_mem char *own = address_with_port(address, port);
    (void)snprintf(self->address, sizeof self->address, "%s",
                   self->options.advertise ? self->options.advertise : own);
    return 0;
}

/* The mesh has the number of the HTTP port, in UDP, unless it has an address of its own. Without a
 * key it is for this machine: then it stays on the loopback, wherever HTTP is served. */
static int open_mesh(struct node *self, struct err *err)
{
    const struct node_options *options = &self->options;
    const char *first = options->listen.items[0];
    uint16_t port = 0;
    struct wire_addr addr;
    owned_mem char *shared = NULL;
    const char *listen = options->mesh;
    if (!listen) {
        bool is_narrowed = !options->key_file && !address_is_loopback(first);
        listen = shared = address_with_port(is_narrowed ? "127.0.0.1" : first, self->port);
    }
    if (host_listen(self->host, listen, options->mesh != NULL, &port, err))
        return err_wrap(err, "mesh at %s", listen);
    egress_add_own_port(self->way_out.egress, port);
    const char *reached =
        !options->mesh && options->advertise && options->key_file ? options->advertise : listen;
    if (address_resolve(reached, port, &addr, err))
        return err->code;
    if (address_is_wildcard(self->address) && !wire_addr_is_loopback(&addr)) {
        struct wire_addr http = addr; /* or the nodes of all machines would have one name */
        http.port = self->port;
        (void)wire_addr_format(&http, self->address);
    }
    return host_start(self->host, self->address, &addr, self->port, setup_digests(self->api), err);
}

/* Returns the items and a NULL. The array is owned, the strings are borrowed. */
static const char **terminated(const struct opt_list *list)
{
    const char **items = mem_new_array(list->count + 1, sizeof *items);
    for (size_t i = 0; i < list->count; i++)
        items[i] = list->items[i];
    return items;
}

static int open_server(struct node *self, struct err *err)
{
    const struct node_options *options = &self->options;
    struct http_config config = {.arg = self->api,
                                 .gate = request_gate,
                                 .authorize = request_authorize,
                                 .answered = metrics_answered,
                                 .limits = http_limits_default()};
    if (!options->mesh) {
        config.adopt = host_adopt;
        config.adopt_arg = self->host;
    }
    owned_mem const char **hosts = terminated(&options->host);
    owned_mem const char **origins = terminated(&options->origin);
    owned_mem const char **write_origins = terminated(&options->write_origin);
    config.hosts = hosts;
    config.origins = origins;
    config.write_origins = write_origins;
    config.limits.connections = (size_t)options->connections_max;
    config.routes = self->api->routes;
    config.route_count = self->api->route_count;
    self->server = steal_ptr(&self->early.server);
    if (self->server)
        http_server_configure(self->server, &config);
    else
        self->server = http_server_new(self->base, &config);
    for (size_t i = 0; i < options->listen.count; i++)
        if (listen_on(self, options->listen.items[i], err))
            return err->code;
    return open_mesh(self, err);
}

/* ---- all of it ---------------------------------------------------------------------------------
 */

int node_assemble(struct node *self, struct err *err)
{
    self->program = machine_program();
    cgroup_prepare();
    forkserver_open(self->program);
    slots_init(&self->slots, (unsigned)self->options.slots,
               (unsigned)self->options.machine_nodes);
    self->base = http_new_base();
    if (!self->base)
        return err_set(err, ERR_IO, "no event loop: %m");
    way_out_open(&self->way_out, self->base);
    if (open_scratch(self, err))
        return err->code;
    self->runtime_dir = mem_printf("%s/runtime", self->options.data);
    if (check_exposure(self, err) || read_proxies(self, err) || git_policy_check(&self->options, err) ||
        open_store(self, err) || check_former_peers(self, err) ||
        jail_write_runtime(self->runtime_dir, err) || check_isolation(self, err) ||
        open_envs(self, err) || open_engine(self, err) || open_host(self, err))
        return err->code;
    owned_mem char *operator_file = mem_printf("%s/operator.token", self->options.data);
    const struct keys *mesh_keys = self->options.key_file ? host_secrets(self->host).keys : NULL;
    struct store *log_outs = self->options.worker ? NULL : self->store; /* a worker gets none */
    self->auth = auth_new(self->options.token_file, operator_file, mesh_keys, log_outs, err);
    if (!self->auth || open_space(self, err))
        return err->code;
    open_parcels(self);
    self->pool = pool_start(
        self->base, &(struct pool_spec){.queues = BACKEND_QUEUES, .done_at_once = 1}, err);
    if (!self->pool)
        return err->code;
    open_api(self);
    return open_server(self, err);
}

void node_dismantle(struct node *self)
{
    orphans_adopt();
    http_server_free(self->early.server);
    if (self->pool)
        pool_flush(self->pool); /* it may have exchanges of the server */
    http_server_free(self->server);
    slots_stop(&self->slots);
    if (self->host)
        host_stop(self->host);
    if (self->store)
        store_flush(self->store);
    sweep_free(self->sweep);
    parcels_free(self->parcels);
    space_free(self->space);
    engine_free(steal_ptr(&self->engine)); /* environments are given back after it */
    pool_stop(self->pool);
    api_free(self->api);
    host_free(self->host);
    git_policy_fini(&self->git);
    prepare_host_free(self->prepare);
    if (self->envs)
        env_store_free(self->envs);
    unsandboxed_fini(&self->unsandboxed);
    way_out_close(&self->way_out);
    store_close(self->store);
    auth_free(self->auth);
    forkserver_close();
    orphans_await(ORPHANS_MS);
    lag_stop(&self->lag);
    struct event *events[] = {self->signals[0], self->signals[1], self->signals[2],
                              self->drain_timer, self->close_timer, self->store_check};
    for (size_t i = 0; i < countof(events); i++)
        if (events[i])
            event_free(events[i]);
    if (self->base)
        event_base_free(self->base);
    scratch_close(&self->scratch);
    free(self->proxies);
    free(self->program);
    free(self->runtime_dir);
    free(self->pythons);
}
