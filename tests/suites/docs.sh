# The lint checks of the documents: links, translations, and the tables that must match the source.
lane=first
builds=(asan-ubsan)
packages=(nodejs)

run() {
    GLBPD=build/asan-ubsan/bin/glbpd tests/lint/run docs translations rules keys mnemonics conditions metrics
}
