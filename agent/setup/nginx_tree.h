/* nginx's configuration as a tree, built from the output of "nginx -T". Reads no file. */
#ifndef GLBP_SETUP_NGINX_TREE_H
#define GLBP_SETUP_NGINX_TREE_H

#include <jansson.h>
#include <stddef.h>

/* The limits count a file once for each include that reads it. Both blocks and includes nest. */
#define GLBP_NGINX_BYTES_MAX      (64U << 20)
#define GLBP_NGINX_DIRECTIVES_MAX 1000000
#define GLBP_NGINX_DEPTH_MAX      64

/* The files that glbpd-setup writes there are no part of the site, so the tree leaves them out. */
#define GLBP_NGINX_OWN_FOLDER "/etc/nginx/glbpd/"

/*
 * All directives are in one array, in the order in which nginx reads them. So pointers compare by
 * that order, and a block's contents lie between the block and its `end`. An include stays in the
 * tree, with an absolute path, and the directives that it reads follow it in the same block.
 */
struct glbp_directive {
    size_t words_n;
    char **words; /* the name, and then the arguments */
    const char *file;
    unsigned line;
    const struct glbp_directive *parent;   /* NULL only for the root, which has an empty name */
    const struct glbp_directive *end;      /* behind the last directive inside this one */
    const struct glbp_directive *namesake; /* the parent's next child with this name, or NULL */
    size_t children_n;
    const struct glbp_directive **children; /* sorted by name, and then by order */
};

struct glbp_nginx_file {
    char *path;
    const char *text; /* borrowed from the input */
    size_t len;
};

struct glbp_nginx_tree {
    size_t directives_n;
    struct glbp_directive *directives; /* the first is the root */
    size_t files_n;
    struct glbp_nginx_file *files;       /* the first is the main file */
    const struct glbp_directive **index; /* the storage of `children` */
    json_t *upstreams; /* from a name in lower case to its place in `directives` */
};

/*
 * Text without the headings of "nginx -T" is one file. nginx has validated the text, so this skips
 * what is malformed. Returns NULL, or the limit that the text exceeds, as in "more than 64 MiB".
 * In both cases, the tree needs glbp_nginx_tree_fini().
 */
const char *glbp_nginx_tree_init(struct glbp_nginx_tree *tree, const char *text, size_t len);
void glbp_nginx_tree_fini(struct glbp_nginx_tree *tree);

/* The first directive of that name in the block itself, or NULL. `block` may be NULL. */
const struct glbp_directive *glbp_nginx_own(const struct glbp_directive *block, const char *name);

/* The upstream of the http block with that name, or NULL. */
const struct glbp_directive *glbp_nginx_upstream(const struct glbp_nginx_tree *tree,
                                                 const char *name);

/* Loops over the block's own directives of that name. */
#define GLBP_EACH_OWN(each, block, name)                                                           \
    for (const struct glbp_directive *each = glbp_nginx_own(block, name); each != NULL;            \
         each = each->namesake)

/* Loops over the block's own directives. */
#define GLBP_EACH_CHILD(each, block)                                                               \
    for (const struct glbp_directive *each = (block) + 1; each < (block)->end; each = each->end)

/* Loops over the directives inside the block, at any depth. */
#define GLBP_EACH_INSIDE(each, block)                                                              \
    for (const struct glbp_directive *each = (block) + 1; each < (block)->end; each++)

#endif
