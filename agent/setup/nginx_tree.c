/* nginx's configuration as a tree, built from the output of "nginx -T". */
#include "agent/setup/nginx_tree.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "agent/setup/memory.h"
#include "agent/setup/nginx_scan.h"
#include "agent/setup/text.h"
#include "proto/err.h"

#define HEADING "# configuration file "

#define TOO_LARGE "more than 64 MiB"
#define TOO_MANY  "more than a million directives"
#define TOO_DEEP  "blocks and includes that nest more than 64 deep"

struct builder {
    struct glbp_nginx_tree *tree;
    json_t *paths;                  /* from a path to its place in the tree's files */
    struct glbp_nginx_file *sorted; /* copies of those files, by path */
    size_t *parents; /* for each directive; pointers would not survive the array's growth */
    size_t bytes_n;
    const char *excess; /* the limit that was exceeded */
};

static bool spend(struct builder *builder, size_t bytes_n)
{
    builder->bytes_n += bytes_n;
    if (builder->bytes_n > GLBP_NGINX_BYTES_MAX)
        builder->excess = TOO_LARGE;
    return builder->excess == NULL;
}

/* ---- The files. ---- */

static char *squeeze_slashes(char *path)
{
    char *out = path;
    for (const char *in = path; *in != '\0'; in++)
        if (in[0] != '/' || in[1] != '/')
            *out++ = *in;
    *out = '\0';
    return path;
}

/* Takes `path`. False if there is such a file already. */
static bool add_file(struct builder *builder, char *path, const char *text, const char *end)
{
    struct glbp_nginx_tree *tree = builder->tree;
    if (!glbp_setup_table_add(builder->paths, squeeze_slashes(path), tree->files_n)) {
        free(path);
        return false;
    }
    tree->files = glbp_setup_grow(tree->files, tree->files_n, sizeof(*tree->files));
    tree->files[tree->files_n++] =
        (struct glbp_nginx_file){.path = path, .text = text, .len = (size_t)(end - text)};
    return true;
}

/* The path in a heading, on the heap, or NULL for any other line. */
static char *path_in_heading(const char *line, size_t len)
{
    size_t prefix_len = strlen(HEADING);
    if (len <= prefix_len || len > PATH_MAX || memcmp(line, HEADING, prefix_len) != 0 ||
        line[len - 1] != ':')
        return NULL;
    return glbp_setup_require(strndup(line + prefix_len, len - prefix_len - 1));
}

/* People paste the output of "nginx -T" into their files, with its heading. nginx prints each file
 * once, and ends even an empty one with a line break, so such a heading is recognised. */
static void split_files(struct builder *builder, const char *text, const char *end)
{
    struct glbp_nginx_tree *tree = builder->tree;
    for (const char *line = text, *next; line < end; line = next) {
        const char *line_end = memchr(line, '\n', (size_t)(end - line));
        if (line_end == NULL)
            break;
        next = line_end + 1;

        size_t n = tree->files_n;
        if (n == 0 ? line != text : line == tree->files[n - 1].text)
            continue;
        char *path = path_in_heading(line, (size_t)(line_end - line));
        if (path != NULL && add_file(builder, path, next, end) && n > 0)
            tree->files[n - 1].len = (size_t)(line - tree->files[n - 1].text);
    }
    if (tree->files_n == 0)
        add_file(builder, glbp_setup_format("-"), text, end);
}

/* ---- The directives. ---- */

/* Takes the words. Returns the directive's place. */
static size_t add_directive(struct builder *builder, struct glbp_directive directive, size_t parent)
{
    struct glbp_nginx_tree *tree = builder->tree;
    size_t place = tree->directives_n++;
    tree->directives = glbp_setup_grow(tree->directives, place, sizeof(*tree->directives));
    builder->parents = glbp_setup_grow(builder->parents, place, sizeof(*builder->parents));
    tree->directives[place] = directive;
    builder->parents[place] = parent;
    if (place > GLBP_NGINX_DIRECTIVES_MAX)
        builder->excess = TOO_MANY;
    return place;
}

/* A relative path starts at the folder of the main file. */
static void make_include_absolute(const struct builder *builder,
                                  struct glbp_nginx_statement *include)
{
    const char *base = builder->tree->files[0].path, *slash = strrchr(base, '/');
    size_t base_len = include->words[1][0] == '/' || slash == NULL ? 0 : (size_t)(slash + 1 - base);
    size_t size = strlen(include->words[1]) + 1;

    char **words = glbp_setup_require(malloc(2 * sizeof(*words) + base_len + size));
    static char name[] = "include";
    words[0] = name;
    words[1] = memcpy(words + 2, base, base_len);
    memcpy(words[1] + base_len, include->words[1], size);
    squeeze_slashes(words[1]);

    free(include->words);
    include->words = words;
}

static int compare_files(const void *a, const void *b)
{
    return strcmp(((const struct glbp_nginx_file *)a)->path,
                  ((const struct glbp_nginx_file *)b)->path);
}

static void sort_files(struct builder *builder)
{
    const struct glbp_nginx_tree *tree = builder->tree;
    size_t size = tree->files_n * sizeof(*tree->files);
    builder->sorted = memcpy(glbp_setup_require(malloc(size)), tree->files, size);
    qsort(builder->sorted, tree->files_n, sizeof(*tree->files), compare_files);
}

/* The place in `sorted` of the first path that does not come before that prefix. */
static size_t find_prefix(const struct builder *builder, const char *prefix, size_t len)
{
    size_t low = 0, high = builder->tree->files_n;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (strncmp(builder->sorted[middle].path, prefix, len) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void read_file(struct builder *builder, const struct glbp_nginx_file *file, size_t block,
                      unsigned depth);

/* nginx reads the matches of a wildcard in alphabetical order. */
static void read_include(struct builder *builder, const char *pattern, size_t block, unsigned depth)
{
    const struct glbp_nginx_tree *tree = builder->tree;
    if (strpbrk(pattern, "*?[") == NULL) {
        ptrdiff_t place = glbp_setup_table_find(builder->paths, pattern);
        if (place >= 0)
            read_file(builder, &tree->files[place], block, depth);
        return;
    }

    size_t prefix_len = strcspn(pattern, "*?[\\"), cost = 1 + strlen(pattern) / 32;
    for (size_t i = find_prefix(builder, pattern, prefix_len); i < tree->files_n; i++) {
        const struct glbp_nginx_file *file = &builder->sorted[i];
        if (strncmp(file->path, pattern, prefix_len) != 0 || !spend(builder, cost))
            return;
        if (fnmatch(pattern, file->path, FNM_PATHNAME | FNM_PERIOD) == 0)
            read_file(builder, file, block, depth);
    }
}

/* Reads up to the brace that closes the block. */
static void read_block(struct builder *builder, struct glbp_nginx_scanner *scanner,
                       const char *path, size_t block, unsigned depth)
{
    if (depth > GLBP_NGINX_DEPTH_MAX)
        builder->excess = TOO_DEEP;

    struct glbp_nginx_statement statement;
    while (builder->excess == NULL && glbp_nginx_scan(scanner, &statement)) {
        if (statement.ending == '}') {
            free(statement.words);
            return;
        }
        if (statement.words == NULL)
            continue;

        bool is_include = statement.words_n == 2 && strcmp(statement.words[0], "include") == 0;
        if (is_include)
            make_include_absolute(builder, &statement);
        struct glbp_directive directive = {.words_n = statement.words_n,
                                           .words = statement.words,
                                           .file = path,
                                           .line = statement.line};
        size_t place = add_directive(builder, directive, block);

        if (statement.ending == '{')
            read_block(builder, scanner, path, place, depth + 1);
        else if (is_include)
            read_include(builder, statement.words[1], block, depth + 1);
    }
}

static void read_file(struct builder *builder, const struct glbp_nginx_file *file, size_t block,
                      unsigned depth)
{
    if (glbp_text_starts(file->path, GLBP_NGINX_OWN_FOLDER) || !spend(builder, file->len))
        return;
    struct glbp_nginx_scanner scanner = {
        .at = file->text, .end = file->text + file->len, .line = 1};
    read_block(builder, &scanner, file->path, block, depth);
}

/* ---- The links between directives, which keep every lookup short. ---- */

static int compare_children(const void *a, const void *b)
{
    const struct glbp_directive *const *one = a, *const *other = b;
    int order = strcmp((*one)->words[0], (*other)->words[0]);
    return order != 0 ? order : (*one > *other) - (*one < *other);
}

static void index_children(struct glbp_nginx_tree *tree, struct glbp_directive *block,
                           const struct glbp_directive **storage)
{
    block->children = storage;
    GLBP_EACH_CHILD (child, block)
        storage[block->children_n++] = child;
    qsort(storage, block->children_n, sizeof(*storage), compare_children);

    for (size_t i = 1; i < block->children_n; i++)
        if (strcmp(storage[i - 1]->words[0], storage[i]->words[0]) == 0)
            tree->directives[storage[i - 1] - tree->directives].namesake = storage[i];
}

static void link_directives(struct glbp_nginx_tree *tree, const size_t *parents)
{
    struct glbp_directive *all = tree->directives;
    for (size_t i = tree->directives_n; i-- > 0;) {
        if (all[i].end == NULL)
            all[i].end = &all[i + 1];
        if (i == 0)
            break;
        all[i].parent = &all[parents[i]];
        if (all[parents[i]].end == NULL)
            all[parents[i]].end = all[i].end;
    }

    tree->index = glbp_setup_require(calloc(tree->directives_n, sizeof(*tree->index)));
    for (size_t i = 0, used_n = 0; i < tree->directives_n; i++) {
        index_children(tree, &all[i], tree->index + used_n);
        used_n += all[i].children_n;
    }

    GLBP_EACH_OWN (upstream, glbp_nginx_own(all, "http"), "upstream") {
        char *name = glbp_text_lower(upstream->words[upstream->words_n - 1]);
        glbp_setup_table_add(tree->upstreams, name, (size_t)(upstream - all));
        free(name);
    }
}

const char *glbp_nginx_tree_init(struct glbp_nginx_tree *tree, const char *text, size_t len)
{
    *tree = (struct glbp_nginx_tree){.upstreams = glbp_setup_require(json_object())};
    if (len > GLBP_NGINX_BYTES_MAX)
        return TOO_LARGE;

    struct builder builder = {.tree = tree, .paths = glbp_setup_require(json_object())};
    split_files(&builder, text, text + len);
    GLBP_ASSERT(tree->files != NULL);
    sort_files(&builder);

    static char no_name[] = "";
    char **words = glbp_setup_require(malloc(sizeof(*words)));
    words[0] = no_name;
    add_directive(&builder, (struct glbp_directive){.words_n = 1, .words = words, .file = ""}, 0);
    read_file(&builder, &tree->files[0], 0, 0);
    if (builder.excess == NULL)
        link_directives(tree, builder.parents);

    free(builder.parents);
    free(builder.sorted);
    json_decref(builder.paths);
    return builder.excess;
}

void glbp_nginx_tree_fini(struct glbp_nginx_tree *tree)
{
    for (size_t i = 0; i < tree->directives_n; i++)
        free(tree->directives[i].words);
    for (size_t i = 0; i < tree->files_n; i++)
        free(tree->files[i].path);
    free(tree->directives);
    free(tree->files);
    free(tree->index);
    json_decref(tree->upstreams);
}

const struct glbp_directive *glbp_nginx_own(const struct glbp_directive *block, const char *name)
{
    if (block == NULL)
        return NULL;
    size_t low = 0, high = block->children_n;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (strcmp(block->children[middle]->words[0], name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    bool is_found = low < block->children_n && strcmp(block->children[low]->words[0], name) == 0;
    return is_found ? block->children[low] : NULL;
}

const struct glbp_directive *glbp_nginx_upstream(const struct glbp_nginx_tree *tree,
                                                 const char *name)
{
    char *key = glbp_text_lower(name);
    ptrdiff_t place = glbp_setup_table_find(tree->upstreams, key);
    free(key);
    return place < 0 ? NULL : &tree->directives[place];
}
