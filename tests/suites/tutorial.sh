# deploy/demo and the commands and clicks of docs/tutorial.md.
root=yes
packages=("${BUILD_PACKAGES[@]}" curl openssl iproute2 bsdutils chromium dbus-x11 fonts-dejavu-core)
node_modules=(tests client/example)

# Without optimisation, the build takes half the time. deploy/demo keeps that setting.
prepare() {
    mkdir -p build/demo
    (
        flock 9
        configure_cmake -G Ninja -B build/demo -DGLBP_TESTS=OFF -DCMAKE_BUILD_TYPE=None &&
            cmake --build build/demo --target glbpd glbpctl
    ) 9>build/demo/lock >/dev/null
}

# In a network namespace, so that the tutorial's ports are free.
run() {
    unshare --net sh -ec '. tests/support/browser/uplink.sh; exec node --test --test-reporter=tap tests/system/tutorial/*.test.mjs'
}
