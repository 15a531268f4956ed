# The lint checks of the documents: links, translations, what the tests take from them, and the tables that must match the source.
phase=compute
urgent=yes
builds=("$preset")
packages=(nodejs)

run() {
    GLBPD=build/$preset/bin/glbpd tests/lint/run docs translations manual flags figures rules keys mnemonics causes conditions metrics
}
