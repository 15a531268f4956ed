/* The command line of glbpctl apply. Everything after PROGRAM belongs to the program. */
#include <getopt.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "agent/base/name.h"
#include "agent/modes/apply/apply.h"
#include "agent/modes/entry/report.h"

#define SECONDS_MAX 3600
#define OPERAND     1 /* what getopt_long() returns for a word that is not an option */

__attribute__((format(printf, 1, 2))) static bool reject(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    fputs("glbpctl: apply: ", stderr);
    vfprintf(stderr, format, arguments);
    va_end(arguments);
    fputs("\n  glbpctl apply GROUP (--one LABEL | --all LABEL | --self) [--turn 10] [--every 60] "
          "[--ttl 0] PROGRAM [ARG...]\n",
          stderr);
    return false;
}

static bool read_seconds(const char *name, long min, long max, uint32_t unit, uint32_t *ret)
{
    char *end;
    long seconds = strtol(optarg, &end, 10);
    if (end == optarg || *end != '\0' || seconds < min || seconds > max)
        return reject("%s takes %ld to %ld seconds, not %s", name, min, max, optarg);
    *ret = (uint32_t)seconds * unit;
    return true;
}

static bool read_mode(enum glbp_entry_mode mode, struct glbp_apply_options *ret)
{
    if (ret->label != NULL)
        return reject("give only one of --one, --all and --self");
    ret->entry.mode = mode;
    ret->label = mode == GLBP_ENTRY_SELF ? "" : optarg;
    return mode == GLBP_ENTRY_SELF || glbp_values_is_valid(optarg, strlen(optarg)) ||
           reject("--%s takes the name of a label in groups[].labels, not '%s'",
                  glbp_entry_mode_name(mode), optarg);
}

static bool read_option(int option, char **argv, struct glbp_apply_options *ret)
{
    switch (option) {
    case OPERAND:
        ret->group = glbp_name_normalize(optarg);
        return true;
    case 's':
        ret->socket = optarg;
        return true;
    case 'o':
        return read_mode(GLBP_ENTRY_ONE, ret);
    case 'a':
        return read_mode(GLBP_ENTRY_ALL, ret);
    case 'S':
        return read_mode(GLBP_ENTRY_SELF, ret);
    case 't':
        return read_seconds("--turn", 1, SECONDS_MAX, 1000, &ret->entry.turn_ms);
    case 'e':
        return read_seconds("--every", 1, SECONDS_MAX, 1000, &ret->entry.every_ms);
    case 'T':
        return read_seconds("--ttl", 0, GLBP_ENTRY_TTL_MAX_S, 1, &ret->ttl_s);
    default:
        return reject("%s %s", option == ':' ? "a value is missing after" : "no such option:",
                      argv[optind - 1]);
    }
}

static bool choose_name(struct glbp_apply_options *ret)
{
    const char *name = getenv("GLBP_APPLY_NAME"), *slash = strrchr(ret->program[0], '/');
    if (name != NULL && name[0] != '\0') {
        ret->name = name;
        return glbp_values_is_valid(name, strlen(name)) ||
               reject("GLBP_APPLY_NAME takes up to 63 letters, digits and . _ -, not '%s'", name);
    }
    name = slash != NULL ? slash + 1 : ret->program[0];
    ret->name = glbp_values_is_valid(name, strlen(name)) ? name : "entry";
    return true;
}

bool glbp_apply_parse(int argc, char **argv, struct glbp_apply_options *ret)
{
    static const struct option options[] = {
        {"socket", required_argument, NULL, 's'}, {"one", required_argument, NULL, 'o'},
        {"all", required_argument, NULL, 'a'},    {"self", no_argument, NULL, 'S'},
        {"turn", required_argument, NULL, 't'},   {"every", required_argument, NULL, 'e'},
        {"ttl", required_argument, NULL, 'T'},    {NULL, 0, NULL, 0},
    };

    ret->entry = (struct glbp_entry_options){.turn_ms = 10000, .every_ms = 60000};
    optind = 0;
    for (int option; (option = getopt_long(argc, argv, "-:s:", options, NULL)) != -1;) {
        if (option == OPERAND && ret->group != NULL) {
            optind--;
            break;
        }
        if (!read_option(option, argv, ret))
            return false;
    }

    if (ret->group == NULL || optind == argc)
        return reject("GROUP or PROGRAM is missing");
    if (ret->label == NULL)
        return reject("give one of --one, --all and --self before PROGRAM");
    if (!glbp_values_is_valid(ret->group, strlen(ret->group)))
        return reject("'%s' is not the name or ID of a group", ret->group);

    ret->program = argv + optind;
    ret->program_n = (size_t)(argc - optind);
    return choose_name(ret);
}
