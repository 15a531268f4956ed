# The npm package: types, Vitest, bundle size and packaging.
lane=first
builds=(asan-ubsan)
packages=(openssl)
node_modules=(client)

run() {
    export GLBPD=$PWD/build/asan-ubsan/bin/glbpd NO_COLOR=1
    cd client && npm run check
}
