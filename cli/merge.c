/* Merges a node's events into the JSON of an evaluation. A "change" event lists only the projects
 * and modules that changed, and may omit "ignored" and "remarks"; its other fields are complete. So
 * the event itself becomes the new document, once the missing parts are copied into it. */
#include "cli/merge.h"

#include <string.h>

/* Copies the fields of `from` into `to`, if both are objects. */
static void update_fields(json_t *to, json_t *from)
{
    if (json_is_object(to) && json_is_object(from))
        json_object_update(to, from);
}

/* Merges "module_results", which maps projects to their modules, one module at a time. */
static void update_modules(json_t *to, json_t *from)
{
    const char *project;
    json_t *modules;
    json_object_foreach(from, project, modules)
    {
        json_t *known = json_object_get(to, project);
        if (known == NULL)
            json_object_set(to, project, modules);
        else
            update_fields(known, modules);
    }
}

/* Copies the field `name` from the old document if the change lacks it. */
static void keep_field(json_t *change, const json_t *document, const char *name)
{
    json_t *known = json_object_get(document, name);
    if (known != NULL && json_object_get(change, name) == NULL)
        json_object_set(change, name, known);
}

static json_t *apply_change(json_t *document_owned, json_t *change_owned)
{
    json_t *results = json_object_get(document_owned, "module_results");
    json_t *projects = json_object_get(document_owned, "projects");
    update_modules(results, json_object_get(change_owned, "module_results"));
    update_fields(projects, json_object_get(change_owned, "projects"));
    json_object_set(change_owned, "module_results", results);
    json_object_set(change_owned, "projects", projects);
    keep_field(change_owned, document_owned, "ignored");
    keep_field(change_owned, document_owned, "remarks");
    json_decref(document_owned);
    return change_owned;
}

json_t *merge_event(json_t *document_owned, const char *name, json_t *data_owned)
{
    bool is_object = json_is_object(data_owned);
    if (is_object && strcmp(name, "state") == 0) {
        json_decref(document_owned);
        return data_owned;
    }
    if (is_object && document_owned != NULL && strcmp(name, "change") == 0)
        return apply_change(document_owned, data_owned);
    json_decref(data_owned);
    return document_owned;
}
