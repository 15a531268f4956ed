# The npm package: its build, its size and its packaging.
lane=first
builds=(client)
node_modules=(client)

run() {
    export NO_COLOR=1
    check "the bundles stay within their size limits" npm --prefix client run size
    # Each of the two packs the package, and would build it again first. The apps suite tests that script.
    check "publint and attw accept the package" env npm_config_ignore_scripts=true npm --prefix client run pack
}
