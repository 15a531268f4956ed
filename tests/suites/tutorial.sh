# deploy/demo and the commands of docs/tutorial.md.
root=yes
packages=("${BUILD_PACKAGES[@]}" curl openssl iproute2 bsdutils)
node_modules=(client/example)

prepare() {
    cmake -G Ninja -B build/demo >/dev/null && cmake --build build/demo --target glbpd glbpctl >/dev/null
}

# In a network namespace, so that the tutorial's ports are free.
run() {
    unshare --net sh -c 'ip link set lo up && exec node --test --test-reporter=tap tests/system/tutorial/*.test.mjs'
}
