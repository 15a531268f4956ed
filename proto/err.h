/* Error codes and assertions. A function that can fail returns 0 or a negative GLBP_E_*, and leaves
 * its outputs unchanged on failure.
 *
 * GLBP_ASSERT catches bugs, never bad input, and stays on in release builds. The program that
 * embeds the library defines glbp_assert_failed(), which must not return. */
#ifndef GLBP_ERR_H
#define GLBP_ERR_H

#define GLBP_ERRORS(X)                                                                             \
    X(-1, GLBP_E_ARG, "an argument is out of its range")                                           \
    X(-2, GLBP_E_SPACE, "the buffer is too small")                                                 \
    X(-3, GLBP_E_REJECT, "the datagram was refused")                                               \
    X(-4, GLBP_E_REFUSED, "the command was refused")                                               \
    X(-5, GLBP_E_CRYPTO, "libcrypto failed")                                                       \
    X(-6, GLBP_E_CORRUPT, "the stored table is damaged")                                           \
    X(-7, GLBP_E_FULL, "no room is left")

#define GLBP_ERROR_ENUM(number, name, text) name = (number),
enum glbp_error { GLBP_ERRORS(GLBP_ERROR_ENUM) };
#undef GLBP_ERROR_ENUM

/* The message for an error code, in static storage: "ok" for 0, "unknown error" if there is
 * none. */
const char *glbp_strerror(int error);

[[noreturn]] void glbp_assert_failed(const char *what, const char *file, int line);

#define GLBP_ASSERT(what)                                                                          \
    do {                                                                                           \
        if (!(what))                                                                               \
            glbp_assert_failed(#what, __FILE__, __LINE__);                                         \
    } while (0)

#endif
