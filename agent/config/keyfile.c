/*
 * Reads key files. It avoids stdio, whose buffer would keep a copy of the key, and wipes its own
 * buffers. Error messages never quote the file's content.
 */
#include "agent/config/keyfile.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/crypto.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define GET_KEY "copy it from another host, or for a new cluster generate one with glbpctl genkey"
#define FORM    "does not contain a key of 64 hex digits: " GET_KEY

/* Accepts 64 hex digits. Skips all that is not visible ASCII, such as white space and a byte order
 * mark. */
static bool parse(const char *text, size_t len, uint8_t ret[GLBP_KEY_LEN])
{
    size_t digits_n = 0;
    for (size_t i = 0; i < len; i++) {
        if ((uint8_t)text[i] <= ' ' || (uint8_t)text[i] > '~')
            continue;
        int digit = OPENSSL_hexchar2int((unsigned char)text[i]);
        if (digit < 0 || digits_n == 2UL * GLBP_KEY_LEN)
            return false;
        ret[digits_n / 2] = (uint8_t)(digits_n % 2 == 0 ? digit << 4 : ret[digits_n / 2] | digit);
        digits_n++;
    }
    return digits_n == 2UL * GLBP_KEY_LEN;
}

/* The first character after a byte order mark has a zero byte. */
static bool is_utf16(const char *text, ssize_t len)
{
    return len >= 4 && memchr(text, '\0', 4) != NULL;
}

static const char *read_fd(int fd, uint8_t ret[GLBP_KEY_LEN], char *buf)
{
    struct stat st;
    /* Check the open file, because the path may have been replaced. */
    if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode))
        return "is not a regular file";
    if ((st.st_mode & (S_IWGRP | S_IXGRP | S_IRWXO)) != 0) {
        snprintf(buf, GLBP_KEYFILE_WHY_SIZE,
                 "is accessible to other users (mode %04o): set mode 0400 or 0440, and replace the "
                 "key if it may have been read",
                 (unsigned)(st.st_mode & 07777));
        return buf;
    }
    char text[512];
    ssize_t len = read(fd, text, sizeof(text));
    uint8_t key[GLBP_KEY_LEN];
    const char *why = NULL;
    if (is_utf16(text, len))
        why = "is not UTF-8 text (UTF-16?): save the file as UTF-8";
    else if (len < 0 || len == (ssize_t)sizeof(text) || !parse(text, (size_t)len, key))
        why = FORM;
    else
        memcpy(ret, key, sizeof(key));
    explicit_bzero(text, sizeof(text));
    explicit_bzero(key, sizeof(key));
    return why;
}

static const char *advice_for(int error)
{
    if (error == EACCES)
        return ": make it readable by the agent's user or group";
    return error == ENOENT ? ": " GET_KEY : "";
}

const char *glbp_keyfile_read(const char *path, uint8_t ret[GLBP_KEY_LEN], char *buf)
{
    /* O_NONBLOCK: a FIFO must be rejected without blocking. */
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0) {
        snprintf(buf, GLBP_KEYFILE_WHY_SIZE, "cannot be opened: %s%s", strerror(errno),
                 advice_for(errno));
        return buf;
    }
    const char *why = read_fd(fd, ret, buf);
    close(fd);
    return why;
}
