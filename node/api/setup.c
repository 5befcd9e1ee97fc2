#include "node/api/setup.h"

#include "node/request/auth.h"
#include "proto/base/mem.h"

#include <ctype.h>
#include <string.h>

/* Host names count as a set, in any letter case. */
static uint64_t sum_hosts(const struct opt_list *hosts)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < hosts->count; i++) {
        size_t first = 0;
        while (strcasecmp(hosts->items[first], hosts->items[i]) != 0)
            first++;
        owned_mem char *name = mem_strdup(hosts->items[i]);
        for (char *at = name; *at; at++)
            *at = (char)tolower((unsigned char)*at);
        sum += first == i ? hash_u64(name, strlen(name)) : 0;
    }
    return sum;
}

/* The result is never 0, which stands for an unknown digest. */
static uint32_t digest(const struct key *key, uint64_t sum)
{
    struct hash_state state;
    struct hash hash;
    owned_mem char *text = mem_printf("testmesh settings %016llx", (unsigned long long)sum);
    hash_init(&state);
    hash_update(&state, key->bytes, sizeof key->bytes);
    hash_update(&state, text, strlen(text));
    hash_final(&state, &hash);
    return (uint32_t)hash_short(&hash) | 1;
}

struct host_digests setup_digests(const struct backend *self)
{
    const struct key *key = &host_secrets(self->config.host).keys->key[0];
    return (struct host_digests){.hosts = digest(key, sum_hosts(self->config.facts.hosts)),
                                 .tokens = digest(key, auth_sum_tokens(self->config.auth))};
}

/* While the mesh key is being changed, a peer may use any key of the file. */
static bool differs(const struct backend *self, uint64_t sum, uint32_t theirs)
{
    const struct keys *keys = host_secrets(self->config.host).keys;
    for (size_t i = 0; i < keys->count; i++)
        if (digest(&keys->key[i], sum) == theirs)
            return false;
    return theirs != 0;
}

void setup_put_differences(const struct backend *self, const struct wire_member *peer,
                           struct json_out *out)
{
    if (self->config.is_worker || wire_member_is_worker(peer) || peer->st > WIRE_STATE_SUSPECT)
        return;
    json_out_key_array(out, "differs");
    if (differs(self, sum_hosts(self->config.facts.hosts), peer->caps.hosts))
        json_out_str(out, "hosts");
    if (differs(self, auth_sum_tokens(self->config.auth), peer->caps.tokens))
        json_out_str(out, "tokens");
    json_out_close_array(out);
}

void setup_put_own(const struct backend *self, struct json_out *out)
{
    const struct backend_facts *facts = &self->config.facts;
    json_out_key_object(out, "setup");
    json_out_key_str(out, "program", self->config.program);
    json_out_key_str(out, "cluster", host_secrets(self->config.host).cluster);
    json_out_key_str(out, "key_file", facts->key_file);
    json_out_key_str(out, "token_file", facts->token_file);
    json_out_key_array(out, "hosts");
    for (size_t i = 0; i < facts->hosts->count; i++)
        json_out_str(out, facts->hosts->items[i]);
    json_out_close_array(out);
    json_out_close_object(out);
}
