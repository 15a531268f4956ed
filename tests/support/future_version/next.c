/* Simulates a future version by adding unknown keys, flags and array elements to each payload. */
#include "tests/support/future_version/next.h"

#include <msgpack.h>
#include <string.h>

#include "proto/err.h"
#include "proto/wire/bytes.h"

/* Keys of a payload. */
enum { FLAGS = 11, HEARD = 17, SLICE = 18, ASK = 19, UNPROVEN = 21 };

static void pack_more(msgpack_packer *to)
{
    msgpack_pack_array(to, 1);
    msgpack_pack_nil(to);
}

/* Copies a value, appending an unknown element if it is an array. */
static void pack_value(msgpack_packer *to, const msgpack_object *value)
{
    if (value->type != MSGPACK_OBJECT_ARRAY) {
        msgpack_pack_object(to, *value);
        return;
    }
    msgpack_pack_array(to, value->via.array.size + 1);
    for (uint32_t i = 0; i < value->via.array.size; i++)
        msgpack_pack_object(to, value->via.array.ptr[i]);
    pack_more(to);
}

/* Extends each item of a list, because an appended element would be read as another item. */
static void pack_list(msgpack_packer *to, const msgpack_object *list)
{
    msgpack_pack_array(to, list->via.array.size);
    for (uint32_t i = 0; i < list->via.array.size; i++)
        pack_value(to, &list->via.array.ptr[i]);
}

/* [total, first, head, gateways] */
static void pack_slice(msgpack_packer *to, const msgpack_object *slice)
{
    const msgpack_object *four = slice->via.array.ptr;
    msgpack_pack_array(to, 5);
    msgpack_pack_object(to, four[0]);
    msgpack_pack_object(to, four[1]);
    pack_value(to, &four[2]);
    pack_list(to, &four[3]);
    pack_more(to);
}

static void pack_pair(msgpack_packer *to, const msgpack_object_kv *pair)
{
    uint64_t key = pair->key.via.u64;
    msgpack_pack_uint64(to, key);
    if (key == FLAGS)
        msgpack_pack_uint64(to, pair->val.via.u64 | NEXT_FLAGS);
    else if (key == SLICE)
        pack_slice(to, &pair->val);
    else if (key == HEARD || key == ASK || key == UNPROVEN)
        pack_list(to, &pair->val);
    else
        pack_value(to, &pair->val);
}

/* {"later": [1, nil]} */
static void pack_nested(msgpack_packer *to)
{
    msgpack_pack_map(to, 1);
    msgpack_pack_str(to, 5);
    msgpack_pack_str_body(to, "later", 5);
    msgpack_pack_array(to, 2);
    msgpack_pack_uint8(to, 1);
    msgpack_pack_nil(to);
}

/* A key that no version has used yet follows the known ones. */
static void pack_payload(msgpack_packer *to, const msgpack_object_map *map)
{
    msgpack_pack_map(to, map->size + 1);
    for (uint32_t i = 0; i < map->size; i++)
        pack_pair(to, &map->ptr[i]);
    msgpack_pack_uint8(to, 100);
    pack_nested(to);
}

/*
 * Extends a real packer's output into `buf`, or copies it unchanged if that does not fit. Returns
 * the length. A negative `len` is an error, and is passed through.
 */
static int extend(const uint8_t *plain, int len, uint8_t *buf, size_t cap)
{
    if (len < 0)
        return len;
    msgpack_unpacked read;
    msgpack_unpacked_init(&read);
    GLBP_ASSERT(msgpack_unpack_next(&read, (const char *)plain, (size_t)len, NULL) ==
                MSGPACK_UNPACK_SUCCESS);
    struct glbp_sink sink;
    glbp_sink_init(&sink, buf, cap);
    msgpack_packer packer;
    msgpack_packer_init(&packer, &sink, glbp_sink_write);
    pack_payload(&packer, &read.data.via.map);
    msgpack_unpacked_destroy(&read);
    if (!sink.full)
        return (int)sink.len;
    memcpy(buf, plain, (size_t)len);
    return len;
}

int __wrap_glbp_message_pack(const struct glbp_message *msg, uint8_t *buf, size_t cap)
{
    uint8_t plain[GLBP_PAYLOAD_MAX];
    size_t room = cap < sizeof(plain) ? cap : sizeof(plain);
    return extend(plain, __real_glbp_message_pack(msg, plain, room), buf, cap);
}

int __wrap_glbp_relay_pack(const struct glbp_message *msg, uint8_t *buf, size_t cap)
{
    uint8_t plain[GLBP_PAYLOAD_MAX];
    size_t room = cap < sizeof(plain) ? cap : sizeof(plain);
    return extend(plain, __real_glbp_relay_pack(msg, plain, room), buf, cap);
}

int __wrap_glbp_slice_pack(const struct glbp_message *msg, const struct glbp_table *table,
                           size_t first, uint8_t *buf, size_t cap, size_t *ret_next)
{
    uint8_t plain[GLBP_PAYLOAD_MAX];
    size_t room = cap < sizeof(plain) ? cap : sizeof(plain);
    /* Leave room for each gateway to grow. */
    int len = __real_glbp_slice_pack(msg, table, first, plain, room - room / 8, ret_next);
    if (len < 0)
        len = __real_glbp_slice_pack(msg, table, first, plain, room, ret_next);
    return extend(plain, len, buf, cap);
}
