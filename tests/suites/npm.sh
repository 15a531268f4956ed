# The npm package: its build, its size and its packaging.
phase=compute
builds=(client)
node_modules=(client)

run() {
    export NO_COLOR=1
    check "the size benchmark can bundle each entry" npm --prefix client run size
    # Skips `prepack`, which would build the client again for each tool. The apps suite tests it.
    check "publint and attw accept the package" env npm_config_ignore_scripts=true npm --prefix client run pack
}
