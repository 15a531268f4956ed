# The client in Chromium, Firefox and WebKit, over HTTPS and HTTP/2.
root=yes
builds=(release)
packages=(chromium dbus-x11 firefox-esr webkit2gtk-driver xvfb libnss3-tools fonts-dejavu-core iproute2 nftables openssl)
servers=(nginx)
node_modules=(tests client)

# The kernel activates such an address after the browser has started, and Chromium takes that for a change of network.
has_no_link_local_address() {
    local addresses
    addresses=$(tests/support/browser/isolate ip -oneline address show) && [[ $addresses == *uplink* && $addresses != *fe80:* ]]
}

# The tests mostly wait, so the engines run in parallel.
run() {
    local engine pid pids=() status=0
    check "the browsers' network has no link-local address" has_no_link_local_address
    for engine in chromium firefox webkit; do
        tests/support/browser/isolate env ENGINE=$engine \
            node --test --test-concurrency=1 --test-reporter=tap \
            tests/system/browser/{engines,platform,prefetch}.test.mjs >"build/tests/engine-$engine.log" 2>&1 &
        pids+=($!)
    done
    for pid in "${pids[@]}"; do
        wait "$pid" || status=1
    done
    cat build/tests/engine-*.log
    return $status
}
