/* Adopts the service's environment and user before validating the installed config. */
#include "agent/cli/service.h"

#include <ctype.h>
#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/base/dumps.h"

/* Removes surrounding white space, and then one pair of quotes. */
static char *unquote(char *text)
{
    text += strspn(text, " \t");
    size_t len = strlen(text);
    while (len > 0 && isspace((unsigned char)text[len - 1]))
        len--;
    bool quoted = len >= 2 && strchr("\"'", text[0]) != NULL && text[len - 1] == text[0];
    text[quoted ? len - 1 : len] = '\0';
    return quoted ? text + 1 : text;
}

/* Removes each backslash that ends a line, with its line break. Comments are not continued. */
static void join_lines(char *text)
{
    char *out = text;
    for (const char *line = text; *line != '\0';) {
        size_t len = strcspn(line, "\n"), backslashes_n = 0;
        while (backslashes_n < len && line[len - 1 - backslashes_n] == '\\')
            backslashes_n++;
        bool is_comment = strchr("#;", line[strspn(line, " \t")]) != NULL;
        size_t whole_len = line[len] == '\n' ? len + 1 : len;
        size_t kept_len = backslashes_n % 2 == 1 && !is_comment ? len - 1 : whole_len;
        memmove(out, line, kept_len);
        out += kept_len;
        line += whole_len;
    }
    *out = '\0';
}

static void set_variables(char *text)
{
    join_lines(text);
    while (text != NULL) {
        char *value = strsep(&text, "\n");
        const char *name = unquote(strsep(&value, "="));
        if (value != NULL && strchr("#;", name[0]) == NULL)
            (void)setenv(name, unquote(value), 1);
    }
}

void glbp_service_load_environment(const char *path)
{
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return;
    char *text = NULL;
    size_t size = 0;
    if (getdelim(&text, &size, '\0', file) > 0)
        set_variables(text);
    free(text);
    (void)fclose(file);
}

/* A file that only root can read would keep the service from starting. */
static void become_service_user(void)
{
    const struct passwd *user = geteuid() == 0 ? getpwnam(GLBP_CTL_USER) : NULL;
    if (user != NULL && (initgroups(GLBP_CTL_USER, user->pw_gid) != 0 ||
                         setgid(user->pw_gid) != 0 || setuid(user->pw_uid) != 0))
        fprintf(stderr, "glbpctl: checking as root, not as user %s: %s\n", GLBP_CTL_USER,
                strerror(errno));
}

static bool is_installed_config(const char *path)
{
    struct stat given, installed;
    return stat(path, &given) == 0 && stat(GLBP_CONFIG_PATH, &installed) == 0 &&
           given.st_dev == installed.st_dev && given.st_ino == installed.st_ino;
}

int glbp_service_load_config(const char *path, struct glbp_config **ret)
{
    glbp_dumps_disable();
    if (is_installed_config(path)) {
        path = GLBP_CONFIG_PATH; /* the service's user may not reach it by the other path */
        glbp_service_load_environment(GLBP_ENVIRONMENT_FILE);
        become_service_user();
    }
    return glbp_config_load(path, stderr, ret);
}
