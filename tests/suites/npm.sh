# The npm package: its build, its size and its packaging.
lane=first
builds=(client)
node_modules=(client)

run() {
    export NO_COLOR=1
    check "the bundles stay within their size limits" npm --prefix client run size
    check "publint and attw accept the package" npm --prefix client run pack
}
