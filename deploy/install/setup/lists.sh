# shellcheck shell=sh
# Part of glbpd-setup: lists of words.

# has_word WORD LIST: spaces separate the list.
has_word() {
    case " $2 " in *" $1 "*) return 0 ;; esac
    return 1
}

# words LIST: prints a list that commas separate with spaces.
words() {
    echo "$1" | tr , ' '
}

# without LIST OTHER_LIST: prints the words that only the first has, once each.
without() {
    rest=''
    for word in $1; do
        has_word "$word" "$2 $rest" || rest="$rest $word"
    done
    echo "${rest# }"
}
