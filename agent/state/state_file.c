/*
 * Encodes, decodes, reads and writes the state file. The checksum detects damage from a crash, a
 * full disk or another program. The body is still treated as untrusted: every length is checked.
 */
#include "agent/state/state_file.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/err.h"
#include "proto/wire/message.h"
#include "proto/wire/table_v1.h"

#define MAGIC      "GLBS"
#define HASH_AT    12U
#define HASH_LEN   32U
#define HEADER_LEN (HASH_AT + HASH_LEN)
#define RECORD_LEN (4U + 8U + 6U + 4U) /* excluding the table */
#define FILE_MAX   (256U << 20)        /* enough for 64 groups of 1024 members */
#define TEMP_FILE  GLBP_STATE_FILE ".tmp"

/* ---- content ---- */

/* The index at which the record is or belongs. With 64 groups, a linear search is enough. */
static size_t lower_bound(const struct glbp_state_content *content, uint32_t id)
{
    size_t i = 0;
    while (i < content->records_n && content->records[i].id < id)
        i++;
    return i;
}

struct glbp_state_record *glbp_state_record_find(const struct glbp_state_content *content,
                                                 uint32_t id)
{
    size_t i = lower_bound(content, id);
    return i < content->records_n && content->records[i].id == id ? &content->records[i] : NULL;
}

struct glbp_state_record *glbp_state_record_get(struct glbp_state_content *content, uint32_t id)
{
    struct glbp_state_record *grown = glbp_state_record_find(content, id);
    size_t i = lower_bound(content, id);
    if (grown != NULL)
        return grown;
    grown = reallocarray(content->records, content->records_n + 1, sizeof(*grown));
    if (grown == NULL)
        return NULL;
    memmove(grown + i + 1, grown + i, (content->records_n - i) * sizeof(*grown));
    grown[i] = (struct glbp_state_record){.id = id};
    content->records = grown;
    content->records_n++;
    return &grown[i];
}

void glbp_state_content_fini(struct glbp_state_content *content)
{
    for (size_t i = 0; i < content->records_n; i++)
        free(content->records[i].table);
    free(content->records);
    *content = (struct glbp_state_content){};
}

/* ---- bytes ---- */

static uint8_t *put(uint8_t *at, uint64_t value, size_t width)
{
    for (size_t i = width; i-- > 0; value >>= 8)
        at[i] = (uint8_t)value;
    return at + width;
}

static uint8_t *put_bytes(uint8_t *at, const void *bytes, size_t len)
{
    if (len > 0)
        memcpy(at, bytes, len);
    return at + len;
}

/* The unread input. Reading past the end sets is_short, and all later reads return 0. */
struct cursor {
    const uint8_t *at;
    size_t left;
    bool is_short;
};

static const uint8_t *get_bytes(struct cursor *in, size_t len)
{
    const uint8_t *at = in->at;
    if (in->left < len) {
        in->is_short = true;
        in->left = 0;
        return NULL;
    }
    in->at += len;
    in->left -= len;
    return at;
}

static uint64_t get(struct cursor *in, size_t width)
{
    const uint8_t *at = get_bytes(in, width);
    uint64_t value = 0;
    for (size_t i = 0; at != NULL && i < width; i++)
        value = value << 8 | at[i];
    return value;
}

uint8_t *glbp_state_encode(const struct glbp_state_content *content, size_t *ret_len)
{
    size_t node_len = strlen(content->node);
    size_t len = HEADER_LEN + 1 + node_len + 8 + 4;
    for (size_t i = 0; i < content->records_n; i++)
        len += RECORD_LEN + content->records[i].table_len;
    uint8_t *bytes = malloc(len);
    if (bytes == NULL)
        return NULL;

    uint8_t *at = put(bytes + HEADER_LEN, node_len, 1);
    at = put_bytes(at, content->node, node_len);
    at = put(at, content->incarnation, 8);
    at = put(at, content->records_n, 4);

    for (size_t i = 0; i < content->records_n; i++) {
        const struct glbp_state_record *record = &content->records[i];
        at = put(at, record->id, 4);
        at = put(at, record->term, 8);
        at = put(at, record->commands.drain, 1);
        at = put(at, record->commands.has_weight, 1);
        at = put(at, record->commands.weight, 4);
        at = put(at, record->table_len, 4);
        at = put_bytes(at, record->table, record->table_len);
    }

    GLBP_ASSERT(at == bytes + len);
    *ret_len = len;
    return bytes;
}

/* SHA-256 of the whole file except the checksum field. */
static int checksum(const uint8_t *bytes, size_t len, uint8_t ret[HASH_LEN])
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool done = context != NULL && EVP_DigestInit_ex(context, EVP_sha256(), NULL) == 1 &&
                EVP_DigestUpdate(context, bytes, HASH_AT) == 1 &&
                EVP_DigestUpdate(context, bytes + HEADER_LEN, len - HEADER_LEN) == 1 &&
                EVP_DigestFinal_ex(context, ret, NULL) == 1;
    EVP_MD_CTX_free(context);
    return done ? 0 : GLBP_E_CRYPTO;
}

int glbp_state_seal(uint8_t *bytes, size_t len)
{
    uint8_t *at = put_bytes(bytes, MAGIC, 4);
    at = put(at, GLBP_STATE_FORMAT, 4);
    put(at, len - HEADER_LEN, 4);
    return checksum(bytes, len, bytes + HASH_AT);
}

uint32_t glbp_state_format(const uint8_t *bytes, size_t len)
{
    struct cursor in = {.at = bytes, .left = len};
    const uint8_t *magic = get_bytes(&in, 4);
    return magic != NULL && memcmp(magic, MAGIC, 4) == 0 ? (uint32_t)get(&in, 4) : 0;
}

static bool header_is_valid(const uint8_t *bytes, size_t len)
{
    struct cursor in = {.at = bytes, .left = len};
    uint32_t format = glbp_state_format(bytes, len);
    if (len < HEADER_LEN || format == 0 || format > GLBP_STATE_FORMAT)
        return false;
    (void)get(&in, 8);
    uint8_t hash[HASH_LEN];
    return get(&in, 4) == len - HEADER_LEN && checksum(bytes, len, hash) == 0 &&
           memcmp(hash, bytes + HASH_AT, HASH_LEN) == 0;
}

/* Stores a format 1 table in the current encoding. Returns 0, GLBP_E_CORRUPT or GLBP_E_FULL. */
static int migrate_table(const uint8_t *bytes, size_t len, struct glbp_state_record *record)
{
    struct glbp_table table = {.gateways = calloc(GLBP_MEMBERS_MAX, sizeof(struct glbp_gateway))};
    int result = table.gateways != NULL ? glbp_table_read_v1(bytes, len, &table) : GLBP_E_FULL;
    if (result == 0) {
        size_t cap = glbp_table_size(table.n);
        record->table = malloc(cap);
        result = record->table != NULL ? glbp_table_pack(&table, record->table, cap) : GLBP_E_FULL;
    }
    free(table.gateways);
    if (result < 0)
        return result;
    record->table_len = (size_t)result;
    return 0;
}

/* Returns 0, GLBP_E_CORRUPT or GLBP_E_FULL. */
static int decode_record(struct cursor *in, uint32_t format, struct glbp_state_content *content)
{
    uint32_t id = (uint32_t)get(in, 4);
    uint64_t term = get(in, 8);
    uint64_t drain = format > 1 ? get(in, 1) : 0;
    uint64_t has_weight = format > 1 ? get(in, 1) : 0;
    uint32_t weight = format > 1 ? (uint32_t)get(in, 4) : 0;
    size_t table_len = (size_t)get(in, 4);
    const uint8_t *table = get_bytes(in, table_len);

    if (in->is_short || id > GLBP_GROUP_ID_MAX || term > GLBP_UINT53_MAX || drain > 1 ||
        has_weight > 1 || weight > GLBP_WEIGHT_MAX || glbp_state_record_find(content, id) != NULL)
        return GLBP_E_CORRUPT;

    struct glbp_state_record *record = glbp_state_record_get(content, id);
    if (record == NULL)
        return GLBP_E_FULL;
    record->term = term;
    record->commands = (struct glbp_commands){
        .drain = drain == 1, .has_weight = has_weight == 1, .weight = weight};

    if (table_len == 0)
        return 0;
    if (format == 1)
        return migrate_table(table, table_len, record);
    record->table = malloc(table_len);
    if (record->table == NULL)
        return GLBP_E_FULL;
    record->table_len = table_len;
    memcpy(record->table, table, table_len);
    return 0;
}

int glbp_state_decode(const uint8_t *bytes, size_t len, struct glbp_state_content *ret)
{
    struct glbp_state_content content = {.node = ""};
    int result = GLBP_E_CORRUPT;
    if (!header_is_valid(bytes, len))
        return GLBP_E_CORRUPT;
    struct cursor in = (struct cursor){.at = bytes + HEADER_LEN, .left = len - HEADER_LEN};
    size_t node_len = (size_t)get(&in, 1);
    const uint8_t *node = get_bytes(&in, node_len);
    content.incarnation = get(&in, 8);
    uint64_t n = get(&in, 4);
    /* The next process uses incarnation + 1, which must be in range too. */
    if (in.is_short || node_len > GLBP_NODE_MAX || content.incarnation >= GLBP_UINT53_MAX)
        goto fail;
    put_bytes((uint8_t *)content.node, node, node_len);
    for (; n > 0; n--) {
        result = decode_record(&in, glbp_state_format(bytes, len), &content);
        if (result != 0)
            goto fail;
    }
    result = in.left == 0 ? 0 : GLBP_E_CORRUPT;
    if (result != 0)
        goto fail;
    *ret = content;
    return 0;

fail:
    glbp_state_content_fini(&content);
    return result;
}

/* ---- the file ---- */

static int read_all(int fd, uint8_t *bytes, size_t len)
{
    while (len > 0) {
        ssize_t n = read(fd, bytes, len);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return n < 0 ? errno : EIO; /* the file shrank */
        bytes += n;
        len -= (size_t)n;
    }
    return 0;
}

/* Reads the size that fstat() reports. A concurrent change shows up as an error or as damage. */
static int read_fd(int fd, uint8_t **ret, size_t *ret_len)
{
    struct stat st;
    if (fstat(fd, &st) != 0)
        return errno;
    if (!S_ISREG(st.st_mode) || st.st_size > FILE_MAX)
        return EFBIG;
    uint8_t *bytes = malloc((size_t)st.st_size + 1); /* avoids malloc(0) */
    if (bytes == NULL)
        return ENOMEM;
    int result = read_all(fd, bytes, (size_t)st.st_size);
    if (result != 0) {
        free(bytes);
        return result;
    }
    *ret = bytes;
    *ret_len = (size_t)st.st_size;
    return 0;
}

static int open_dir(const char *dir)
{
    return open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

int glbp_state_file_read(const char *dir, uint8_t **ret, size_t *ret_len)
{
    int dir_fd = open_dir(dir);
    int fd = -1;
    if (dir_fd >= 0) /* O_NONBLOCK: a FIFO at this path must not hang startup */
        fd = openat(dir_fd, GLBP_STATE_FILE, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    int result = fd < 0 ? errno : read_fd(fd, ret, ret_len);
    if (fd >= 0)
        close(fd);
    if (dir_fd >= 0)
        close(dir_fd);
    return result;
}

static int write_all(int fd, const uint8_t *bytes, size_t len)
{
    while (len > 0) {
        ssize_t n = write(fd, bytes, len);
        if (n < 0 && errno != EINTR)
            return errno;
        if (n > 0) {
            bytes += n;
            len -= (size_t)n;
        }
    }
    return fsync(fd) == 0 ? 0 : errno;
}

/* The temporary file is in the same directory, so that the rename is atomic. */
static int write_temp(int dir_fd, const uint8_t *bytes, size_t len)
{
    int fd = openat(dir_fd, TEMP_FILE, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0)
        return errno;
    int result = write_all(fd, bytes, len);
    if (close(fd) != 0 && result == 0)
        result = errno;
    return result;
}

int glbp_state_file_write(const char *dir, const uint8_t *bytes, size_t len)
{
    int dir_fd = open_dir(dir);
    if (dir_fd < 0 && errno == ENOENT && mkdir(dir, 0750) == 0)
        dir_fd = open_dir(dir);
    if (dir_fd < 0)
        return errno;
    int result = write_temp(dir_fd, bytes, len);
    if (result == 0 && renameat(dir_fd, TEMP_FILE, dir_fd, GLBP_STATE_FILE) != 0)
        result = errno;
    if (result != 0)
        unlinkat(dir_fd, TEMP_FILE, 0);
    /* EINVAL: the file system cannot sync a directory, but the rename succeeded. */
    else if (fsync(dir_fd) != 0 && errno != EINVAL)
        result = errno;
    close(dir_fd);
    return result;
}
